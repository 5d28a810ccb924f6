// Package recovery decides what follows a fault of a service, disk or network on a live node: a repair in place, a
// switchover, or self-fencing.
//
// A group leaves only for a node that has its data and can take it. Otherwise a partial fault would become an outage.
package recovery

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/failedops"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/ipfail"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/fitness"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/gate"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/selfstop"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/clientnet"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Outlet is what this package can request of the node.
type Outlet interface {
	AnnounceGroups(groups []int)
	LogAs(source, text string)
	RecallStandby(resource string)
	Send(m *message.Message)
}

// Rules decide whether a group with a fault is repaired here or moves.
type Rules struct {
	offlineAt time.Time // A virtual IP of this node last lacked its network at this time.

	unannounced []int // The addresses of these groups have returned, and are announced at announceAt.
	announceAt  time.Time

	cfg       *settings.Config
	clock     *model.Clock
	log       *eventlog.Log
	life      *lifecycle.State
	roster    *roster.Roster
	groups    *groups.Table
	clientnet *clientnet.Network
	storage   *storage.State
	selfstop  *selfstop.Guard
	gate      *gate.Gate
	fitness   *fitness.Judge
	carriers  *carrier.Tracker
	failedOps *failedops.Record
	ipfail    *ipfail.Client
	services  *supervise.Supervisor
	policy    policy.Policy
	out       Outlet
}

type Deps struct {
	Conf      *settings.Config
	Clock     *model.Clock
	Log       *eventlog.Log
	Life      *lifecycle.State
	Roster    *roster.Roster
	Groups    *groups.Table
	ClientNet *clientnet.Network
	Storage   *storage.State
	SelfStop  *selfstop.Guard
	Gate      *gate.Gate
	Fitness   *fitness.Judge
	Carriers  *carrier.Tracker
	FailedOps *failedops.Record
	Ipfail    *ipfail.Client
	Services  *supervise.Supervisor
	Policy    policy.Policy
	Out       Outlet
}

// New returns the initial state.
func New(d Deps) *Rules {
	return &Rules{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, clientnet: d.ClientNet,
		storage: d.Storage, selfstop: d.SelfStop, gate: d.Gate, fitness: d.Fitness, carriers: d.Carriers, failedOps: d.FailedOps, ipfail: d.Ipfail,
		services: d.Services, policy: d.Policy, out: d.Out}
}

func (rr *Rules) Keeps(g int) bool {
	return rr.cfg.Mutated(mutation.RestoreWhatLeft) || (rr.groups.Here[g].State == model.GroupRunning && !rr.life.Stopping() && !rr.life.InMaintenance())
}

func (rr *Rules) Undisturbed(g int) bool {
	maintenance := rr.life.InMaintenance() && !rr.cfg.Mutated(mutation.WatchInMaintenance)
	return !maintenance && !rr.life.Stopping() && !rr.groups.Jobs.Pending(g)
}

func (rr *Rules) Watched(g int) bool {
	if rr.cfg.Mutated(mutation.RestartUnasked) {
		for i, m := range rr.cfg.Monitors {
			if state, _, _ := rr.services.Status(i); m.Group == g && state == monitor.Restarting {
				return true
			}
		}
	}
	return rr.cfg.Mutated(mutation.WatchWhatMoves) || (rr.groups.Here[g].State == model.GroupRunning && rr.Undisturbed(g))
}

func (rr *Rules) MayRestart(g int) bool {
	return rr.cfg.Mutated(mutation.RestartUnasked) || (rr.groups.JobsAllow(g) && rr.gate.IsOurs(g))
}

func (rr *Rules) MayRestore(g int) bool {
	return rr.groups.JobsAllow(g) && !rr.selfstop.Overdue() && (rr.gate.IsOurs(g) || rr.cfg.Mutated(mutation.RestoreWhatLeft))
}

func (rr *Rules) PeerHasData(g int) bool {
	return !slices.ContainsFunc(rr.storage.MirrorsWith(g), func(m model.MirrorView) bool { return !rr.storage.PeerHasData(m) })
}

func (rr *Rules) FailoverObstacle(g int) string {
	switch {
	case rr.cfg.FailedStay:
		return `"emergency exit" keeps a failed group on its node`
	case slices.ContainsFunc(rr.storage.MirrorsWith(g), func(m model.MirrorView) bool { return !rr.storage.PeerReachesData(m) }):
		return "the peer's DRBD disk may not be up to date"
	case rr.cfg.Mutated(mutation.LeaveAnyway):
		return ""
	case rr.policy.CanLeave(g):
		return rr.harmToOtherGroups(g)
	}
	return "no other node can take it now"
}

