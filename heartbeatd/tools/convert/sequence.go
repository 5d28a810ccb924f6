package convert

import "slices"

// This file decides the order of the resources in a line of haresources.

// membersOf returns the resources that a constraint means by a name: one member of a group, or all members.
func (w *writer) membersOf(id string) []*Resource {
	u := w.named[id]
	if u == nil {
		return nil
	}
	if i := slices.IndexFunc(u.members, func(x *Resource) bool { return x.ID == id }); i >= 0 {
		return u.members[i : i+1]
	}
	return u.members
}

// order says that a resource must be started before another one, and which constraint demands that.
type order struct {
	first, then *Resource
	Order
}

// orders turns the order constraints into pairs of resources.
func (w *writer) orders() {
	for _, o := range w.c.Orders {
		var last []*Resource
		for _, step := range o.Steps {
			if slices.ContainsFunc(step, func(r Ref) bool { return r.Role == "stop" || r.Role == "demote" }) {
				w.leave(o.At, o.What, "resources always stop in the reverse of their start order, so this constraint does not apply")
				break
			}
			if _, ok := w.unitsOf(step, o.What, o.At); !ok {
				break
			}
			var members []*Resource
			for _, ref := range step {
				members = append(members, w.membersOf(ref.ID)...)
			}
			for _, a := range last {
				for _, b := range members {
					if a != b {
						w.ordered = append(w.ordered, order{a, b, o})
					}
				}
			}
			if len(members) > 0 {
				last = members
			}
		}
	}
}

// sequence sorts the resources of each line. The members of a group stay together, unless a constraint puts another
// resource between them, such as a mirror between a virtual IP and a file system.
func (w *writer) sequence() {
	must := map[[2]*Resource]bool{}
	for _, o := range w.ordered {
		must[[2]*Resource{o.first, o.then}] = true
	}
	for _, r := range w.rows {
		for _, u := range r.units {
			r.members = append(r.members, u.members...)
			for i := 1; i < len(u.members); i++ {
				must[[2]*Resource{u.members[i-1], u.members[i]}] = true
			}
		}
		r.members = inOrder(r.members, func(a, b *Resource) (bool, bool) { return must[[2]*Resource{a, b}], false })
		for _, u := range r.units {
			if !slices.IsSortedFunc(u.members, func(a, b *Resource) int { return slices.Index(r.members, a) - slices.Index(r.members, b) }) {
				w.leave(u.at, u.what, contradiction)
			}
		}
	}
	for _, o := range w.ordered {
		if r := w.unitOf[o.first].row; r == w.unitOf[o.then].row && slices.Index(r.members, o.first) > slices.Index(r.members, o.then) {
			w.leave(o.At, o.What, contradiction)
		}
	}
}

const contradiction = "its order contradicts another constraint or a group, and is not kept; check the order in haresources"
