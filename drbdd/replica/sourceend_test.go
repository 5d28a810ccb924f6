package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// A source that has answered the last ping of a resync does not have it on record any more
// that the target is outdated: that one may be good, and Primary after the next crash of
// the source. Whatever else happens until the target's word comes does not bring it back.
func TestSourceForgetsThatTheTargetWasOutdated(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	outdated, ponged := false, false
	f.watch = func(a replica.Action) {
		switch a := a.(type) {
		case replica.Meta:
			for _, w := range a.Writes {
				if sb, err := metadata.ParseSuperblock(w.Data); err == nil {
					outdated = sb.Flags.Has(metadata.PeerOutdated)
				}
			}
		case replica.Send:
			if a.Cmd == wire.CmdPingAck {
				ponged = true
			}
		}
	}
	f.becomesSource()
	if v := f.r.View().Volumes[0]; v.Conn != wire.SyncSource || !outdated {
		t.Fatalf("%s, outdated %v", v.Conn, outdated)
	}
	f.ev(lastBlockAsked)
	f.ev(lastBlockArrived, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPing})
	if v := f.r.View().Volumes[0]; v.OOS > 0 || !ponged || outdated {
		t.Fatalf("%d out of sync, ping answered %v, outdated %v", v.OOS, ponged, outdated)
	}
	f.do(replica.SuspendIO{On: true})
	if v := f.r.View().Volumes[0]; outdated || v.Pdsk != wire.Inconsistent {
		t.Errorf("the peer is on record as outdated again, %s", v.Pdsk)
	}
	f.do(replica.SuspendIO{})
	f.cut()
	if v := f.r.View().Volumes[0]; outdated || v.Pdsk != wire.DUnknown || len(f.open) != 1 {
		t.Errorf("the link is lost: outdated %v, %s, %d handlers", outdated, v.Pdsk, len(f.open))
	}
}

// Nor does a disconnect that the target refuses after its last ping.
func TestRefusedDisconnectDoesNotOutdateTheTarget(t *testing.T) {
	f := sendsLastBlock(t)
	writes, outdated := 0, true
	f.watch = func(a replica.Action) {
		if m, ok := a.(replica.Meta); ok {
			if sb, err := metadata.ParseSuperblock(m.Writes[0].Data); err == nil {
				writes, outdated = writes+1, sb.Flags.Has(metadata.PeerOutdated)
			}
		}
	}
	f.do(replica.Disconnect{})
	f.ev(lastBlockArrived, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPing})
	writes = 0
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdConnStChgReply, Body: wire.StateReply{Result: wire.ConcurrentStateChange}})
	if v := f.r.View().Volumes[0]; writes == 0 || outdated || v.Conn != wire.SyncSource {
		t.Errorf("after %d writes of the super block: outdated %v, %s", writes, outdated, v.Conn)
	}
}

// The target has got its last block by a write of the application, and ends the resync while the source's disk still works at that.
func TestTargetEndsBeforeTheSourceHasWritten(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	f.becomesSource()
	var sent wire.BlockAck
	f.run(func(a replica.Action) bool {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdData {
			sent = wire.BlockAck{BlockID: s.Body.(wire.Data).BlockID, Size: s.Size}
		}
		d, ok := a.(replica.Disk)
		return ok && d.Op == replica.Write
	}, replica.Request{ID: 1000, Op: replica.Write, Size: 4096, Buf: 1<<40 + 2})
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdRSWriteAck, Body: sent}, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPing})
	f.cut()
	if v := f.r.View().Volumes[0]; v.OOS == 0 || v.Pdsk != wire.DUnknown || len(f.open) != 1 {
		t.Errorf("the link is lost: %d out of sync, the peer is %s, %d handlers", v.OOS, v.Pdsk, len(f.open))
	}
}

// A generation was due while I/O was suspended. By resume-io the target may have taken over the present one, and gets all writes.
func TestResumeAtTheEndOfAResync(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	f.beginsWrite()
	f.do(replica.SuspendIO{On: true})
	f.cut()
	f.ends(4)
	f.syncsOutdatedPeer()
	f.ev(lastBlockAsked)
	f.ev(lastBlockArrived, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPing})
	before := f.r.View().Volumes[0]
	f.do(replica.SuspendIO{})
	if v := f.r.View().Volumes[0]; before.Conn != wire.SyncSource || v.UUIDs != before.UUIDs {
		t.Errorf("as %s the identifiers %x have become %x", before.Conn, before.UUIDs, v.UUIDs)
	}
}

