package proof

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Interval is the longest pause of a probe whose failure counts as an outage.
const Interval = 10 * time.Second

// These are the pauses between two runs of a probe.
const (
	afterPass    = Interval
	afterDoubt   = time.Second
	afterProblem = 5 * time.Second
)

// Aspect is a property of a whole group that has a probe of its own.
type Aspect uint8

// These are the aspects, each with the type of its Result.
const (
	NoAspect       Aspect = iota
	OfData                // Data
	OfRoutes              // Routes
	OfCertificates        // Certificates
	OfDatabases           // Databases
	OfSoftware            // Software
	OfOwners              // Owners
	OfAccounts            // Accounts
	OfStatuses            // Statuses
)

// Target is what a probe examines: an Aspect, or else the file system at Dir, or else the port Port from the standby, or
// else the listening sockets of the group.
type Target struct {
	Group   int
	Aspect  Aspect
	Dir     string
	Port    netip.AddrPort
	Peer    netip.Addr    // If it is valid, it replaces the virtual IP of Port.
	Expects time.Duration // The peer tests the same port of this node within this time.
	Owners  string        // With OfAccounts, this is the active node's Owners.Summary.

	AllCurrent bool // The shell sets this to Tracker.Current when it starts the probe.
}

// Probe is repeated for as long as its group stays on the same node.
type Probe struct {
	Target
	owner   string
	running bool
	began   time.Time
	next    time.Time

	passedAt time.Time
	finding  finding
	since    time.Time // Each run since this time has had a finding.
	shown    bool      // The finding has lasted long enough to be a problem.

	address   netip.Addr
	ports     []netip.AddrPort
	queues    map[netip.AddrPort]int
	settings  uint32
	space     Space     // This is the last result with figures.
	until     time.Time // The first certificate expires then.
	sockets   uint32    // This is Listeners.Stamp.
	damage    finding   // It comes on top of any other finding about a file system.
	listening socketMemory
	owners    string
	routes    Routes
	data      dataMemory
	databases databaseMemory
	needs     []services.Version
	compared  time.Time // The last run that has compared the versions began at this time.
}

// finding is what one run of a probe has found. The zero value is a pass.
type finding struct {
	kind, text string
	grace      time.Duration // It is normal for this long.

	names  string // This follows the text, and is not in our own words.
	remedy string
}

// Result is the outcome of one run of a probe: Space, Listeners, Reach, Firewall, or that of an Aspect.
type Result interface {
	judge(t *Tracker, p *Probe) finding
}

// paced is a Result whose probe is too costly for the usual pauses.
type paced interface {
	pause(now time.Time, p *Probe) time.Duration
}

// Core has the evidence that needs no probe.
type Core interface {
	CheckedAt(group int) time.Time
	Readiness(v *cluster.View, group int) arbiter.Readiness
}

// Tracker has the proofs as one node knows them.
type Tracker struct {
	Plan
	VerbRuns  bool // A verb of hb runs on this node.
	VerbNoted bool // A verb of hb is unfinished on any node.

	// Served has the ports that an earlier incarnation knew to have been open at a virtual IP. The first Step reads it.
	Served []netip.AddrPort

	now     time.Time // of the last Step or Done
	rollout rollout
	node    string
	groups  []cluster.GroupView
	probes  [][]*Probe // by group
	own     []entry    // by group
	peers   map[string]*received
	sender  sender
	served  map[netip.AddrPort]bool // These ports have been open at a virtual IP, on any node.
}

