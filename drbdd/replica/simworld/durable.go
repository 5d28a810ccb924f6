package simworld

import (
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// checkDurable checks D8 when the application on n gets the answer to r. Under protocol C, with both nodes in sync, a
// power cut of either node must not lose a write that the request promised to make stable.
func (v *volume) checkDurable(n *node, r *request) {
	w := v.w
	if r.op != replica.Flush && !r.fua {
		return
	}
	if w.p.net.Protocol != 'C' || !v.paired || !v.inSync() {
		return
	}
	for _, m := range w.nodes {
		d := m.vols[v.nr].disk
		if w.except(failedDisk, d.everFailed) {
			continue
		}
		for _, slot := range d.dirty {
			if x := w.unstableIn(d.at(slot), n.app, r); x != nil {
				w.fail("D8", "%s vol %d: a %s was answered, but a power cut of %s would lose %s in block %d", n, v.nr, r.op, m, x, v.g.used[slot])
				return
			}
		}
	}
}

// unstableIn returns a write of a that r has promised, and that a block has only in the cache; nil if there is none.
func (w *world) unstableIn(st *slotState, a *app, r *request) *write {
	for k, val := range st.cur {
		if x := w.writes[writeOf(val)]; val != st.stable[k] && st.flying == 0 && r.promises(a, x) {
			return x
		}
	}
	return nil
}

// promises reports whether the answer to r, a flush or a FUA write of a, says that x is stable.
func (r *request) promises(a *app, x *write) bool {
	if x == nil || x.by != a {
		return false
	}
	if r.op == replica.Flush {
		return x.acked && x.ended < r.issued
	}
	return x == r.w
}

// peerIgnoresFUA makes a Secondary put FUA writes into its cache like any other write.
func peerIgnoresFUA(m *mutant) {
	m.event = func(ev replica.Event) replica.Event {
		p, ok := ev.(replica.Packet)
		if !ok || p.Cmd != wire.CmdData {
			return ev
		}
		d := p.Body.(wire.Data)
		d.Flags &^= wire.DPFUA
		p.Body = d
		return p
	}
}
