// Package supervise runs the monitors of the groups on this node, and decides what to do about a service that fails.
//
// A failed service is restarted in place. If it keeps failing, its group fails over, and this node marks the group:
// no monitor brings it back until the service has been healthy for long, the daemon starts anew, or the operator runs
// hb_cleanup. So a service that is broken everywhere comes to rest on one node. secondchance.go has the exception.
//
// The package only requests restarts and failovers. The cluster core decides where a group runs.
package supervise

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/mirror"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/internal/random"
)

// Cluster is what a Supervisor can find out.
type Cluster interface {
	Now() time.Time
	Maintenance() bool
	Running(group int) bool
	Stopped(group int) bool
	// MayRun reports that some resource of the group may be running here.
	MayRun(group int) bool
	// PeerCanReplace reports that the peer has all data, and would take over all groups after a reset of this node.
	PeerCanReplace() bool
	// Undisturbed reports that this node is not stopping or in maintenance mode, and has no job for the group.
	Undisturbed(group int) bool
	// Watched reports that the group runs here and is undisturbed.
	Watched(group int) bool
	// Restarting returns the monitor of a group whose restart is running.
	Restarting(group int) (monitor int, ok bool)
	// MayRestart reports that a job could begin, and that no other node has the group or is about to get it.
	MayRestart(group int) bool
	// FailoverObstacle says why the group cannot fail over now. It returns "" if it can.
	FailoverObstacle(group int) string
	// Unreachable reports that the resource is a virtual IP whose interface has no carrier.
	Unreachable(r model.ResourceAt) bool
	// Absent reports that the start gate has not yet started this resource of a running group.
	Absent(r model.ResourceAt) bool
	Alive(node int) bool
	// ActivePeer returns another node that runs the group.
	ActivePeer(group int) (node int, ok bool)
}

// Output is what a Supervisor can request.
type Output interface {
	model.Logger
	Ask(monitor int, id uint64)
	DropAsk(id uint64)
	// Restart restarts the group of a monitor at the resource with the index from. Restarted reports the result.
	Restart(monitor, from int, scope Scope)
	// Leave asks the policy to move the group to another node.
	Leave(group int)
	// Emergency resets the machine.
	Emergency(reason string)
}

// Scope says which resources a restart affects.
type Scope uint8

const (
	// WithLaterResources is the scope of a restart after a counted failure.
	WithLaterResources Scope = iota
	// ItselfOnly is the scope of a spare restart. Other services might not start again on the full file system.
	ItselfOnly
)

const (
	// LeaveAgain is the shortest wait after a failover that no node has accepted.
	LeaveAgain = 30 * time.Second
	// restartPoll is how often a restart that has to wait for a job or a switchover is tried.
	restartPoll = 500 * time.Millisecond
	// spreadOver is the number of services whose first checks are spread over one second.
	spreadOver = 20
)

// Supervisor holds the state of all monitors of this node, and what the peers have reported of theirs.
type Supervisor struct {
	*model.Layout
	cluster    Cluster
	out        Output
	dice       *random.Source
	leaveLimit time.Duration

	services []service // by monitor
	groups   []group
	peers    []report // by node
	agenda   agenda
	lastAsk  uint64
	pauses   int64 // how often this machine was suspended for so long that an answer may be late for that reason
}

// service is the state of one monitor.
type service struct {
	monitor.Watch
	from    int  // the first resource of its group that its failure affects
	failing bool // it has failed, and no check has passed since

	scope   Scope     // of the restart that is planned or running
	spareAt time.Time // when its last spare restart began

	ask     uint64 // the ID of the last check
	askedAt time.Time
	pauses  int64 // Supervisor.pauses at that time
	took    time.Duration

	passedAt  time.Time // when the last check that passed began
	restartAt time.Time // when an operator's restart was first seen after that check
	down      bool      // the last check has failed, and not by a timeout
	remount   int       // the last check has found the file system of this resource, counted from 1, read-only or shut down

	heard time.Time // the last conclusive answer, or when the checks began
	stall string    // why the answers since then were inconclusive

	leaveBy    time.Time // in the state Leaving: the failover counts as refused then
	leaveAfter time.Time // after a refused failover: the next one is not requested earlier
}

