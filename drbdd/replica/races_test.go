package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// The simulation found these races. They are scripted here because a seed stops reaching its race
// as soon as the core or the simulator changes.

func fencedBy(policy replica.Fencing) replica.DiskOptions {
	o := replica.DefaultDiskOptions()
	o.Fencing = policy
	return o
}

// peerState is the state of a peer whose own peer is Secondary.
func peerState(role wire.Role, conn wire.ConnState, disk, pdsk wire.DiskState) wire.State {
	s := wire.State(0).WithRole(role).WithConn(conn).WithDisk(disk).WithPdsk(pdsk)
	if conn >= wire.Connected {
		s = s.WithPeer(wire.Secondary)
	}
	return s
}

func (h *host) receiveState(s wire.State) { h.hear(wire.CmdState, wire.StateInfo{State: s}) }

// receiveBitmap delivers a whole bitmap of the peer. The bits of first are those of blocks 0 to 7.
func (h *host) receiveBitmap(first byte) {
	bits := make([]byte, hostSectors/64)
	bits[0] = first
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap, Payload: bits})
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap})
}

func (h *host) volume() replica.VolumeView { return h.r.View().Volumes[0] }

func (h *host) wantStates(when string, conn wire.ConnState, disk wire.DiskState) {
	h.t.Helper()
	if v := h.volume(); v.Conn != conn || v.Disk != disk {
		h.t.Fatalf("%s, the node is %s and %s; want %s and %s", when, v.Conn, v.Disk, conn, disk)
	}
}

// An Outdated disk is UpToDate while it is connected to a suspended Primary that is about to resync it.
// If that Primary loses its disk first, the out-of-sync blocks are never sent, so the disk is Outdated again.
func TestOutdatedAgainWhenSuspendedPrimaryLosesItsDisk(t *testing.T) {
	h := newHostOn(t, fencedBy(replica.ResourceAndStonith), 0, outdatedBy)
	h.meet(0)
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234, DirtyBits: 5})
	h.receiveState(peerState(wire.Primary, wire.WFReportParams, wire.UpToDate, wire.DUnknown) | wire.SuspFen)
	h.wantStates("after the handshake", wire.Connected, wire.UpToDate)
	var sent wire.State
	h.lastState(&sent)
	h.receiveState(peerState(wire.Primary, wire.Connected, wire.Failed, wire.Outdated) | wire.SuspFen)
	h.wantStates("after the Primary has lost its disk", wire.Connected, wire.Outdated)
	if sent.Disk() != wire.Outdated {
		t.Errorf("the last state sent to the Primary has the disk %s, want Outdated", sent.Disk())
	}
	if u := h.volume().UUIDs; u.Bitmap != 0 {
		t.Errorf("the old data has started a new generation: %+v", u)
	}
}

// fence-peer has one exit code for all volumes, so a peer that it calls Inconsistent can be Outdated.
// The suspended Primary can then continue alone before it has completed the handshake.
func TestDiskFencedAsInconsistentIsNotCurrentAfterAHandshake(t *testing.T) {
	h := newHostOn(t, fencedBy(replica.ResourceAndStonith), 0, outdatedBy)
	h.meet(0x1234)
	h.receiveState(peerState(wire.Primary, wire.WFReportParams, wire.UpToDate, wire.Inconsistent) | wire.SuspUser)
	h.wantStates("after the handshake", wire.Connected, wire.UpToDate)
	h.step(replica.Down{Cause: wire.NetworkFailure})
	h.wantStates("after the connection is lost", wire.WFConnection, wire.Outdated)
}

