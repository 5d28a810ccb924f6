package replica

import "example.org/classicha.git/drbdd/wire"

// This file decides which writes get FUA although the application has not asked for it.
//
// A write with FUA is stable on both disks when it completes, so a flush after it has nothing to do. That saves a disk
// request on each node and a round trip. The decision affects only speed: a flush looks at what the disks have really
// been asked to do (see appReq.flush), and never at the guess or at what a node has announced.

// writesThrough reports whether the next write of the application should get FUA.
func (v *volume) writesThrough() bool {
	r := v.r
	if !v.usable() || v.st.Disk != wire.UpToDate || r.twoPrimaries() {
		return false
	}
	alone := !v.replicates()
	if !alone && r.peer.dialect.Version < 95 {
		return false // this peer cannot be sent FUA
	}
	// FUA costs nothing on a disk without a volatile cache. Under protocols A and B it would end an epoch with each write.
	if v.dsk.writeThrough && (alone || v.peer.writeThrough && r.synchronous()) {
		return true
	}
	// With disk-flushes no, the operator wants the peer to leave writes in its cache, and FUA would bypass that.
	return v.app.flushes.flushFollows() && v.dsk.opts.Flushes && v.nothingToFlush()
}

// Each right guess earns one point of confidence. A wrong guess can cost a whole flush and a right one saves much less,
// so guessing stops unless about nine of ten guesses are right.
const (
	confidenceNeeded  = 8
	confidenceLimit   = 16
	wrongGuessPenalty = 8
)

// flushPattern learns when an application flushes after a single write.
//
// It divides the writes into groups, each of which a flush ends. A database log has only groups of one write. A journal
// on a device without FUA alternates between a longer group and its commit block. So the lengths of the last two groups
// select the counter that predicts the next group.
//
// Only the first write of a group is ever guessed. An application that stops flushing therefore gets one needless FUA.
type flushPattern struct {
	group      groupLength // of the group that is open
	recent     uint8       // one bit for each of the last two groups, set if it had a single write
	confidence [4]int8     // by recent: that the next group has a single write
}

type groupLength uint8

const (
	noWrite groupLength = iota
	singleWrite
	severalWrites
)

// flushFollows reports whether a flush will probably follow the next write.
func (p *flushPattern) flushFollows() bool {
	return p.group == noWrite && p.confidence[p.recent] >= confidenceNeeded
}

// observe records a request as the application has made it.
func (p *flushPattern) observe(e Request) {
	switch {
	case e.Op == Flush:
		p.endGroup()
	case e.Op == Read || e.FUA: // it leaves nothing to flush
	case e.Op == Write && p.group == noWrite:
		p.group = singleWrite
	default:
		p.group = severalWrites
	}
}

func (p *flushPattern) endGroup() {
	c := &p.confidence[p.recent]
	switch p.group {
	case noWrite:
	case singleWrite:
		*c, p.recent = min(*c+1, confidenceLimit), p.recent<<1&3|1
	case severalWrites:
		*c, p.recent = max(*c-wrongGuessPenalty, 0), p.recent<<1&3
	}
	p.group = noWrite
}

// writeThroughFlag returns the flag of P_UUIDS that tells another drbdd that this disk has no volatile cache, or 0.
func (b *backing) writeThroughFlag() uint64 {
	if b.writeThrough && b.v.r.peer.dialect.Ordered {
		return wire.UUIDWriteThrough
	}
	return 0
}

// takeWriteThroughFlag notes that flag in the peer's P_UUIDS, and returns the packet without it.
func (v *volume) takeWriteThroughFlag(u wire.UUIDs) wire.UUIDs {
	if v.r.peer.dialect.Ordered {
		v.peer.writeThrough = u.Flags&wire.UUIDWriteThrough != 0
		u.Flags &^= wire.UUIDWriteThrough
	}
	return u
}