// harmToOtherGroups returns why a failover of group g would take down a healthy group that moves with it, or "".
func (rr *Rules) harmToOtherGroups(g int) string {
	for _, o := range rr.policy.Together(g) {
		if node, failed := rr.failedOps.PeerWithFailedStart(o); failed && o != g && rr.services.Works(o) {
			return "group " + rr.cfg.Groups[o].Label() + " would move too, and its last start on " + node + " failed (fix that, then run hb cleanup)"
		}
	}
	return ""
}

func (rr *Rules) Owns(g int) bool {
	switch {
	case rr.groups.MayRun(g) || rr.groups.Jobs.Pending(g) || rr.groups.Disabled(g):
		return true
	case rr.cfg.NoResources, rr.cfg.AutoFailback == model.FailbackLegacy && len(rr.roster.Nodes) <= 2: // These policies keep no record of ownership.
		return rr.cfg.Groups[g].Home == rr.cfg.Node
	}
	return rr.policy.Holds(g)
}

// PeerCanReplace needs track_copies: without it, the last state that drbdd has reported may be out of date.
func (rr *Rules) PeerCanReplace() bool {
	if rr.storage.Copies == nil || !rr.storage.Copies.PeerHasDisks() || !rr.storage.PeerReachesClients() || rr.cfg.FailedStay {
		return false
	}
	p := rr.roster.Other()
	for g, group := range rr.cfg.Groups {
		behind := func(m model.MirrorView) bool { return m.Group == group.Key && !rr.storage.PeerReportsData(m) }
		if rr.groups.MayRun(g) && (!rr.roster.Allowed(p, g) || rr.carriers.Lacks(p.Index, g) || slices.ContainsFunc(rr.storage.Mirrors, behind)) {
			return false
		}
	}
	return p.Available() && !p.Leaving()
}

func (rr *Rules) OwnedElsewhere(g int) bool {
	return slices.ContainsFunc(rr.roster.Others, func(p *roster.Peer) bool { return p.Alive() && rr.policy.PeerOwns(p, g) })
}

func (rr *Rules) SwitchTarget(g int, acceptable func(node int) bool) (node int, ok bool) {
	return roster.IndexOf(rr.policy.SwitchTarget(g, func(p *roster.Peer) bool {
		return acceptable(p.Index) && rr.fitness.Of(p, rr.policy.Together(g)...).Grade < fitness.Unfit
	}))
}

// MayRunInPart returns the groups that no node can start completely: this node has given them up before, or no other node is
// left to try. The resources that do start stay here, because a virtual IP and a disk are better than nothing.
func (rr *Rules) MayRunInPart(groups []int) (keep []int) {
	for _, g := range groups {
		others, failed := 0, 0
		for _, p := range rr.roster.Others {
			if p.Alive() && rr.roster.Allowed(p, g) {
				others++
				untold := len(rr.roster.Others) > 1 && !p.Claims.Known // If p can start the group, the monitor moves it there.
				if untold || rr.roster.ReportedState(p, g) == model.GroupFailed {
					failed++
				}
			}
		}
		if rr.groups.Monitored(g) && (rr.fitness.HasFailureMark(rr.roster.Self, g) || failed == others || rr.policy.IsLastCandidate(g)) {
			keep = append(keep, g)
		}
	}
	return keep
}

// Restart queues a job that is dropped if the group is no longer ours when its turn comes.
func (rr *Rules) Restart(monitor, from int, only bool) {
	g := rr.cfg.Monitors[monitor].Group
	j := rr.groups.Submit(groups.Job{Kind: model.Restart, Groups: []int{g}, From: from, Only: only, Monitor: monitor, Done: func([]int) {}})
	j.OnlyIf(func() bool { return (rr.Keeps(g) && rr.gate.IsOurs(g)) || rr.cfg.Mutated(mutation.RestartUnasked) })
}

// Restore queues a job that is dropped if the group no longer runs here when its turn comes.
func (rr *Rules) Restore(g int, cancelled func()) {
	j := rr.groups.Enqueue(model.Restore, []int{g}, false, func([]int) { cancelled() })
	j.OnlyIf(func() bool { return rr.Keeps(g) })
}