// This is the Primary's side of the same race. A peer of the same generation becomes UpToDate in the next
// handshake, so the Primary may persist that the peer is fenced only together with a new generation.
func TestPeerFencedAsInconsistentIsPersistedWithTheNextGeneration(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	flags := f.watchFlags(0)
	f.do(replica.SuspendIO{On: true})
	f.cut()
	f.ends(3)
	if v := f.volume(); v.Pdsk != wire.Inconsistent || v.UUIDs.Bitmap != 0 {
		t.Fatalf("the peer's disk is %s and the UUIDs are %+v; want Inconsistent and no new generation", v.Pdsk, v.UUIDs)
	}
	if flags.Has(metadata.PeerOutdated) {
		t.Error("the super block says that the peer is outdated, although both disks have the same generation")
	}
	f.do(replica.SuspendIO{})
	if !flags.Has(metadata.PeerOutdated) {
		t.Error("after resume-io, the super block does not say that the peer is outdated")
	}
}

// A peer that still calls its disk UpToDate could be promoted. With resource-and-stonith, a write that the
// peer does not get is therefore acknowledged only once the peer knows that it is the sync target.
func TestNoAcknowledgementBeforeThePeerKnowsItIsTheTarget(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	f.cut()
	f.ends(4)
	f.shakes()
	f.says(wire.WFReportParams, wire.UpToDate)
	f.wantStates("after the handshake", wire.WFBitMapS, wire.UpToDate)
	f.beginsWrite()
	if f.got != unanswered {
		t.Fatalf("the write ended with %d while the peer called itself UpToDate", f.got)
	}
	f.says(wire.WFBitMapT, wire.Outdated)
	if f.got != replica.OK {
		t.Errorf("after the peer has become Outdated, the result of the write is %d, want 0", f.got)
	}
}

// A target that has received the last block ends its resync and becomes UpToDate. If the source went
// Ahead at that moment, it would persist that this peer is outdated, and would not fence it later.
func TestNoPullAheadWhileTheLastBlockIsInFlight(t *testing.T) {
	for lastBlockSent, want := range map[bool]wire.ConnState{false: wire.Ahead, true: wire.SyncSource} {
		f := primary(t, replica.ResourceOnly)
		f.becomesSource()
		if lastBlockSent {
			f.ev(lastBlockAsked)
		}
		o := replica.DefaultNetOptions()
		o.Protocol, o.OnCongestion, o.CongExtents = 'A', replica.PullAhead, 1
		f.do(replica.NetOptionsCmd{Options: o})
		f.ev(appWrite(1, 800))
		if got := f.volume().Conn; got != want {
			t.Errorf("last block sent: %v; the congested source is %s, want %s", lastBlockSent, got, want)
		}
	}
}

// The acknowledgement of a write that the peer did not get can wait for longer than the resync of that block takes.
// The block must not be marked again at the end, because no resync would clear that bit.
func TestLateAcknowledgementLeavesNoOutOfSyncBit(t *testing.T) {
	f := primary(t, replica.DontCare)
	o := replica.DefaultNetOptions()
	o.TwoPrimaries = true // Otherwise the resync of a block waits for the acknowledgement of a write to it.
	f.do(replica.NetOptionsCmd{Options: o})
	current := f.volume().UUIDs.Current
	f.do(replica.DetachCmd{Force: true}) // Acknowledgements now wait for the peer's new generation, or for a timeout.
	f.do(backing(t, replica.DefaultDiskOptions(), func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.UUIDs.Current = current
		bm.Set(0, 1)
	}))
	f.hear(wire.CmdUUIDs, wire.UUIDs{Current: current &^ 1})
	f.says(wire.Connected, wire.UpToDate)
	f.wantStates("after the attach", wire.WFBitMapS, wire.UpToDate)
	f.beginsWrite()
	f.receiveBitmap(0)
	f.says(wire.SyncTarget, wire.Inconsistent)
	f.ev(lastBlockAsked)
	f.ev(lastBlockArrived)
	f.says(wire.Connected, wire.UpToDate)
	f.wantStates("after the resync", wire.Connected, wire.UpToDate)
	if f.got != unanswered {
		t.Fatalf("the write ended with %d before the resync did", f.got)
	}
	f.wait(o.Timeout + time.Millisecond)
	f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	if v := f.volume(); f.got != replica.OK || v.OOS != 0 {
		t.Errorf("the write ended with %d, and %d blocks are out of sync; want 0 and 0", f.got, v.OOS)
	}
}

