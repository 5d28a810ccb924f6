package proof

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/internal/status/problem"
)

// These are the pauses between two runs of a probe.
const (
	afterPass    = 10 * time.Second
	afterDoubt   = time.Second
	afterProblem = 5 * time.Second
)

// Target is what a probe examines: the file system at Dir, or else the port Port from the standby, or else the
// listening sockets of the group.
type Target struct {
	Group   int
	Dir     string
	Port    netip.AddrPort
	Peer    netip.Addr    // If it is valid, it replaces the virtual IP of Port.
	Expects time.Duration // The peer tests the same port of this node within this time.
}

// Probe is repeated for as long as its group stays on the same node.
type Probe struct {
	Target
	owner   string
	running bool
	next    time.Time

	passedAt time.Time
	finding  finding
	since    time.Time // Each run since this time has had a finding.
	shown    bool      // The finding has lasted long enough to be a problem.

	address  netip.Addr
	ports    []netip.AddrPort
	queues   map[netip.AddrPort]int
	settings uint32
}

// finding is what one run of a probe has found. The zero value is a pass.
type finding struct {
	kind, text string
	grace      time.Duration // It is normal for this long.
}

// Result is the outcome of one run of a probe: Space, Listeners, Reach or Firewall.
type Result interface {
	judge(t *Tracker, p *Probe) finding
}

// Core has the evidence that needs no probe.
type Core interface {
	CheckedAt(group int) time.Time
	Readiness(v *cluster.View, group int) arbiter.Readiness
}

// Tracker has the proofs as one node knows them.
type Tracker struct {
	Plan
	VerbRuns bool // A verb of hb runs on this node.

	node   string
	groups []cluster.GroupView
	probes [][]*Probe // by group
	own    []entry    // by group
	peers  map[string]*received
	sender sender
	served map[netip.AddrPort]bool // These ports have been open at a virtual IP, on any node.
}

// Step takes the present View, and returns the probes to run now and those whose result is no longer wanted.
func (t *Tracker) Step(now time.Time, v *cluster.View, core Core) (start, drop []*Probe) {
	if t.probes == nil {
		t.probes, t.own = make([][]*Probe, len(t.Groups)), make([]entry, len(t.Groups))
		t.served = map[netip.AddrPort]bool{}
	}
	t.node, t.groups = v.Node, slices.Clone(v.Groups)
	t.receive(now, v)
	for g := range t.Groups {
		old, owner := t.probes[g], v.Groups[g].Owner
		t.probes[g] = nil
		for _, target := range t.targets(now, v, g) {
			p := &Probe{Target: target, owner: owner}
			if i := slices.IndexFunc(old, func(o *Probe) bool { return o.Target == target && o.owner == owner }); i >= 0 {
				p = old[i]
				old = slices.Delete(old, i, i+1)
			}
			t.probes[g] = append(t.probes[g], p)
			if !p.running && !now.Before(p.next) {
				p.running = true
				start = append(start, p)
			}
		}
		drop = append(drop, old...)
		t.own[g] = t.ownEntry(now, v, g, core)
		for _, port := range t.entryOf(now, owner, g).ports {
			t.served[port] = true
		}
	}
	return start, drop
}

func runs(g cluster.GroupView) bool { return g.State == "running" && g.Owner != "" }

func (t *Tracker) targets(now time.Time, v *cluster.View, g int) (list []Target) {
	group := v.Groups[g]
	suspended := func(m cluster.MirrorView) bool { return m.Group == group.Key && m.Suspended != "" }
	if !runs(group) || v.Maintenance || v.Shutdown || slices.ContainsFunc(v.Mirrors, suspended) {
		return nil
	}
	list = t.firewallTargets(now, v, g)
	if group.Owner != v.Node {
		for _, port := range t.entryOf(now, group.Owner, g).ports {
			list = append(list, Target{Group: g, Port: port})
		}
		return list
	}
	for _, fs := range t.Groups[g].Mounts {
		list = append(list, Target{Group: g, Dir: fs.Dir})
	}
	if started := group.Check != cluster.CheckPending && group.Check != cluster.CheckFailed && len(group.Absent) == 0; started && len(t.Groups[g].VIPs) > 0 {
		list = append(list, Target{Group: g})
	}
	return list
}

