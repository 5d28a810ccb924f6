package cluster

import (
	"fmt"
	"slices"
	"time"
)

// This file finds strays: resources that run on a node that does not own their group, because an operator, a package
// upgrade or the boot has started them. A stray is reported, but never stopped: the cluster did not start it, and
// cannot know which copy the clients are using.
//
// The groups that this node does not own are probed once after the start and after maintenance mode. Their monitored
// resources are probed periodically. Only the status of a resource is used, never a monitor's check, which may well
// succeed on a standby (a URL on the virtual IP, a check program).
//
// In maintenance mode the periodic probe covers only groups that a peer runs outside maintenance mode. The operator may
// have moved any other group by hand.

// ResourceAt names one resource of one group.
type ResourceAt struct{ Group, Resource int }

type (
	// Probe asks for the status of resources on this node; Probed ends it. At most one runs at a time.
	Probe struct {
		ID        uint64
		Resources []ResourceAt
	}
	// Probed ends a Probe. The daemon leaves out resources that may run on all nodes.
	Probed struct {
		ID      uint64
		Running []ResourceAt
		Unknown []ResourceAt // their status failed or timed out

		Obstacles []Obstacle // of the resources that could not be started here
	}
)

func (Probe) action() {}
func (Probed) event() {}

const (
	probeQuiet    = 3 * time.Second // after a job: a service may outlive its stop script by a moment
	strayRecheck  = 3 * time.Second
	minProbeEvery = 5 * time.Second
)

// probeScope is what the next probe covers.
type probeScope uint8

const (
	probeUnowned   probeScope = iota // all resources of the groups that this node does not own
	probeMonitored                   // only the monitored ones, and known strays
	probeAll                         // the owned groups too, for a comparison (compare.go)
)

type strayFinder struct {
	next    probeScope
	at      time.Time // of the next probe; zero: none is planned
	id      uint64
	running bool
	scope   probeScope   // of the probe that runs, or ran last
	stale   map[int]bool // groups that a job has touched since it began
	touched []int        // groups that a job has touched before the first probe
	checked bool         // a probe has ended
	strays  []ResourceAt
	active  []ResourceAt // everything that ran at the last probeAll

	obstacles []Obstacle // found by the last probe (obstacles.go)
}

// owns reports whether this node runs group g or is entitled to start it.
func (n *Node) owns(g int) bool {
	if n.here[g].state.runs() || n.jobs.about(g) {
		return true
	}
	switch p := n.policy.(type) {
	case *classic:
		return p.keeps(g)
	case *many:
		return p.keeps(g)
	}
	return n.cfg.Groups[g].Home == n.cfg.Node
}

func (n *Node) disowns(g int) bool { return !n.owns(g) }

func (n *Node) word(r ResourceAt) string { return n.cfg.Groups[r.Group].Resources[r.Resource] }

// ownedWords returns the resources of the owned groups. One of them may be part of another group too.
func (n *Node) ownedWords() map[string]bool {
	words := map[string]bool{}
	for g, group := range n.cfg.Groups {
		if n.owns(g) {
			for _, word := range group.Resources {
				words[word] = true
			}
		}
	}
	return words
}

// dropStrays is called when a job begins: it starts or stops the strays of its groups with the rest.
func (n *Node) dropStrays(groups []int) {
	f := &n.finder
	f.strays = slices.DeleteFunc(f.strays, func(r ResourceAt) bool { return slices.Contains(groups, r.Group) })
	if f.id == 0 {
		f.touched = slices.Compact(slices.Sorted(slices.Values(append(f.touched, groups...))))
	}
	f.obstacles = slices.DeleteFunc(f.obstacles, func(o Obstacle) bool { return slices.Contains(groups, o.Group) })
	if f.running {
		for _, g := range groups {
			f.stale[g] = true
		}
	}
}

// probeSoon plans a probe of everything that this node does not own.
func (n *Node) probeSoon() {
	if f := &n.finder; f.next != probeAll {
		f.next, f.at = probeUnowned, n.now.Add(probeQuiet)
	}
}

func (n *Node) strayTimers() {
	f := &n.finder
	switch {
	case !n.cfg.FindStrays || n.cfg.NoResources || f.running || n.shutdown.phase != running:
	case f.next == probeAll:
		n.probe()
	case !n.commUp:
	case f.id == 0 && n.policy.idle() && !slices.ContainsFunc(f.touched, n.disowns):
		n.probe() // This node is not OK before its first probe, and it has stopped nothing that could linger.
	case !n.jobs.idle() || !n.policy.idle() || f.id == 0 && f.at.IsZero():
		f.at = later(f.at, n.now.Add(probeQuiet))
	case n.due(f.at):
		n.probe()
	}
}

