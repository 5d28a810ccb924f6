package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/wire"
)

// Action is something the shell has to do.
type Action interface{ action() }

// Errno is the result of a request: 0, or an errno of Linux that the application
// may be told.
type Errno uint16

// Results of requests.
const (
	OK         Errno = 0
	EIO        Errno = 5
	EINVAL     Errno = 22
	EROFS      Errno = 30
	ENOTSUP    Errno = 95
	EOPNOTSUPP       = ENOTSUP
)

// Complete ends a request and gives its Buf back. From, if not 0, is a payload
// of the peer that is to be copied into the request's room first, and then
// freed.
type Complete struct {
	Vol  int
	ID   uint64
	Err  Errno
	From Buf
}

// Disk is a request for the backing device, answered by DiskDone with its ID.
// Read with Buf 0 reads into memory of the shell, named in DiskDone. Digest is
// the algorithm of a digest over what was read, empty for none. Flush makes all
// that was completed stable.
type Disk struct {
	Vol        int
	ID         uint64
	Op         Op
	Sector     uint64
	Size       uint32 // bytes
	FUA        bool
	Unmap      bool
	Sparse     Sparse // Zero
	Buf        Buf
	Digest     string
	WantZeroes bool
	Repair     bool // Write: it restores what the block should have contained, and changes nothing for applications
	Resync     bool // Write, Zero: the data comes from a resync
}

// Meta writes metadata, all writes in any order, and makes it stable as Sync
// says; answered by MetaDone with its ID. Off is the byte offset on the
// metadata device. The data is the shell's.
type Meta struct {
	Vol    int
	ID     uint64
	Writes []MetaWrite
	Sync   MetaSync
}

// MetaSync is how the writes of a Meta action become stable.
type MetaSync uint8

// The ways in which metadata becomes stable.
const (
	MetaFlush   MetaSync = iota // the metadata device is flushed after the writes
	MetaFUA                     // there is one write, and it has FUA; the rest of the device's cache need not be flushed
	MetaNoFlush                 // md-flushes no: the operator has promised that a completed write is stable
)

// MetaWrite is a run of whole 4 KiB blocks.
type MetaWrite struct {
	Off  int64
	Data []byte
}

// Remember records for which size of the disk, in sectors, its internal metadata was placed,
// durably; answered by MetaDone with its ID. After a start the disk may have another size. Also,
// if not 0, is another size whose place may have valid metadata, since it is being moved.
type Remember struct {
	Vol           int
	ID            uint64
	Sectors, Also uint64
}

// Send sends a packet. Payload is Buf with Size bytes, or Extra. With a Token the
// shell answers Sent when the bytes were handed to the network.
type Send struct {
	Sock   wire.Socket
	Vol    int
	Cmd    wire.Command
	Body   wire.Body
	Buf    Buf
	Size   uint32
	Digest []byte // of P_CSUM_RS_REQUEST and P_OV_REPLY
	Extra  []byte // bitmap
	More   bool   // of that bitmap follows, and the shell lets nothing come between on its socket
	Token  uint64
}

// Free gives a payload back to the shell.
type Free struct{ Buf Buf }

// Dial begins to look for the peer; the shell answers Up or GiveUp, and retries
// by itself. HangUp ends that, or the connection; nothing of it comes any more.
type Dial struct{ Options NetOptions }

// HangUp closes both sockets after what was queued for them was sent, but does
// not wait for it.
type HangUp struct{}

// Integrity sets the data-integrity algorithms of the connection from the next
// packet on, for each direction; empty is none.
type Integrity struct{ Send, Recv string }

// Reply ends a command. Code is one of the results of section 10.2 if Error is
// 0, else Error is a configuration error of drbd-cli 3.1 (101 and more). Info are
// the lines behind "additional info from kernel:".
type Reply struct {
	ID    uint64
	Code  wire.Result
	Error int
	Info  []string
}

// RunHandler runs a helper (drbd-cli 7), answered by HandlerDone. Vol is -1 for
// those of the whole resource.
type RunHandler struct {
	ID    uint64
	Name  string
	Vol   int
	Again bool // it failed a moment ago: not worth a line in the log
}

// Emergency asks for what on-io-error panic does: the machine ends at once.
type Emergency struct{ Reason string }

// AbandonDisk says that the core no longer waits for the Disk and Meta actions of the volume that are under way, and
// ignores their results. It may complete their requests and free their buffers. The shell must keep the memory that
// these actions use away from other requests, and must not attach the disk again, until they have really ended.
type AbandonDisk struct{ Vol int }

func (AbandonDisk) action() {}

// CloseDisk tells that no Disk or Meta action of the volume will come any more
// until the next Attach, and none is under way unless it was abandoned.
type CloseDisk struct{ Vol int }

// RecordFailure stores durably, outside the volume's last disk, that this disk is outdated while its current UUID is one
// of UUIDs. Without UUIDs it removes the record. These actions must take effect in order; MetaDone answers each.
type RecordFailure struct {
	Vol   int
	ID    uint64
	UUIDs []uint64
	// AnyDisk is set if the volume has had no disk. UUIDs then apply to every disk, and are added to an earlier record.
	AnyDisk bool
	// Counter is the highest confirmation that the disk may have had, or 0.
	Counter uint64
}

func (RecordFailure) action() {}

// Outdates reports whether the stored record applies to a disk. One that has confirmed a later state has been compared
// with the peer's since, so the record has come back with a reverted state directory.
func (a RecordFailure) Outdates(s *metadata.Superblock) bool {
	obsolete := a.Counter != 0 && s.Confirmations.Own.Counter > a.Counter
	return !obsolete && (slices.Contains(a.UUIDs, s.UUIDs.Current&^1) || slices.Contains(a.UUIDs, everyGeneration))
}

// everyGeneration matches any current UUID in RecordFailure.UUIDs. No other entry has bit 0.
const everyGeneration uint64 = 1

// RecordConfirmation reports a counter that is on the disk. The shell keeps the last one outside the disk, so that an
// attach notices a reverted disk without the peer. It may take its time, and does not answer.
type RecordConfirmation struct {
	Vol int
	metadata.Confirmation
}

func (RecordConfirmation) action() {}

// Readmit precedes the CloseDisk of a disk that was given up for a fault. The shell attaches that disk again when it
// works, but not before After has passed.
type Readmit struct {
	Vol    int
	After  time.Duration
	Reason string
}

func (Readmit) action() {}

// Resized tells that the size of the device changed. Larger it is when that is on record: what
// applications write there would be out of their reach after a new start.
type Resized struct {
	Vol     int
	Sectors uint64
}

// Level of a line in the log.
type Level uint8

// Levels, as those of the kernel's log.
const (
	Debug Level = iota
	Info
	Notice
	Warn
	Error
	Alert
)

// Log is a line for the log: of a device if Vol is 0 or more, else of the
// resource.
type Log struct {
	Level Level
	Vol   int
	Text  string
}

func (Complete) action()   {}
func (Disk) action()       {}
func (Meta) action()       {}
func (Remember) action()   {}
func (Send) action()       {}
func (Free) action()       {}
func (Dial) action()       {}
func (HangUp) action()     {}
func (Integrity) action()  {}
func (Reply) action()      {}
func (RunHandler) action() {}
func (Emergency) action()  {}
func (CloseDisk) action()  {}
func (Resized) action()    {}
func (Log) action()        {}

// Pause stops and restarts the reading of the data socket: the core has as many
// packets as it wants to hold. What was read already still comes.
// The end of the connection ends a pause.
type Pause struct{ On bool }

func (Pause) action() {}
