package fence

import (
	"slices"
	"strings"
)

// Doubt is why a device resets nobody for a node.
type Doubt uint8

// Doubts. Only with None there are nodes that the device resets.
const (
	None      Doubt = iota
	Ask             // only the device can tell, and it was not asked yet
	Own             // it is the node's own
	NotOurs         // another node may use it
	Strangers       // it resets machines that are no nodes of the cluster
	Several         // it is one board, and is said to belong to several nodes
	Unknown         // nobody says whom it resets
	Unusable        // it has a Fatal problem
	Ambiguous       // it names other nodes, but none of them has a plug that is certain
)

// Cluster is a node's view of who there is, names in lower case.
type Cluster struct {
	Self  string
	Nodes []string // all of them, this one included
}

// Targets are the nodes that this one may reset with d. Never itself.
func (c Cluster) Targets(d Device) ([]string, Doubt) {
	user := d.User != "" && d.User != "*"
	if user && d.User != c.Self {
		return nil, NotOurs
	}
	if !d.Usable() {
		return nil, Unusable
	}
	var ours []string
	for _, n := range c.Nodes {
		if slices.ContainsFunc(d.Outlets, func(o Outlet) bool { return strings.EqualFold(o.Host, n) }) {
			ours = append(ours, n)
		}
	}
	switch {
	case len(ours) > 1 && d.Deaf:
		return nil, Several
	case len(ours) > 0:
		ours = slices.DeleteFunc(ours, func(n string) bool { return n == c.Self })
		if len(ours) == 0 {
			return nil, Own
		}
		ours = slices.DeleteFunc(ours, func(n string) bool { return c.Ambiguity(d, n) != "" })
		if len(ours) == 0 {
			return nil, Ambiguous
		}
		return ours, None
	case d.Type == "suicide":
		return nil, Own
	case d.Asks:
		return nil, Ask
	case user && d.Deaf && len(c.Nodes) == 2 && slices.Contains(c.Nodes, c.Self):
		return slices.DeleteFunc(slices.Clone(c.Nodes), func(n string) bool { return n == c.Self }), None
	case d.Outlets != nil:
		return nil, Strangers
	}
	return nil, Unknown
}

// Ladder is which of the devices may reset a node, in the order in which they are tried: that of
// the devices, but a person is asked last, since that may take for ever; and only a device that lied comes behind that.
func (c Cluster) Ladder(node string, devices []Device) []int {
	var out, persons, liars []int
	for i, d := range devices {
		if targets, _ := c.Targets(d); !slices.Contains(targets, node) {
			continue
		}
		switch {
		case d.Lied:
			liars = append(liars, i)
		case d.Person():
			persons = append(persons, i)
		default:
			out = append(out, i)
		}
	}
	return slices.Concat(out, persons, liars)
}

// Answered is the device after it was asked. An agent whose answer has none of the nodes may be the
// board of one machine that was told to have plugs; a plugin that names nobody is one, too.
func (c Cluster) Answered(d Device, said []Outlet) Device {
	if Agent(d.Type) {
		d.Listed, d.Deaf = true, false // An earlier list may have been empty.
	}
	d.Asks, d.Outlets = false, said
	if len(said) == 0 {
		d.Outlets, d.Deaf = nil, true
	}
	return d
}

// Unanswered is the device after its list action has failed. The plugs of an earlier list may belong to other machines
// by now, so they are not used.
func (d Device) Unanswered() Device {
	if d.Listed {
		d.Asks, d.Outlets, d.Deaf = true, nil, false
	}
	return d
}

// CanFence reports whether this node has a device that can stop node.
func (c Cluster) CanFence(node string, devices []Device) bool {
	return slices.ContainsFunc(c.Ladder(node, devices), func(i int) bool { return !devices[i].Passive() })
}
