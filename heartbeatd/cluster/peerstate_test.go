package cluster

// These helpers are the only way in which hand-written tests read or set the state of a peer directly.

// setHeard makes p a peer that has sent a heartbeat with the given status.
func setHeard(p *peer, s Status) { p.heard, p.status = true, s }

// setCandidate makes p an active heartbeatd node that has reported a stable state without failed groups.
func setCandidate(p *peer, groups int) {
	setHeard(p, StatusActive)
	p.ours, p.res.known, p.res.stable = true, true, true
	p.res.many.failed, p.res.many.away = make([]bool, groups), make([]bool, groups)
}

// setFenced makes p a dead peer that has been fenced.
func setFenced(p *peer) { p.status, p.declared, p.res.recovered = StatusDead, true, true }

// forgetReports makes p a peer that has not reported its groups.
func forgetReports(p *peer) {
	var fresh peer
	p.res = fresh.res
}

// isDown reports whether p is dead and known to run nothing.
func isDown(p *peer) bool { return p.res.recovered }

// lostClasses returns the classes that an earlier incarnation of p may have left running.
func lostClasses(p *peer) Class { return p.res.lost }

// pendingFenceID returns the ID of the pending fence operation against a node, or 0.
func pendingFenceID(n *Node, name string) uint64 {
	if s := n.fence.wait[n.byName[name]]; s != nil {
		return s.id
	}
	return 0
}
