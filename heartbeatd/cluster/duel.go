package cluster

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
)

// This file keeps two nodes that lost each other from resetting each other at the same moment, and keeps a node that
// lives from being reset. It acts with Config.FenceDelay (stonith_delay) only.
//
// Who serves resets the other at once, even if that runs nothing: it would reset this one otherwise. Who runs nothing
// waits for the delay, and is off by then if the other lives. If both serve, or none does, the order of ha.cf decides.
// A node that was heard on any medium within its dead time, or whose drbdd answers, is not reset.

// drbddAgain is how soon a peer's drbdd is looked at again.
const drbddAgain = time.Second

// mayReset is the one question before a device is told to reset p: zero for now, else when to ask again.
func (f *fencing) mayReset(p *peer, s *member.Fence) (again time.Time) {
	n := f.n
	if p.status == StatusDead && (!n.baton.mayShoot(p) || f.sparesReturning(p)) {
		return n.now.Add(time.Second)
	}
	if n.cfg.FenceDelay == 0 || p.status != StatusDead || n.mutated(shootAtOnce) {
		return again // one that is heard is reset for what an earlier run of it left behind (doubt.go)
	}
	at := s.Since
	if !n.votes() || !n.baton.mayTake() { // else the witness or the majority has decided
		at = at.Add(time.Duration(n.policy.patience(p)) * n.cfg.FenceDelay)
	}
	if silent := p.heardAt.Add(n.linkTimeout(p)); !p.heardAt.IsZero() && silent.After(at) {
		at = silent
	}
	if soon := n.now.Add(time.Second); at.After(soon) && !n.mutated(judgeOnce) {
		return soon // who serves may change until then
	} else if at.After(n.now) {
		return at
	}
	if !f.drbddAnswers() {
		s.Spared = false
		return again
	}
	if !s.Spared {
		s.Spared = true
		n.log(Crit, "node %s sends no heartbeats, but its drbdd is still connected: it is not fenced, and there is no failover", p.name)
	}
	return n.now.Add(drbddAgain)
}

// sparesReturning reports whether the dead node p has just begun a new incarnation, which must not be fenced for the old one.
func (f *fencing) sparesReturning(p *peer) bool {
	return f.n.returns(p) && !f.n.mutated(shootWhoReturns)
}

// defend resets a silent node that holds nothing, since it is going to reset this one. A node that does not wait
// before it does so is left alone: both would go down. Where some groups were stopped by hand, this node may have
// to wait for one delay; the other one waits for two.
func (f *fencing) defend(p *peer) {
	n := f.n
	if n.cfg.FenceDelay == 0 || !n.cfg.Fencing || n.fencePending(p) {
		return
	}
	if !p.fencesAfterDelay() || n.policy.patience(p) > 1 {
		return
	}
	n.log(Info, "fencing node %s although it holds no groups: it may still be alive and would then fence this node", p.name)
	f.start(p)
	if s := p.Fence(); s != nil {
		s.TriesLeft = defenceTries
	}
}

// fencesAfterDelay reports whether p, if it is alive behind a partition, fences this node once its stonith_delay is over.
func (p *peer) fencesAfterDelay() bool { return p.picture.waits && !p.shutDown() && !p.inMaintenance() }

// leftAlone: a reset that was only to protect this node has failed for the last time.
func (f *fencing) leftAlone(p *peer, s *member.Fence) bool {
	if s.TriesLeft == 0 {
		return false
	}
	if s.TriesLeft--; s.TriesLeft > 0 {
		s.RetryAt = f.n.now.Add(fenceRetry)
		return true
	}
	f.n.log(Warn, "STONITH of %s failed: fencing is not retried, because the node holds no groups", p.name)
	p.Apply(member.FenceEnded)
	return true
}

// pendingReset says what a silent node waits for.
func (f *fencing) pendingReset(p *peer) string {
	switch s := p.Fence(); {
	case s.Spared:
		return "node " + p.name + " sends no heartbeats, but its drbdd is still connected: it is not fenced, and there is no failover"
	case s.TriesLeft > 0:
		return "node " + p.name + " is being fenced (STONITH)"
	case s.Failed:
		return "node " + p.name + " cannot be fenced (STONITH), so the failover waits; if that node is powered off, run \"hb_takeover --off " + p.name + "\""
	}
	return "node " + p.name + " is being fenced (STONITH): the failover waits for the result"
}

// defenceTries is how often a node that holds nothing is tried to be reset. Without power for its board it cannot be, and does no harm.
const defenceTries = 3

// drbddAnswers: a mirror is connected, and with two nodes there is only one that it can be connected with.
func (f *fencing) drbddAnswers() bool {
	n := f.n
	return len(n.peers) == 2 && !n.mutated(shootWhoAnswers) && slices.ContainsFunc(n.mirrors, mirror.MirrorView.Connected)
}

