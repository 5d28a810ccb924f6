package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file has the simulation's networks that lose service addresses, and compares what each
// node shows with what runs.

// loseAddresses spreads losses over the time of the faults.
func (w *simWorld) loseAddresses(chaos time.Duration) {
	if w.mutation != mutation.RestoreWhatLeft && !w.Chance(0.3) {
		return
	}
	for range 1 + w.Intn(3) {
		w.After(w.Between(0, chaos), func() {
			n, g := w.nodes[w.Intn(len(w.nodes))], w.Intn(len(w.base.Groups))
			if n.active[g] && !n.gone[g] {
				w.note("%s: the address of group %d is gone", n.name, g)
				n.gone[g] = true
				n.tellAddress(g, model.Place(w.Intn(3)))
			}
		})
	}
}

// tellAddress is what the daemon says of a group's address, now and until it is there again. What
// it saw may arrive when the group is being stopped.
func (n *simNode) tellAddress(g int, p model.Place) {
	ev := Addresses{Group: g}
	if n.gone[g] {
		ev.Missing, ev.Place = []string{"address"}, p
	}
	if boot := n.boot; n.watched[g] {
		n.w.After(n.w.Between(0, 5*time.Millisecond), func() {
			if n.boot == boot {
				n.event(ev)
			}
		})
	}
	if !n.gone[g] {
		return
	}
	n.w.After(n.w.Between(time.Second, 10*time.Second), func() {
		if n.gone[g] {
			n.tellAddress(g, model.PlaceReady)
		}
	})
}

// restore plays the start of an address. Only who runs the group may do that.
func (n *simNode) restore(a Run) {
	w, g, boot := n.w, a.Groups[0], n.boot
	w.note("%s: %s %v", n.name, a.Kind, a.Groups)
	if !n.watched[g] {
		w.fail("H1: the address of group %d has been restored on %s, which has given it up", g, n.name)
	}
	w.After(w.Between(5*time.Millisecond, 2*time.Second), func() {
		if n.boot != boot || !n.power {
			return
		}
		done := JobDone{Job: a.Job}
		if !w.heldBack && w.Chance(0.3) {
			done.Failed, done.Reason = a.Groups, "no route"
		} else {
			n.gone[g] = false
		}
		n.event(done)
	})
}

// checkPicture: at rest every node shows what runs where, and no address is missing, unless its
// group could not be stopped: what is left of that is for a person, and the other node, which
// has the group too, puts no address beside it.
func (w *simWorld) checkPicture() {
	for g := range w.base.Groups {
		on := 0
		for _, n := range w.nodes {
			if n.active[g] {
				on++
				if n.gone[g] && !w.except(exceptions{failedStop: w.stuck[g], addressNotWatched: !n.watched[g]}) {
					w.fail("H5: the address of group %d is missing on %s at the end", g, n.name)
				}
			}
		}
		for _, n := range w.nodes {
			if n.core == nil {
				continue
			}
			v := n.core.View().Groups[g]
			if wrong := (v.State == model.GroupRunning.String()) != (on > 0) || v.Assumed; wrong && !w.stopHasFailed(g) {
				w.fail("H6: %s shows group %d as %s on %q at the end, it runs on %d nodes", n.name, g, v.State, v.Owner, on)
			}
		}
	}
}

// checkStillStuck: a reload alone does not make groups pass for running whose stop has failed half way.
func (n *simNode) checkStillStuck(groups []int) {
	for _, g := range groups {
		if n.core != nil && n.core.groups.Here[g].State == model.GroupRunning {
			n.w.fail("H6: %s shows group %d as running after a reload, though its stop has failed", n.name, g)
		}
	}
}
