package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// Several changes wait for the peer's word when the connection breaks: each command is answered.
func TestWaitingChangesAreAnswered(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.hear(wire.CmdState, secondary(wire.WFReportParams))
	h.hear(wire.CmdState, secondary(wire.Connected))
	answered := map[uint64]bool{}
	h.watch = func(a replica.Action) {
		if r, ok := a.(replica.Reply); ok {
			answered[r.ID] = true
		}
	}
	first := h.id + 1
	for range 4 {
		h.command(replica.Verify{})
	}
	if len(answered) > 0 {
		t.Fatalf("answered without the peer: %v", answered)
	}
	h.step(replica.Down{Cause: wire.NetworkFailure})
	for id := first; id <= h.id; id++ {
		if !answered[id] {
			t.Errorf("command %d of %d is never answered", id-first+1, h.id-first+1)
		}
	}
}

// A Primary wants to detach its disk, and the link breaks before it has the answer: it keeps the disk and goes
// on alone. Here nothing was written meanwhile: two new generations would be a split brain.
func TestDetachThatIsNotMade(t *testing.T) {
	for _, made := range []bool{false, true} {
		h := newHost(t, true)
		h.meet(0x1234)
		h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
		h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
		var got wire.Result
		h.watch = func(a replica.Action) {
			if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdStateChgReply {
				got = s.Body.(wire.StateReply).Result
			}
		}
		h.hear(wire.CmdStateChgReq, wire.StateReq{Mask: wire.DiskMask, Val: wire.State(0).WithDisk(wire.Failed)})
		if got != wire.Success {
			t.Fatalf("answered with %d", got)
		}
		if made {
			h.state(wire.Connected, wire.Failed, wire.UpToDate)
		}
		h.step(replica.Down{Cause: wire.NetworkFailure})
		if u := h.r.View().Volumes[0].UUIDs; (u.Current&^1 != 0x1234) != made {
			t.Errorf("the peer lost its disk: %v; the identifiers here are %+v", made, u)
		}
	}
}

// Nodes of two versions may see a comparison differently. Two targets would wait for each other.
func TestTwoTargetsPart(t *testing.T) {
	h := newHost(t, true)
	h.meet(0)
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x9876, Bitmap: 0x1234})
	s := wire.State(0).WithRole(wire.Secondary).WithDisk(wire.UpToDate)
	h.hear(wire.CmdState, wire.StateInfo{State: s.WithConn(wire.WFReportParams)})
	if v := h.r.View().Volumes[0]; v.Conn != wire.WFBitMapT {
		t.Fatalf("it is %s", v.Conn)
	}
	h.hear(wire.CmdState, wire.StateInfo{State: s.WithConn(wire.WFBitMapT)})
	if v := h.r.View(); v.Conn != wire.StandAlone {
		t.Errorf("beside another target it is %s", v.Conn)
	}
}

// A Primary that leaves has its writes refused: what it reads here would lack them.
func TestReadOfALeavingPeer(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.hear(wire.CmdStateChgReq, wire.StateReq{Mask: wire.ConnMask, Val: wire.State(0).WithConn(wire.Disconnecting)})
	refused := false
	h.watch = func(a replica.Action) {
		s, sent := a.(replica.Send)
		refused = refused || sent && s.Cmd == wire.CmdNegDReply
	}
	h.hear(wire.CmdDataRequest, wire.BlockReq{BlockID: 7, Size: 4096})
	if v := h.r.View().Volumes[0]; v.Disk != wire.UpToDate || !refused {
		t.Errorf("%s, %s; refused %v", v.Conn, v.Disk, refused)
	}
}

// A Primary that has lost its disk leaves, and writes once more before it has the answer: this disk is outdated,
// and no mark tells of the write.
func TestWriteOfALeavingPeer(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	leave := wire.State(0).WithConn(wire.Disconnecting).WithPdsk(wire.Outdated)
	h.hear(wire.CmdStateChgReq, wire.StateReq{Mask: wire.ConnMask | wire.PdskMask, Val: leave})
	if v := h.r.View().Volumes[0]; v.Conn != wire.TearDown || v.Disk != wire.Outdated {
		t.Fatalf("it is %s, %s", v.Conn, v.Disk)
	}
	writes, refused := 0, false
	h.watch = func(a replica.Action) {
		switch a := a.(type) {
		case replica.Disk:
			if a.Op == replica.Write {
				writes++
			}
		case replica.Send:
			refused = refused || a.Cmd == wire.CmdNegAck
		}
	}
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Buf: h.buf(), Size: 4096, Body: wire.Data{BlockID: 7, Seq: 1, Flags: wire.DPRWSync | wire.DPSendWriteAck}})
	if writes > 0 || !refused {
		t.Errorf("%d writes, refused %v", writes, refused)
	}
}

// The peer consents to a promotion, forgets that over a state that was sent meanwhile, and asks for its own.
func TestCrossedPromotionsMakeOnePrimary(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.hear(wire.CmdState, secondary(wire.WFReportParams))
	h.hear(wire.CmdState, secondary(wire.Connected))
	h.command(replica.PrimaryCmd{})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	if got := h.promotesPeer(); got != wire.Success {
		t.Fatalf("the node that breaks ties is answered %d", got)
	}
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if v := h.r.View().Volumes[0]; v.Role != wire.Secondary || v.Peer != wire.Primary {
		t.Errorf("%s/%s, want Secondary/Primary", v.Role, v.Peer)
	}
}

// Both nodes are forced at once, and this one is the first. The other disk does not become good by its owner's word.
func TestSecondForcedPromotionIsRefused(t *testing.T) {
	h := newHost(t, false)
	h.command(replica.Disconnect{Force: true})
	o := replica.DefaultNetOptions()
	o.TwoPrimaries = true
	h.command(replica.Connect{Options: o})
	h.step(replica.Up{Dialect: dialect})
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3, TwoPrimaries: 1})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 4})
	h.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Secondary).WithConn(wire.WFReportParams).WithDisk(wire.Inconsistent)})
	h.command(replica.PrimaryCmd{Force: true})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	h.hear(wire.CmdStateChgReq, wire.StateReq{Mask: wire.RoleMask | wire.DiskMask, Val: wire.State(0).WithRole(wire.Primary).WithDisk(wire.UpToDate)})
	if v := h.r.View().Volumes[0]; v.Role != wire.Primary || v.Peer != wire.Secondary || v.Pdsk != wire.Inconsistent {
		t.Errorf("%s/%s, the peer's disk is %s", v.Role, v.Peer, v.Pdsk)
	}
}
