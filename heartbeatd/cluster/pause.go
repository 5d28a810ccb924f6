package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
)

// This file implements no_quorum_pause. A pause occupies the job queue from PauseGroups to GroupsResumed, so that no
// monitor, restart or switchover touches the groups meanwhile.

type (
	// PauseGroups removes the virtual IPs of the groups and freezes their services. GroupsPaused ends it.
	PauseGroups struct {
		Groups []int
		Absent []ResourceAt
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

type pause struct {
	stage       arbiter.Pause
	job         *job
	reason      string
	failedAt    time.Time // The last pause failed at this time.
	connectedAt time.Time // A mirror has been connected since this time.
	takeoverBy  time.Time // A peer that was running and has won the vote is Primary by this time.
}

// canPause returns arbiter.Stop.CanPause.
func (n *Node) canPause() bool {
	if !n.cfg.PauseWithoutQuorum || n.pause.failedAt.After(n.shutdown.lastConfirmed()) {
		return false
	}
	mirrors := n.mirrors.Of(n.layout, facts{n}.MayRun)
	return len(mirrors) > 0 && !slices.ContainsFunc(mirrors, acceptsWrites)
}

// tooBusyToPause returns arbiter.Stop.Busy.
func (n *Node) tooBusyToPause() bool {
	return len(n.jobs.running) > 0 || slices.ContainsFunc(n.here, func(h groupHere) bool { return h.state.runs() && h.state != GroupRunning })
}

// blocksPeer returns arbiter.Stop.Blocking. A mirror that connects late is probably that of a booting peer, whose daemon
// starts after its DRBD.
func (n *Node) blocksPeer() bool {
	wait := n.cfg.Deadtime
	if n.pause.connectedAt.After(n.pause.takeoverBy) {
		wait = max(wait, n.cfg.Initdead)
	}
	return !n.pause.connectedAt.IsZero() && n.due(n.pause.connectedAt.Add(wait))
}

// acceptsWrites reports whether a process outside the paused groups could still change the mirror.
func acceptsWrites(m mirror.MirrorView) bool {
	return !m.AwaitsFencing() && (m.Connected() || !arbiter.NoCopy(m.Disk))
}

func (n *Node) beginPause(why arbiter.Reason) {
	n.log(Crit, "%s", why.About(n.others[0].name))
	reason := why.On(n.cfg.Node).About(n.others[0].name)
	groups := n.runningGroups()
	n.pause = pause{stage: arbiter.Pausing, reason: reason, job: &job{kind: Restore, groups: groups, alone: true}}
	n.pause.takeoverBy = n.shutdown.stopLimit().Add(n.cfg.Deadtime)
	n.pause.noteMirrors(n.now, facts{n}.MirrorConnected())
	n.jobs.begin(n.pause.job)
	n.services.JobBegins(groups)
	n.do(PauseGroups{Groups: groups, Absent: n.absentIn(groups)})
}

func (n *Node) groupsPaused(ev GroupsPaused) {
	switch {
	case n.pause.stage != arbiter.Pausing:
	case ev.Problem == "":
		n.pause.stage = arbiter.Paused
		n.do(Alive{}) // The watchdog could expire before the next heartbeat.
	default:
		n.pause.failedAt = n.now
		n.endPause("the groups cannot be paused: " + ev.Problem)
	}
}

func (n *Node) endPause(reason string) {
	n.log(Warn, "%s", reason)
	n.pause.stage = arbiter.NotPaused
	n.do(ResumeGroups{})
}

func (n *Node) groupsResumed() {
	if n.pause.stage == arbiter.NotPaused {
		n.jobs.end(n.pause.job)
	}
}

// staysLost reports whether this node must not tell p that it hears it, because one of them may have to reset itself.
// Otherwise the loser's deadline would move on, and the winner might stop the groups that it has taken over.
func (n *Node) staysLost(p *peer) bool {
	if n.quorum.outvotes(p) || n.quorum.outvotedBy(p) {
		return true
	}
	if !n.cfg.PauseWithoutQuorum || !n.shutdown.mustStop() {
		return false
	}
	return n.pause.stage != arbiter.NotPaused && !p.vote.known || n.shutdown.overdue()
}

// noteMirrors records since when a mirror has been connected.
func (p *pause) noteMirrors(now time.Time, connected bool) {
	if !connected {
		p.connectedAt = time.Time{}
	} else if p.connectedAt.IsZero() {
		p.connectedAt = now
	}
}

func (p *pause) view(v *View) {
	if p.stage != arbiter.NotPaused {
		v.addTrouble(Trouble{Node: v.Node, Kind: "groups_paused", Subject: v.Node, Critical: true, Text: p.reason})
	}
}

func (n *Node) hasPrimary() bool {
	return slices.ContainsFunc(n.mirrors, func(m mirror.MirrorView) bool { return m.Primary })
}