// Step takes the present View, and returns the probes to run now and those whose result is no longer wanted.
func (t *Tracker) Step(now time.Time, v *cluster.View, core Core) (start, drop []*Probe) {
	if t.probes == nil {
		t.probes, t.own = make([][]*Probe, len(t.Groups)), make([]entry, len(t.Groups))
		t.served = map[netip.AddrPort]bool{}
		for _, at := range t.Served {
			t.noteServed(at)
		}
	}
	t.now, t.node, t.groups = now, v.Node, slices.Clone(v.Groups)
	t.receive(now, v)
	t.followRollout(v)
	for g := range t.Groups {
		old, owner, targets := t.probes[g], v.Groups[g].Owner, t.targets(now, v, g)
		t.probes[g] = nil
		for _, target := range targets {
			p := &Probe{Target: target, owner: owner}
			if i := slices.IndexFunc(old, func(o *Probe) bool { return o.Target == target && o.owner == owner }); i >= 0 {
				p = old[i]
				old = slices.Delete(old, i, i+1)
			}
			t.probes[g] = append(t.probes[g], p)
			if !p.running && !now.Before(p.next) {
				p.running, p.began = true, now
				start = append(start, p)
			}
		}
		drop = append(drop, old...)
		t.own[g] = t.ownEntry(now, v, g, core)
		for _, port := range t.entryOf(now, owner, g).ports {
			t.noteServed(port)
		}
	}
	return start, drop
}

func runs(g cluster.GroupView) bool { return g.State == "running" && g.Owner != "" }

func (t *Tracker) targets(now time.Time, v *cluster.View, g int) (list []Target) {
	group := v.Groups[g]
	suspended := func(m model.MirrorView) bool { return m.Group == group.Key && m.Suspended != "" }
	if !runs(group) || v.Maintenance || v.Shutdown || slices.ContainsFunc(v.Mirrors, suspended) {
		return nil
	}
	list = append(t.firewallTargets(now, v, g), t.ownerTargets(now, v, g)...)
	if t.Enabled && !slices.Contains(t.Exclude, excludeRoute) {
		list = append(list, Target{Group: g, Aspect: OfRoutes})
	}
	if group.Owner != v.Node {
		for _, port := range t.entryOf(now, group.Owner, g).ports {
			list = append(list, Target{Group: g, Port: port})
		}
		if t.Enabled && t.Groups[g].Databases && len(t.entryOf(now, group.Owner, g).needs) > 0 {
			list = append(list, Target{Group: g, Aspect: OfSoftware})
		}
		return list
	}
	for _, fs := range t.Groups[g].Mounts {
		list = append(list, Target{Group: g, Dir: fs.Dir})
	}
	started := group.Check != model.CheckPending && group.Check != model.CheckFailed && len(group.Absent) == 0
	if started && t.Groups[g].hasClients() {
		list = append(list, Target{Group: g})
	}
	if started && len(t.Groups[g].Unmonitored) > 0 {
		list = append(list, Target{Group: g, Aspect: OfStatuses})
	}
	if !t.Enabled || !t.Groups[g].Services {
		return list
	}
	// The first observation waits for the start, but a finding must outlast a restart.
	if t.Groups[g].Mirrored && (started || t.probe(g, OfData) != nil) {
		list = append(list, Target{Group: g, Aspect: OfData})
	}
	if t.Groups[g].Databases && t.Groups[g].Mirrored && (started || t.probe(g, OfDatabases) != nil) {
		list = append(list, Target{Group: g, Aspect: OfDatabases})
	}
	if started {
		list = append(list, Target{Group: g, Aspect: OfCertificates})
	}
	return list
}

// probe returns this node's probe of an aspect of group g, or nil.
func (t *Tracker) probe(g int, aspect Aspect) *Probe {
	if i := slices.IndexFunc(t.probes[g], func(p *Probe) bool { return p.Aspect == aspect }); i >= 0 {
		return t.probes[g][i]
	}
	return nil
}

