package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// shutdown is the graceful stop (heartbeat-wire 13.4) and the restart in place.
type shutdown struct {
	at     time.Time // next step
	exitAt time.Time
	stuck  bool // something could not be released

	postponed bool // a graceful stop waits: for the end of a fencing, or for the last job of a withdrawn machine

	keeps bool // maintenance: what runs goes on without us

	leaveBy time.Time // it says goodbye then, whatever was agreed on
	silent  bool      // that failed: the others must find out by themselves
}

const (
	lingerFor  = time.Second
	reloadPoll = 200 * time.Millisecond
)

func (n *Node) beginShutdown() {
	if n.life.Halting {
		n.life.TurnHaltIntoStop() // it ends when all has stopped
		return
	}
	if n.life.Stopping() {
		return
	}
	n.shutdown.at = time.Time{}
	if !n.groups.Jobs.Idle() {
		n.log.Warnf("Shutdown delayed until current resource activity finishes.")
	}
	if n.cfg.Quorum.Policy != quorum.Stop { // Otherwise the peers rely on the watchdog until the groups have stopped.
		n.do(DisarmWatchdog{})
	}
	n.log.Infof("Heartbeat shutdown in progress. (%d)", n.cfg.Pid)
	n.life.BeginStop()
	if n.life.InMaintenance() && n.mayKeep() {
		n.alerts.Flush(n.alertSnapshot())
		n.leaveRunning()
		return
	}
	if n.groups.Leftovers != nil && len(n.groups.Leftovers.IDs) > 0 { // Otherwise the peer would start what this node still runs.
		n.edits.ApplyPostponed()
	}
	if !n.life.Joined && n.groups.Jobs.Idle() && len(n.groups.InState(model.GroupStopped)) == len(n.groups.Here) {
		// Nothing was ever started: there is nothing to hand over and nobody to tell.
		n.released(nil)
		return
	}
	n.alerts.Flush(n.alertSnapshot())
	n.log.Infof("Giving up all HA resources.")
	n.policy.Stop()
	n.sendStatus()
}

// released is called by the policy when the release of everything has ended.
func (n *Node) released(stuck []int) {
	if n.life.Halting {
		n.halted(stuck)
		return
	}
	if len(stuck) > 0 && n.votes.MustStop() {
		n.log.Critf("the watchdog stays armed and will reset this machine, because the other nodes take over after the stop time of no_quorum")
	} else {
		n.do(DisarmWatchdog{})
	}
	if len(stuck) == 0 && !n.groups.Leftovers.Failed() && n.delaysGoodbye() {
		return
	}
	n.life.Linger()
	n.do(StopClients{})
	if len(stuck) > 0 || n.groups.Leftovers.Failed() {
		n.shutdown.stuck = true
		n.log.Critf("not all resources could be stopped, so they are not released to the other nodes")
	} else {
		n.log.Infof("All HA resources relinquished.")
		if !n.shutdown.silent {
			n.send(message.New("t", "shutdone", "st", "dead"))
		}
	}
	n.sendStatus()
	n.shutdown.at = n.clock.Now.Add(lingerFor / 10)
	n.shutdown.exitAt = n.clock.Now.Add(lingerFor)
	if !n.life.Joined {
		n.shutdown.exitAt = n.clock.Now
		n.shutdown.at = n.clock.Now
	}
}

// delaysGoodbye reports whether a node with a witness must first agree on the quorum with its peer, which could not continue
// otherwise, or must write hb_quorum.
func (n *Node) delaysGoodbye() bool {
	p := n.roster.Partner()
	if p == nil || !n.votes.Enforced() {
		return false
	}
	if n.shutdown.leaveBy.IsZero() {
		n.shutdown.leaveBy = n.clock.Now.Add(n.cfg.Deadtime)
	}
	n.shutdown.at = n.clock.Now.Add(reloadPoll) // shutdownTimers asks again.
	if !n.life.LeavingQuorum && n.votes.InContact(p) && !n.witness.Agreed() && !n.clock.Due(n.shutdown.leaveBy) {
		return true
	}
	n.life.LeaveQuorum()
	verdict := n.witness.Leave(n.shutdown.leaveBy.Add(n.cfg.Deadtime))
	n.shutdown.silent = verdict == arbiter.LeaveSilently
	return verdict == arbiter.AwaitDisk
}

func (n *Node) shutdownTimers() {
	n.resumeStop()
	if !n.clock.Due(n.shutdown.at) {
		return
	}
	if n.life.Reloading {
		n.tryReload()
		return
	}
	if !n.shutdown.leaveBy.IsZero() && n.life.Phase == lifecycle.Releasing {
		n.shutdown.at = time.Time{}
		n.released(nil)
		return
	}
	if n.life.Phase != lifecycle.Lingering {
		return
	}
	if n.clock.Due(n.shutdown.exitAt) {
		n.life.Exit()
		n.shutdown.at = time.Time{}
		code := 0
		if n.shutdown.stuck {
			code = 1
		}
		n.log.Infof("%s Heartbeat shutdown complete.", n.cfg.Node)
		exit := Exit{Code: code}
		if n.life.Maintenance.On() {
			exit.Left = &model.Saved{Maintenance: n.life.Maintenance}
			if n.shutdown.keeps {
				exit.Left = new(n.saved())
			}
		}
		n.do(exit)
		return
	}
	// Statuses show the others quickly if they missed the notice.
	n.sendStatus()
	n.shutdown.at = n.clock.Now.Add(n.shutdown.exitAt.Sub(n.clock.Now)/2 + 10*time.Millisecond)
	if n.shutdown.at.After(n.shutdown.exitAt) {
		n.shutdown.at = n.shutdown.exitAt
	}
}

