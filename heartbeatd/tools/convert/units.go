package convert

import (
	"cmp"
	"slices"
	"strings"
)

// unit is what stays together in a line of haresources: the members of a group, a resource of its own, or a mirrored disk.
type unit struct {
	ids     []string // by which constraints name it
	members []*Resource
	mirror  bool
	meta    Settings
	what    string
	at      Place
	row     *row
	name    Setting // of a group or VRRP instance
}

// row is a line of haresources: units that run on one node, in the order of their start.
type row struct {
	units   []*unit
	members []*Resource // of all units, in the order of their start
	name    Setting     // of a VRRP sync group
	reasons []string    // the constraints that made it so
	likes   map[string]int
	liked   string // the constraint that says most for its home
	most    int    // its score
	home    string
	order   []string // of the nodes, when there are more than two
	only    bool
}

func (c *Cluster) resource(id string) *Resource {
	if i := slices.IndexFunc(c.Resources, func(r *Resource) bool { return r.ID == id }); i >= 0 {
		return c.Resources[i]
	}
	return nil
}

func (r *Resource) isMirror() bool { return r.Class == "ocf" && r.Type == "drbd" }

// isPing: it asks whether the network works, which heartbeat does itself.
func (r *Resource) isPing() bool { return r.Class == "ocf" && (r.Type == "ping" || r.Type == "pingd") }

// collect makes units of groups, clones and single resources, in the order of the sources.
func (w *writer) collect() {
	inside := map[string]bool{} // a group or a clone
	for _, c := range w.c.Clones {
		inside[c.Of] = true
		w.clone(c)
	}
	for _, g := range w.c.Groups {
		u := &unit{ids: []string{g.ID}, meta: g.Meta, what: g.What, at: g.At, name: Setting{Value: cmp.Or(g.name, g.ID), What: g.What, At: g.At}}
		for _, id := range g.Members {
			r := w.c.resource(id)
			switch {
			case r == nil:
				w.leave(g.At, g.What, "the input does not define the resource "+id)
			case slices.ContainsFunc(w.c.Clones, func(c *Clone) bool { return c.Of == id }):
				w.leave(g.At, g.What, id+" is also cloned, so it is left out of this group")
			case inside[id]:
				w.leave(r.At, r.What, "it is also in another group, and stays only in the first one")
			default:
				u.members, u.ids = append(u.members, r), append(u.ids, id)
			}
			inside[id] = true
		}
		if !inside[g.ID] && len(u.members) > 0 {
			w.units = append(w.units, u)
		}
	}
	for _, r := range w.c.Resources {
		switch {
		case inside[r.ID] || r.Class == "stonith":
		case r.isPing():
			w.pings, w.everywhere[r.ID] = append(w.pings, r), true
		default:
			w.units = append(w.units, &unit{ids: []string{r.ID}, members: []*Resource{r}, mirror: r.isMirror(), what: r.What, at: r.At})
		}
	}
	for _, u := range slices.Backward(w.units) { // the first one of a name counts
		for _, id := range u.ids {
			w.named[id] = u
		}
		for _, x := range u.members {
			w.unitOf[x] = u
		}
	}
	slices.SortStableFunc(w.units, func(a, b *unit) int {
		return cmp.Or(cmp.Compare(a.at.Source, b.at.Source), cmp.Compare(a.at.Line, b.at.Line))
	})
}

// clone takes a mirrored disk as a unit. What else runs on several nodes needs no cluster.
func (w *writer) clone(c *Clone) {
	r := w.c.resource(c.Of)
	if r != nil && r.isMirror() {
		u := &unit{ids: []string{c.ID, c.Of}, members: []*Resource{r}, mirror: true, meta: c.Meta, what: c.What, at: c.At}
		if both := c.Meta.Get("master-max") + c.Meta.Get("promoted-max"); both != "" && both != "1" {
			w.leave(c.At, c.What+" promoted-max", "only one node at a time becomes Primary")
		}
		w.units = append(w.units, u)
		return
	}
	if r != nil && r.Class == "stonith" {
		return // Every node can use a fence device, with or without a clone.
	}
	if c.Promoted {
		w.leave(c.At, c.What, "only DRBD resources can be promoted, so it is left out; a service that replicates its own data needs Pacemaker")
		return
	}
	w.everywhere[c.ID], w.everywhere[c.Of] = true, true
	members := []*Resource{r}
	for _, g := range w.c.Groups {
		if g.ID == c.Of {
			for _, m := range g.Members {
				w.everywhere[m], members = true, append(members, w.c.resource(m))
			}
		}
	}
	members = slices.DeleteFunc(members, func(x *Resource) bool { return x == nil })
	switch {
	case r != nil && r.isPing():
		w.pings = append(w.pings, r)
	case slices.ContainsFunc(members, needsLockManager):
		w.leave(c.At, c.What, "it is left out; cluster file systems and shared volume groups need Corosync and its lock manager, which heartbeatd does not replace")
	case slices.ContainsFunc(members, func(x *Resource) bool { return strings.HasPrefix(x.Type, "IPaddr") }):
		w.leave(c.At, c.What, "a virtual IP cannot be on several nodes, so it is left out; to run it on one node, add it to haresources")
	case r != nil && (r.Class == "systemd" || r.Class == "lsb" || r.Class == "service"):
		w.leave(c.At, c.What, "clones are not supported, so it is left out; to run it on all nodes, use: systemctl enable "+plain(r.Type))
	default:
		w.leave(c.At, c.What, "clones are not supported, so it is left out; to run it on all nodes, let systemd start it at boot")
	}
}

// unitsOf returns the units that a constraint names, and reports the names that are not in haresources. ok is false if
// that makes the whole constraint void. A clone does not: the constraint still applies between the other resources.
func (w *writer) unitsOf(refs []Ref, what string, at Place) (out []*unit, ok bool) {
	ok = true
	for _, ref := range refs {
		u := w.named[ref.ID]
		switch {
		case u != nil && !slices.Contains(out, u):
			out = append(out, u)
		case u != nil:
		case w.everywhere[ref.ID]:
			w.leave(at, what, "the clone "+plain(ref.ID)+" is left out, so the other resources neither wait for it nor move when it fails")
		default:
			ok = false
			w.leave(at, what, ref.ID+" is not in haresources, so this constraint does not apply")
		}
	}
	return out, ok
}
