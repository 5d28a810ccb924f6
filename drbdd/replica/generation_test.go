package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/wire"
)

// compared is what the handshake finds between the disk of h and another.
func (h *host) compared(peer metadata.UUIDs) int {
	return gi.Compare(gi.CompareInput{Self: h.r.View().Volumes[0].UUIDs, Peer: peer, Version: dialect.Version}).Result
}

// A Primary with an outdated disk meets one that has crashed with the same generation, and writes before the resync begins.
// Its data is the newer by the identifiers then: as a Secondary it would be the target next time.
func TestWriteBeforeAResyncBeginsAGeneration(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	f.cut()
	f.do(backing(t, replica.DefaultDiskOptions(), func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.Flags &^= metadata.WasUpToDate
	}))
	knowsCrashes := dialect
	knowsCrashes.Features |= wire.FeatWSame
	f.step(replica.Up{Dialect: knowsCrashes})
	f.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	f.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	f.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234, Flags: wire.UUIDCrashedPrimary})
	f.says(wire.WFReportParams, wire.Outdated)
	peer := metadata.UUIDs{Current: 0x1234}
	if v := f.r.View().Volumes[0]; v.Role != wire.Primary || v.Conn != wire.WFBitMapS || f.compared(peer) != 0 {
		t.Fatalf("%s %s %+v", v.Role, v.Conn, v.UUIDs)
	}
	f.got = unanswered
	f.ev(replica.Request{ID: 999, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	if got := f.compared(peer); f.got != replica.OK || got != +1 {
		t.Errorf("the write is answered %v, and the comparison is %d, want +1", f.got, got)
	}
}

// A Primary has its disk back when the peer has lost its own, which may have gone on from that generation unheard.
func TestWriteBesideADisklessPeerBeginsAGeneration(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	f.says(wire.Connected, wire.Diskless)
	f.do(backing(t, replica.DefaultDiskOptions(), inSync))
	f.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Secondary).WithPeer(wire.Primary).WithConn(wire.Connected).
		WithDisk(wire.Diskless).WithPdsk(wire.Consistent)})
	f.got = unanswered
	f.ev(replica.Request{ID: 999, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	if got := f.compared(metadata.UUIDs{Current: 0x5678, Bitmap: 0x1234}); f.got != replica.OK || got != gi.SplitBrain {
		t.Errorf("the write is answered %v, and the comparison is %d, want a split brain", f.got, got)
	}
}

// The source of a resync between disks of one generation crashed at its beginning, and is promoted alone, twice. Its data
// is the newer, whether the target has heard of that resync or not.
func TestPromotedAfterAResyncThatHardlyBegan(t *testing.T) {
	var resync uint64
	h := newHostOn(t, replica.DefaultDiskOptions(), 0, func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		resync = gi.StartAsSource(&s.UUIDs, gi.SyncUUID(s.UUIDs, 0x4711))
		s.Flags |= metadata.PeerOutdated
	})
	for range 2 {
		h.command(replica.PrimaryCmd{})
		if got := h.compared(metadata.UUIDs{Current: resync}); got != 1 {
			t.Errorf("a target that has heard of it: %d, want a resync of what is marked", got)
		}
		if got := h.compared(metadata.UUIDs{Current: 0x1234}); got != 2 {
			t.Errorf("a target that has not: %d, want a full resync", got)
		}
		h.command(replica.SecondaryCmd{})
	}
}

// Force makes an outdated disk good and the peer's outdated, in one step. The generation that both began from is kept.
func TestForcedPromotionBeginsOneGeneration(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceOnly
	h := newHostOn(t, o, 0, outdatedBy)
	h.fencing = 20
	h.command(replica.PrimaryCmd{Force: true})
	if v := h.r.View().Volumes[0]; v.Role != wire.Primary {
		t.Fatalf("%s %s/%s", v.Role, v.Disk, v.Pdsk)
	}
	if got := h.compared(metadata.UUIDs{Current: 0x9876, Bitmap: 0x1234}); got != gi.SplitBrain {
		t.Errorf("with a peer that went on, too: %d, want a split brain that a policy may resolve", got)
	}
}