// Done takes the result of a probe, and reports whether the status may have changed.
func (t *Tracker) Done(now time.Time, p *Probe, r Result) (news bool) {
	before, ports := p.mark(now).state, p.ports
	f := r.judge(t, p)
	p.running, p.finding = false, f
	if f.kind == "" || f.kind == KindAlmostFull || f.kind == KindTakenOnStandby {
		p.passedAt, p.since = now, time.Time{}
	} else {
		p.since = cmp.Or(p.since, now)
	}
	p.shown = f.kind != "" && now.Sub(p.since) >= f.grace
	switch {
	case p.since.IsZero():
		p.next = now.Add(afterPass)
	case p.shown:
		p.next = now.Add(afterProblem)
	default:
		p.next = now.Add(afterDoubt)
	}
	return before != p.mark(now).state || !slices.Equal(ports, p.ports)
}

func (p *Probe) mark(now time.Time) mark {
	switch {
	case p.shown && p.finding.kind == KindMissing:
		return mark{state: Missing}
	case p.shown && !p.since.IsZero():
		return mark{state: Failed}
	case p.passedAt.IsZero():
		return mark{state: Missing}
	case now.Sub(p.passedAt) > maxAge:
		return mark{Stale, p.passedAt}
	}
	return mark{Passed, p.passedAt}
}

// ownEntry returns this node's parts of the proofs of group g.
func (t *Tracker) ownEntry(now time.Time, v *cluster.View, g int, core Core) entry {
	e := missingEntry()
	if !runs(v.Groups[g]) {
		return e
	}
	e.owner, e.drill = v.Groups[g].Owner == v.Node, t.ownDrillFacts(v, g)
	if e.owner {
		e.marks[service] = mark{Passed, core.CheckedAt(g)} // The View has the state.
	}
	var probed [count]bool
	for _, p := range t.probes[g] {
		e.ports, e.address = append(e.ports, p.ports...), cmp.Or(e.address, p.address)
		if p.Peer.IsValid() {
			continue
		}
		proof, m := reachable, p.mark(now)
		if p.Dir != "" {
			proof = storage
		}
		if probed[proof] {
			m = m.and(e.marks[proof])
		}
		e.marks[proof], probed[proof] = m, true
	}
	if !t.Enabled {
		return e
	}
	var at time.Time
	ready := core.Readiness(v, g)
	ready.PortUnusable = slices.ContainsFunc(t.probes[g], func(p *Probe) bool {
		return p.shown && (p.finding.kind == KindBlockedOnStandby || p.finding.kind == KindTakenOnStandby)
	})
	if v.FailedDrill(v.Groups[g], v.Node) != "" {
		ready.Fit = 0
	}
	e.gap, at = ready.Decide()
	e.marks[failover] = mark{Passed, at}
	if e.gap != arbiter.NoGap {
		e.marks[failover].state = Failed
	} else if slices.ContainsFunc(t.probes[g], func(p *Probe) bool { return p.Peer.IsValid() && p.passedAt.IsZero() }) {
		e.marks[failover] = mark{state: Missing}
	}
	return e
}

// Troubles returns what this node's probes have found. A group has at most one problem of each kind.
func (t *Tracker) Troubles() (list []cluster.Trouble) {
	for g, probes := range t.probes {
		var kinds []string
		for _, p := range probes {
			if f := p.finding; p.shown && !slices.Contains(kinds, f.kind) {
				kinds = append(kinds, f.kind)
				trouble := cluster.Trouble{Kind: f.kind, Subject: cmp.Or(p.Dir, t.groups[g].Key), Text: f.text}
				trouble.Critical = problem.Of(f.kind).Severity == problem.Critical
				list = append(list, trouble)
			}
		}
	}
	return list
}