type group struct {
	monitors []int
	halted   int    // the first resource that a failed start or restart has left stopped, or the number of resources
	marked   bool   // this node has given the group up, because a service failed or did not start
	chance   chance // valid while marked
	pause    mirror.Pause
	device   mirror.Device
}

// New returns a Supervisor. A failover that has not begun after leaveLimit counts as refused.
func New(layout *model.Layout, leaveLimit time.Duration, dice *random.Source, cluster Cluster, out Output) *Supervisor {
	s := &Supervisor{
		Layout: layout, cluster: cluster, out: out, dice: dice, leaveLimit: leaveLimit,
		services: make([]service, len(layout.Monitors)),
		groups:   make([]group, len(layout.Groups)),
		peers:    make([]report, len(layout.Nodes)),
	}
	for i, m := range layout.Monitors {
		s.services[i].Rule = m.Rule
		s.groups[m.Group].monitors = append(s.groups[m.Group].monitors, i)
	}
	for g := range s.groups {
		s.Completed(g)
	}
	return s
}

// names returns the resource of a monitor and the key of its group.
func (s *Supervisor) names(i int) (resource, key string) {
	m := &s.Monitors[i]
	return s.Groups[m.Group].Resources[m.Resource], s.Groups[m.Group].Key
}

// Completed records that a group has been started or stopped as a whole.
func (s *Supervisor) Completed(g int) { s.groups[g].halted = len(s.Groups[g].Resources) }

// InPart reports whether the last resources of a running group have not been started.
func (s *Supervisor) InPart(g int) bool { return s.groups[g].halted < len(s.Groups[g].Resources) }

// MachinePaused records that this machine was suspended. The checks in progress may be late for that reason.
func (s *Supervisor) MachinePaused() { s.pauses++ }

// failsByCarrier reports whether monitor i belongs to a virtual IP without carrier. Such a monitor counts as failed, but
// its check does not run: a restart on this node cannot bring the carrier back. In a group that has started only in
// part the monitor goes on, because it is what starts the rest.
func (s *Supervisor) failsByCarrier(i int) bool {
	m := &s.Monitors[i]
	return s.cluster.Unreachable(model.ResourceAt{Group: m.Group, Resource: m.Resource}) && !s.InPart(m.Group)
}

// checksExpected reports whether the checks of group g should be answering, so that a missing answer is a problem.
func (s *Supervisor) checksExpected(g int) bool {
	if _, restarting := s.cluster.Restarting(g); restarting {
		return false
	}
	return s.cluster.Running(g) && !s.cluster.Maintenance()
}

// Timers begins the checks that are due, and carries on the recovery of failed services.
func (s *Supervisor) Timers() {
	now := s.cluster.Now()
	for i := range s.services {
		m, g := &s.services[i], s.Monitors[i].Group
		m.failing = m.failing && !s.cluster.Stopped(g) // When the group returns, the service has not failed yet.
		pointless := s.failsByCarrier(i) || s.cluster.Absent(model.ResourceAt{Group: g, Resource: s.Monitors[i].Resource})
		if m.heard.IsZero() || pointless || !s.checksExpected(g) {
			m.heard, m.stall = now, ""
		}
		if pointless || !s.cluster.Watched(g) {
			s.endChecks(i)
			continue
		}
		if m.State == monitor.Off {
			m.Begin(now, time.Duration(i%spreadOver)*time.Second/spreadOver)
			m.heard = now
		}
		s.recover(i)
		s.askIfDue(i)
	}
	for g := range s.groups {
		s.unmarkIfHealthy(g)
	}
	for g := range s.groups {
		s.gatherEvidence(g)
		s.leaveHungDevice(g)
	}
}

