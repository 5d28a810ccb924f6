package ublk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"math/bits"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/uring"
)

// ne is the byte order of the machine, as in all that goes to its kernel.
var ne = binary.NativeEndian

// Commands are encoded like those of ioctl: direction, size of the argument, 'u', number (linux/ublk_cmd.h). The bits of
// the direction differ between machines.
const (
	toUser   = unix.FS_IOC_GETFLAGS & 0xe0000000
	fromUser = unix.FS_IOC_SETFLAGS & 0xe0000000

	ctrlSize = 32
	ioSize   = 16

	read  = toUser | ctrlSize<<16 | 'u'<<8
	both  = toUser | fromUser | ctrlSize<<16 | 'u'<<8
	forIO = toUser | fromUser | ioSize<<16 | 'u'<<8

	cmdInfo          = read | 0x02
	cmdAdd           = both | 0x04
	cmdDelete        = both | 0x05
	cmdStart         = both | 0x06
	cmdStop          = both | 0x07
	cmdSetParams     = both | 0x08
	cmdGetParams     = read | 0x09
	cmdStartRecovery = both | 0x10
	cmdEndRecovery   = both | 0x11
	cmdFeatures      = read | 0x13
	cmdDeleteLater   = read | 0x14
	cmdSize          = both | 0x15
	cmdTryStop       = both | 0x17

	ioFetch  = forIO | 0x20
	ioAnswer = forIO | 0x21 // and fetch
)

// Features of the driver.
const (
	featRecovery = 1 << 3
	featReissue  = 1 << 4
	featIoctl    = 1 << 6
	featSize     = 1 << 10 // the size of a device in use can change
	featSafeStop = 1 << 17 // there is cmdTryStop

	needed = featRecovery | featReissue | featIoctl
)

// state is what the kernel says of a device.
type state uint16

const (
	dead     state = iota // not started yet, or stopped
	live                  // served
	quiesced              // its server is gone: I/O waits for the next one
)

// anyNumber has the kernel choose the number of a new device.
const anyNumber = ^uint32(0)

// ctrl is a command for a device (struct ublksrv_ctrl_cmd); the buffer that comes with it is added when it is sent.
type ctrl struct {
	dev  uint32
	data uint64
}

func (c ctrl) put(addr uint64, n int) (b [uring.CommandSize]byte) {
	ne.PutUint32(b[0:], c.dev)
	ne.PutUint16(b[4:], 0xffff) // for no queue
	ne.PutUint16(b[6:], uint16(n))
	ne.PutUint64(b[8:], addr)
	ne.PutUint64(b[16:], c.data)
	return b
}

// info is what the kernel knows of a device (struct ublksrv_ctrl_dev_info).
type info struct {
	depth  uint16
	state  state
	maxIO  uint32
	dev    uint32
	server int32 // process
	flags  uint64
	mark   uint64 // the server's own
}

const infoSize = 64

func (i info) put() []byte {
	b := make([]byte, infoSize)
	ne.PutUint16(b[0:], 1) // queues
	ne.PutUint16(b[2:], i.depth)
	ne.PutUint16(b[4:], uint16(i.state))
	ne.PutUint32(b[8:], i.maxIO)
	ne.PutUint32(b[12:], i.dev)
	ne.PutUint32(b[16:], uint32(i.server))
	ne.PutUint64(b[24:], i.flags)
	ne.PutUint64(b[32:], i.mark)
	return b
}

func parseInfo(b []byte) (info, error) {
	if len(b) < infoSize {
		return info{}, fmt.Errorf("the device information has %d bytes, expected %d", len(b), infoSize)
	}
	return info{
		depth: ne.Uint16(b[2:]), state: state(ne.Uint16(b[4:])), maxIO: ne.Uint32(b[8:]), dev: ne.Uint32(b[12:]),
		server: int32(ne.Uint32(b[16:])), flags: ne.Uint64(b[24:]), mark: ne.Uint64(b[32:]),
	}, nil
}

// markOf is the mark of a device whose server keeps its things at path: 0 is nobody's. The same path is another place in each
// container, so the directory itself counts.
func markOf(path string) uint64 {
	var st unix.Stat_t
	_ = unix.Stat(filepath.Dir(path), &st)
	h := fnv.New64a()
	_, _ = fmt.Fprintf(h, "drbdd %s %d %d", path, st.Dev, st.Ino)
	return max(h.Sum64(), 1)
}

