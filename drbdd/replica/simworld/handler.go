package simworld

import (
	"errors"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// handler runs a helper: it ends some time later with a drawn code, but fence-peer
// tells the truth.
func (n *node) handler(a replica.RunHandler) {
	w := n.w
	w.stats.Handlers++
	if _, twice := n.helpers[a.ID]; twice {
		w.fail("contract", "%s: handler %d runs already", n, a.ID)
		return
	}
	n.helpers[a.ID] = a.Name
	boot, sessions := n.boot, n.sessions
	done := func(code int) {
		if n.boot != boot || n.core == nil {
			return
		}
		delete(n.helpers, a.ID)
		w.note("%s: handler %s ends with %d", n, a.Name, code)
		if a.Name == "fence-peer" {
			n.post(func() { n.fencePeerEnds(code, n.sessions != sessions) })
		}
		n.event(replica.HandlerDone{ID: a.ID, Code: code})
	}
	d := w.Between(time.Millisecond, 300*time.Millisecond)
	if !w.calm && w.Chance(0.1) && (w.outside == nil || !w.outside.s.QuickHandlers) {
		d = w.Between(time.Second, 10*time.Second)
	}
	switch a.Name {
	case "fence-peer":
		if w.outside != nil {
			w.outside.fencePeer(n, done)
			return
		}
		w.After(d, func() {
			if n.boot == boot {
				n.fencePeer(done)
			}
		})
		return
	case "split-brain":
		w.stats.SplitBrains++
		n.sawSplit, n.splitIn = true, n.boot
	}
	code := 0
	if !w.calm && w.outside == nil && w.Chance(0.02) {
		code = 1
	}
	w.After(d, func() { done(code) })
}

// fencePeer outdates the peer over another network, or says why not (section 15).
func (n *node) fencePeer(done func(code int)) {
	w := n.w
	p := n.peer()
	stonith := w.p.disk.Fencing == replica.ResourceAndStonith
	switch {
	case !p.power:
		if w.Chance(0.5) && stonith {
			done(7)
			return
		}
		done(5)
	case w.cut && w.p.commCut:
		if stonith && w.Chance(0.7) {
			p.powerOff(w.Between(2*time.Second, 20*time.Second))
			done(7)
			return
		}
		done(1)
	default:
		p.outdated(done)
	}
}

// worseOutdate is what two volumes together are, as for drbdadm outdate: the code is said of all of them.
func worseOutdate(a, b int) int {
	rank := []int{4, 3, 1, 6}
	if slices.Index(rank, b) > slices.Index(rank, a) {
		return b
	}
	return a
}

// outdated is drbdadm outdate, as a code of a fence-peer handler; 1: it failed.
func (n *node) outdated(done func(code int)) {
	w := n.w
	switch {
	case n.core == nil:
		// The daemon is down: drbdmeta outdate.
		if n.app != nil {
			done(6)
			return
		}
		worst := 4
		for _, v := range n.vols {
			b := make([]byte, page)
			v.meta.ReadAt(b, v.meta.layout.Super)
			sb, err := metadata.ParseSuperblock(b)
			if err == nil {
				err = sb.Outdate()
			}
			if errors.Is(err, metadata.ErrNewer) {
				worst = worseOutdate(worst, 6)
				continue
			}
			if err != nil {
				worst = worseOutdate(worst, 3)
				continue
			}
			v.meta.WriteAt(sb.Append(nil), v.meta.layout.Super)
			v.meta.reload()
		}
		done(worst)
	case n.asleep():
		w.After(500*time.Millisecond, func() { done(1) })
	default:
		if v := n.vol(0); v == nil || n.app != nil && v.Role == wire.Primary {
			done(6)
			return
		}
		left, worst := len(n.vols), 4
		boot := n.boot
		answered := false
		w.After(5*time.Second, func() {
			if !answered {
				answered = true
				done(1)
			}
		})
		for nr := range n.vols {
			nr := nr
			n.command(replica.Outdate{Vol: nr}, func(r replica.Reply) {
				if answered {
					return
				}
				if v := n.vol(nr); v != nil && v.Disk == wire.Diskless {
					n.vols[nr].fencedIn = boot
				}
				switch v := n.vol(nr); {
				case v != nil && (v.Disk == wire.Inconsistent || v.Disk == wire.Diskless):
					worst = worseOutdate(worst, 3)
				case r.Code == wire.NoUpToDateDisk && v != nil && (v.Disk == wire.UpToDate || v.Disk == wire.Consistent):
					worst = worseOutdate(worst, 6) // its data is the newer
				case !ok(r) || v == nil || v.Disk > wire.Outdated:
					worst = worseOutdate(worst, 1) // it did not do it, whatever it says
				}
				if left--; left == 0 {
					answered = true
					if n.boot != boot {
						worst = 1
					}
					done(worst)
				}
			})
		}
	}
}
