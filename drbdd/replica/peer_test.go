package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// meet begins a connection; the peer says all of the handshake but its state.
func (h *host) meet(uuid uint64) {
	h.step(replica.Up{Dialect: dialect})
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	if uuid != 0 {
		h.hear(wire.CmdUUIDs, wire.UUIDs{Current: uuid})
	}
}

func (h *host) hear(c wire.Command, b wire.Body) {
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: c, Body: b})
}

// watchFlags follows the flags of the super block that was written last; they are from until one is.
func (h *host) watchFlags(from metadata.Flags) *metadata.Flags {
	h.watch = func(a replica.Action) {
		if m, ok := a.(replica.Meta); ok {
			if sb, err := metadata.ParseSuperblock(m.Writes[0].Data); err == nil {
				from = sb.Flags
			}
		}
	}
	return &from
}

// state is what a peer that is Primary says of itself and of us.
func (h *host) state(conn wire.ConnState, disk, pdsk wire.DiskState) {
	peer := wire.RoleUnknown
	if conn >= wire.Connected {
		peer = wire.Secondary
	}
	h.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Primary).WithPeer(peer).WithConn(conn).WithDisk(disk).WithPdsk(pdsk)})
}

// A peer that never ends the handshake cannot keep a node from leaving.
func TestLeavingDuringTheHandshake(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	var code wire.Result
	h.watch = func(a replica.Action) {
		if r, ok := a.(replica.Reply); ok {
			code = r.Code
		}
	}
	h.command(replica.Disconnect{})
	if code != 0 {
		t.Fatalf("answered with %d while the handshake may still end", code)
	}
	h.tick(11 * time.Second)
	if code != wire.Success || h.r.View().Net != nil {
		t.Fatalf("after the patience is over: %d, %+v", code, h.r.View().Net)
	}
}

// The peer goes on alone as soon as it hears of a detach: then this disk says on
// record that it is old.
func TestDetachIsOnRecordFirst(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1235)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	good, asked := true, false
	h.watch = func(a replica.Action) {
		switch a := a.(type) {
		case replica.Meta:
			for _, w := range a.Writes {
				if sb, err := metadata.ParseSuperblock(w.Data); err == nil {
					good = sb.Flags.Has(metadata.WasUpToDate)
				}
			}
		case replica.Send:
			if a.Cmd == wire.CmdStateChgReq {
				asked = true
				if good {
					t.Error("the peer was asked while the disk still counts as good")
				}
			}
		}
	}
	h.command(replica.DetachCmd{})
	if !asked {
		t.Fatalf("the peer was not asked: %+v", h.r.View().Volumes)
	}
}

// The word that the disk is old stays on record while the peer is asked, whatever else changes meanwhile.
func TestLeavingDiskStaysOutdatedOnRecord(t *testing.T) {
	refusal := replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdConnStChgReply, Body: wire.StateReply{Result: wire.PrimaryNop}}
	for name, leave := range map[string]func(*host){
		"detach":     func(h *host) { h.command(replica.DetachCmd{}) },
		"disconnect": func(h *host) { h.command(replica.Disconnect{}); h.step(refusal) },
	} {
		o := replica.DefaultDiskOptions()
		o.Fencing = replica.ResourceOnly
		h := newHostWith(t, true, o)
		h.meet(0x1235)
		h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
		h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
		last := h.watchFlags(metadata.WasUpToDate)
		leave(h)
		paused := wire.State(0).WithRole(wire.Primary).WithPeer(wire.Secondary).WithConn(wire.Connected).WithDisk(wire.UpToDate).WithPdsk(wire.UpToDate)
		h.hear(wire.CmdState, wire.StateInfo{State: paused | wire.UserISP})
		if last.Has(metadata.WasUpToDate) {
			t.Errorf("%s: the disk is on record as good", name)
		}
	}
}

// A disk of which nobody knows whether it is the newest does not get better because a
// Primary without a disk is met: only when that one goes on with it.
func TestPrimaryWithoutDisk(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceOnly
	h := newHostWith(t, true, o)
	is := func(want wire.DiskState, rotated bool) {
		t.Helper()
		v := h.r.View().Volumes[0]
		if v.Disk != want || (v.UUIDs.Bitmap != 0) != rotated {
			t.Fatalf("disk %s, wanted %s; identifiers %+v", v.Disk, want, v.UUIDs)
		}
	}
	is(wire.Consistent, false)
	h.meet(0)
	h.state(wire.WFConnection, wire.Diskless, wire.DUnknown)
	is(wire.Consistent, false)
	h.step(replica.Down{Cause: wire.BrokenPipe, Line: "refused"})
	is(wire.Consistent, false)
	h.meet(0)
	h.state(wire.WFConnection, wire.Diskless, wire.DUnknown)
	h.state(wire.Connected, wire.Diskless, wire.UpToDate)
	is(wire.UpToDate, true)
}

