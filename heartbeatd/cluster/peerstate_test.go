package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// These helpers are the only way in which hand-written tests read or set the state of a peer directly.

// setHeard makes p a peer that has sent a heartbeat with the given status.
func setHeard(p *roster.Peer, s model.Status) {
	p.Apply(member.Heard)
	p.Status = s
}

// setCandidate makes p an active heartbeatd node that has reported a stable state without failed groups.
func setCandidate(p *roster.Peer, groups int) {
	setHeard(p, model.StatusActive)
	p.Heartbeatd, p.Claims.Known, p.Claims.Stable = true, true, true
	p.Claims.Groups.Failed, p.Claims.Groups.Away = make([]bool, groups), make([]bool, groups)
}

// setFenced makes p a dead peer that has been fenced.
func setFenced(p *roster.Peer) {
	setLost(p)
	p.Apply(member.ConfirmedDown)
}

// setLost makes p a dead peer that has not been fenced.
func setLost(p *roster.Peer) {
	p.Apply(member.DeclaredDead)
	p.Status = model.StatusDead
}

// forgetReports makes p a peer that has not reported its groups.
func forgetReports(p *roster.Peer) { p.Claims.Forget() }

// lostClasses returns the classes that an earlier incarnation of p may have left running.
func lostClasses(p *roster.Peer) model.Class { return p.Unclean.Classes }
