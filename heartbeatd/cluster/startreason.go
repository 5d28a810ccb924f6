package cluster

import (
	"cmp"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/internal/status/problem"
)

// This file answers "why is there no failover?" from the rules of the start gate, for the log and for the View.

// NotStartedView says why this node does not start a group that runs nowhere.
type NotStartedView struct {
	Reason string `json:"reason"`         // a fixed word, such as fence_failed; hb_mon(8) lists them
	Peer   string `json:"peer,omitempty"` // the node that may still run the group, or that is to start it
	Text   string `json:"text"`           // the explanation for the operator

	// These are the parts of Text, for a reader on any node.
	Fact   string `json:"fact,omitempty"`
	Remedy string `json:"remedy,omitempty"`
}

// blockReason is the word in NotStartedView.Reason.
type blockReason string

// ReasonResuming is the reason of a group whose stopped line is gone, while the nodes check that none of them runs it.
const ReasonResuming = "resuming"

// These are the reasons of the gate.
const (
	blockedByNameConflict  blockReason = "name_conflict"
	blockedByShutdown      blockReason = "shutdown"
	blockedByMaintenance   blockReason = "maintenance"
	blockedByStoppedLine   blockReason = "disabled"
	blockedByParkedPeer    blockReason = ReasonResuming
	blockedByJoining       blockReason = "joining"
	blockedByPlacement     blockReason = "not_allowed"
	blockedByCopy          blockReason = "copy_not_current"
	blockedByQuorum        blockReason = "no_quorum"
	blockedByWaitForPeer   blockReason = "wait_for_peer"
	blockedByUnmanagedPeer blockReason = "peer_unmanaged"
	blockedByFencing       blockReason = "fencing"
	blockedByFailedFence   blockReason = "fence_failed"
	blockedByConnectedDRBD blockReason = "drbd_connected"
	blockedByLostPeer      blockReason = "peer_lost"
	blockedByStoppingPeer  blockReason = "peer_stopping"
	blockedByRestartedPeer blockReason = "peer_restarted"
	blockedByMissingReport blockReason = "peer_not_reported"
	blockedByOwner         blockReason = "peer_holds"
	blockedByOtherLine     blockReason = "peer_has_resource"
)

// These are the reasons why a group runs nowhere although the gate is open.
const (
	notStartedAfterFailure blockReason = "start_failed"
	notStartedWhileHeld    blockReason = "stopped"
	notStartedYet          blockReason = "pending"
)

const (
	explainEvery = 500 * time.Millisecond
	// explainAfter is how long a reason must last to be logged. An ordinary start or switchover passes through several.
	explainAfter = 2 * time.Second
)

// whyNot returns why group g, which does not run here, is not being started here. There is always a reason.
func (t *startGate) whyNot(g int) blocker {
	b, failed := t.blocker(g), t.n.here[g].state == GroupFailed
	if b.reason == blockedByMissingReport && !t.groups[g].deferred && !t.lineBlocker(g).blocks() {
		b = blocker{} // The peer has not been asked about the resources.
	}
	switch {
	case failed && (!b.blocks() || b.reason == blockedByOwner):
		return blocker{reason: notStartedAfterFailure}
	case b.blocks():
		return b
	}
	if w, _ := t.n.policy.whose(g); w == ours && !t.n.jobs.about(g) && !t.n.isNew(g) {
		return blocker{reason: notStartedWhileHeld}
	}
	return blocker{reason: notStartedYet}
}

// objection returns a sentence about the first of the groups whose start would be deferred, or "" if there is none.
func (t *startGate) objection(groups []int) string {
	for _, g := range groups {
		if b := t.lineBlocker(g); b.blocks() {
			return "group " + t.n.cfg.Groups[g].Label() + " cannot be started on this node: " + t.explain(g, b)
		}
	}
	return ""
}

// explain puts the reason for group g into words for a reader on this node.
func (t *startGate) explain(g int, b blocker) string { return t.explainAs(arbiter.ThisNode, g, b).Text }

var remedies = map[blockReason]string{
	blockedByMaintenance:   `run "hb_maint off" to end it`,
	blockedByStoppedLine:   `"hb start" starts it`,
	notStartedAfterFailure: `fix the cause, then run "hb_takeover"`,
	notStartedWhileHeld:    `"ResourceManager takegroup" starts it`,
}

// explainAs calls this node self.
func (t *startGate) explainAs(self string, g int, b blocker) model.Trouble {
	if b.reason == blockedByCopy {
		if m := t.n.cededMirror(g); m != nil && t.n.copyObstacle(g) == "" {
			return model.Trouble{Text: arbiter.Ceded.On(self).AboutMirror(b.peer.name, m.Name)}
		}
		return t.n.explainCopy(self, g)
	}
	return model.Trouble{Text: t.fact(self, g, b)}.Advise(problem.AfterSemicolon, remedies[b.reason])
}

