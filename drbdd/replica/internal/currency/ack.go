package currency

import (
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// Reason says why a request is not acknowledged yet.
type Reason uint8

// The first reasons are holds. They apply to the whole volume, from Hold until Release, and delay every request whose data
// only one disk has: a node that started alone before the fact is on a disk would continue without that data.
const (
	None Reason = iota

	NewUUIDNotOnDisk   // the new current UUID is not in the local super block yet
	FailureNotOnDisk   // the local disk has failed, and its super block still says that it is up to date
	FailureNotRecorded // the local disk is behind, and neither its super block nor the state directory says so yet
	ErrorNotOnDisk     // an error has made the local disk Inconsistent, and its super block does not say so yet
	PeerHasOldUUID     // the local disk has failed, and the peer has not reported a new current UUID yet
	PeerNotOutdated    // the peer gets no writes and is not fenced, but may still regard its disk as UpToDate

	NotIssued        // the write waits for its turn, for the activity log, or for I/O to resume
	LocalDiskPending // the local disk has not completed it
	Conflict         // the other Primary has refused it, so it must be repeated
	PeerPending      // the peer has not confirmed it
	PeerDiskPending  // the peer has received it, but that is not enough: it must be on the peer's disk
	PeerMayTakeOver  // the peer lacks it, and I/O is suspended until the peer is fenced or back
	NoGoodCopy       // no UpToDate disk has it, so it must be repeated or fail
	PeerFlushPending // it asks for stable storage, and the peer has not flushed it
)

var holdReasons = [...]Reason{NewUUIDNotOnDisk, FailureNotOnDisk, FailureNotRecorded, ErrorNotOnDisk, PeerHasOldUUID, PeerNotOutdated}

var reasonNames = [...]string{
	None: "None", NewUUIDNotOnDisk: "NewUUIDNotOnDisk", FailureNotOnDisk: "FailureNotOnDisk", ErrorNotOnDisk: "ErrorNotOnDisk",
	PeerHasOldUUID: "PeerHasOldUUID", PeerNotOutdated: "PeerNotOutdated", NotIssued: "NotIssued", LocalDiskPending: "LocalDiskPending",
	Conflict: "Conflict", PeerPending: "PeerPending", PeerDiskPending: "PeerDiskPending", PeerMayTakeOver: "PeerMayTakeOver",
	NoGoodCopy: "NoGoodCopy", PeerFlushPending: "PeerFlushPending", FailureNotRecorded: "FailureNotRecorded",
}

// String returns the name of the constant.
func (r Reason) String() string { return reasonNames[r] }

// IsHold reports whether the reason ends by Release, rather than by an event of the request itself.
func (r Reason) IsHold() bool { return r >= NewUUIDNotOnDisk && r <= PeerNotOutdated }

// Hold makes a reason apply until it has been released as often as it was held.
func (f *Facts) Hold(r Reason) { f.holds[r-NewUUIDNotOnDisk]++ }

// Release ends one Hold. It panics if there is none, because a later Hold would then have no effect.
func (f *Facts) Release(r Reason) {
	if !f.Holds(r) {
		panic("currency: " + r.String() + " is released, but not held")
	}
	f.holds[r-NewUUIDNotOnDisk]--
}

// Holds reports whether the hold r applies.
func (f *Facts) Holds(r Reason) bool { return f.holds[r-NewUUIDNotOnDisk] > 0 }

// FirstHold returns the first hold that applies, or None.
func (f *Facts) FirstHold() Reason {
	for _, r := range holdReasons {
		if f.Holds(r) {
			return r
		}
	}
	return None
}

// Part says how far one of the two disks is with a write.
type Part uint8

// The local part is never Received or Refused.
const (
	Unused   Part = iota // the write does not go to this disk
	Pending              // it is under way
	Received             // the peer has it in memory (protocol B), or the network has it (protocol A)
	Written              // it is on the disk
	Failed               // the disk has failed, or the connection was lost
	Refused              // the other Primary has written to the same place
)

// Arrived reports whether the write has got as far as the protocol can ask for.
func (p Part) Arrived() bool { return p == Received || p == Written }

// InFlight reports whether the write has been sent, and its result is not known yet.
func (p Part) InFlight() bool { return p == Pending || p == Received }

// Kind is the kind of a Request.
type Kind uint8

// The kinds of request whose acknowledgement is a promise.
const (
	Write     Kind = iota // a write, discard or zeroing of a local application
	Flush                 // a flush of a local application that the disks have completed
	PeerWrite             // a write of the peer's application that the local disk has completed
)

// Request describes a request that is about to be acknowledged.
type Request struct {
	Kind Kind

	// These describe a Write.
	Local, Peer    Part
	Waiting        bool // it has not been issued, or is to be issued again
	Async          bool // it was sent with protocol A or B
	NeedsPeerFlush bool // it has FUA, and the peer could not be asked to write through its cache

	TwoPrimaries bool // for a Flush: allow-two-primaries is in effect
}

// AckBlocker returns why a request must not be acknowledged yet, or None. It is the only place that decides this.
func (f *Facts) AckBlocker(s state.State, q Request) Reason {
	var oneCopy bool
	switch q.Kind {
	case Write:
		if r := q.incomplete(s); r != None {
			return r
		}
		oneCopy = q.Local != Written || !q.Peer.Arrived()
	case Flush:
		oneCopy = s.Disk != wire.UpToDate || !s.PeerServes() || q.TwoPrimaries
	case PeerWrite:
		oneCopy = s.PeerMayWrite() && s.PDisk < wire.Inconsistent
	}
	if oneCopy {
		return f.FirstHold()
	}
	return None
}

// incomplete returns what the write itself still lacks.
func (q Request) incomplete(s state.State) Reason {
	// A disk that is being synced is of no use alone, so a copy counts only on an UpToDate disk.
	goodHere, goodThere := s.Disk == wire.UpToDate, s.PDisk == wire.UpToDate
	switch {
	case q.Waiting:
		return NotIssued
	case q.Local == Pending:
		return LocalDiskPending
	case q.Peer == Refused:
		return Conflict
	case q.Peer == Pending:
		return PeerPending
	case q.Peer == Received && !q.receiptSuffices(goodHere):
		return PeerDiskPending
	case q.Peer == Failed && s.Suspended(), q.Peer == Unused && s.SuspFen:
		return PeerMayTakeOver
	case q.Local == Written && goodHere, q.Peer.Arrived() && goodThere:
		if q.NeedsPeerFlush {
			return PeerFlushPending
		}
		return None
	}
	return NoGoodCopy
}

// receiptSuffices reports whether the write need not wait for the peer's disk. It must if that is the only good one.
func (q Request) receiptSuffices(goodHere bool) bool { return q.Async && q.Local != Failed && goodHere }
