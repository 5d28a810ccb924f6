package simworld

import (
	"slices"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// endEarly: a source that has nothing left to send takes its target's word for given.
func endEarly(m *mutant) {
	m.action = func(a replica.Action, out func(replica.Action), in func(replica.Event)) {
		out(a)
		for _, v := range m.View().Volumes {
			if v.Conn == wire.SyncSource && v.OOS == 0 {
				s := wire.State(0).WithRole(v.Peer).WithPeer(v.Role).WithConn(wire.Connected).WithDisk(wire.UpToDate).WithPdsk(wire.UpToDate)
				in(replica.Packet{Sock: wire.DataSocket, Vol: v.Vol, Cmd: wire.CmdState, Body: wire.StateInfo{State: s}})
			}
		}
	}
}

// servesInSecret: a node that has the only disk of a Primary elsewhere keeps its super block as it was.
func servesInSecret(m *mutant) {
	m.keepSuper(func(v replica.VolumeView) bool {
		return v.Role != wire.Primary && v.Peer == wire.Primary && v.Pdsk < wire.Inconsistent
	})
}

// keepSuper leaves the super block of a volume unwritten while it looks so.
func (m *mutant) keepSuper(while func(replica.VolumeView) bool) {
	m.action = func(a replica.Action, out func(replica.Action), in func(replica.Event)) {
		x, ok := a.(replica.Meta)
		if !ok || !while(m.view(x.Vol)) {
			out(a)
			return
		}
		super := func(w replica.MetaWrite) bool { return w.Off == m.vol(x.Vol).layout.Super }
		if slices.ContainsFunc(x.Writes, super) { // Its record block is dropped too.
			in(replica.MetaDone{ID: x.ID, OK: true})
			return
		}
		out(x)
	}
}
