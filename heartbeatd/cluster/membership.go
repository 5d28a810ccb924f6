package cluster

import (
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/message"
)

// membership sends this node's heartbeats, judges those of its peers, and joins the cluster.
type membership struct {
	n *Node

	join        joining
	keepaliveAt time.Time // The next heartbeat is sent at this time.
	dtDropAt    time.Time // The deadtime that is raised after a start drops at this time. It is zero afterwards.
	deafAt      time.Time // This is the last time without a network before communication was up.
}

// begin sends the first packets: init once, up twice (heartbeat-wire 11).
func (n *Node) begin() {
	n.started = n.now
	n.transport.Start(n.now)
	n.beginTracking()
	if n.shutdown.confirmed.IsZero() {
		n.shutdown.confirmed = n.now // what is found running here has the time of no_quorum to stop
	}
	if n.shutdown.extension.from.After(n.now) {
		n.shutdown.extension.from = n.now
	}
	n.members.dtDropAt = n.now.Add(raisedFor)
	n.silence.Start(n.now.Add(n.cfg.Initdead + n.cfg.Deadtime))
	n.members.keepaliveAt = n.now.Add(n.cfg.Keepalive)
	n.sendStatus()
	n.members.setOwnStatus(StatusUp)
	n.sendStatus()
	n.members.join.at = n.now
}

func (ms *membership) setOwnStatus(s Status) {
	n := ms.n
	n.self.Apply(member.Heard)
	n.self.status, n.self.activeAt = s, n.now
	n.log(Info, "Local status now set to: '%s'", s)
}

// status handles a status message, ours included.
func (ms *membership) status(p *peer, m *message.Message) {
	n := ms.n
	st, ok := parseStatus(m.Get("st"))
	if !ok || st == StatusPing {
		n.counters["dropped: bad status"]++
		return
	}
	if p == n.self {
		n.do(Alive{Within: n.shutdown.timeLeft()})
		return
	}
	seq, _ := hexField(m, "seq")
	if seq < p.statusSeq && !n.mutated(believeOldNumbers) {
		n.hearPicture(p, m) // Most statuses lack it, so it may still be the newest.
		return              // sent again on request: older than what we know
	}
	p.formerSeq, p.statusSeq = p.statusSeq, seq
	n.hearPicture(p, m)
	n.fence.receive(p, m)
	n.receiveCounter(p, m)
	n.receiveCopies(p, m)
	if v, err := strconv.ParseUint(m.Get("dt"), 16, 40); err == nil && v > 0 {
		p.dt = time.Duration(v) * time.Millisecond
		if p.dt > maxAnnounced {
			p.dt = maxAnnounced
		}
	}
	if !n.quorum.hearVote(p, m) {
		return
	}
	ms.noticeLate(p)
	wasDead := p.declaredDead()
	if wasDead && p.declaredGen == p.Generation() && !n.fence.outlived(p) {
		return
	}
	if wasDead && p.declaredGen != p.Generation() && p.doubt.classes == HoldNone {
		p.Apply(member.Rejoined)
	} else if wasDead {
		p.Apply(member.Returned)
	}
	p.lastStatus, p.graces = n.now, 0
	if wasDead && p.declaredGen == p.Generation() {
		// Same run, declared dead, alive: there was a partition (heartbeat-wire 14).
		p.fencing.fencedAt = time.Time{}
		ms.becomeAnnounced(p, st, m)
		n.returnedAfterPartition(p, m)
		return
	}
	if st != p.status || !p.announced {
		ms.becomeAnnounced(p, st, m)
	}
}

// maxAnnounced bounds a peer's announced deadtime, so that one packet cannot switch
// failure detection off for good.
const maxAnnounced = time.Hour

// becomeAnnounced is the one way of a member into the status that it announces.
func (ms *membership) becomeAnnounced(p *peer, st Status, m *message.Message) {
	n := ms.n
	p.status, p.announced = st, true
	n.log(Info, "Status update for node %s: status %s", p.name, st)
	n.do(RunRC{Type: "status", Msg: m})
	n.do(Deliver{Msg: m})
	if st == StatusActive {
		p.activeAt = n.now
		n.policy.becameActive(p)
	}
}

// noticeLate logs a status that comes late (heartbeat-wire 11).
func (ms *membership) noticeLate(p *peer) {
	n := ms.n
	if p.lastStatus.IsZero() || p.status == StatusDead || !p.announced {
		return
	}
	late := n.now.Sub(p.lastStatus)
	switch {
	case late > n.cfg.Deadtime && late > p.dt:
		n.log(Crit, "Late heartbeat: Node %s: interval %d ms (> deadtime)", p.name, late.Milliseconds())
	case n.cfg.Warntime > 0 && late > n.cfg.Warntime:
		n.log(Warn, "Late heartbeat: Node %s: interval %d ms", p.name, late.Milliseconds())
	}
}

// initdead is when its time is over. It counts from the start, or from when there was a network.
func (ms *membership) initdead() time.Time { return ms.hearing(ms.n.started).Add(ms.n.cfg.Initdead) }

