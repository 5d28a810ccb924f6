package ublk

import (
	"encoding/hex"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
)

// TestCommands: the numbers as linux/ublk_cmd.h makes them on x86 and Arm.
func TestCommands(t *testing.T) {
	if toUser != 0x80000000 || ne.Uint16([]byte{1, 0}) != 1 {
		t.Skip("another encoding")
	}
	for got, want := range map[uint32]uint32{
		cmdInfo: 0x80207502, cmdAdd: 0xc0207504, cmdStart: 0xc0207506, cmdEndRecovery: 0xc0207511, cmdFeatures: 0x80207513,
		cmdDeleteLater: 0x80207514, cmdSize: 0xc0207515, ioFetch: 0xc0107520, ioAnswer: 0xc0107521,
	} {
		if got != want {
			t.Errorf("%#x, want %#x", got, want)
		}
	}
	b := ctrl{dev: 3, data: 0x1122}.put(0x7f0000001000, 64)
	if got, want := hex.EncodeToString(b[:ctrlSize]), "03000000ffff4000"+"00100000007f0000"+"2211000000000000"+"0000000000000000"; got != want {
		t.Errorf("control command %s, want %s", got, want)
	}
	buf := make([]byte, 1)
	if got := answer(5, -5, buf); got != [2]uint64{0xfffffffb_0005_0000, uint64(uintptr(unsafe.Pointer(&buf[0])))} {
		t.Errorf("answer %#x", got)
	}
}

func TestParams(t *testing.T) {
	b := putParams(blockdev.Info{Size: 1 << 30, BlockSize: 512, ReadOnly: true}, 256<<10)
	if len(b) != paramsSize || ne.Uint32(b[8:]) != attrReadOnly|attrCache|attrFUA || string(b[12:16]) != "\x09\x0c\x0c\x0c" ||
		ne.Uint32(b[16:]) != 512 || ne.Uint64(b[24:]) != 1<<21 || ne.Uint32(b[44:]) != 512 || ne.Uint16(b[56:]) != 1 {
		t.Errorf("% x", b)
	}
	if b := putParams(blockdev.Info{BlockSize: 8192}, maxIO); b[12] != 13 || b[13] != 13 {
		t.Errorf("sectors of 8 KiB: % x", b[12:16])
	}
	if b := putParams(blockdev.Info{BlockSize: 512, MaxRange: 2 << 20}, maxIO); ne.Uint32(b[48:]) != 4096 {
		t.Errorf("a discard may have %d sectors, want 4096", ne.Uint32(b[48:]))
	}
	i := info{depth: 128, state: quiesced, maxIO: maxIO, dev: 9, server: 1234, flags: needed, mark: 1 << 63}
	if got, err := parseInfo(i.put()); err != nil || got != i {
		t.Errorf("%+v, %v, want %+v", got, err, i)
	}
	if _, err := parseInfo(make([]byte, infoSize-1)); err == nil {
		t.Error("a short answer was accepted")
	}
	n := askNumbers()
	if _, err := parseNumbers(n); err == nil {
		t.Error("numbers that nobody filled in")
	}
	ne.PutUint32(n[4:], paramsNumber)
	for i, v := range []uint32{240, 3, 259, 7} {
		ne.PutUint32(n[60+4*i:], v)
	}
	if got, err := parseNumbers(n); err != nil || got != (numbers{unix.Mkdev(240, 3), unix.Mkdev(259, 7)}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func desc(what, sectors uint32, at uint64) []byte {
	b := make([]byte, descSize)
	ne.PutUint32(b, what)
	ne.PutUint32(b[4:], sectors)
	ne.PutUint64(b[8:], at)
	return b
}

func TestDesc(t *testing.T) {
	for _, c := range []struct {
		what  uint32
		op    blockdev.Op
		flags blockdev.Flags
	}{
		{reqRead | 1<<11, blockdev.Read, 0},
		{reqWrite, blockdev.Write, 0},
		{reqWrite | reqFUA, blockdev.Write, blockdev.FUA},
		{reqDiscard, blockdev.Discard, 0},
		{reqWriteZeroes, blockdev.WriteZeroes, blockdev.Fast | blockdev.Unmap},
		{reqWriteZeroes | reqNoUnmap | reqFUA, blockdev.WriteZeroes, blockdev.Fast | blockdev.FUA},
		{4, 0, 0},
		{200, 0, 0},
	} {
		if op, flags, off, n := parseDesc(desc(c.what, 8, 1<<33)); op != c.op || flags != c.flags || off != 1<<42 || n != 4096 {
			t.Errorf("%#x: %v %v %d+%d", c.what, op, flags, off, n)
		}
	}
	if op, _, off, n := parseDesc(desc(reqFlush, 8, 8)); op != blockdev.Flush || off != 0 || n != 0 {
		t.Errorf("flush: %v %d+%d", op, off, n)
	}
}

func FuzzDesc(f *testing.F) {
	f.Add(desc(reqWrite, 8, 8))
	f.Fuzz(func(t *testing.T, b []byte) {
		if i, err := parseInfo(b); err == nil && i.depth != ne.Uint16(b[2:]) {
			t.Error(i)
		}
		_, _ = parseNumbers(b)
		if len(b) >= descSize {
			if op, _, _, n := parseDesc(b); op.HasData() && n&511 != 0 {
				t.Errorf("%v of %d bytes", op, n)
			}
		}
	})
}
