package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// join makes lines of haresources: what must run together is one line, in the order in which it must start.
func (w *writer) join() {
	for _, u := range w.units {
		u.row = &row{units: []*unit{u}}
	}
	better := map[[2]*unit]bool{} // the first one needs no other
	for _, t := range w.c.Together {
		if slices.ContainsFunc(t.Refs, func(r Ref) bool {
			return slices.Contains([]string{"slave", "unpromoted", "stopped"}, strings.ToLower(r.Role))
		}) {
			w.leave(t.At, t.What, "a resource cannot be placed on the Secondary of a mirror, so this constraint does not apply")
			continue
		}
		units, ok := w.unitsOf(t.Refs, t.What, t.At)
		switch {
		case !ok || len(units) < 2:
			continue
		case t.Score < 0:
			w.apart = append(w.apart, together{units, t})
			continue
		case t.Score < infinity:
			w.near = append(w.near, together{units, t})
			continue
		}
		for _, u := range units[1:] {
			units[0].row.take(u.row)
			better[[2]*unit{units[0], u}] = true
		}
		units[0].row.reasons = append(units[0].row.reasons, t.What)
		if t.name != "" {
			units[0].row.name = Setting{Value: t.name, What: t.What, At: t.At}
		}
	}
	must, mustRow := map[[2]*unit]bool{}, map[[2]*row]bool{}
	w.orders()
	for _, o := range w.ordered {
		a, b := w.unitOf[o.first], w.unitOf[o.then]
		must[[2]*unit{a, b}], mustRow[[2]*row{a.row, b.row}] = true, true
	}
	for _, u := range w.units {
		if r := u.row; u == r.units[0] {
			w.rows = append(w.rows, r)
		}
	}
	for _, r := range w.rows {
		r.units = inOrder(r.units, func(a, b *unit) (bool, bool) {
			return must[[2]*unit{a, b}], better[[2]*unit{a, b}] || a.mirror && !b.mirror
		})
	}
	w.sequence()
	if len(must) > 0 { // the lines of one node are started one after the other
		w.rows = inOrder(w.rows, func(a, b *row) (bool, bool) { return mustRow[[2]*row{a, b}], false })
	}
}

// together is a constraint with the units that it is about.
type together struct {
	units []*unit
	Together
}

// take makes one line of two.
func (r *row) take(other *row) {
	if r == other {
		return
	}
	r.units, r.reasons = append(r.units, other.units...), append(r.reasons, other.reasons...)
	for _, u := range other.units {
		u.row = r
	}
}

// metaOf are the settings of the group that a resource is in.
func (r *row) metaOf(x *Resource) Settings {
	for _, u := range r.units {
		if slices.Contains(u.members, x) {
			return u.meta
		}
	}
	return nil
}

// inOrder sorts with as few moves as it takes. before says whether a must, or would better, stand in front of b. Where
// the demands contradict each other the old order stays.
func inOrder[T comparable](all []T, before func(a, b T) (must, better bool)) (out []T) {
	type wait struct{ must, better []int } // for which others
	waits := make([]wait, len(all))
	for i, b := range all {
		for j, a := range all {
			if i == j {
				continue
			} else if must, better := before(a, b); must {
				waits[i].must = append(waits[i].must, j)
			} else if better {
				waits[i].better = append(waits[i].better, j)
			}
		}
	}
	done := make([]bool, len(all))
	open := func(of []int) bool { return slices.ContainsFunc(of, func(j int) bool { return !done[j] }) }
	for range all {
		pick, found := 0, 3
		for i, w := range waits {
			level := 0
			if open(w.must) {
				level = 2
			} else if open(w.better) {
				level = 1
			}
			if !done[i] && level < found {
				pick, found = i, level
			}
			if found == 0 {
				break
			}
		}
		done[pick] = true
		out = append(out, all[pick])
	}
	return out
}

// homes finds the node on which each line begins: the one that it likes most, else the one of what it is to be near,
// else the first that it may have, and not that of what it avoids.
func (w *writer) homes() {
	w.scores()
	for _, r := range w.rows {
		best := 0
		for _, n := range w.c.Nodes {
			if s := r.likes[n]; s > best {
				r.home, best = n, s
			}
		}
	}
	for _, t := range w.near {
		for _, u := range t.units {
			for _, o := range t.units {
				u.row.home = cmp.Or(u.row.home, o.row.home)
			}
		}
	}
	avoids := map[*row][]*row{}
	for _, t := range w.apart {
		for _, u := range t.units {
			for _, o := range t.units {
				avoids[u.row] = append(avoids[u.row], o.row)
			}
		}
	}
	for _, r := range w.rows {
		if r.home == "" {
			free := slices.DeleteFunc(slices.Clone(w.c.Nodes), func(n string) bool { return r.likes[n] < 0 })
			alone := slices.DeleteFunc(slices.Clone(free), func(n string) bool {
				return slices.ContainsFunc(avoids[r], func(o *row) bool { return o.home == n })
			})
			r.home = slices.Concat(alone, free, w.c.Nodes)[0]
		}
		w.others(r)
	}
	w.unkept()
}