// hearing is since when somebody could have been heard, of a time from which his silence counts.
func (ms *membership) hearing(from time.Time) time.Time {
	if ms.deafAt.After(from) {
		return ms.deafAt
	}
	return from
}

// deadline is when a member will be declared dead if nothing comes; zero: never.
// Silence is measured from its last status against the dead time that it announced
// itself; until communication is up, initdead counts for all (heartbeat-wire 11).
func (n *Node) deadline(p *peer) time.Time {
	if p.declaredDead() || (p.ping && p.status == StatusDead) {
		return time.Time{}
	}
	var at time.Time
	switch {
	case p.ping:
		at = p.lastStatus.Add(n.cfg.Deadping)
	case p.stillAs(member.Down):
		return later(n.started.Add(2*n.cfg.Keepalive), p.graceUntil)
	case p.stillAs(member.Lost):
		return later(n.members.hearing(n.started).Add(n.cfg.Deadtime), p.graceUntil)
	case p.lastStatus.IsZero():
		at = n.members.initdead()
	case !n.commUp:
		at = n.members.hearing(p.lastStatus).Add(max(n.cfg.Initdead, p.dt))
	case p.dt > 0:
		at = p.lastStatus.Add(p.dt)
	default:
		at = p.lastStatus.Add(n.cfg.Deadtime)
	}
	if n.mutated(takeoverWithoutDeadtime) && !p.ping && n.members.deadtimeApplies(p) {
		at = p.lastStatus.Add(n.cfg.Keepalive + n.cfg.Keepalive/4)
	}
	if !p.ping && !p.Proved() {
		at = later(at, n.members.initdead())
	}
	return later(at, p.graceUntil)
}

func (n *Node) membershipTimers() {
	for _, p := range n.peers {
		if p != n.self {
			deadline := n.deadline(p)
			if n.due(n.hints.Next(p.index, deadline)) {
				n.hints.Suspect(p.index)
			}
			if n.due(deadline) {
				n.members.declareDead(p)
			}
		}
		n.members.checkLinks(p)
	}
	for _, p := range n.pings {
		if n.due(n.deadline(p)) {
			n.members.pingDead(p)
		}
	}
	if n.due(n.members.keepaliveAt) {
		// Keep the phase; after a pause do not send a burst.
		n.members.keepaliveAt = n.members.keepaliveAt.Add(n.cfg.Keepalive)
		if n.due(n.members.keepaliveAt) {
			n.members.keepaliveAt = n.now.Add(n.cfg.Keepalive)
		}
		n.sendStatusDT(n.shutdown.announcedDeadtime())
	}
	if n.due(n.members.dtDropAt) {
		n.members.dtDropAt = time.Time{}
		n.sendStatus()
	}
}

// declareDead: the peer was silent for its dead time.
func (ms *membership) declareDead(p *peer) {
	ms.becomeDead(p)
	p.fencing.fencedAt = time.Time{} // A fence before its last sign of life does not count for this death.
	ms.n.recover(p)
}

// becomeDead is the one way of a member into the status dead by our word.
func (ms *membership) becomeDead(p *peer) {
	n := ms.n
	n.log(Warn, "node %s: is dead", p.name)
	n.log(Info, "%s", n.lastHeard(p))
	p.Apply(member.DeclaredDead)
	p.fencing.cutOff, p.fencing.declaredOff = n.lostClientsWith(p), false
	p.status, p.announced, p.declaredGen = StatusDead, true, p.Generation()
	for i := range p.links {
		if p.links[i].up {
			n.linkDead(p, &p.links[i])
		}
	}
	m := message.New("t", "status", "st", "dead", "src", p.name, "seq", "1", "ts", hex(uint64(n.now.Unix())))
	n.do(RunRC{Type: "status", Msg: m})
	n.do(Deliver{Msg: m})
	p.Lost()
}

// peerRestarted: a status of a higher generation came. What the old run held is gone
// or, after a quick restart, reported again by the new one.
func (ms *membership) peerRestarted(p *peer) {
	n := ms.n
	p.formerSeq, p.statusSeq = 0, 0
	p.announced = false
	p.lastStatus, p.restartedAt = time.Time{}, n.now
	p.dt = 0
	p.reportSeq = 0
	n.forgetIncarnation(p)
	left := p.isLeft()
	p.picture = peerPicture{}
	if left {
		n.rememberLeft()
	}
	n.policy.restarted(p) // It needs the state in which the previous incarnation ended.
	if p.doubt.classes == HoldNone {
		p.Apply(member.Restarted)
	} else {
		p.Apply(member.RestartedUnclean)
	}
}

// linkHeard stamps the link a packet came in on.
func (ms *membership) linkHeard(p *peer, name string) {
	l := p.link(name)
	if l == nil {
		return
	}
	l.last, l.from = ms.n.now, ms.n.from.WithZone("").Unmap()
	ms.n.notePeerAddr(p, l.from)
	if !l.up {
		l.up = true
		ms.n.linkChanged(p, l)
	}
}

func (n *Node) linkDead(p *peer, l *link) {
	l.up = false
	n.linkChanged(p, l)
}