// beginReload waits until nothing moves, then executes the program again with its
// resources running.
func (n *Node) beginReload() {
	if n.life.Stopping() || n.shutdown.postponed {
		return
	}
	n.log.Infof("Heartbeat restart triggered.")
	n.life.RequestReload()
	n.tryReload()
}

func (n *Node) tryReload() {
	// The next incarnation would know nothing of a queued job, a deferred start, a running fence agent or an isolated mirror.
	unfinished := !n.groups.Jobs.Idle() || n.gate.OwesStart() || n.failover.SuccessorBeingFenced() != nil || n.storage.Isolates()
	if unfinished || !n.life.Joined || !n.policy.Idle() {
		n.shutdown.at = n.clock.Now.Add(reloadPoll)
		return
	}
	if n.votes.AwaitsExtension() {
		n.votes.RequestExtension()
		n.shutdown.at = n.clock.Now.Add(reloadPoll)
		return
	}
	n.alerts.Flush(n.alertSnapshot())
	n.log.Infof("Restarting heartbeat.")
	n.roster.AnnounceReload()
	n.sendStatusDT(n.roster.AnnouncedDeadtime())
	n.life.Exit()
	n.shutdown.at = time.Time{}
	n.do(DisarmWatchdog{})
	n.do(StopClients{})
	n.log.Infof("Performing heartbeat restart exec.")
	saved := n.saved()
	saved.Single, saved.StopTimeExtended = len(n.roster.Others) == 0, n.votes.ExtensionConfirmed()
	for _, p := range n.roster.Others {
		if p.State().Unfenced() || p.Failed() && !n.cfg.Fencing {
			saved.Lost = append(saved.Lost, p.Name)
		}
		if p.RunsNothing() {
			saved.Down = append(saved.Down, p.Name)
		}
	}
	n.do(Reexec{Saved: saved})
}

// Emergency: this node must not run any more.
type Emergency struct {
	Reason  string
	Overdue bool // The stop time of no_quorum is over, so a peer may have the virtual IPs.
}

func (Emergency) action() {}

// CancelPromotions makes each promotion of a mirror fail for the rest of this incarnation. Without quorum, its fence-peer
// handler would wait beyond the stop time.
type CancelPromotions struct{}

func (CancelPromotions) action() {}

// LastConfirmed is what the next run of the daemon has to know, if this one is killed; zero: nothing.
func (n *Node) LastConfirmed() (at time.Time) { return n.votes.PersistedConfirmation() }

func (n *Node) beginHalt(reason string) {
	n.log.Critf("%s", reason)
	n.life.BeginHalt()
	n.shutdown.at = time.Time{}
	n.groups.KeepOnlyStops()
	if len(n.storage.Mirrors) > 0 {
		n.do(CancelPromotions{})
	}
	n.policy.Stop()
	n.sendStatus()
}

// halted: the groups were told to stop.
func (n *Node) halted(stuck []int) {
	if len(stuck) > 0 {
		n.log.Critf("not all resources could be stopped: the machine will be reset when the stop time of no_quorum expires")
		return
	}
	n.log.Infof("All HA resources relinquished.")
	n.life.Exit()
	n.do(DisarmWatchdog{})
	n.do(StopClients{})
	n.log.Infof("Performing heartbeat restart exec.")
	n.do(Reexec{Saved: model.Saved{Services: n.services.Save(), FailedStops: n.failedOps.SaveStops()}})
}

type (
	// PauseGroups removes the virtual IPs of the groups and freezes their services. GroupsPaused ends it.
	PauseGroups struct {
		Groups []int
		Absent []model.ResourceAt
	}
	// GroupsPaused has the reason why a resource could not be paused, or none.
	GroupsPaused struct{ Problem string }
	// ResumeGroups undoes PauseGroups, even one that has failed. GroupsResumed ends it.
	ResumeGroups struct{}
	// GroupsResumed ends the pause. The monitors find whatever could not be resumed.
	GroupsResumed struct{}
)

func (PauseGroups) action()  {}
func (ResumeGroups) action() {}
func (GroupsPaused) event()  {}
func (GroupsResumed) event() {}

// StopCanWait reports whether the stop of groups is part of a planned switchover, so that their services may prepare for
// it while they still serve. That is so for as long as no fault could be the reason for the stop.
func (n *Node) StopCanWait(groups []int) bool {
	for _, j := range n.groups.Jobs.Running { // A job may also call the stop scripts of groups that do not run here.
		groups = slices.DeleteFunc(slices.Clone(groups), func(g int) bool { return slices.Contains(j.Empty, g) })
	}
	if n.life.Withdrawn != "" || !slices.ContainsFunc(n.roster.Others, (*roster.Peer).Alive) || !n.HasQuorum() || n.carriers.Lacks(n.roster.Self.Index, groups...) {
		return false
	}
	stops := func(g int) bool { return slices.Contains(groups, g) }
	for i, m := range n.cfg.Monitors {
		if _, failing, _ := n.services.Status(i); failing && stops(m.Group) {
			return false
		}
	}
	unhealthy := func(m model.MirrorView) bool { return !m.Connected() || m.Disk != "UpToDate" || m.Slow != "" }
	return !slices.ContainsFunc(n.storage.Mirrors.Of(n.cfg.Layout, stops), unhealthy) &&
		!slices.ContainsFunc(groups, func(g int) bool { return n.reports.ActivePeer(g) != nil || n.groups.Here[g].Interrupted }) &&
		!slices.ContainsFunc(n.ails(), func(t problem.Trouble) bool { return t.Critical })
}

// HasQuorum reports whether no_quorum lets this node run groups now.
func (n *Node) HasQuorum() bool { return n.votes.MayStart() }