// Done takes the result of a probe, and reports whether the status may have changed.
func (t *Tracker) Done(now time.Time, p *Probe, r Result) (news bool) {
	before, ports, needs := p.mark(now).state, p.ports, p.needs
	t.now = now
	f := r.judge(t, p)
	p.running, p.finding = false, f
	if f.kind == "" || f.kind == KindAlmostFull || f.kind == KindTakenOnStandby {
		p.passedAt, p.since = now, time.Time{}
	} else {
		p.since = cmp.Or(p.since, now)
	}
	p.shown = f.kind != "" && now.Sub(p.since) >= f.grace
	switch costly, isPaced := r.(paced); {
	case isPaced:
		p.next = now.Add(costly.pause(now, p))
	case p.since.IsZero() && !t.testsStatusOfStandby(p):
		p.next = now.Add(afterPass)
	case p.shown, p.since.IsZero():
		p.next = now.Add(afterProblem)
	default:
		p.next = now.Add(afterDoubt)
	}
	return before != p.mark(now).state || !slices.Equal(ports, p.ports) || !slices.Equal(needs, p.needs)
}

func (p *Probe) mark(now time.Time) mark {
	switch {
	case p.shown && p.finding.kind == KindMissing:
		return mark{state: Missing}
	case p.shown && !p.since.IsZero():
		return mark{state: Failed}
	case p.passedAt.IsZero():
		return mark{state: Missing}
	case p.Aspect == OfData: // It is repeated less often than the test of a write, whose age counts.
		return mark{Passed, now}
	case p.Aspect == OfStatuses && now.Sub(p.passedAt) <= statusAge:
	case now.Sub(p.passedAt) > maxAge:
		return mark{Stale, p.passedAt}
	}
	return mark{Passed, p.passedAt}
}

// partOf returns what a probe adds to a proof.
func (t *Tracker) partOf(now time.Time, p *Probe) (proof int, m mark, counts bool) {
	switch m = p.mark(now); {
	case p.Aspect == OfData, p.Dir != "":
		return storage, m, true
	case p.Aspect == OfRoutes:
		return reachable, m, m.state == Failed && p.owner == t.node
	}
	return reachable, m, p.Aspect == NoAspect && !p.Peer.IsValid()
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
		e.routes, e.needs = e.routes|p.routes, append(e.needs, p.needs...)
		e.sockets, e.owners = append(e.sockets, p.listening.lasting...), cmp.Or(e.owners, p.owners)
		proof, m, counts := t.partOf(now, p)
		if !counts {
			continue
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
	if p := t.probe(g, OfData); p != nil {
		e.data, ready.DataStays = p.data.place, p.shown && p.finding.kind == KindUnmirrored
	}
	ready.Unfenced = t.Groups[g].Unfenced
	ready.PortUnusable = slices.ContainsFunc(t.probes[g], func(p *Probe) bool {
		return p.shown && (p.finding.kind == KindBlockedOnStandby || p.finding.kind == KindTakenOnStandby)
	})
	if p := t.probe(g, OfRoutes); p != nil && p.shown && !e.owner {
		ready.Fit = 0
	}
	if p := t.probe(g, OfAccounts); v.FailedDrill(v.Groups[g], v.Node) != "" || p != nil && p.finding.kind == KindOwnerMissing {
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
func (t *Tracker) Troubles() (list []problem.Trouble) {
	list = t.setupTroubles()
	for g, probes := range t.probes {
		var kinds []string
		add := func(p *Probe, f finding) {
			if f.kind != "" && !slices.Contains(kinds, f.kind) {
				kinds = append(kinds, f.kind)
				list = append(list, f.trouble(cmp.Or(p.Dir, t.groups[g].Key)))
			}
		}
		for _, p := range probes {
			if p.shown {
				add(p, t.knownToOlder(p.finding))
			}
			if t.Enabled {
				add(p, p.damage)
			}
		}
	}
	return list
}

// trouble leaves an advisory problem its severity by the table alone: the core hurries the stops of a node with a critical one.
func (f finding) trouble(subject string) problem.Trouble {
	row := problem.Of(f.kind)
	t := problem.Trouble{Kind: f.kind, Subject: subject, Text: f.text, Critical: row.Severity == problem.Critical && !row.Is(problem.Advisory)}
	return t.Quote(": ", f.names).Advise(problem.AfterSemicolon, f.remedy)
}