// becomesSource lets a Primary write one block while its peer is away and outdated, and meet it again.
func (f *slow) becomesSource() {
	f.cut()
	f.ends(4)
	f.got = unanswered
	f.ev(replica.Request{ID: 999, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	f.syncsOutdatedPeer()
}

// syncsOutdatedPeer meets it, up to the begin of the resync.
func (f *slow) syncsOutdatedPeer() {
	f.shakes()
	f.says(wire.WFReportParams, wire.Outdated)
	f.ev(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap, Payload: make([]byte, hostSectors/64)},
		replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap})
	f.says(wire.SyncTarget, wire.Inconsistent)
}

// sendsLastBlock is a source whose outdated target has asked for the only block that it lacks.
func sendsLastBlock(t *testing.T) *slow {
	t.Helper()
	f := primary(t, replica.ResourceAndStonith)
	f.becomesSource()
	f.ev(lastBlockAsked)
	return f
}

var (
	lastBlockAsked   = replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdRSDataRequest, Body: wire.BlockReq{BlockID: wire.IDSyncer, Size: 4096}}
	lastBlockArrived = replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdRSWriteAck, Body: wire.BlockAck{BlockID: wire.IDSyncer, Size: 4096}}
)

// A block is acknowledged when the source has lost its disk and has it again. The mark may be of a later write, and stays.
func TestLateAcknowledgementClearsNoMarkOfTheNextDisk(t *testing.T) {
	f := sendsLastBlock(t)
	seen := f.r.View().Volumes[0].UUIDs.Current
	f.do(replica.DetachCmd{Force: true})
	f.do(backing(t, replica.DefaultDiskOptions(), func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.UUIDs.Current = seen
		bm.Set(0, 1)
	}))
	f.ev(lastBlockArrived)
	if v := f.r.View().Volumes[0]; v.Disk != wire.Negotiating || v.OOS == 0 {
		t.Errorf("%s, %d out of sync", v.Disk, v.OOS)
	}
}

// The target would take the answer to a later ping for that to the last one of its resync.
func TestPingsAreAnsweredInOrder(t *testing.T) {
	f := sendsLastBlock(t)
	f.ev(lastBlockArrived)
	pongs := 0
	f.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdPingAck {
			pongs++
		}
	}
	var writes []replica.Event
	ping := replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPing}
	f.run(func(a replica.Action) bool {
		m, ok := a.(replica.Meta)
		if ok {
			writes = append(writes, replica.MetaDone{ID: m.ID, OK: true})
		}
		return ok
	}, ping, ping)
	if pongs > 0 {
		t.Fatalf("%d answers while the super block is written", pongs)
	}
	if f.ev(writes...); pongs != 2 {
		t.Errorf("%d answers when it is stable", pongs)
	}
}

// The source of a resync loses a disk whose metadata says "peer outdated", and may be unable to correct that. The target
// must not become UpToDate then. So it gets the answer to its last ping only after it has read about the loss, and the
// connection stays up.
func TestLostSourceKeepsItsTargetFromFinishing(t *testing.T) {
	ping := replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPing}
	detach := replica.Command{ID: 5000, Do: replica.DetachCmd{Force: true}}
	for name, events := range map[string][]replica.Event{
		"the disk is lost before the ping":      {detach, lastBlockArrived, ping},
		"the metadata write for the ping fails": {lastBlockArrived, ping},
		"the disk is detached after the ping":   {lastBlockArrived, ping, detach},
	} {
		f := sendsLastBlock(t)
		f.busyPeer = true
		ponged := false
		f.watch = func(a replica.Action) {
			s, sent := a.(replica.Send)
			ponged = ponged || sent && s.Cmd == wire.CmdPingAck
		}
		f.run(func(a replica.Action) bool {
			m, ok := a.(replica.Meta)
			if ok {
				f.todo = append(f.todo, replica.MetaDone{ID: m.ID})
			}
			return ok
		}, events...)
		if ponged {
			t.Errorf("%s: the ping was answered before the target knew of the loss", name)
		}
		f.ev(roundTripReply)
		if v := f.r.View().Volumes[0]; !ponged || v.Conn != wire.Connected || v.Disk != wire.Diskless {
			t.Errorf("%s: ping answered: %v, state %s %s; want an answer, Connected Diskless", name, ponged, v.Conn, v.Disk)
		}
	}
}