func (n *Node) probe() {
	f := &n.finder
	wanted := map[ResourceAt]bool{}
	for _, r := range f.strays {
		wanted[r] = true
	}
	for _, m := range n.cfg.Monitors {
		if !n.handsOff() || slices.ContainsFunc(n.others, func(p *peer) bool { return n.manages(p, m.Group) }) {
			wanted[ResourceAt{m.Group, m.Resource}] = true
		}
	}
	whole := f.next == probeAll || f.next == probeUnowned && !n.handsOff()
	var list []ResourceAt
	for g, group := range n.cfg.Groups {
		if f.next != probeAll && n.owns(g) {
			continue
		}
		for i := range group.Resources {
			if r := (ResourceAt{g, i}); whole || wanted[r] {
				list = append(list, r)
			}
		}
	}
	if c := &n.comparison; f.next == probeAll {
		c.probing, c.asked = c.asked, nil
	}
	f.id++
	f.running, f.scope, f.next, f.stale = true, f.next, probeMonitored, map[int]bool{}
	if len(list) == 0 {
		n.probed(Probed{ID: f.id})
		return
	}
	n.do(Probe{ID: f.id, Resources: list})
}

func (n *Node) probed(ev Probed) {
	f := &n.finder
	if !f.running || ev.ID != f.id {
		return
	}
	n.noteObstacles(ev.Obstacles)
	owned, before := n.ownedWords(), f.strays
	unclear := slices.DeleteFunc(slices.Clone(before), func(r ResourceAt) bool { return !slices.Contains(ev.Unknown, r) })
	f.running, f.checked, f.strays = false, true, nil
	for _, r := range append(unclear, ev.Running...) {
		if f.stale[r.Group] || owned[n.word(r)] {
			continue
		}
		f.strays = append(f.strays, r)
		if !slices.Contains(before, r) {
			n.log(Crit, "%s", n.strayText(r))
		}
	}
	if len(before) > 0 && len(f.strays) == 0 {
		n.log(Info, "%s no longer runs any resource of a group that it does not own", n.cfg.Node)
	}
	f.at = time.Time{}
	if f.next == probeUnowned { // requested while this probe ran
		f.at = n.now.Add(probeQuiet)
	} else if every := n.probeInterval(); every > 0 {
		f.at = n.now.Add(every)
	}
	if f.scope == probeAll {
		f.active = ev.Running
		n.probedForComparison(len(ev.Unknown) == 0)
	}
}

// probeInterval is the time until the next probe; 0: there is nothing to probe periodically.
func (n *Node) probeInterval() (every time.Duration) {
	if len(n.finder.strays) > 0 {
		return strayRecheck
	}
	for _, m := range n.cfg.Monitors {
		if interval := max(m.Interval, minProbeEvery); every == 0 || interval < every {
			every = interval
		}
	}
	return every
}

func (n *Node) strayText(r ResourceAt) string {
	return fmt.Sprintf("%s runs on %s, which does not own group %s: it may run twice (stop it there and disable its start at boot)",
		n.word(r), n.cfg.Node, n.cfg.Groups[r.Group].Key)
}

// strayTroubles reports the first stray of each group.
func (n *Node) strayTroubles() (list []Trouble) {
	seen := map[int]bool{}
	for _, r := range n.finder.strays {
		if !seen[r.Group] && !n.owns(r.Group) {
			seen[r.Group] = true
			list = append(list, Trouble{Kind: "stray_resource", Subject: n.cfg.Groups[r.Group].Key, Critical: true, Text: n.strayText(r)})
		}
	}
	return list
}

// KindStraysUnchecked is the warning of a node that has not looked for strays since its start.
const KindStraysUnchecked = "strays_unchecked"

// viewUnchecked warns until the first probe has ended. A new daemon knows nothing of the strays that its predecessor
// reported, and would say OK beside a second copy of a service.
func (n *Node) viewUnchecked(v *View) {
	if !n.cfg.FindStrays || n.cfg.NoResources || n.finder.checked || n.handsOff() || n.shutdown.phase != running {
		return
	}
	for g := range n.cfg.Groups {
		if n.disowns(g) {
			v.Warn(KindStraysUnchecked, n.cfg.Node, n.cfg.Node+" has not yet checked that it runs no resource of another node")
			return
		}
	}
}
