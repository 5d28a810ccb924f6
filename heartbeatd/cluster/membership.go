package cluster

import (
	"sort"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// begin sends the first packets: init once, up twice (heartbeat-wire 11).
func (n *Node) begin() {
	n.clock.Start()
	n.transport.Start(n.clock.Now)
	n.storage.BeginTracking()
	n.votes.BeginStopTime()
	n.roster.Start()
	n.silence.Start(n.clock.Now.Add(n.cfg.Initdead + n.cfg.Deadtime))
	n.sendStatus()
	n.setOwnStatus(model.StatusUp)
	n.sendStatus()
	n.join.at = n.clock.Now
}

func (n *Node) setOwnStatus(s model.Status) {
	n.roster.AnnounceOwn(s)
	n.log.Infof("Local status now set to: '%s'", s)
}

// receiveStatus handles a status message, ours included.
func (n *Node) receiveStatus(p *roster.Peer, m *message.Message) {
	st, ok := model.ParseStatus(m.Get("st"))
	if !ok || st == model.StatusPing {
		n.log.Count("dropped: bad status")
		return
	}
	if p == n.roster.Self {
		n.do(Alive{Within: n.selfstop.WatchdogTime()})
		return
	}
	seq, _ := transport.HexField(m, "seq")
	if seq < p.StatusSeq && !n.cfg.Mutated(mutation.BelieveOldNumbers) {
		n.hearPicture(p, m) // Most statuses lack it, so it may still be the newest.
		return              // sent again on request: older than what we know
	}
	p.StatusArrived(seq)
	n.hearPicture(p, m)
	n.failover.ReceiveStatus(p, m)
	n.storage.ReceiveCounter(p, m)
	n.storage.ReceiveCopies(p, m)
	n.carriers.ReceiveFlaps(p.Index, m)
	n.roster.NoteSilence(p)
	if v, err := strconv.ParseUint(m.Get("dt"), 16, 40); err == nil && v > 0 {
		p.NoteDeadtime(time.Duration(v) * time.Millisecond)
	}
	counts := n.votes.ReceiveStatus(p, m)
	if n.votes.ReceiveWaiting(p, m); !counts {
		return
	}
	n.roster.LogLate(p)
	if p.DeclaredDead() && p.DeclaredGen == p.Generation() && !n.failover.AcceptsAfterFence(p) {
		return
	}
	if partition := p.AcceptStatus(n.clock.Now); partition {
		n.becomeAnnounced(p, st, m)
		n.returnedAfterPartition(p, m)
		return
	}
	if st != p.Status || !p.Announced {
		n.becomeAnnounced(p, st, m)
	}
}

// becomeAnnounced is the one way of a member into the status that it announces.
func (n *Node) becomeAnnounced(p *roster.Peer, st model.Status, m *message.Message) {
	p.Announces(n.clock.Now, st)
	n.log.Infof("Status update for node %s: status %s", p.Name, st)
	outlet{n}.StatusChanged(m)
	if st == model.StatusActive {
		n.policy.PeerActive(p)
	}
}

func (n *Node) membershipTimers() {
	for _, p := range n.roster.Nodes {
		if p != n.roster.Self {
			deadline := n.roster.Deadline(p)
			if n.clock.Due(n.hints.Next(p.Index, deadline)) {
				n.hints.Suspect(p.Index)
			}
			if n.clock.Due(deadline) {
				n.declareDead(p)
			}
		}
		n.links.Expire(p)
	}
	for _, p := range n.roster.Pings {
		if n.clock.Due(n.roster.Deadline(p)) {
			n.links.PingDead(p)
		}
	}
	if n.clock.Due(n.roster.KeepaliveAt) {
		n.roster.NextHeartbeat()
		n.sendStatusDT(n.roster.AnnouncedDeadtime())
	}
	if n.clock.Due(n.roster.StartupEnd) {
		n.roster.EndStartup()
		n.sendStatus()
	}
}

// declareDead: the peer was silent for its dead time.
func (n *Node) declareDead(p *roster.Peer) {
	n.becomeDead(p)
	p.ForgetFence() // A fence before its last sign of life does not count for this death.
	n.failover.PeerDied(p)
}

// becomeDead is the one way of a member into the status dead by our word.
func (n *Node) becomeDead(p *roster.Peer) {
	n.log.Warnf("node %s: is dead", p.Name)
	n.log.Infof("%s", n.lastHeard(p))
	p.DeclareDead(n.clientnet.LostWith(p, n.votes.Of(p).Confirmed))
	for i := range p.Links {
		if p.Links[i].Up {
			n.links.Down(p, &p.Links[i])
		}
	}
	m := message.New("t", "status", "st", "dead", "src", p.Name, "seq", "1", "ts", model.Hex(uint64(n.clock.Now.Unix())))
	outlet{n}.StatusChanged(m)
	p.Lost()
}

// peerRestarted: a status of a higher generation came. What the old run held is gone
// or, after a quick restart, reported again by the new one.
func (n *Node) peerRestarted(p *roster.Peer) {
	left := p.Unmanaged()
	p.ForgetIncarnation(n.clock.Now)
	n.forgetIncarnation(p)
	if left {
		n.rememberLeft()
	}
	n.policy.PeerRestarted(p) // It needs the state in which the previous incarnation ended.
	if p.Unclean.Classes == model.HoldNone {
		p.Apply(member.Restarted)
	} else {
		p.Apply(member.RestartedUnclean)
	}
}

// minSlack is how late a Step may always be.
const minSlack = 20 * time.Millisecond

// answerSlack is how late it may be without excusing a service: their time limits may be far below deadtime.
const answerSlack = 100 * time.Millisecond

// noticePause: if this Step comes much later than Next promised, it was we who stood
// still (a stopped virtual machine, a stalled disk). The silence of the others is then
// no evidence: every member gets time to be heard anew.
func (n *Node) noticePause() {
	if n.promised.IsZero() || n.cfg.Mutated(mutation.IgnoreOwnPauses) {
		return
	}
	gap := n.clock.Now.Sub(n.promised)
	if gap <= minSlack {
		return
	}
	for _, m := range n.storage.Tracked() {
		if gap > n.storage.Lease()/50 { // The margin of the lease covers less, and a busy host must not prolong it for ever.
			m.Delayed(n.promised.Add(-n.cfg.Keepalive), n.clock.Now)
		}
	}
	if gap > min(answerSlack, n.cfg.Deadtime/4) {
		for _, p := range n.roster.Others {
			n.votes.Of(p).Delayed(n.promised.Add(-n.cfg.Keepalive), n.clock.Now)
		}
		if !n.cfg.Mutated(mutation.BlameTheService) {
			n.services.MachinePaused()
		}
	}
	n.roster.GrantGrace(gap)
}

// joining is the way from up to active (heartbeat-wire 11): wait until every
// configured node was heard from or declared dead, ask one of them for the node
// list, go on when it answers or nobody is there.
type joining struct {
	at    time.Time // next look; zero while nothing is to be done
	asked []string  // nodes asked for their list
}

const (
	reqnodesTimeout = time.Second
	joinPoll        = 50 * time.Millisecond
)

func (n *Node) joinTimers() {
	if !n.clock.Due(n.join.at) {
		return
	}
	if n.life.Joined {
		n.join.at = time.Time{}
		return
	}
	for _, p := range n.roster.Nodes {
		late := p.WasHeard() && n.clock.Due(n.roster.InitdeadEnd()) // it lives, but does not answer
		if !p.Proved() && p.Status != model.StatusDead && !late {
			n.join.at = n.clock.Now.Add(joinPoll)
			return
		}
	}
	for _, p := range n.roster.Others {
		if !p.Alive() || n.join.wasAsked(p.Name) {
			continue
		}
		n.join.asked = append(n.join.asked, p.Name)
		n.join.at = n.clock.Now.Add(reqnodesTimeout)
		n.sendStatus() // it may not have heard one yet, and knows nobody without
		n.send(message.New("t", "reqnodes", "dest", p.Name))
		return
	}
	n.goActive()
}

func (j *joining) wasAsked(name string) bool {
	for _, a := range j.asked {
		if a == name {
			return true
		}
	}
	return false
}

func (n *Node) goActive() {
	if n.life.Joined || n.life.Stopping() {
		n.join.at = time.Time{}
		return
	}
	n.life.Join()
	n.roster.EndInitdead()
	n.join.at = time.Time{}
	n.log.Infof("Comm_now_up(): updating status to active")
	n.setOwnStatus(model.StatusActive)
	n.sendStatus()
	n.do(CommUp{})
	n.ipfailJoin()
	n.policy.Joined()
	for _, p := range n.roster.Others {
		if p.DeclaredDead() {
			n.failover.PeerDied(p)
		}
	}
}

// reqnodes: a node wants the list of nodes.
func (n *Node) reqnodes(p *roster.Peer) {
	if p == n.roster.Self {
		return
	}
	m := message.New("dest", p.Name, "t", "repnodes",
		"nodelist", strings.Join(n.cfg.Nodes, " ")+" ", "delnodelist", " ")
	n.sendStatus() // a real node that has not heard our status believes itself alone
	n.send(m)
}

// repnodes: the answer. The original takes the list over; we keep what our own ha.cf
// says, since a difference is a mistake in one of the files, and say so.
func (n *Node) repnodes(p *roster.Peer, m *message.Message) {
	if p == n.roster.Self {
		return
	}
	theirs := strings.Fields(m.Get("nodelist"))
	ours := append([]string(nil), n.cfg.Nodes...)
	sort.Strings(theirs)
	sort.Strings(ours)
	if strings.Join(theirs, " ") != strings.Join(ours, " ") {
		n.log.Rarely("node lists differ", "nodelist "+p.Name, model.Error,
			"the node list in ha.cf on %s (%s) differs from the list on this node (%s): make the lists equal", p.Name,
			strings.Join(theirs, " "), strings.Join(ours, " "))
	}
	if n.join.wasAsked(p.Name) {
		n.goActive()
	}
}
