package simworld

import (
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// D7: what the disk of a Secondary promises after a power cut, whether its Primary lives or not: if it has a write,
// it has all that was stable before that was asked for, be it by a flush or written through the cache (FUA). In
// the strict order it has all that was answered before.

// follower is what is known of a disk that gets what its Primary writes.
type follower struct {
	since  uint64 // order; 0: it is none, or a resync wrote to it in an order of its own
	shaken bool   // its daemon ended since: of what was under way any part may be there
}

// flushed is a flush that was answered.
type flushed struct{ issued, ended uint64 }

// follow begins anew when both nodes are in sync.
func (v *volume) follow() {
	for i, n := range v.w.nodes {
		v.followers[i] = follower{since: v.w.next()}
		if x := n.vol(v.nr); x == nil || x.Role == wire.Primary {
			v.followers[i].since = 0
		}
	}
	v.flushes = v.flushes[:0]
}

// kept tells whether a write has to be there because a later one is.
func (v *volume) kept(m, later *write) bool {
	if m.vol != v.nr || m.op != replica.Write || !m.acked || m.garbage || m.ended >= later.issued {
		return false
	}
	if v.w.strict || m.fua {
		return true
	}
	for i := len(v.flushes) - 1; i >= 0; i-- {
		if f := v.flushes[i]; f.ended < later.issued {
			return m.ended < f.issued
		}
	}
	return false
}

// checkOrder looks at the disk of a Secondary after a power cut.
func (v *volume) checkOrder(n *node) {
	w := v.w
	since := v.followers[n.i].since
	v.followers[n.i].since = 0 // it may go on with what is left
	d := n.vols[v.nr].disk
	if since == 0 || w.disorderly || n.app != nil || !w.p.lossy || !w.p.disk.Flushes || w.except(failedDisk, d.everFailed) {
		return
	}
	newest := v.newest(d)
	for i := len(w.writes) - 1; i > 0 && w.writes[i].issued > since; i-- {
		m := w.writes[i]
		if !v.kept(m, newest) {
			continue
		}
		for s := m.sector; s < m.sector+uint64(m.sectors); s++ {
			have := d.at(int(v.g.slot[s/perBlock])).cur[s%perBlock]
			if w.except(zeroesHaveNoAge, have == 0) {
				continue
			}
			if h := w.writes[writeOf(have)]; h != m && (h.garbage || h.ended > 0 && h.ended < m.issued) {
				w.fail("D7", "%s vol %d: a power cut left %s in sector %d (block %d), so %s is missing, though the later %s is there",
					n, v.nr, h, s, s/perBlock, m, newest)
				return
			}
		}
	}
}

// newest is the write on a disk that was issued last.
func (v *volume) newest(d *disk) *write {
	newest := &write{}
	for slot, b := range v.g.used {
		for k, val := range d.at(slot).cur {
			if val == 0 || val != value(writeOf(val), b*perBlock+uint64(k)) {
				continue
			}
			if x := v.w.writes[writeOf(val)]; x.issued > newest.issued {
				newest = x
			}
		}
	}
	return newest
}