// The Primary loses its disk and writes here: that is a new generation, also while this
// node's own application, which it has not got, is suspended.
func TestPrimaryLosesDiskWhileSuspended(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1235)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.step(replica.Down{Cause: wire.BrokenPipe})
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.command(replica.SuspendIO{On: true})
	before := h.r.View().Volumes[0]
	h.state(wire.Connected, wire.Diskless, wire.UpToDate)
	if v := h.r.View().Volumes[0]; v.UUIDs.Current == before.UUIDs.Current || v.UUIDs.Bitmap != before.UUIDs.Current {
		t.Errorf("identifiers %+v, before %+v", v.UUIDs, before.UUIDs)
	}
}

// A Primary without a disk has its writes acknowledged by the answer to their barrier,
// if an older peer works by protocol A.
func TestBarrierOfAnOlderPeer(t *testing.T) {
	h := newHost(t, true)
	n := replica.DefaultNetOptions()
	n.Protocol = 'A'
	h.command(replica.Disconnect{Force: true})
	h.command(replica.Connect{Options: n})
	h.step(replica.Up{Dialect: wire.Dialect{Version: 95}})
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 1})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 17})
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	secondary := func(disk wire.DiskState) wire.Body {
		return wire.StateInfo{State: wire.State(0).WithRole(wire.Secondary).WithPeer(wire.Secondary).WithConn(wire.Connected).WithDisk(wire.UpToDate).WithPdsk(disk)}
	}
	h.hear(wire.CmdState, secondary(wire.UpToDate))
	h.command(replica.PrimaryCmd{})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	h.command(replica.DetachCmd{Force: true})
	if v := h.r.View().Volumes[0]; v.Role != wire.Primary || v.Disk != wire.Diskless || v.Pdsk != wire.UpToDate {
		t.Fatalf("%s %s/%s", v.Role, v.Disk, v.Pdsk)
	}
	h.goesOn()
	const open = replica.Errno(255)
	done := open
	var barrier uint32
	h.watch = func(a replica.Action) {
		switch a := a.(type) {
		case replica.Complete:
			done = a.Err
		case replica.Send:
			if b, ok := a.Body.(wire.Barrier); ok {
				barrier = b.Number
			}
		}
	}
	h.step(replica.Request{ID: 99, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	if done != open {
		t.Fatalf("completed with %d while nobody is sure to have it", done)
	}
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdBarrierAck, Body: wire.BarrierAck{Number: barrier, SetSize: 1}})
	if done != replica.OK {
		t.Fatalf("completed with %d", done)
	}
}

// A Primary that went on alone loses its disk between the identifiers and the state of the peer. Its application
// does not go on with the peer's older data.
func TestDiskFailsWithinTheHandshake(t *testing.T) {
	h := newHost(t, true)
	h.command(replica.PrimaryCmd{})
	h.meet(0x1234)
	h.command(replica.DetachCmd{Force: true})
	if v := h.r.View().Volumes[0]; v.Role != wire.Primary || v.Disk != wire.Diskless || v.Conn != wire.WFReportParams {
		t.Fatalf("before the peer's state: %s %s %s", v.Conn, v.Role, v.Disk)
	}
	peer := wire.State(0).WithRole(wire.Secondary).WithConn(wire.WFReportParams).WithDisk(wire.UpToDate).WithPdsk(wire.DUnknown)
	h.hear(wire.CmdState, wire.StateInfo{State: peer})
	if v := h.r.View().Volumes[0]; v.Conn != wire.StandAlone || v.Pdsk == wire.UpToDate {
		t.Errorf("%s, the peer's disk %s; want it refused", v.Conn, v.Pdsk)
	}
}

// A write of the last connection is still in the disk. The peer is looked for when it has ended and is stable.
func TestNoConnectionBeforeOldWritesAreStable(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1235)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	var open []replica.Disk
	hangs := func(a replica.Action) bool {
		d, ok := a.(replica.Disk)
		if ok {
			open = append(open, d)
		}
		return ok
	}
	h.run(hangs, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Buf: h.buf(), Size: 4096, Body: wire.Data{BlockID: 7, Seq: 1}})
	h.dialing = false
	h.run(hangs, replica.Down{Cause: wire.BrokenPipe})
	var ended []replica.Op
	for len(open) > 0 && !h.dialing {
		d := open[0]
		open, ended = open[1:], append(ended, d.Op)
		h.run(hangs, replica.DiskDone{ID: d.ID, OK: true})
	}
	if len(ended) == 0 || !h.dialing || ended[len(ended)-1] != replica.Flush {
		t.Errorf("looks for the peer: %v, after %v; want it after the write and a flush", h.dialing, ended)
	}
}
