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

// FromVIP marks families whose route only a virtual IP may use, through a rule. A standby cannot look that up.
func (r Routes) FromVIP() Routes { return r << 2 }

func (r Routes) family() string {
	if r&IPv4 == 0 {
		return "IPv6"
	}
	return "IPv4"
}

func (r Routes) judge(t *Tracker, p *Probe) finding {
	general, group := r&(IPv4|IPv6), t.groups[p.Group].Label()
	usable := general | r>>2
	if p.owner != t.node {
		p.routes = usable
		lacks := t.entryOf(t.now, p.owner, p.Group).routes &^ usable
		if lacks == 0 || t.AddsRoutes || !t.Current() {
			return finding{}
		}
		return finding{kind: KindNoStandbyRoute, grace: startTime, text: fmt.Sprintf("clients beyond the subnet could not reach group %s after a failover: %s has no default route for %s, but %s has one",
			group, t.node, lacks.family(), p.owner)}
	}
	p.routes = general
	for _, standby := range slices.Sorted(maps.Keys(t.peers)) {
		if lacks := t.entryOf(t.now, standby, p.Group).routes &^ usable; lacks != 0 {
			return finding{kind: KindNoRoute, grace: startTime, text: fmt.Sprintf("clients beyond the subnet cannot reach group %s: %s has no default route for %s, but %s has one",
				group, t.node, lacks.family(), standby)}
		}
	}
	return finding{}
}
