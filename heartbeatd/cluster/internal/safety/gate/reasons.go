package gate

import (
	"cmp"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Reason is the value of cluster.NotStartedView.Reason. Package problem lists the values.
type Reason string

const (
	explainEvery = 500 * time.Millisecond
	// explainAfter is how long a reason must last to be logged. An ordinary start or switchover passes through several.
	explainAfter = 2 * time.Second
)

// WhyNot returns why group g, which does not run here, is not being started here. There is always a reason.
func (t *Gate) WhyNot(g int) Blocker {
	b, failed := t.Blocker(g), t.groups.Here[g].State == model.GroupFailed
	if b.Reason == problem.ReasonMissingReport && !t.groups.Here[g].Deferred && !t.LineBlocker(g).Blocks() {
		b = Blocker{} // The peer has not been asked about the resources.
	}
	switch {
	case failed && (!b.Blocks() || b.Reason == problem.ReasonOwner):
		return Blocker{Reason: problem.ReasonStartFailed}
	case b.Blocks():
		return b
	}
	if w, _ := t.policy.Owner(g); w == model.Ours && !t.groups.Jobs.Pending(g) && !t.groups.IsNew(g) {
		return Blocker{Reason: problem.ReasonStopped}
	}
	return Blocker{Reason: problem.ReasonPending}
}

// Objection returns a sentence about the first of the groups whose start would be deferred, or "" if there is none.
func (t *Gate) Objection(groups []int) string {
	for _, g := range groups {
		if b := t.LineBlocker(g); b.Blocks() {
			return "group " + t.cfg.Groups[g].Label() + " cannot be started on this node: " + t.Explain(g, b)
		}
	}
	return ""
}

// Explain puts the reason for group g into words for a reader on this node.
func (t *Gate) Explain(g int, b Blocker) string { return t.ExplainAs(arbiter.ThisNode, g, b).Text }

var remedies = map[Reason]string{
	problem.ReasonMaintenance: `run "hb maint off" to end it`,
	problem.ReasonStoppedLine: `"hb start" starts it`,
	problem.ReasonStartFailed: `fix the cause, then run "hb takeover"`,
	problem.ReasonStopped:     `"ResourceManager takegroup" starts it`,
}

// ExplainAs is like Explain, but refers to this node by the name self.
func (t *Gate) ExplainAs(self string, g int, b Blocker) problem.Trouble {
	if b.Reason == problem.ReasonCopy {
		if resource := t.storage.LeftToPeer(g); resource != "" && t.storage.CopyObstacle(g) == "" {
			return problem.Trouble{Text: arbiter.Ceded.On(self).AboutMirror(b.Peer.Name, resource)}
		}
		return t.storage.ExplainCopy(self, g)
	}
	return problem.Trouble{Text: t.fact(self, g, b)}.Advise(problem.AfterSemicolon, remedies[b.Reason])
}

func (t *Gate) fact(self string, g int, b Blocker) string {
	switch b.Reason {
	case problem.ReasonNameConflict:
		return t.life.Withdrawn
	case problem.ReasonShutdown:
		return "heartbeat is stopping on " + self
	case problem.ReasonMaintenance:
		return self + " is in maintenance mode"
	case problem.ReasonStoppedLine:
		return "it is stopped on purpose by a line in haext.cf on " + b.Peer.Name
	case problem.ReasonParkedPeer:
		return b.Peer.Name + " has not confirmed that nothing of it was started there by hand while it was stopped"
	case problem.ReasonJoining:
		return self + " waits for the other nodes, until initdead expires at the latest"
	case problem.ReasonPlacement:
		return "a prefer line in haext.cf does not allow it on " + self
	case problem.ReasonQuorum:
		return t.explainQuorum(self)
	case problem.ReasonStartFailed:
		return "its last start on " + self + " failed"
	case problem.ReasonStopped:
		return self + " holds it, but it was stopped"
	case problem.ReasonPending:
		return "the nodes have not yet agreed which of them starts it"
	}
	return t.explainPeer(self, g, b.Reason, b.Peer)
}

func (t *Gate) explainQuorum(self string) string {
	switch p := t.roster.Partner(); {
	case p == nil:
		return self + " has no quorum: it is not in contact with a majority of the nodes"
	case t.votes.InContact(p):
		return self + " and " + p.Name + " have not yet agreed on the quorum"
	case t.votes.AwaitsOperator(p):
		return self + " has no quorum: " + t.votes.WhyWaiting(p)
	}
	return self + " has no quorum: it does not have the vote of the witness"
}

func (t *Gate) explainPeer(self string, g int, reason Reason, p *roster.Peer) string {
	mayRun := p.Name + " may still run it"
	switch reason {
	case problem.ReasonWaitForPeer:
		if t.cfg.WaitForPeer == 0 {
			return mayRun + ": it seems to use another secret"
		}
		return p.Name + " has not been heard since " + self + " started (wait_for_peer)"
	case problem.ReasonUnmanagedPeer:
		return "heartbeat was stopped on " + p.Name + " in maintenance mode, and the group may run there"
	case problem.ReasonFencing:
		return mayRun + " and is being fenced"
	case problem.ReasonFailedFence:
		return mayRun + " and could not be fenced; fencing is being retried"
	case problem.ReasonConnectedDRBD:
		return mayRun + ": it sends no heartbeats, but is not fenced because its drbdd is still connected"
	case problem.ReasonLostPeer:
		return mayRun + ": " + cmp.Or(t.failover.Evidence(p).Decide().Reason.On(self).About(p.Name), "it is dead, but the failover has not been decided yet")
	case problem.ReasonStoppingPeer:
		return p.Name + " is shutting down and has not yet released its groups"
	case problem.ReasonRestartedPeer:
		return mayRun + ": it restarted without a clean shutdown"
	case problem.ReasonOtherLine:
		return mayRun + " under a different haresources (make the files equal, and reload all nodes)"
	case problem.ReasonMissingReport:
		return p.Name + " has not reported whether it runs the group"
	}
	if t.roster.ReportedState(p, g) == model.GroupFailed {
		return p.Name + " holds it, but could not start it"
	}
	return p.Name + " holds it"
}

// runsNowhere reports whether neither this node nor a live peer runs group g, as far as this node can tell.
func (t *Gate) runsNowhere(g int) bool {
	if t.groups.Here[g].State.Runs() {
		return false
	}
	for _, p := range t.roster.Others {
		// A peer that does not report the states of its groups is taken to run what it may run.
		if p.Stays() && (t.roster.ReportedState(p, g).Runs() || (p.Report.Runs == "" && t.policy.MayRun(p, g))) {
			return false
		}
	}
	return true
}

// LogReasons logs why groups run nowhere, once for each change of the reason. It needs no timer of its own, because the
// keepalive causes a Step. Before communication is up, this node cannot tell where a group runs.
func (t *Gate) LogReasons() {
	now := t.clock.Now
	if now.Before(t.explainAt) || !t.life.Joined || t.cfg.NoResources {
		return
	}
	t.explainAt = now.Add(explainEvery)
	for g := range t.explained {
		s := &t.explained[g]
		if !t.runsNowhere(g) {
			*s = explanation{}
		} else if b := t.WhyNot(g); b != s.seen {
			s.seen, s.seenAt = b, now
		} else if now.Sub(s.seenAt) >= explainAfter {
			t.logReason(g, b)
		}
	}
}

func (t *Gate) logReason(g int, b Blocker) {
	if s := &t.explained[g]; s.logged != b {
		s.logged = b
		t.log.Infof("group %s is not started on this node: %s", t.cfg.Groups[g].Label(), t.Explain(g, b))
	}
}
