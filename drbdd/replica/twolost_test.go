package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// lastState has told keep what the node said of itself last.
func (h *host) lastState(told *wire.State) {
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdState {
			*told = s.Body.(wire.StateInfo).State
		}
	}
}

// beginsWrite has the application write, and returns what the peer's answer to that names.
func (f *slow) beginsWrite() (sent wire.BlockAck) {
	f.got = unanswered
	f.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdData {
			sent = wire.BlockAck{BlockID: s.Body.(wire.Data).BlockID, Size: s.Size}
		}
	}
	f.ev(replica.Request{ID: 999, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	return sent
}

// Both disks are gone, and this one comes back. What the Primary said before it heard of that is no answer.
func TestOldStateOfADisklessPeerIsNoAnswer(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.command(replica.DetachCmd{Force: true})
	h.state(wire.Connected, wire.Diskless, wire.UpToDate)
	h.command(backing(t, replica.DefaultDiskOptions(), outdatedBy))
	h.state(wire.Connected, wire.Diskless, wire.Diskless)
	if disk := h.r.View().Volumes[0].Disk; disk != wire.Negotiating {
		t.Fatalf("%s before the peer knows of the disk", disk)
	}
	h.state(wire.Connected, wire.Diskless, wire.UpToDate)
	if v := h.r.View().Volumes[0]; v.Disk != wire.UpToDate || v.UUIDs.Bitmap&^1 != 0x1234 {
		t.Errorf("the Primary goes on with the disk: %s, %+v; want UpToDate and a new generation", v.Disk, v.UUIDs)
	}
}

// The application has seen the peer's data since this disk failed. Another Primary that has lost that data, and would go on with
// this disk, does not make it good, and hears so.
func TestOlderDiskStaysOutdatedForAnotherPrimary(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	f.goesOn()
	f.do(backing(t, replica.DefaultDiskOptions(), outdatedBy))
	f.says(wire.Connected, wire.Diskless)
	var told wire.State
	f.lastState(&told)
	f.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).
		WithRole(wire.Primary).WithPeer(wire.Primary).WithConn(wire.Connected).WithDisk(wire.Diskless).WithPdsk(wire.UpToDate)})
	if disk := f.r.View().Volumes[0].Disk; disk != wire.Outdated || told.Disk() != wire.Outdated {
		t.Errorf("the disk is %s, the peer was told %s; want Outdated", disk, told.Disk())
	}
}

// The peer tells its state once more before it has heard what its attach came to. Its disk stays good, and gets the writes.
func TestPeerRepeatsThatItAttaches(t *testing.T) {
	h := newHost(t, true)
	h.meet(0)
	h.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Secondary).WithConn(wire.WFReportParams).WithDisk(wire.Diskless)})
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	attaching := wire.State(0).WithPeer(wire.Secondary).WithConn(wire.Connected).WithDisk(wire.Negotiating).WithPdsk(wire.UpToDate)
	for _, role := range []wire.Role{wire.Secondary, wire.Primary} {
		h.hear(wire.CmdState, wire.StateInfo{State: attaching.WithRole(role)})
		if v := h.r.View().Volumes[0]; v.Conn != wire.Connected || v.Pdsk != wire.UpToDate {
			t.Errorf("the peer is %s: %s, its disk %s", role, v.Conn, v.Pdsk)
		}
	}
}

// The peer refuses a write while it is asked whether this disk may go: its own is gone, as a state will tell that waits
// behind data. This one stays.
func TestNoDetachOfWhatHasBecomeTheOnlyDisk(t *testing.T) {
	f := primary(t, replica.DontCare)
	sent := f.beginsWrite()
	f.do(replica.DetachCmd{})
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdNegAck, Body: sent})
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if v := f.r.View().Volumes[0]; v.Disk != wire.UpToDate || !v.Flags.Has(metadata.WasUpToDate) {
		t.Errorf("the disk is %s, on record %s", v.Disk, v.Flags)
	}
}

// The Primary told of a new generation, and then lost its disk. It would go on with this one, which is of the old.
func TestDiskOlderThanWhatThePeerLost(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.command(replica.DetachCmd{Force: true})
	h.command(backing(t, replica.DefaultDiskOptions(), outdatedBy))
	h.goesOn()
	h.state(wire.Connected, wire.Failed, wire.UpToDate)
	if disk := h.r.View().Volumes[0].Disk; disk != wire.Outdated {
		t.Errorf("the disk is %s, want Outdated", disk)
	}
}