// Parameters of a device (struct ublk_params).
const (
	paramsBasic   = 1 << 0
	paramsDiscard = 1 << 1
	paramsNumber  = 1 << 2

	attrReadOnly = 1 << 0
	attrCache    = 1 << 2 // without it no flush comes
	attrFUA      = 1 << 3

	paramsSize  = 60 // up to and with those of discards
	numbersSize = 76 // and with the device numbers, which the kernel fills in

	// physicalSector is what writes should be a multiple of.
	physicalSector = 4096
	// mostSectors is the largest range of a discard or zeroing: its length has 32 bits.
	mostSectors = (1<<32 - 1) >> 9 &^ (physicalSector>>9 - 1)
)

func putParams(i blockdev.Info, maxIO uint32) []byte {
	b := make([]byte, paramsSize)
	ne.PutUint32(b[0:], paramsSize)
	ne.PutUint32(b[4:], paramsBasic|paramsDiscard)
	attr := uint32(attrCache | attrFUA)
	if i.ReadOnly {
		attr |= attrReadOnly
	}
	ne.PutUint32(b[8:], attr)
	physical := max(i.BlockSize, physicalSector)
	b[12] = uint8(bits.TrailingZeros(uint(i.BlockSize)))
	b[13] = uint8(bits.TrailingZeros(uint(physical)))
	b[14], b[15] = b[13], b[13] // best and least size of I/O
	ne.PutUint32(b[16:], maxIO>>9)
	ne.PutUint64(b[24:], uint64(i.Size)>>9)
	// Discards are offered whatever the peer can do now: what it cannot is refused one by one, and works
	// again when it can.
	ne.PutUint32(b[44:], uint32(i.BlockSize))
	discard := int64(mostSectors)
	if i.MaxRange > 0 { // Discards can occupy all tags, and a flush then waits until one of them ends.
		discard = min(discard, i.MaxRange>>9)
	}
	ne.PutUint32(b[48:], uint32(discard))
	ne.PutUint32(b[52:], mostSectors)
	ne.PutUint16(b[56:], 1) // range in a discard
	return b
}

// numbers are those of the two devices, as stat has them.
type numbers struct{ char, block uint64 }

// askNumbers is the buffer for cmdGetParams, parseNumbers what it says. A device that was not started yet has no block device.
func askNumbers() []byte {
	b := make([]byte, numbersSize)
	ne.PutUint32(b, numbersSize)
	return b
}

func parseNumbers(b []byte) (numbers, error) {
	if len(b) < numbersSize || ne.Uint32(b[4:])&paramsNumber == 0 {
		return numbers{}, errors.New("the kernel does not report the device's major and minor numbers")
	}
	return numbers{unix.Mkdev(ne.Uint32(b[60:]), ne.Uint32(b[64:])), unix.Mkdev(ne.Uint32(b[68:]), ne.Uint32(b[72:]))}, nil
}

// answer is the argument of a command for a tag (struct ublksrv_io_cmd), as a ring takes it. The kernel takes from the buffer
// what was read, and then puts into it what is to be written next.
func answer(tag uint16, result int32, buf []byte) [2]uint64 {
	var b [8]byte // the first is the queue
	ne.PutUint16(b[2:], tag)
	ne.PutUint32(b[4:], uint32(result))
	return [2]uint64{ne.Uint64(b[:]), uint64(uintptr(unsafe.Pointer(&buf[0])))}
}

// descSize is the size of the description of a request (struct ublksrv_io_desc).
const descSize = 24

// Requests of the kernel, and their flags.
const (
	reqRead        = 0
	reqWrite       = 1
	reqFlush       = 2
	reqDiscard     = 3
	reqWriteZeroes = 5

	reqFUA     = 1 << 13
	reqNoUnmap = 1 << 15
)

// parseDesc is the request that a description is for; Op is 0 if there is none like it.
func parseDesc(b []byte) (op blockdev.Op, flags blockdev.Flags, off, n int64) {
	what := ne.Uint32(b)
	n, off = int64(ne.Uint32(b[4:]))<<9, int64(ne.Uint64(b[8:])<<9)
	if what&reqFUA != 0 {
		flags = blockdev.FUA
	}
	switch what & 0xff {
	case reqRead:
		return blockdev.Read, 0, off, n
	case reqWrite:
		return blockdev.Write, flags, off, n
	case reqFlush:
		return blockdev.Flush, 0, 0, 0
	case reqDiscard:
		return blockdev.Discard, flags, off, n
	case reqWriteZeroes:
		// What has no short way the kernel writes as data.
		flags |= blockdev.Fast
		if what&reqNoUnmap == 0 {
			flags |= blockdev.Unmap
		}
		return blockdev.WriteZeroes, flags, off, n
	}
	return 0, 0, off, n
}