// The peer is met while the handler of a forced promotion runs, and the disk is good without force. Both go on with the
// generation that they have.
func TestForceThatIsNotNeededAnyMore(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceOnly
	f := &slow{host: newHostOn(t, o, 0, outdatedBy)}
	f.do(replica.PrimaryCmd{Force: true})
	f.meets()
	f.ends(6)
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if v := f.r.View().Volumes[0]; v.Role != wire.Primary || v.Pdsk != wire.UpToDate || v.UUIDs != (metadata.UUIDs{Current: 0x1235}) {
		t.Errorf("%s %s/%s %X; want a Primary in sync, of the same generation", v.Role, v.Disk, v.Pdsk, v.UUIDs)
	}
}

// A script skips the first sync on both nodes at the same moment. They do not go on as if they had one generation.
func TestBothSkipTheFirstSync(t *testing.T) {
	h := newHost(t, false)
	h.meet(metadata.JustCreated)
	h.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Secondary).WithConn(wire.WFReportParams).WithDisk(wire.Inconsistent)})
	h.command(replica.NewCurrentUUID{Clear: true})
	if v := h.r.View().Volumes[0]; v.Conn != wire.Connected || v.Pdsk != wire.UpToDate {
		t.Fatalf("%s %s/%s", v.Conn, v.Disk, v.Pdsk)
	}
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x9876, Bitmap: metadata.JustCreated, Flags: wire.UUIDSkipInitialSync})
	if conn := h.r.View().Volumes[0].Conn; conn != wire.StandAlone {
		t.Errorf("%s, want StandAlone", conn)
	}
}

// The node that crashed as Primary is to be the source, and is promoted before the resync has begun. What it writes now the peer
// does not get, and if both have crashed a tie would decide who is the source next time.
func TestPromotedBeforeItsResyncBegins(t *testing.T) {
	f := &slow{host: newHostOn(t, replica.DefaultDiskOptions(), 0, func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.Flags |= metadata.PrimaryInd
	})}
	f.shakes()
	f.says(wire.WFReportParams, wire.UpToDate)
	var told wire.UUIDs
	f.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdUUIDs {
			told, _ = s.Body.(wire.UUIDs)
		}
	}
	f.do(replica.PrimaryCmd{})
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck},
		replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	v := f.r.View().Volumes[0]
	if v.Role != wire.Primary || v.Conn != wire.WFBitMapS {
		t.Fatalf("%s %s, want Primary WFBitMapS", v.Role, v.Conn)
	}
	if v.UUIDs.Bitmap&^1 != 0x1234 || told.Current != v.UUIDs.Current {
		t.Errorf("%+v, the peer was told %+v; want a generation that began from 1234 on both", v.UUIDs, told)
	}
}

// A node that was reset wins a split brain, but the peer, which has gone on, does not agree. The disk is no better than before.
func TestWinnerOfASplitBrainNeedsThePeersConsent(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceAndStonith
	h := newHostOn(t, o, 0, func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.UUIDs.Current, s.UUIDs.Bitmap = 0x2000, 0x1234
	})
	h.meet(0)
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x3000, Bitmap: 0x1234, Flags: wire.UUIDDiscardMyData})
	h.state(wire.WFConnection, wire.UpToDate, wire.Outdated)
	if v := h.r.View().Volumes[0]; v.Conn != wire.WFBitMapS {
		t.Fatalf("it has not won: %s, %s", v.Conn, v.Disk)
	}
	h.step(replica.Down{Cause: wire.BrokenPipe})
	if v := h.r.View().Volumes[0]; v.Disk != wire.Consistent {
		t.Errorf("without the peer the disk is %s", v.Disk)
	}
}
