package proof

import (
	"fmt"
	"maps"
	"slices"
)

// This file compares the default routes. The standby's tests stay inside the subnet, and some networks have no router, so
// only a difference between the nodes counts.

const excludeRoute = "route"

// Routes is the Result for the address families in which a node can answer a distant client of a group.
type Routes uint8

// These are the families.
const (
	IPv4 Routes = 1 << iota
	IPv6
)

func (r Routes) judge(t *Tracker, p *Probe) finding {
	if p.routes = r; p.owner != t.node {
		return finding{}
	}
	for _, standby := range slices.Sorted(maps.Keys(t.peers)) {
		family := "IPv4"
		switch lacks := t.entryOf(t.now, standby, p.Group).routes &^ r; {
		case lacks == 0:
			continue
		case lacks&IPv4 == 0:
			family = "IPv6"
		}
		return finding{kind: KindNoRoute, grace: startTime, text: fmt.Sprintf("clients beyond the subnet cannot reach group %s: %s has no default route for %s, but %s has one",
			t.groups[p.Group].Label(), t.node, family, standby)}
	}
	return finding{}
}