// A Primary loses its disk; the peer acknowledges a write, and falls silent: nothing tells that
// it has begun a generation. The write is not answered as done, however long that takes.
func TestSilentPeerHasRecordedNothing(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	sent := f.beginsWrite()
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdWriteAck, Body: sent})
	f.wait(time.Minute)
	if f.got != replica.EIO {
		t.Errorf("the write ends with %d, want EIO", f.got)
	}
}

// A Primary that works with the peer's disk attaches one of another history. That is refused, and the application goes on.
func TestRefusedDiskSaysNothingOfThePeers(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	f.goesOn()
	f.do(backing(t, replica.DefaultDiskOptions(), func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.UUIDs.Current, s.UUIDs.Bitmap = 0x5678, 0x1234
		bm.Set(0, 1)
	}))
	f.goesOn()
	f.says(wire.Connected, wire.UpToDate)
	if v := f.r.View().Volumes[0]; v.Disk != wire.Diskless || v.Pdsk != wire.UpToDate || v.Exposed != 0x9876 {
		t.Errorf("%s/%s, applications know %X; want the peer's data", v.Disk, v.Pdsk, v.Exposed)
	}
}

// The application has written to the peer alone. What the peer said of an attach before that arrives only now, behind data
// that was held up: the generation in it is the one of this disk, which lacks the write all the same.
func TestOldAttachOfThePeerIsNoAnswer(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdWriteAck, Body: f.beginsWrite()})
	f.ev(replica.Command{ID: 5000, Do: backing(t, replica.DefaultDiskOptions(), outdatedBy)})
	f.says(wire.Connected, wire.Diskless)
	f.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	f.says(wire.Connected, wire.Negotiating)
	if v := f.r.View().Volumes[0]; v.Disk != wire.Negotiating {
		t.Fatalf("the disk is %s by the old generation, want Negotiating", v.Disk)
	}
	f.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x5678, Bitmap: 0x1234, DirtyBits: 1})
	f.says(wire.WFBitMapS, wire.UpToDate)
	if v := f.r.View().Volumes[0]; v.Conn != wire.WFBitMapT {
		t.Errorf("%s %s/%s after the answer, want WFBitMapT", v.Conn, v.Disk, v.Pdsk)
	}
}

// The consent to a verify is late, and the disk has been away meanwhile. It is worth what the comparison with the peer's says.
func TestVerifyIsNotForADiskThatCameLater(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.Verify{})
	f.do(replica.DetachCmd{Force: true})
	f.do(backing(t, replica.DefaultDiskOptions(), outdatedBy))
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if v := f.r.View().Volumes[0]; v.Conn != wire.Connected || v.Disk != wire.Negotiating {
		t.Errorf("%s %s, want Connected Negotiating", v.Conn, v.Disk)
	}
}

// A suspended Primary has fenced its peer, whose disk is as good as its own, and would be UpToDate by any handshake. A node that
// boots with the word that it is outdated is promoted without a question: so that is recorded with the next generation.
func TestPeerIsOnRecordAsOutdatedWithTheNextGeneration(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	f.do(replica.SuspendIO{On: true})
	var last metadata.Superblock
	f.watch = func(a replica.Action) {
		if m, ok := a.(replica.Meta); ok {
			last, _ = metadata.ParseSuperblock(m.Writes[0].Data)
			if last.Flags.Has(metadata.PeerOutdated) && last.UUIDs.Bitmap == 0 {
				t.Errorf("outdated within the generation: %+v", last.UUIDs)
			}
		}
	}
	f.cut()
	f.ends(4)
	f.do(replica.SuspendIO{})
	if !last.Flags.Has(metadata.PeerOutdated) {
		t.Errorf("I/O goes on, and the flags are %s", last.Flags)
	}
}

// The fenced peer of a suspended Primary connects, and is good again by its part of the handshake. The link breaks before this
// node has heard its state: it is fenced anew.
func TestBrokenHandshakeUndoesTheFencing(t *testing.T) {
	for _, policy := range []replica.Fencing{replica.ResourceOnly, replica.ResourceAndStonith} {
		f := primary(t, policy)
		f.do(replica.SuspendIO{On: true})
		f.cut()
		f.ends(4)
		f.shakes()
		f.cut()
		if v := f.r.View().Volumes[0]; v.Pdsk != wire.DUnknown || len(f.open) != 1 {
			t.Errorf("policy %v: the peer's disk is %s, and %d handlers run", policy, v.Pdsk, len(f.open))
		}
	}
}