// scores says how much the lines like the nodes.
func (w *writer) scores() {
	add := func(r *row, l Location) {
		if r.likes == nil {
			r.likes = map[string]int{}
		}
		for _, n := range w.c.Nodes {
			if (n == l.Node) != l.Except {
				r.likes[n] = max(-infinity, min(infinity, r.likes[n]+l.Score))
			}
		}
		r.reasons = append(r.reasons, l.What)
		if l.Score > r.most {
			r.liked, r.most = l.What, l.Score
		}
	}
	var moved []Location // by hand, which leaves a constraint behind
	for _, l := range w.c.Locations {
		switch u := w.named[l.Resource]; {
		case l.Attribute != "": // that of pings; see reach
		case u == nil:
			if r := w.c.resource(l.Resource); !w.everywhere[l.Resource] && (r == nil || r.Class != "stonith") {
				w.leave(l.At, l.What, plain(l.Resource)+" is not in haresources, so this constraint does not apply")
			}
		case !slices.Contains(w.c.Nodes, l.Node):
			w.leave(l.At, l.What, "the cluster has no node "+l.Node+", so this constraint does not apply")
		case strings.HasPrefix(l.ID, "cli-"):
			moved = append(moved, l)
		case strings.HasPrefix(l.ID, "drbd-fence-by-handler"):
			w.leave(l.At, l.What, "DRBD's fence-peer handler added this constraint, so one disk may have stale data; resync the mirror before you migrate")
		default:
			add(u.row, l)
		}
	}
	for _, l := range moved {
		if r := w.named[l.Resource].row; r.likes == nil {
			add(r, l)
		} else {
			w.leave(l.At, l.What, "a manual move left this constraint behind, and the result ignores it; use hb standby for a switchover")
		}
	}
}

// others says who comes after the home, where there are more than two nodes.
func (w *writer) others(r *row) {
	likes := r.likes
	closed := w.c.Properties.Get("symmetric-cluster") == "false" // a node must be allowed
	for _, n := range w.c.Nodes {
		may := likes[n] > -infinity && (!closed || likes[n] > 0)
		if r.only = r.only || !may; may && n != r.home {
			r.order = append(r.order, n)
		}
	}
	slices.SortStableFunc(r.order, func(a, b string) int { return likes[b] - likes[a] })
	liked := slices.ContainsFunc(r.order, func(n string) bool { return likes[n] != 0 })
	if len(w.c.Nodes) == 2 && r.only {
		w.leave(r.units[0].at, r.units[0].what, "in a two-node cluster a group cannot be banned from a node, so it may run on either")
	}
	if r.only = r.only && len(w.c.Nodes) > 2; !r.only && !liked || len(w.c.Nodes) < 3 {
		r.order = nil
	}
}

// unkept tells of constraints between lines that cannot be kept.
func (w *writer) unkept() {
	for _, t := range w.apart {
		for _, u := range t.units[1:] {
			// The last one was placed first: "web with-not db" has db in front.
			what := fmt.Sprintf("colocation %s with-not %s", u.ids[0], t.units[0].ids[0])
			if u.row.home == t.units[0].row.home {
				w.leave(t.At, what, "anti-colocation is not supported; give the groups different preferred nodes")
			} else {
				w.leave(t.At, what, "anti-colocation is not supported; the groups prefer different nodes, but after a failover one node runs both")
			}
		}
	}
	for _, t := range w.near {
		for _, u := range t.units[1:] {
			if u.row.home != t.units[0].row.home {
				w.leave(t.At, t.What, "the groups prefer different nodes; if they must run together, merge them into one line of haresources")
			}
		}
	}
	for _, o := range w.ordered {
		if a, b := w.unitOf[o.first].row, w.unitOf[o.then].row; a.home != b.home {
			w.leave(o.At, o.What, fmt.Sprintf("the groups on %s and %s start independently; to keep the order, merge them into one line of haresources", a.home, b.home))
		}
	}
}