func (s *Supervisor) askIfDue(i int) {
	if m, now := &s.services[i], s.cluster.Now(); m.Due(now) {
		m.askedAt, m.pauses = now, s.pauses
		m.ask = s.ask(i)
	}
}

func (s *Supervisor) ask(i int) (id uint64) {
	s.lastAsk++
	s.out.Ask(i, s.lastAsk)
	return s.lastAsk
}

// endChecks stops checking a service whose group moves or does not run here.
func (s *Supervisor) endChecks(i int) {
	m := &s.services[i]
	if m.State == monitor.Off {
		return
	}
	if m.ask != 0 {
		s.out.DropAsk(m.ask) // An answered check may still be watching a process, whose exit is expected now.
		m.ask = 0
	}
	m.End()
}

// JobBegins ends the checks of groups whose scripts are about to run.
func (s *Supervisor) JobBegins(groups []int) {
	for _, g := range groups {
		s.dropStandbyCheck(g)
	}
	for _, g := range slices.Sorted(slices.Values(groups)) {
		for _, i := range s.groups[g].monitors {
			s.endChecks(i)
		}
	}
}

// Answered takes the result of a check of monitor i. The ID 0 is no result, but a request to check at once.
// remount is as in service.
func (s *Supervisor) Answered(i int, id uint64, answer monitor.Answer, reason string, remount int) {
	if i < 0 || i >= len(s.services) {
		return
	}
	if m := &s.services[i]; id == m.ask && m.Asked() {
		m.remount = remount
	}
	switch m := &s.services[i]; {
	case id == 0:
		m.Soon(s.cluster.Now())
	case id == s.groups[s.Monitors[i].Group].chance.ask:
		s.standbyAnswered(i, answer)
	case id != m.ask || !m.Asked():
	case isDown(answer) && s.failByLostDevice(i):
	case s.excuse(i, answer, reason):
	case answer == monitor.Late && m.pauses != s.pauses: // It was this machine that was late.
		s.judge(i, monitor.Stalled, reason)
	default:
		s.judge(i, answer, reason)
	}
}

func (s *Supervisor) judge(i int, answer monitor.Answer, reason string) {
	m, at, now := &s.services[i], &s.Monitors[i], s.cluster.Now()
	if answer == monitor.Stalled {
		m.stall = reason
	} else {
		m.heard, m.stall = now, ""
	}
	was, warning := m.State, m.Warning
	m.took = now.Sub(m.askedAt)
	m.down = isDown(answer)
	if answer == monitor.Good || answer == monitor.Degraded || answer == monitor.NotReady {
		m.passedAt, m.restartAt = m.askedAt, time.Time{}
	}
	failure := m.Answer(now, answer, reason)
	if g := &s.groups[at.Group]; (m.State == monitor.Well || m.State == monitor.Recovering) && at.Resource == g.halted {
		g.halted++ // It has been started by other means.
	}
	switch {
	case failure:
		s.failed(i, at.Resource, reason)
	case m.State == monitor.Doubt && was == monitor.Well:
		s.out.Logf(model.Info, "%s failed a check: %s", s.title(i), reason)
	case m.State == monitor.Recovering && was != monitor.Recovering:
		m.failing = false
		s.out.Logf(model.Warn, "%s is recovering, and accepts no clients: %s", s.title(i), m.Warning)
	case m.State == monitor.Well && was == monitor.Recovering:
		s.out.Logf(model.Info, "%s accepts clients again", s.title(i))
	case m.State == monitor.Well && m.failing:
		m.failing = false
		s.out.Logf(model.Info, "%s is healthy again", s.title(i))
	case m.State == monitor.Unable && was != monitor.Unable:
		s.out.Logf(model.Warn, "the health of %s is unknown: %s", s.title(i), reason)
	}
	if m.State == monitor.Well && m.Warning != "" && (warning == "" || was == monitor.Recovering) {
		s.out.Logf(model.Warn, "%s works, but its check warns: %s", s.title(i), m.Warning)
	}
}
