package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// newRelaxed is a Primary whose peer is in sync, with the order of epochs that is the default of drbdd.
func newRelaxed(t *testing.T, protocol byte, extents uint32) *held {
	d := dialect
	d.Ordered = true
	return newRelaxedWith(t, protocol, extents, d)
}

func newRelaxedWith(t *testing.T, protocol byte, extents uint32, d wire.Dialect) *held {
	strictOrder = false
	defer func() { strictOrder = true }()
	o := replica.DefaultDiskOptions()
	o.ALExtents = extents
	f := &held{host: newHostWith(t, true, o), got: map[uint64]replica.Errno{}}
	f.primaryBy(protocol, d)
	return f
}

// acked is a write that both disks have.
func (f *held) acked(id, sector uint64, fua bool) {
	f.t.Helper()
	f.writes(id, sector, fua)
	f.acks(wire.CmdWriteAck, sector)
	f.answered(id, replica.OK, "acknowledged,")
}

// promise answers the only barrier, behind so many writes.
func (f *held) promise(writes uint32) {
	f.t.Helper()
	if len(f.barriers) != 1 {
		f.t.Fatalf("%d barriers were sent, want one", len(f.barriers))
	}
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdBarrierAck, Body: wire.BarrierAck{Number: f.barriers[0], SetSize: writes}})
	f.barriers = nil
}

// sentBarriers are the numbers of the barriers that are sent during f.
func (h *host) sentBarriers(f func()) (numbers []uint32) {
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdBarrier {
			numbers = append(numbers, s.Body.(wire.Barrier).Number)
		}
	}
	f()
	h.watch = nil
	return numbers
}

// An epoch ends with a flush of the application, not with each write, and else after a while.
func TestEpochEndsWithAFlush(t *testing.T) {
	f := newRelaxed(t, 'C', 61)
	for i := range uint64(5) {
		f.acked(i+1, 8*i, false)
	}
	f.promises(0)
	f.ev(replica.Request{ID: 10, Op: replica.Flush})
	f.promise(5)
	f.answered(10, replica.OK, "flushed on both disks,")
	f.acked(11, 8, false)
	f.ev(replica.Tick{})
	f.promises(0)
	f.now = f.now.Add(99 * time.Millisecond)
	f.ev(replica.Tick{})
	f.promises(0)
	f.now = f.now.Add(2 * time.Millisecond)
	f.ev(replica.Tick{})
	f.promise(1)
}

// What is written through the cache is stable on the peer before later writes are: with protocol C it
// is when it is acknowledged, with the others the epoch has to end.
func TestEpochEndsWithFUA(t *testing.T) {
	f := newRelaxed(t, 'C', 61)
	f.acked(1, 8, true)
	f.acked(2, 16, false)
	f.promises(0)

	f = newRelaxed(t, 'B', 61)
	for i := range uint64(2) {
		f.writes(i+1, 8*i, true)
		f.acks(wire.CmdRecvAck, 8*i)
		f.answered(i+1, replica.OK, "received,")
	}
	f.promise(1)
}

// A kernel may write the blocks of an epoch in any order: one that it may not have written yet is written again only behind a barrier.
func TestEpochEndsForAPeerThatReorders(t *testing.T) {
	twice := func(f *held, ack wire.Command) {
		for id := range uint64(2) {
			f.writes(id+1, 8, false)
			f.acks(ack, 8)
			f.answered(id+1, replica.OK, "acknowledged,")
		}
	}
	f := newRelaxedWith(t, 'B', 61, dialect)
	twice(f, wire.CmdRecvAck)
	f.promise(1)

	f = newRelaxedWith(t, 'C', 61, dialect)
	twice(f, wire.CmdWriteAck)
	f.promises(0)

	f = newRelaxed(t, 'B', 61)
	twice(f, wire.CmdRecvAck)
	f.promises(0)
}

// Until the peer has flushed, what it lacks after a power cut is on record, though both disks have it.
func TestUnflushedWritesAreMarked(t *testing.T) {
	f := newRelaxed(t, 'C', 61)
	f.acked(1, 8, false)
	f.acked(2, 64, false)
	f.ev(replica.Down{Cause: wire.NetworkFailure, Line: "the peer loses its power"})
	if v := f.r.View().Volumes[0]; v.OOS != 2 {
		t.Errorf("%d blocks are marked, want 2", v.OOS)
	}
}

// An epoch ends at once when a write waits for an extent of the activity log that others hold until the
// peer has flushed.
func TestEpochEndsForAnExtent(t *testing.T) {
	const extents = 2
	f := newRelaxed(t, 'C', extents)
	for i := range uint64(extents) {
		f.acked(i+1, i*metadata.ExtentBits*8, false)
	}
	f.promises(0)
	f.writes(9, extents*metadata.ExtentBits*8, false)
	f.answered(9, unanswered, "without an extent")
	f.promise(extents)
	f.acks(wire.CmdWriteAck, extents*metadata.ExtentBits*8)
	f.answered(9, replica.OK, "with an extent")
}

// Without a good disk of its own a Primary keeps the strict order: it lives on when the peer loses what is in
// its cache. What is there already is flushed at once.
func TestStrictOrderWithoutDisk(t *testing.T) {
	f := newRelaxed(t, 'C', 61)
	f.acked(1, 8, false)
	f.acked(2, 16, false)
	f.promises(0)
	f.barriers = f.sentBarriers(func() { f.command(replica.DetachCmd{Force: true}) })
	f.promise(2)
	f.goesOn()
	f.acked(3, 24, false)
	f.acked(4, 32, false)
	f.promise(1)
}