func (t *startGate) fact(self string, g int, b blocker) string {
	n := t.n
	switch b.reason {
	case blockedByNameConflict:
		return n.withdrawn
	case blockedByShutdown:
		return "heartbeat is stopping on " + self
	case blockedByMaintenance:
		return self + " is in maintenance mode"
	case blockedByStoppedLine:
		return "it is stopped on purpose by a line in haext.cf on " + b.peer.name
	case blockedByParkedPeer:
		return b.peer.name + " has not confirmed that nothing of it was started there by hand while it was stopped"
	case blockedByJoining:
		return self + " waits for the other nodes, until initdead expires at the latest"
	case blockedByPlacement:
		return "a prefer line in haext.cf does not allow it on " + self
	case blockedByQuorum:
		return t.explainQuorum(self)
	case notStartedAfterFailure:
		return "its last start on " + self + " failed"
	case notStartedWhileHeld:
		return self + " holds it, but it was stopped"
	case notStartedYet:
		return "the nodes have not yet agreed which of them starts it"
	}
	return t.explainPeer(self, g, b.reason, b.peer)
}

func (t *startGate) explainQuorum(self string) string {
	switch p := t.n.partner(); {
	case p == nil:
		return self + " has no quorum: it is not in contact with a majority of the nodes"
	case p.together():
		return self + " and " + p.name + " have not yet agreed on the quorum"
	case t.n.quorum.awaitsOperator(p):
		return self + " has no quorum: " + t.n.quorum.whyWaiting(p)
	}
	return self + " has no quorum: it does not have the vote of the witness"
}

func (t *startGate) explainPeer(self string, g int, reason blockReason, p *peer) string {
	mayRun := p.name + " may still run it"
	switch reason {
	case blockedByWaitForPeer:
		if t.n.cfg.WaitForPeer == 0 {
			return mayRun + ": it seems to use another secret"
		}
		return p.name + " has not been heard since " + self + " started (wait_for_peer)"
	case blockedByUnmanagedPeer:
		return "heartbeat was stopped on " + p.name + " in maintenance mode, and the group may run there"
	case blockedByFencing:
		return mayRun + " and is being fenced"
	case blockedByFailedFence:
		return mayRun + " and could not be fenced; fencing is being retried"
	case blockedByConnectedDRBD:
		return mayRun + ": it sends no heartbeats, but is not fenced because its drbdd is still connected"
	case blockedByLostPeer:
		return mayRun + ": " + cmp.Or(t.n.failoverEvidence(p).Decide().Reason.On(self).About(p.name), "it is dead, but the failover has not been decided yet")
	case blockedByStoppingPeer:
		return p.name + " is shutting down and has not yet released its groups"
	case blockedByRestartedPeer:
		return mayRun + ": it restarted without a clean shutdown"
	case blockedByOtherLine:
		return mayRun + " under a different haresources (make the files equal, and reload all nodes)"
	case blockedByMissingReport:
		return p.name + " has not reported whether it runs the group"
	}
	if t.n.stateThere(p, g) == GroupFailed {
		return p.name + " holds it, but could not start it"
	}
	return p.name + " holds it"
}

// runsNowhere reports whether neither this node nor a live peer runs group g, as far as this node can tell.
func (t *startGate) runsNowhere(g int) bool {
	if t.n.here[g].state.runs() {
		return false
	}
	for _, p := range t.n.others {
		// A peer that does not report the states of its groups is taken to run what it may run.
		if p.stays() && (t.n.stateThere(p, g).runs() || (p.picture.runs == "" && t.n.policy.mayRun(p, g))) {
			return false
		}
	}
	return true
}

// logReasons logs why groups run nowhere, once for each change of the reason. It needs no timer of its own, because the
// keepalive causes a Step. Before communication is up, this node cannot tell where a group runs.
func (t *startGate) logReasons() {
	now := t.n.now
	if now.Before(t.explainAt) || !t.n.commUp || t.n.cfg.NoResources {
		return
	}
	t.explainAt = now.Add(explainEvery)
	for g := range t.groups {
		s := &t.groups[g]
		if !t.runsNowhere(g) {
			*s = gatedGroup{deferred: s.deferred}
		} else if b := t.whyNot(g); b != s.seen {
			s.seen, s.seenAt = b, now
		} else if now.Sub(s.seenAt) >= explainAfter {
			t.logReason(g, b)
		}
	}
}

func (t *startGate) logReason(g int, b blocker) {
	if s := &t.groups[g]; s.logged != b {
		s.logged = b
		t.n.log(Info, "group %s is not started on this node: %s", t.n.cfg.Groups[g].Label(), t.explain(g, b))
	}
}

// view adds the reason to each group that the View shows as running nowhere.
func (t *startGate) view(v *View) {
	if t.n.cfg.NoResources {
		return
	}
	for g := range v.Groups {
		gv := &v.Groups[g]
		if gv.State != GroupStopped.String() && gv.State != GroupFailed.String() {
			continue
		}
		b := t.whyNot(g)
		why := t.explainAs(t.n.cfg.Node, g, b)
		gv.NotStarted = &NotStartedView{Reason: string(b.reason), Text: t.explain(g, b), Fact: cmp.Or(why.Fact, why.Text), Remedy: why.Remedy}
		if b.peer != nil {
			gv.NotStarted.Peer = b.peer.name
		}
	}
}