// patience counts the delays before this node resets p. Both nodes see the same reports; where they may differ, the
// numbers still do: a node that holds nothing and has no plain picture waits longer than any other.
func (c *classic) patience(p *peer) int {
	r, second := &p.res, 0
	if c.n.self.index > p.index {
		second = 1
	}
	all := c.classOf(c.groups(HoldAll)...) // a class without groups is held, too
	ours, theirs := c.serving(c.held, c.n.runs())&all, c.serving(r.holds.swap(), p.picture.runs)&all
	peerServesAll := theirs == all && all != HoldNone
	switch {
	case ours == all && theirs == HoldNone && all != HoldNone:
		return 0
	case ours != HoldNone:
		return second
	case c.settled() && p.reportsStable() && peerServesAll:
		return 1
	}
	return 2 + second
}

// serving is what of the held classes runs, or may: somebody may have stopped all groups of one by hand. A node that does
// not say what runs has all that it holds.
func (c *classic) serving(held Class, runs string) (serves Class) {
	for g := range runs {
		if !strings.ContainsRune(idle, rune(runs[g])) {
			serves |= c.classOf(g)
		}
	}
	if runs == "" {
		return held
	}
	return held & serves
}

// patience allows for a peer that runs classic, while "failover per-group" is turned on or off. As the second node in
// ha.cf, such a peer can wait for one delay although only it serves. The first node must then wait for two.
func (k *many) patience(p *peer) int {
	delays := k.n.fence.patienceOfSides(p)
	if delays == 1 && k.n.self.index < p.index && k.pairMayRunClassic() {
		return 2
	}
	return delays
}

func (l *legacy) patience(p *peer) int { return l.n.fence.patienceOfSides(p) }

// patienceOfSides is for policies that know groups, not classes. Nodes that fell silent together with p are on its side,
// those that were heard since are on ours. If we have just stopped to serve, the other side may not know it, and wait for
// one delay as the second of two that serve: the first one waits for two. What we began to serve so late that no keepalive
// told the other side for certain counts for nothing. The cut is the same one for each node that is lost by it, or one of
// them would be reset at once while another still has its time.
func (f *fencing) patienceOfSides(p *peer) int {
	n := f.n
	beyond := func(q *peer) bool {
		return q != n.self && (q == p || q.lastStatus.Sub(p.lastStatus).Abs() < n.cfg.Deadtime/2)
	}
	// Who has begun to reset the other side goes on, whatever has stopped here since: one that is left would shoot back.
	begun := func(q *peer) bool { return q != p && beyond(q) && q.fencing.agentAt.After(q.lastStatus) }
	if !p.lastStatus.IsZero() && slices.ContainsFunc(n.peers, begun) {
		return 0
	}
	told := p.lastStatus // what was said a keepalive before is known on both sides
	for _, q := range n.peers {
		if beyond(q) {
			told = later(told, q.lastStatus)
		}
	}
	told = told.Add(-n.cfg.Keepalive)
	var serves [2]bool
	second, led, stopped, known := 0, false, false, false
	for _, q := range n.peers {
		side := 0
		switch {
		case q == n.self:
		case beyond(q):
			side = 1
		case q.lastStatus.Before(p.lastStatus) || q.shutDown():
			continue // it was gone before
		}
		if !led {
			led, second = true, side
		}
		serves[side] = serves[side] || n.servesSomething(q)
		if side == 0 {
			stopped = stopped || q.stoppedAt.After(told)
			known = known || q.serves && n.servesSomething(q) && q.beganAt.Before(told)
		}
	}
	// A node of this side that has booted since the cut may have been reset by the other side, which goes on then.
	booted := func(q *peer) bool { return q != p && q.restartedAt.After(p.lastStatus.Add(n.cfg.Deadtime)) }
	if !p.lastStatus.IsZero() && slices.ContainsFunc(n.others, booted) {
		return 2 + second
	}
	if serves[0] && !known && !n.mutated(judgeOnce) {
		serves[0], stopped = false, true
	}
	switch {
	case serves[0] && serves[1]:
		return second
	case serves[0]:
		return 0
	case serves[1] && (second == 1 || !stopped || n.mutated(judgeOnce)):
		return 1
	}
	return 2 + second
}

// noteServes remembers when p began and stopped to serve.
func (n *Node) noteServes(p *peer) {
	serves := n.servesSomething(p)
	if p.serves && !serves {
		p.stoppedAt = n.now
	} else if !p.serves && serves {
		p.beganAt = n.now
	}
	p.serves = serves
}

// servesSomething: groups run on p, or something of them may, by its own word.
func (n *Node) servesSomething(p *peer) bool {
	runs := p.picture.runs
	if p == n.self {
		runs = n.runs()
	}
	return strings.Trim(runs, idle) != ""
}

// idle are the letters of groups that do nothing.
var idle = groupLetters[GroupStopped:GroupStopped+1] + groupLetters[GroupFailed:GroupFailed+1]