func (n *Node) deliverLink(p *peer, l *link) {
	st := "dead"
	if l.up {
		st = "up"
	}
	n.do(Deliver{Msg: message.New("t", "ifstat", "node", p.name, "ifname", l.name, "st", st)})
}

// linkTimeout: a link is dead when nothing came in on it for the dead time of its node.
func (n *Node) linkTimeout(p *peer) time.Duration {
	switch {
	case p.ping:
		return n.cfg.Deadping
	case p.dt > 0:
		return p.dt
	}
	return n.cfg.Deadtime
}

func (ms *membership) checkLinks(p *peer) {
	n := ms.n
	for i := range p.links {
		l := &p.links[i]
		if l.up && n.due(ms.linkDeadline(p, l)) {
			n.linkDead(p, l)
		}
	}
	for i := range p.links {
		if l := &p.links[i]; l.up {
			n.links.StillUp(l.health)
		}
	}
}

func (ms *membership) linkDeadline(p *peer, l *link) time.Time {
	return later(l.last.Add(ms.n.linkTimeout(p)), p.graceUntil)
}

func (n *Node) linkDeadlines(p *peer, t *earliest) {
	for i := range p.links {
		if l := &p.links[i]; l.up {
			t.add(n.members.linkDeadline(p, l))
		}
	}
}

// pingReply: an echo came back with a status that we signed in the name of the ping
// node (heartbeat-wire 12.3). It counts only on the ping node's own link.
func (ms *membership) pingReply(p *peer, linkName, t string, m *message.Message) {
	n := ms.n
	if t != "NS_st" || m.Get("st") != "ping" || linkName != p.name {
		n.counters["dropped: false ping reply"]++
		return
	}
	p.Apply(member.Heard)
	p.lastStatus = n.now
	if p.status != StatusPing {
		p.status = StatusPing
		n.log(Info, "Status update for node %s: status %s", p.name, p.status)
		m := message.New("t", "status", "st", "ping", "src", p.name, "info", m.Get("info"))
		n.do(RunRC{Type: "status", Msg: m})
		n.do(Deliver{Msg: m})
		ms.linkHeard(p, p.name)
		n.ipfail.SendCount()
		return
	}
	ms.linkHeard(p, p.name)
}

func (ms *membership) pingDead(p *peer) {
	n := ms.n
	n.log(Warn, "node %s: is dead", p.name)
	p.status = StatusDead
	for i := range p.links {
		if p.links[i].up {
			n.linkDead(p, &p.links[i])
		}
	}
	info := n.cfg.Ping[p.index-len(n.peers)].info()
	m := message.New("t", "status", "st", "dead", "src", p.name, "seq", "1", "info", info, "ts", hex(uint64(n.now.Unix())))
	n.do(RunRC{Type: "status", Msg: m})
	n.do(Deliver{Msg: m})
	n.ipfail.SendCount()
}

// maxGraces bounds how often our own pauses excuse the same silence: a loop that is
// always late reads its packets all the same.
const maxGraces = 3

// minSlack is how late a Step may always be.
const minSlack = 20 * time.Millisecond

// answerSlack is how late it may be without excusing a service: their time limits may be far below deadtime.
const answerSlack = 100 * time.Millisecond

// noticePause: if this Step comes much later than Next promised, it was we who stood
// still (a stopped virtual machine, a stalled disk). The silence of the others is then
// no evidence: every member gets time to be heard anew.
func (n *Node) noticePause() {
	if n.promised.IsZero() || n.mutated(ignoreOwnPauses) {
		return
	}
	gap := n.now.Sub(n.promised)
	if gap <= minSlack {
		return
	}
	for _, m := range n.tracked() {
		if gap > n.lease()/50 { // The margin of the lease covers less, and a busy host must not prolong it for ever.
			m.Delayed(n.promised.Add(-n.cfg.Keepalive), n.now)
		}
	}
	if gap > min(answerSlack, n.cfg.Deadtime/4) {
		for _, p := range n.others {
			p.vote.delayed(n.promised.Add(-n.cfg.Keepalive), n.now)
		}
		if !n.mutated(blameTheService) {
			n.services.MachinePaused()
		}
	}
	slack := n.cfg.Deadtime / 4
	for _, p := range n.peers {
		if p.dt > 0 && p.dt/4 < slack {
			slack = p.dt / 4
		}
	}
	if gap <= slack {
		return
	}
	n.counters["own pauses"]++
	n.complain("own pauses logged", "pause", Warn,
		"this node was suspended for %d ms: it waits for new packets before it declares any node dead", gap.Milliseconds())
	for _, p := range n.others {
		if p.status == StatusDead || p.graces >= maxGraces {
			continue
		}
		p.graces++
		dt := p.dt
		if dt == 0 {
			dt = n.cfg.Deadtime
		}
		p.graceUntil = n.now.Add(dt/2 + 50*time.Millisecond)
	}
	for _, p := range n.pings {
		p.graceUntil = n.now.Add(n.cfg.Deadping / 2)
	}
}

// deadtimeApplies reports whether the silence of p is measured against deadtime. Until then, initdead applies.
func (ms *membership) deadtimeApplies(p *peer) bool { return ms.n.commUp && !p.lastStatus.IsZero() }
