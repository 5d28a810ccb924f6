// Package stray finds resources that run on a node that does not own their group, because an operator, a package upgrade
// or the boot has started them. A stray is reported, but never stopped: the cluster did not start it, and cannot know
// which copy the clients are using.
//
// The groups that this node does not own are probed once after the start and after maintenance mode. Their monitored
// resources are probed periodically. Only the status of a resource is used, never a monitor's check, which may well
// succeed on a standby (a URL on the virtual IP, a check program).
//
// In maintenance mode the periodic probe covers only groups that a peer runs outside maintenance mode. The operator may
// have moved any other group by hand.
package stray

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Cluster is what a Finder can find out.
type Cluster interface {
	Now() time.Time
	Nonce() string // differs between incarnations
	Joined() bool  // communication is up
	Maintenance() bool
	// Busy reports that any job is queued or runs.
	Busy() bool
	PolicyIdle() bool
	// Owns reports that this node runs the group or is entitled to start it, or that a stopped line leaves it to the operator.
	Owns(group int) bool
	// OwnedElsewhere reports that a live peer has the group, so that this node will not start it.
	OwnedElsewhere(group int) bool
	Allowed(node, group int) bool
	// Manages reports that another node runs the group outside maintenance mode.
	Manages(node, group int) bool
	// AnswersProbes reports that a peer's daemon runs, and is of a release that answers TypeCompare.
	AnswersProbes(node int) bool
	// MachineUp reports that a peer is alive, or that only its daemon has been stopped.
	MachineUp(node int) bool
}

// Output is what a Finder can do.
type Output interface {
	model.Logger
	model.Sender
	// Probe asks for the status of resources on this node. Probed reports the result.
	Probe(id uint64, resources []model.ResourceAt, routine bool)
}

// Result is what a probe has found.
type Result struct {
	Running   []model.ResourceAt
	Unknown   []model.ResourceAt // their status failed or timed out
	Obstacles []model.Obstacle
}

const (
	quietTime     = 3 * time.Second // after a job: a service may outlive its stop script by a moment
	strayRecheck  = 3 * time.Second
	minProbeEvery = 5 * time.Second
)

// scope is what a probe covers.
type scope uint8

const (
	probeUnowned   scope = iota // all resources of the groups that this node does not own
	probeMonitored              // only the monitored ones, and known strays
	probeAll                    // the owned groups too, for a comparison (compare.go)
)

// Finder holds the strays of this node, and plans the probes.
type Finder struct {
	*model.Layout
	cluster Cluster
	out     Output

	next    scope
	at      time.Time // of the next probe; zero: none is planned
	id      uint64    // of the last probe; 0 before the first one
	running bool
	scope   scope        // of the probe that runs, or ran last
	stale   map[int]bool // groups that a job has touched since it began
	touched []int        // groups that a job has touched before the first probe
	checked bool         // a probe has ended

	strays    []model.ResourceAt
	active    []model.ResourceAt // everything that ran at the last probeAll
	obstacles []model.Obstacle

	inspected  map[int]uint64 // Inspect waits for a probe of these groups whose ID is higher than this.
	comparison comparison
}

// New returns a Finder that has not probed yet.
func New(layout *model.Layout, cluster Cluster, out Output) *Finder {
	return &Finder{Layout: layout, cluster: cluster, out: out, inspected: map[int]uint64{}}
}

func (f *Finder) disowns(g int) bool { return !f.cluster.Owns(g) }

// JobBegins is called when a job begins, which starts or stops the strays of its groups with the rest.
func (f *Finder) JobBegins(groups []int) {
	f.strays = slices.DeleteFunc(f.strays, func(r model.ResourceAt) bool { return slices.Contains(groups, r.Group) })
	if f.id == 0 {
		f.touched = slices.Compact(slices.Sorted(slices.Values(append(f.touched, groups...))))
	}
	f.obstacles = slices.DeleteFunc(f.obstacles, func(o model.Obstacle) bool { return slices.Contains(groups, o.Group) })
	if f.running {
		for _, g := range groups {
			f.stale[g] = true
		}
	}
}

// ProbeSoon plans a probe of everything that this node does not own.
func (f *Finder) ProbeSoon() {
	if f.next != probeAll {
		f.next, f.at = probeUnowned, f.cluster.Now().Add(quietTime)
	}
}

// Inspect reports whether a probe that began after the first call has found nothing of group g running. The caller
// repeats the call until then.
func (f *Finder) Inspect(g int) (clean bool) {
	after, asked := f.inspected[g]
	if !asked {
		if f.inspected[g] = f.id; f.next != probeAll {
			f.next, f.at = probeUnowned, f.cluster.Now()
		}
		return false
	}
	if f.running || f.id == after || slices.ContainsFunc(f.strays, func(r model.ResourceAt) bool { return r.Group == g }) {
		return false
	}
	delete(f.inspected, g)
	return true
}

// Timers begins a probe if one is due. It needs no deadline of its own, because each heartbeat runs it.
func (f *Finder) Timers() {
	maps.DeleteFunc(f.inspected, func(g int, _ uint64) bool { return f.cluster.Owns(g) }) // No probe covers these.
	switch first := f.id == 0; {
	case f.running:
	case f.next == probeAll:
		f.probe()
	case !f.cluster.Joined():
	case first && f.cluster.PolicyIdle() && !slices.ContainsFunc(f.touched, f.disowns):
		f.probe() // This node is not OK before its first probe, and it has stopped nothing that could linger.
	case f.cluster.Busy() || !f.cluster.PolicyIdle(), first && f.at.IsZero():
		f.at = model.Later(f.at, f.cluster.Now().Add(quietTime))
	case model.Due(f.cluster.Now(), f.at):
		f.probe()
	}
}

