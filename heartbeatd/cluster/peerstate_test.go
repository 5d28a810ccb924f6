package cluster

import "example.org/classicha.git/heartbeatd/cluster/internal/member"

// These helpers are the only way in which hand-written tests read or set the state of a peer directly.

// setHeard makes p a peer that has sent a heartbeat with the given status.
func setHeard(p *peer, s Status) {
	p.Apply(member.Heard)
	p.status = s
}

// setCandidate makes p an active heartbeatd node that has reported a stable state without failed groups.
func setCandidate(p *peer, groups int) {
	setHeard(p, StatusActive)
	p.ours, p.res.known, p.res.stable = true, true, true
	p.res.many.failed, p.res.many.away = make([]bool, groups), make([]bool, groups)
}

// setFenced makes p a dead peer that has been fenced.
func setFenced(p *peer) {
	setLost(p)
	p.Apply(member.ConfirmedDown)
}

// setLost makes p a dead peer that has not been fenced.
func setLost(p *peer) {
	p.Apply(member.DeclaredDead)
	p.status = StatusDead
}

// forgetReports makes p a peer that has not reported its groups.
func forgetReports(p *peer) { p.res.forget() }

// lostClasses returns the classes that an earlier incarnation of p may have left running.
func lostClasses(p *peer) Class { return p.doubt.classes }