// The last flush of a target takes as long as it takes. The source waits for its word, and
// calls it inconsistent until then; after a break there is next to nothing to copy.
func TestSourceWaitsForTheTargetsLastFlush(t *testing.T) {
	f := primary(t, replica.DontCare)
	var sync uint64
	f.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok {
			switch s.Cmd {
			case wire.CmdSyncUUID:
				sync = s.Body.(wire.SyncUUID).UUID
			case wire.CmdPing:
				f.todo = append(f.todo, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
			}
		}
	}
	f.cut()
	if got := f.writes(); got != replica.OK {
		t.Fatalf("a write ended with %d", got)
	}
	f.shakes()
	f.says(wire.WFReportParams, wire.UpToDate)
	f.ev(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap, Payload: make([]byte, hostSectors/64)},
		replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap})
	f.says(wire.SyncTarget, wire.Inconsistent)
	f.ev(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdRSDataRequest, Body: wire.BlockReq{Sector: 0, BlockID: wire.IDSyncer, Size: 4096}})
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdRSWriteAck, Body: wire.BlockAck{Sector: 0, BlockID: wire.IDSyncer, Size: 4096}})
	f.wait(10 * time.Minute)
	if v := f.r.View().Volumes[0]; v.Conn != wire.SyncSource || v.Pdsk != wire.Inconsistent || v.OOS != 0 {
		t.Fatalf("the target is silent, but alive: %s %s/%s, %d blocks are marked", v.Conn, v.Disk, v.Pdsk, v.OOS)
	}
	f.cut()
	f.up()
	f.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	f.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	f.hear(wire.CmdUUIDs, wire.UUIDs{Current: sync})
	f.says(wire.WFReportParams, wire.Inconsistent)
	if v := f.r.View().Volumes[0]; v.Conn != wire.WFBitMapS || v.OOS != 0 {
		t.Errorf("after a break: %s, %d blocks to copy", v.Conn, v.OOS)
	}
}

// The peer's disk is lost before it promised a write, and synced when it is back. The answer to the barrier
// of that write, which comes after that, is no reason to mark its block once more.
func TestLateBarrierAfterAResync(t *testing.T) {
	f := primary(t, replica.DontCare)
	var sent wire.Data
	barriers := map[uint32]bool{}
	f.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok {
			switch b := s.Body.(type) {
			case wire.Data:
				if s.Cmd == wire.CmdData {
					sent = b
				}
			case wire.Barrier:
				barriers[b.Number] = true
			}
		}
	}
	f.ev(replica.Request{ID: 99, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdWriteAck, Body: wire.BlockAck{BlockID: sent.BlockID, Size: 4096}})
	f.says(wire.Connected, wire.Failed)
	f.says(wire.Connected, wire.Diskless)
	if v := f.r.View().Volumes[0]; v.OOS != 1 {
		t.Fatalf("the peer's disk is gone, and %d blocks are marked", v.OOS)
	}
	f.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	f.says(wire.Connected, wire.Negotiating)
	f.ev(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap, Payload: make([]byte, hostSectors/64)},
		replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap})
	f.says(wire.SyncTarget, wire.Inconsistent)
	f.ev(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdRSDataRequest, Body: wire.BlockReq{Sector: 0, BlockID: wire.IDSyncer, Size: 4096}})
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdRSWriteAck, Body: wire.BlockAck{Sector: 0, BlockID: wire.IDSyncer, Size: 4096}},
		replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPing})
	f.says(wire.Connected, wire.UpToDate)
	if v := f.r.View().Volumes[0]; v.Conn != wire.Connected || v.Pdsk != wire.UpToDate || v.OOS != 0 {
		t.Fatalf("after the resync: %s %s/%s, %d blocks are marked", v.Conn, v.Disk, v.Pdsk, v.OOS)
	}
	f.wait(10 * time.Millisecond)
	if len(barriers) != 1 {
		t.Fatalf("%d barriers were sent", len(barriers))
	}
	for n := range barriers {
		f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdBarrierAck, Body: wire.BarrierAck{Number: n, SetSize: 1}})
	}
	if v := f.r.View().Volumes[0]; v.Conn != wire.Connected || v.OOS != 0 {
		t.Errorf("after the barrier: %s, %d blocks are marked", v.Conn, v.OOS)
	}
}
