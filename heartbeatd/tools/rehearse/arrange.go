package rehearse

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/timeline"
)

// Arrange brings the cluster to where a real one stood, by what people could do to it: the cores reach no state but by their own
// rules. The story begins anew there, and tells first which groups could not be put in their places.
func (w *World) Arrange(s *timeline.Scene) {
	w.telling = false
	each := func(names []string, do func(*machine)) {
		for _, m := range w.nodes {
			if slices.Contains(names, m.name) {
				do(m)
				w.Rest()
			}
		}
	}
	for _, p := range s.Groups {
		w.move(p)
	}
	maintain := func(m *machine) { m.event(cluster.Maintain{On: true}) }
	each(s.Stopped, func(m *machine) {
		if slices.Contains(s.Maintenance, m.name) { // it has left its groups running
			maintain(m)
			w.Rest()
		}
		m.event(cluster.Stop{})
	})
	each(s.Dead, func(m *machine) {
		m.off()
		m.supply = defective
	})
	each(s.Maintenance, maintain)
	for _, link := range s.Cut {
		w.happens(Event{subject: link, verb: "cut", node: -1})
	}
	w.witness = !s.NoWitness
	w.Rest()
	w.begin()
	for _, p := range s.Groups {
		if m := w.wrongOwner(p); m != nil {
			w.tell(nil, true, "%s starts on %s in this simulation; it was really on %s", w.s.Config.GroupNames().Label(p.Key), m.name, p.Owner)
		}
	}
}

// groupOf returns the index of a recorded group, or -1.
func (w *World) groupOf(p timeline.Placed) int {
	return slices.IndexFunc(w.s.Config.Groups, func(g model.Group) bool { return g.Key == w.s.Config.Secrets.Resolve(p.Key) && g.Home == p.Home })
}

// wrongOwner is the machine that has the group instead of the recorded one, or nil.
func (w *World) wrongOwner(p timeline.Placed) *machine {
	g := w.groupOf(p)
	if g < 0 || p.Owner == "" {
		return nil
	}
	if m := w.owner(g); m != nil && m.name != p.Owner {
		return m
	}
	return nil
}

// move hands a group on until it is with its owner. hb_standby names no taker, so among three nodes it may never get there.
func (w *World) move(p timeline.Placed) {
	for range w.nodes {
		m := w.wrongOwner(p)
		if m == nil {
			return
		}
		class := model.HoldForeign
		if m.name == p.Home {
			class = model.HoldLocal
		}
		if w.s.Config.PerGroup {
			m.event(cluster.MoveGroup{Group: w.groupOf(p)})
		} else {
			m.event(cluster.Standby{Class: class})
		}
		w.Rest()
	}
}
