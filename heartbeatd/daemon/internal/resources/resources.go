// Package resources starts, stops and pauses groups for the core, outside the main loop. Before a script runs, it records
// in the runtime directory which groups may be running. Without that record, the successor of a killed daemon would report
// that it holds nothing, and the peer would start the groups a second time.
package resources

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/scripts"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/drbd"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/hlog"
)

// Deps are the dependencies of a Manager.
type Deps struct {
	Conf                  *config.Config
	Groups                []resource.Group
	Names                 model.GroupNames
	LedgerFile, FrozenDir string
	Runner                *resource.Runner
	Announcer             *netaddr.Announcer
	Addresses             *addresses.Watch
	Mirrors               *drbd.Watch
	Loop                  *loop.Loop
	Files                 *statefile.Store
	Log                   *hlog.Logger
	LogScript             func(resource.Line)
	View                  func() *cluster.View // It returns nil at first.

	// MakeWay is called in the loop for each job, and ends what must not run beside it. The job calls wait before its scripts.
	MakeWay func(cluster.Run) (wait func())
}

// Core is what a Manager must know from the cluster core.
type Core interface {
	HasQuorum() bool
	StopCanWait(groups []int) bool
}

// Manager belongs to the main loop, except for Held and PrepareUnits.
type Manager struct {
	Deps
	scripts      scripts.Executor
	mark         string // It identifies this incarnation to the scripts of its jobs.
	ledger       scripts.Ledger
	ledgerSaved  <-chan struct{} // It is nil before the first write.
	jobEndedAt   time.Time
	preparations []preparation
	waitingRC    []cluster.RunRC
	resume       chan struct{} // It is closed to end the pause of the groups.
	leftFrozen   bool          // An earlier incarnation has left services paused.
}

// New reads no file. OpenLedger must precede the first job.
func New(deps Deps) *Manager {
	return &Manager{Deps: deps, mark: strconv.FormatUint(rand.Uint64(), 36), scripts: scripts.Executor{
		Node: deps.Conf.HA.Node, Groups: deps.Groups, AtOnce: deps.Conf.Ext.GroupsAtOnce, Runner: deps.Runner,
		Announcer: deps.Announcer, Addresses: deps.Addresses, Post: deps.Loop.Post, Log: deps.LogScript,
	}}
}

// Run starts a job, which ends with cluster.JobDone.
func (m *Manager) Run(a cluster.Run, core Core) {
	a.Groups = slices.Clone(a.Groups)
	m.scripts.Expect(a)
	stopped := m.ledger.Begin(a)
	if a.Kind != model.Restore {
		m.SaveLedger()
	}
	env := append(ModeEnv(m.Conf, m.ownStatus()), ctl.JobEnv+"="+m.jobMark(a.Job))
	listed := m.ledgerSaved
	prepare, clients := m.planPreparation(a, stopped, core), m.clientHolder(a, stopped, core)
	wait := m.MakeWay(a)
	m.Loop.Go(func() {
		defer m.watchJob(a.Job)()
		if listed != nil {
			<-listed
		}
		wait()
		prepare()
		done := m.scripts.Do(m.Loop.Context(), a, env, stopped, clients)
		if a.Kind == model.Release && len(drbd.Uses(m.Groups...)) > 0 {
			// The message that releases a group must say whether its mirror has taken writes alone.
			ctx, cancel := context.WithTimeout(m.Loop.Context(), time.Second)
			m.Mirrors.Refresh(ctx)
			cancel()
		}
		m.Loop.Post(done)
		if a.Kind == model.Acquire {
			m.Mirrors.LookClosely() // The short stop time applies only once the core knows of the promotion.
		}
	})
}

// JobEnded records the result of a job. reason must contain no secrets.
func (m *Manager) JobEnded(now time.Time, done cluster.JobDone, reason string) {
	m.jobEndedAt = now
	m.ledger.End(now, done, reason)
	m.SaveLedger()
}

// Busy reports whether a job is running.
func (m *Manager) Busy() bool { return m.ledger.Busy() }

// RunsJob reports whether mark, the value of ctl.JobEnv in a script, belongs to a running job.
func (m *Manager) RunsJob(mark string) bool {
	return slices.ContainsFunc(m.ledger.Jobs(), func(job uint64) bool { return mark == m.jobMark(job) })
}

// jobMark is what the scripts of a job have in their environment.
func (m *Manager) jobMark(job uint64) string { return fmt.Sprintf("%s.%d", m.mark, job) }

// ModeEnv returns the variables from which scripts learn the node's status and the failback mode.
func ModeEnv(c *config.Config, status string) []string {
	env := []string{"HA_OSTATUS=" + status}
	if c.HA.AutoFailback != config.FailbackLegacy {
		env = append(env, "HA_NICEFAILBACK=yes")
	}
	return env
}

// ownStatus returns the published status of this node, which is at most 50 ms old.
func (m *Manager) ownStatus() string {
	if v := m.View(); v != nil {
		return v.Status
	}
	return model.StatusUp.String()
}

// Announce repeats the announcements of the groups that run here.
func (m *Manager) Announce(groups []int) {
	var ips []netip.Addr
	for _, i := range groups {
		ips = append(ips, addresses.Of(m.Groups[i])...)
	}
	if len(ips) == 0 {
		return
	}
	m.Log.Log(hlog.Info, fmt.Sprintf("announcing %d address(es) of this node again", len(ips)))
	m.Loop.Go(func() { m.Announcer.Add(ips...) })
}

// PrepareUnits has systemd leave the services of the groups to the cluster, and logs the settings that conflict with that.
func (m *Manager) PrepareUnits(groups []resource.Group) {
	m.Runner.Order(m.Loop.Context(), groups...)
	for _, g := range groups {
		for _, p := range m.Runner.UnitProblems(m.Loop.Context(), g) {
			m.Log.Warnf("%s: %s; %s", g.Resources[p.Resource].Word, p.Text, p.Remedy)
		}
	}
}
