package replica_test

import (
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// nine is the dialect with a DRBD 9 that speaks the newest version of 8.4.
var nine = wire.Dialect{Version: 101, Features: dialect.Features, Nine: true}

// meetsNine is in sync with a Secondary that runs DRBD 9; sent are the packets that go to it.
func meetsNine(t *testing.T, fencing replica.Fencing) (h *host, sent *[]replica.Send) {
	t.Helper()
	o := replica.DefaultDiskOptions()
	o.Fencing = fencing
	h, sent = newHostWith(t, true, o), new([]replica.Send)
	h.step(replica.Up{Dialect: nine})
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	h.hear(wire.CmdState, secondary(wire.WFReportParams))
	h.hear(wire.CmdState, secondary(wire.Connected))
	if v := h.r.View().Volumes[0]; v.Conn != wire.Connected {
		t.Fatalf("it is %s", v.Conn)
	}
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok {
			*sent = append(*sent, s)
		}
	}
	return h, sent
}

func last(t *testing.T, sent *[]replica.Send, cmd wire.Command) replica.Send {
	t.Helper()
	for i := len(*sent) - 1; i >= 0; i-- {
		if (*sent)[i].Cmd == cmd {
			return (*sent)[i]
		}
	}
	t.Fatalf("no %s among %v", cmd, *sent)
	return replica.Send{}
}

// A DRBD 9 asks for its promotion, and for its demotion, once for the whole connection.
func TestNineIsPromoted(t *testing.T) {
	h, sent := meetsNine(t, replica.DontCare)
	for _, role := range []wire.Role{wire.Primary, wire.Secondary} {
		h.hear(wire.CmdConnStChgReq, wire.StateReq{Mask: wire.RoleMask, Val: wire.State(0).WithRole(role)})
		if got := last(t, sent, wire.CmdConnStChgReply).Body.(wire.StateReply).Result; !got.Ok() {
			t.Errorf("%s: answered %d, %s", role, got, got.Text())
		}
		if v := h.r.View().Volumes[0]; v.Peer != role || v.Conn != wire.Connected {
			t.Errorf("the peer is %s, %s; want %s, Connected", v.Peer, v.Conn, role)
		}
	}
	// Two Primaries are as impossible as when it asks for one volume.
	h.command(replica.PrimaryCmd{})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	h.hear(wire.CmdConnStChgReq, wire.StateReq{Mask: wire.RoleMask, Val: wire.State(0).WithRole(wire.Primary)})
	if got := last(t, sent, wire.CmdConnStChgReply).Body.(wire.StateReply).Result; got.Ok() {
		t.Errorf("a second Primary is answered %d", got)
	}
}

// With fencing, who leaves gracefully has the other disk outdated. A DRBD 9 reads the number of
// that state by its own list.
func TestNineIsOutdated(t *testing.T) {
	h, sent := meetsNine(t, replica.ResourceOnly)
	h.command(replica.PrimaryCmd{})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	h.command(replica.Disconnect{})
	const outdatedOfNine = 6
	if q := last(t, sent, wire.CmdConnStChgReq).Body.(wire.StateReq); q.Mask.Pdsk() != 15 || q.Val.Pdsk() != outdatedOfNine {
		t.Errorf("the request is %#x of %#x", uint32(q.Val), uint32(q.Mask))
	}
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdConnStChgReply, Body: wire.StateReply{Result: wire.Success}})

	// The same from the other side.
	h, sent = meetsNine(t, replica.ResourceOnly)
	h.hear(wire.CmdConnStChgReq, wire.StateReq{Mask: wire.RoleMask, Val: wire.State(0).WithRole(wire.Primary)})
	h.hear(wire.CmdConnStChgReq, wire.StateReq{Mask: wire.ConnMask | wire.PdskMask,
		Val: wire.State(0).WithConn(wire.Disconnecting).WithPdsk(outdatedOfNine)})
	if got := last(t, sent, wire.CmdConnStChgReply).Body.(wire.StateReply).Result; !got.Ok() {
		t.Errorf("answered %d, %s", got, got.Text())
	}
	if v := h.r.View().Volumes[0]; v.Disk != wire.Outdated {
		t.Errorf("the own disk is %s, want Outdated", v.Disk)
	}
}

// As a target, a DRBD 9 numbers its requests, and tells whether it wants writes, which it gets anyway.
func TestNineIsSynced(t *testing.T) {
	h, sent := meetsNine(t, replica.DontCare)
	h.command(replica.InvalidateRemote{})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	target := func(conn wire.ConnState) {
		h.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Secondary).WithPeer(wire.Secondary).WithDisk(wire.Inconsistent).
			WithPdsk(wire.UpToDate).WithConn(conn)})
	}
	target(wire.WFBitMapT)
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap, Payload: make([]byte, hostSectors/64)})
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap})
	target(wire.SyncTarget)
	if v := h.r.View().Volumes[0]; v.Conn != wire.SyncSource {
		t.Fatalf("it is %s", v.Conn)
	}
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdEnableReplication, Payload: []byte{1, 0, 0, 0}})
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdEnableReplicationNext, Payload: []byte{1, 0, 0, 0}})
	const number = 0x80bc1746f64628ff
	h.hear(wire.CmdRSDataRequest, wire.BlockReq{Sector: 8, BlockID: number, Size: 4096})
	if d := last(t, sent, wire.CmdRSDataReply).Body.(wire.Data); d.Sector != 8 || d.BlockID != number {
		t.Errorf("the answer is %s", d)
	}
	if v := h.r.View().Volumes[0]; v.Conn != wire.SyncSource {
		t.Errorf("it is %s", v.Conn)
	}
}

// DRBD 9.3.3 wants to be the source for a Primary that crashed, and so did this node.
func TestCrashedPrimaryMeetsNine(t *testing.T) {
	h := newHostOn(t, replica.DefaultDiskOptions(), 0, func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.Flags |= metadata.CrashedPrimary
		bm.Set(5, 1)
	})
	for _, want := range []wire.ConnState{wire.WFConnection, wire.WFBitMapS} {
		h.step(replica.Up{Dialect: nine})
		h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
		h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
		h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
		h.hear(wire.CmdState, secondary(wire.WFReportParams))
		if v := h.r.View().Volumes[0]; v.Conn != want || v.UUIDs.Bitmap != 0x1234 {
			t.Fatalf("it is %s with %+v, want %s and a generation after 1234", v.Conn, v.UUIDs, want)
		}
	}
}

func TestNoAttachBesideNine(t *testing.T) {
	h, _ := meetsNine(t, replica.DontCare)
	h.command(replica.DetachCmd{Force: true})
	var said replica.Reply
	h.watch = func(a replica.Action) {
		if r, ok := a.(replica.Reply); ok {
			said = r
		}
	}
	h.command(backing(t, replica.DefaultDiskOptions(), inSync))
	if v := h.r.View().Volumes[0]; said.Error == 0 || len(said.Info) != 1 || v.Disk != wire.Diskless || v.Conn != wire.Connected {
		t.Errorf("the answer is %+v, and it is %s and %s", said, v.Conn, v.Disk)
	}
}

func TestNineWithSeveralConnections(t *testing.T) {
	h, told := newHost(t, true), false
	h.step(replica.Up{Dialect: nine})
	h.watch = func(a replica.Action) {
		switch a := a.(type) {
		case replica.Log:
			told = told || strings.Contains(a.Text, "second connection")
		case replica.Meta:
			t.Error("metadata is written")
		}
	}
	h.step(replica.Down{Cause: wire.BrokenPipe})
	if !told {
		t.Error("the log does not say why it may have left")
	}
}
