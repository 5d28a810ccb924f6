// Package gate answers "may this group start?".
//
// A policy chooses the groups of this node and calls Gate.Start. The gate decides when the job's turn comes, because a peer
// may have returned or quorum may be lost since. Without that check, a queued start could make a second owner or serve old
// data.
//
//	rule            blocks while                                  effect on a queued start
//	withdrawn       another machine has this node's name          it is dropped
//	shutdown        this daemon is stopping                       it is dropped
//	maintenance     this node is in maintenance mode              it is dropped
//	stopped         a live node has "stopped GROUP"               it is deferred
//	joining         communication is not up                       it is deferred
//	placement       "prefer ... only" excludes this node          it is deferred
//	copy            the peer may have newer data                  it is deferred
//	quorum          no_quorum does not let this node act          the queue waits
//	peer            a peer may still run the group                it is deferred
//	resource        a peer has a resource in another line         the start ends before that resource
//
// wait_for_peer is a case of the rule "peer". A deferred start does not hold up the queue, and is made as soon as the gate
// opens if the group is still this node's. Gate.Blocker has the rules, and reasons.go puts them into words for the status.
// A group that already runs here skips the rules joining, placement, copy and peer. One that has a stopped line is not
// even queued; package edits starts it when the line is gone, unless a peer had it before the stop. A monitor's restart of a
// group that this node holds is not a start; package recovery has its rules.
package gate

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/failover"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Policy is what this package needs of policy.Policy, which documents the methods.
type Policy interface {
	StartEnded(failed []int)
	SendsReports() bool
	PerGroup() bool
	Owner(g int) (w model.Ownership, owner string)
	Holds(g int) bool
	Permits(g int) bool
	MayRun(p *roster.Peer, g int) bool
}

// Gate decides whether a group may start on this node.
type Gate struct {
	explained []explanation // These are in the order of haresources.
	explainAt time.Time     // The reasons are not compared with the logged ones before this time.

	cfg      *settings.Config
	clock    *model.Clock
	log      *eventlog.Log
	life     *lifecycle.State
	roster   *roster.Roster
	groups   *groups.Table
	reports  *reports.Exchange
	votes    *votes.Tally
	storage  *storage.State
	failover *failover.Controller
	holdings *holdings.Exchange
	policy   Policy
}

type Deps struct {
	Conf     *settings.Config
	Clock    *model.Clock
	Log      *eventlog.Log
	Life     *lifecycle.State
	Roster   *roster.Roster
	Groups   *groups.Table
	Reports  *reports.Exchange
	Votes    *votes.Tally
	Storage  *storage.State
	Failover *failover.Controller
	Holdings *holdings.Exchange
	Policy   Policy
}

// New returns the initial state.
func New(d Deps) *Gate {
	return &Gate{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, reports: d.Reports,
		votes: d.Votes, storage: d.Storage, failover: d.Failover, holdings: d.Holdings, policy: d.Policy, explained: make([]explanation, len(d.Conf.Groups))}
}

// explanation is what the gate remembers of one group.
type explanation struct {
	seen   Blocker   // This is why the group ran nowhere when that was last checked.
	seenAt time.Time // That has been the reason since this time.
	logged Blocker   // This reason has been logged.
}

// Blocker is the reason why a group does not start. The zero value means that it may start.
type Blocker struct {
	Reason Reason
	Peer   *roster.Peer // This is the peer that may still run the group, for the reasons that are about a peer.
}

func (b Blocker) Blocks() bool { return b.Reason != "" }

// Blocker returns why group g must not start on this node now.
func (t *Gate) Blocker(g int) Blocker {
	if b := t.refusal(); b.Blocks() {
		return b
	}
	b := t.groupBlocker(g)
	// Without quorum a lost peer is never fenced or taken for down, so the lack of quorum is the better explanation.
	if (!b.Blocks() || b.Reason == problem.ReasonLostPeer) && !t.votes.MayStart() {
		return Blocker{Reason: problem.ReasonQuorum, Peer: b.Peer}
	}
	return b
}

// refusal returns why this node starts no group at all.
func (t *Gate) refusal() Blocker {
	switch {
	case t.life.Withdrawn != "":
		return Blocker{Reason: problem.ReasonNameConflict}
	case t.life.Stopping():
		return Blocker{Reason: problem.ReasonShutdown}
	case t.life.InMaintenance():
		return Blocker{Reason: problem.ReasonMaintenance}
	}
	return Blocker{}
}

// Refuses reports whether every start would be dropped. A policy asks this before it claims a group.
func (t *Gate) Refuses() bool { return t.refusal().Blocks() }

// groupBlocker applies the rules that defer the start of one group. If a live peer has one of its later resources, the
// group starts up to that resource.
func (t *Gate) groupBlocker(g int) Blocker {
	if b := t.LineBlocker(g); b.Blocks() || t.groups.Here[g].State.Runs() {
		return b
	}
	if admitted, _, b := t.Divide(g); len(admitted) == 0 || b.Reason != problem.ReasonOtherLine {
		return b
	}
	return Blocker{}
}

