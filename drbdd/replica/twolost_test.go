package replica_test

import (
	"testing"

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