// The nodes can disagree about a split-brain policy. If both become the target when a disk is attached,
// each would wait for the other for ever. The attach fails instead, and the nodes stay connected.
func TestAttachFailsIfBothNodesBecomeTheTarget(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.hear(wire.CmdState, secondary(wire.WFReportParams))
	h.hear(wire.CmdState, secondary(wire.Connected))
	h.command(replica.DetachCmd{Force: true})
	h.command(backing(t, replica.DefaultDiskOptions(), inSync))
	h.wantStates("during the attach", wire.Connected, wire.Negotiating)
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x9876, Bitmap: 0x1234})
	h.receiveState(peerState(wire.Secondary, wire.WFBitMapT, wire.UpToDate, wire.Consistent))
	h.wantStates("after the peer has become the target too", wire.Connected, wire.Diskless)
}

// A Primary that detaches and attaches its disk twice in a row can receive two bitmaps before
// the resync begins. The target must resync the blocks of both.
func TestSecondBitmapBeforeTheResyncIsMerged(t *testing.T) {
	h := newHost(t, true)
	h.meet(0)
	h.goesOn()
	h.state(wire.WFReportParams, wire.UpToDate, wire.DUnknown)
	h.receiveBitmap(0b001)
	h.wantStates("after the first bitmap", wire.WFSyncUUID, wire.Outdated)
	bitmapsSent := 0
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && (s.Cmd == wire.CmdBitmap || s.Cmd == wire.CmdCompressedBitmap) {
			bitmapsSent++
		}
	}
	h.receiveBitmap(0b110)
	if v := h.volume(); v.OOS != 3 || bitmapsSent != 0 {
		t.Errorf("%d blocks are out of sync, and %d more bitmap packets were sent; want 3 and 0", v.OOS, bitmapsSent)
	}
}

// grows tells the node that its disk has doubled, and returns the packet in which the peer reports the same.
func (h *host) grows() replica.Packet {
	h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(h.t, 0).Layout})
	return replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: wire.Sizes{DSize: 2 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20}}
}

// A Primary that is demoted during a resize waits for the node that breaks ties to resync the added storage,
// while that node waits for the former Primary. It must send its state, so that the peer notices and reconnects.
func TestBothNodesWaitForAddedStorage(t *testing.T) {
	h := newHost(t, true)
	h.step(replica.Up{Dialect: dialect, Resolve: true})
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	h.state(wire.WFReportParams, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.step(h.grows())
	h.wantStates("after the resize", wire.WFSyncUUID, wire.Outdated)
	var sent wire.State
	h.lastState(&sent)
	h.hear(wire.CmdState, secondary(wire.Connected))
	if sent.Conn() != wire.WFSyncUUID {
		t.Errorf("after the peer's demotion, the last state sent is %s, want WFSyncUUID", sent.Conn())
	}
	h.hear(wire.CmdState, secondary(wire.WFSyncUUID))
	if got := h.volume().Conn; got != wire.WFConnection {
		t.Errorf("beside a peer that waits too, the node is %s, want WFConnection", got)
	}
}

// A promotion during a resize can make both nodes the source of the added storage. A node whose own
// resync is about to begin must not ignore that of the peer, because the peer would ignore this one too.
func TestBothNodesAreTheSourceOfAddedStorage(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	handlerRuns := false
	h.run(func(a replica.Action) bool {
		run, ok := a.(replica.RunHandler)
		handlerRuns = handlerRuns || ok && run.Name == "before-resync-source"
		return ok
	}, h.grows())
	if !handlerRuns {
		t.Fatal("the Primary does not start a resync of the added storage")
	}
	h.hear(wire.CmdSyncUUID, wire.SyncUUID{UUID: 0x1236})
	h.wantStates("after the peer has begun a resync too", wire.WFConnection, wire.UpToDate)
}