// LineBlocker applies the rules for whole lines. A group that already runs here passes, because
// starting what is missing of it does not give it another owner.
func (t *Gate) LineBlocker(g int) Blocker {
	switch b := t.stoppedBlocker(g); {
	case b.Blocks():
		return b
	case t.groups.Here[g].State == model.GroupRunning:
		return Blocker{}
	case !t.life.Joined:
		return Blocker{Reason: problem.ReasonJoining}
	case !t.policy.Permits(g):
		return Blocker{Reason: problem.ReasonPlacement}
	case t.storage.CopyObstacle(g) != "", t.storage.LeftToPeer(g) != "":
		return Blocker{Reason: problem.ReasonCopy, Peer: t.roster.Other()}
	case t.storage.AwaitsCopyReport(g):
		return Blocker{Reason: problem.ReasonMissingReport, Peer: t.roster.Other()}
	}
	perGroup := len(t.roster.Nodes) == 2 && (t.cfg.PerGroup || t.policy.PerGroup()) // The policy changes only when the peer is heard.
	for _, p := range t.roster.Others {
		awaited := perGroup && t.failover.Awaits(p) && t.roster.Allowed(p, g) // This applies after a reload too.
		if awaited || !p.RunsNothing() && t.policy.MayRun(p, g) {
			return Blocker{Reason: t.peerReason(p, g), Peer: p}
		}
	}
	return Blocker{}
}

// peerReason names what keeps this node from knowing that p does not run group g.
func (t *Gate) peerReason(p *roster.Peer, g int) Reason {
	switch state := p.State(); {
	case state.Dead() && t.failover.Awaits(p):
		return problem.ReasonWaitForPeer
	case p.Unmanaged():
		return problem.ReasonUnmanagedPeer
	case p.Fence() != nil && p.Fence().Failed:
		return problem.ReasonFailedFence
	case p.Fence() != nil && p.Fence().Spared:
		return problem.ReasonConnectedDRBD
	case p.Fence() != nil:
		return problem.ReasonFencing
	case state.Dead():
		return problem.ReasonLostPeer
	case state == member.Stopping:
		return problem.ReasonStoppingPeer
	case p.Unclean.Classes != model.HoldNone:
		return problem.ReasonRestartedPeer
	case p.HasReported():
		return problem.ReasonOwner
	}
	if !t.policy.SendsReports() && t.cfg.Groups[g].Home == p.Name {
		return problem.ReasonOwner
	}
	return problem.ReasonMissingReport
}

// Start queues the start of groups. Nothing else acquires a group. done is called with the groups whose scripts have
// failed; those that the gate has dropped or deferred are not among them. taking says that this is a failover.
func (t *Gate) Start(list []int, taking bool, done func(failed []int)) *groups.Job {
	if t.Refuses() {
		list = nil // Otherwise the groups would be reported to the peers as starting.
	}
	list = slices.DeleteFunc(slices.Clone(list), t.groups.StaysStopped) // resumeGroup makes up for these starts.
	return t.groups.Submit(groups.Job{Kind: model.Acquire, Groups: list, Failover: taking, Done: done, Admit: t.admit})
}

// HoldsBack reports whether the start j, which is first in the queue, must wait for quorum. It also waits if the peer has
// gone on alone and started one of its groups meanwhile, until that conflict is resolved.
func (t *Gate) HoldsBack(j *groups.Job) bool {
	if len(j.Groups) == 0 || t.life.Stopping() {
		return false
	}
	if !t.votes.MayStart() || (j.Waited && t.votes.TakenMeanwhile(j.Groups)) {
		j.WaitForQuorum()
		return true
	}
	return false
}

// admit returns the groups that may start now, and defers or drops the others.
func (t *Gate) admit(groups []int) (admitted []int) {
	if t.Refuses() {
		return nil
	}
	for _, g := range groups {
		if b := t.groupBlocker(g); b.Blocks() {
			t.groups.DeferUnlessStopFollows(g)
			t.logReason(g, b)
		} else {
			_, withheld, _ := t.Divide(g)
			t.groups.Here[g].AdmitStart(withheld)
			admitted = append(admitted, g)
		}
	}
	return admitted
}

// StartDeferred queues the deferred starts that are now possible, and forgets those that are no longer wanted.
func (t *Gate) StartDeferred() {
	var ready []int
	for _, g := range t.groups.Deferred() {
		switch w, _ := t.policy.Owner(g); {
		case w == model.Theirs || t.Refuses(): // The end of maintenance mode starts what this node holds.
			t.groups.CancelDeferred(g)
		case w == model.Ours && !t.groups.Jobs.Pending(g) && !t.Blocker(g).Blocks() && !t.lingersElsewhere(g):
			t.groups.CancelDeferred(g)
			ready = append(ready, g)
		}
	}
	if len(ready) > 0 {
		t.groups.InBatches(ready, func(groups []int) { t.Start(groups, false, func(failed []int) { t.policy.StartEnded(failed) }) })
	}
}

// lingersElsewhere reports whether a peer's scripts are still at work on group g, although it no longer claims the group.
func (t *Gate) lingersElsewhere(g int) bool {
	return slices.ContainsFunc(t.roster.Others, func(p *roster.Peer) bool { return p.Stays() && t.roster.ReportedState(p, g).Runs() })
}

// OwesStart reports whether the start of a group that no peer claims is deferred.
func (t *Gate) OwesStart() bool {
	return slices.ContainsFunc(t.groups.Deferred(), func(g int) bool {
		lasting := []Reason{problem.ReasonOwner, problem.ReasonOtherLine, problem.ReasonUnmanagedPeer, problem.ReasonStoppedLine, problem.ReasonParkedPeer}
		return !slices.Contains(lasting, t.groupBlocker(g).Reason)
	})
}

// stoppedBlocker is the rule "stopped" of the gate.
func (t *Gate) stoppedBlocker(g int) Blocker {
	if t.groups.StaysStopped(g) {
		return Blocker{problem.ReasonStoppedLine, t.groups.Disabler(g)}
	}
	for _, p := range t.roster.Others {
		if t.cfg.Groups[g].ListedIn(p.Stopped.Parked) && p.Stays() && !t.groups.Here[g].State.Runs() {
			return Blocker{problem.ReasonParkedPeer, p}
		}
	}
	return Blocker{}
}
