package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// isRoundTrip reports whether s is the empty state change request that asks whether the peer has read everything.
func isRoundTrip(s replica.Send) bool {
	q, ok := s.Body.(wire.StateReq)
	return ok && q == wire.StateReq{}
}

var roundTripReply = replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.NothingToDo}}

// Under protocol C a flush waits for both disks. Under A and B it waits only for the local disk.
func TestFlushWaitsForThePeerUnderProtocolC(t *testing.T) {
	for protocol, early := range map[byte]replica.Errno{'A': replica.OK, 'B': replica.OK, 'C': unanswered} {
		f := newRelaxed(t, protocol, 61)
		f.acked(1, 8, false)
		f.ev(replica.Request{ID: 2, Op: replica.Flush})
		f.answered(2, early, "protocol "+string(protocol)+", before the peer has flushed,")
		f.promise(1)
		f.answered(2, replica.OK, "after the peer has flushed,")
	}
}

// The local flush and the barrier start in the same step, so the two disks flush in parallel.
func TestBothDisksFlushInParallel(t *testing.T) {
	f := newFlushedPrimary(t)
	f.writes(none, true)
	f.want("data")
	f.ev(replica.Request{ID: 99, Op: replica.Flush})
	f.want("flush", "barrier 0")
}

// If the peer is lost during a flush, only this disk has the data. The new generation must be on disk before the answer.
func TestFlushAfterLosingThePeer(t *testing.T) {
	f := newRelaxed(t, 'C', 61)
	f.acked(1, 8, false)
	f.ev(replica.Request{ID: 2, Op: replica.Flush})
	f.record = true
	f.ev(replica.Down{Cause: wire.NetworkFailure})
	f.answered(2, unanswered, "before the metadata is written,")
	f.ends()
	f.answered(2, replica.OK, "after the metadata is written,")
}

// A peer before protocol version 95 gets no FUA flag, so a FUA write waits for its barrier.
func TestFUABesideAnOldPeer(t *testing.T) {
	f := newRelaxedWith(t, 'C', 61, wire.Dialect{Version: 94})
	f.writes(1, 8, true)
	f.acks(wire.CmdWriteAck, 8)
	f.answered(1, unanswered, "in the peer's cache,")
	f.promise(1)
	f.answered(1, replica.OK, "flushed by the peer,")
}

// flushBesideMainline writes and flushes beside a kernel that has acknowledged the barrier and is still flushing.
func flushBesideMainline(t *testing.T) *held {
	t.Helper()
	f := newRelaxedWith(t, 'C', 61, dialect)
	f.acked(1, 8, false)
	f.busyPeer = true
	f.ev(replica.Request{ID: 2, Op: replica.Flush})
	f.promise(1)
	return f
}

func TestBarrierAckOfMainlineIsNotAFlush(t *testing.T) {
	f := flushBesideMainline(t)
	f.answered(2, unanswered, "while the kernel flushes,")
	f.ev(roundTripReply)
	f.answered(2, replica.OK, "after the kernel has read on,")
}

func TestPowerCutOfMainlineDuringItsFlush(t *testing.T) {
	f := flushBesideMainline(t)
	f.ev(replica.Down{Cause: wire.NetworkFailure})
	if v := f.r.View().Volumes[0]; v.OOS != 1 {
		t.Errorf("%d blocks are out of sync, want the one that was in the kernel's cache", v.OOS)
	}
}

// The reply to a round trip must not be taken for the consent to a state change that was requested after it.
func TestRoundTripBeforeAStateChange(t *testing.T) {
	f := flushBesideMainline(t)
	f.command(replica.InvalidateRemote{})
	f.ev(roundTripReply)
	if v := f.r.View().Volumes[0]; v.Conn != wire.Connected {
		t.Fatalf("the state is %s before the peer has agreed", v.Conn)
	}
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if v := f.r.View().Volumes[0]; v.Conn == wire.Connected {
		t.Errorf("the state is %s after the peer has agreed", v.Conn)
	}
}

// A new daemon finds that the peer has newer data than the applications here wait for. It must not resume them.
func TestSuccessorDoesNotResumeBesideNewerData(t *testing.T) {
	h := newSuccessor(t, true, replica.DefaultDiskOptions(), 0x1235)
	h.meet(0)
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x9876, Bitmap: 0x1234})
	h.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Secondary).WithConn(wire.WFReportParams).WithDisk(wire.UpToDate)})
	h.command(replica.PrimaryCmd{})
	if v := h.r.View().Volumes[0]; v.Role != wire.Secondary || v.Disk != wire.Outdated || v.Conn != wire.StandAlone {
		t.Errorf("the node is %s %s %s, want StandAlone Secondary Outdated", v.Conn, v.Role, v.Disk)
	}
}