func (f *Finder) probe() {
	list := f.toProbe()
	if c := &f.comparison; f.next == probeAll {
		c.probing, c.asked = c.asked, nil
	}
	f.id++
	f.running, f.scope, f.next, f.stale = true, f.next, probeMonitored, map[int]bool{}
	if len(list) == 0 {
		f.Probed(f.id, Result{})
		return
	}
	f.out.Probe(f.id, list, f.scope == probeMonitored)
}

// toProbe returns the resources that the next probe covers.
func (f *Finder) toProbe() (list []model.ResourceAt) {
	wanted, maintenance := map[model.ResourceAt]bool{}, f.cluster.Maintenance()
	for _, r := range f.strays {
		wanted[r] = true
	}
	for _, m := range f.Monitors {
		if !maintenance || slices.ContainsFunc(f.Others, func(node int) bool { return f.cluster.Manages(node, m.Group) }) {
			wanted[model.ResourceAt{Group: m.Group, Resource: m.Resource}] = true
		}
	}
	whole := f.next == probeAll || (f.next == probeUnowned && !maintenance)
	for g, group := range f.Groups {
		if f.next != probeAll && f.cluster.Owns(g) {
			continue
		}
		_, inspected := f.inspected[g]
		for i := range group.Resources {
			if r := (model.ResourceAt{Group: g, Resource: i}); whole || inspected || wanted[r] {
				list = append(list, r)
			}
		}
	}
	return list
}

// Probed takes the result of a probe. A stray whose status is unknown stays a stray.
func (f *Finder) Probed(id uint64, found Result) {
	if !f.running || id != f.id {
		return
	}
	f.noteObstacles(found.Obstacles)
	owned, before := f.ownedWords(), f.strays
	unclear := slices.DeleteFunc(slices.Clone(before), func(r model.ResourceAt) bool { return !slices.Contains(found.Unknown, r) })
	f.running, f.checked, f.strays = false, true, nil
	for _, r := range append(unclear, found.Running...) {
		if f.stale[r.Group] || owned[f.Word(r)] {
			continue
		}
		f.strays = append(f.strays, r)
		if !slices.Contains(before, r) {
			f.out.Logf(model.Crit, "%s", f.describe(r))
		}
	}
	if len(before) > 0 && len(f.strays) == 0 {
		f.out.Logf(model.Info, "%s no longer runs any resource of a group that it does not own", f.Node())
	}
	f.at = time.Time{}
	if wait := f.interval(); wait > 0 {
		f.at = f.cluster.Now().Add(wait)
	}
	if f.scope == probeAll {
		f.active = found.Running
		f.answerComparisons(len(found.Unknown) == 0)
	}
}

// ownedWords returns the resources of the owned groups. One of them may be part of another group too.
func (f *Finder) ownedWords() map[string]bool {
	words := map[string]bool{}
	for g, group := range f.Groups {
		if f.cluster.Owns(g) {
			for _, word := range group.Resources {
				words[word] = true
			}
		}
	}
	return words
}

// interval returns the time until the next probe, or 0 if there is nothing to probe periodically.
func (f *Finder) interval() (every time.Duration) {
	switch {
	case f.next == probeUnowned: // It was requested while the last probe ran.
		return quietTime
	case len(f.strays) > 0:
		return strayRecheck
	}
	for _, m := range f.Monitors {
		if interval := max(m.Interval, minProbeEvery); every == 0 || interval < every {
			every = interval
		}
	}
	return every
}

func (f *Finder) describe(r model.ResourceAt) string {
	return fmt.Sprintf("%s runs on %s, which does not own group %s: it may run twice (stop it there and disable its start at boot)",
		f.Word(r), f.Node(), f.Groups[r.Group].Label())
}

// Troubles reports the first stray of each group.
func (f *Finder) Troubles() (list []problem.Trouble) {
	seen := map[int]bool{}
	for _, r := range f.strays {
		if !seen[r.Group] && f.disowns(r.Group) {
			seen[r.Group] = true
			list = append(list, problem.Trouble{Kind: "stray_resource", Subject: f.Groups[r.Group].Key, Critical: true, Text: f.describe(r)})
		}
	}
	return list
}

// Unchecked reports whether this node may have strays that it has not looked for yet. A new daemon knows nothing of the
// strays that its predecessor reported, and would say OK beside a second copy of a service.
func (f *Finder) Unchecked() bool {
	if f.checked || f.cluster.Maintenance() {
		return false
	}
	for g := range f.Groups {
		if f.disowns(g) {
			return true
		}
	}
	return false
}

// noteObstacles replaces the obstacles by those that a probe has found. It ignores resources without a monitor: they
// are not probed again, so their warning would never end.
func (f *Finder) noteObstacles(found []model.Obstacle) {
	f.obstacles = slices.DeleteFunc(slices.Clone(found), func(o model.Obstacle) bool {
		monitors := func(m model.Monitor) bool { return m.Group == o.Group && m.Resource == o.Resource }
		return f.stale[o.Group] || !slices.ContainsFunc(f.Monitors, monitors)
	})
}

// ObstacleTroubles reports the first obstacle of each group that could fail over to this node.
func (f *Finder) ObstacleTroubles() (list []problem.Trouble) {
	if f.cluster.Maintenance() {
		return nil
	}
	last := -1
	for _, o := range f.obstacles {
		if o.Group != last && f.disowns(o.Group) && f.cluster.Allowed(f.Self, o.Group) {
			last = o.Group
			list = append(list, f.NoFailover("standby_cannot_start", o.Group, o.Reason))
		}
	}
	return list
}
