package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// A Primary without a disk meets its peer again, which has booted. With fencing that one calls its disk Consistent until
// it hears that the Primary goes on with it.
func TestDisklessPrimaryGoesOnWithConsistentPeer(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	h.command(replica.DetachCmd{Force: true})
	h.goesOn()
	h.step(replica.Down{Cause: wire.BrokenPipe})
	h.meet(0x9876)
	peer := wire.State(0).WithRole(wire.Secondary).WithDisk(wire.Consistent)
	h.hear(wire.CmdState, wire.StateInfo{State: peer.WithConn(wire.WFConnection).WithPdsk(wire.DUnknown)})
	h.hear(wire.CmdState, wire.StateInfo{State: peer.WithConn(wire.Connected).WithPeer(wire.Primary).WithPdsk(wire.Diskless)})
	if v := h.r.View().Volumes[0]; v.Conn != wire.Connected || v.Pdsk != wire.UpToDate {
		t.Errorf("%s, the peer's disk %s: the application has no data", v.Conn, v.Pdsk)
	}
}

// The other side of it: a Primary that believes the last word must not be left with Consistent.
func TestConsistentPeerTellsThatItServes(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceOnly
	h := newHostWith(t, true, o)
	var told wire.DiskState
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdState {
			told = s.Body.(wire.StateInfo).State.Disk()
		}
	}
	h.meet(0)
	h.state(wire.WFConnection, wire.Diskless, wire.DUnknown)
	h.state(wire.Connected, wire.Diskless, wire.UpToDate)
	if told != wire.UpToDate {
		t.Errorf("the Primary was last told %s", told)
	}
}
