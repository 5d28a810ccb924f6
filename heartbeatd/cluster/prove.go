package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/transport"
	"example.org/classicha.git/heartbeatd/message"
)

// This file holds what a peer's generation and its answer to the replay challenge (internal/transport) mean for the
// cluster. Until a peer has answered, its statuses count as signs of life, which can only make this node wait. Nothing
// else that it sends is believed, it does not end initdead, and if it falls silent it may hold every group.

// acceptGeneration handles the generation of a status (heartbeat-wire 9, step 8).
func (ms *membership) acceptGeneration(p *peer, gen uint64, m *message.Message) {
	n := ms.n
	previous := endedRun{gen: p.Generation(), ours: p.ours}
	switch p.Advance(gen) {
	case transport.First:
		p.Apply(member.OtherIncarnation) // A fence before the peer was ever heard hit another generation.
	case transport.Restarted:
		n.log(Info, "Heartbeat restart on node %s", p.name)
		if p.Proved() {
			n.do(Remember{Node: p.name, Generation: gen})
		}
		p.prev, p.graceUntil = previous, n.now
		_, p.ours = m.Lookup(extension)
		ms.peerRestarted(p)
	case transport.Same, transport.Older:
	}
}

// proven handles the peer's answer to the challenge, which has the generation gen and the sequence number seq.
// This node has heard an unknown part of what the peer sent before, so the policy asks again what the peer holds.
func (ms *membership) proven(p *peer, gen, seq uint64) {
	n := ms.n
	previous := endedRun{gen: p.Generation(), ours: p.ours}
	switch p.Advance(gen) {
	case transport.First:
		p.prev = previous
		p.Apply(member.OtherIncarnation) // The reason is the same as in acceptGeneration.
	case transport.Restarted:
		p.prev = previous
		ms.peerRestarted(p)
	case transport.Older:
		seq = 0 // The peer restarted while the answer was on its way. The later generation is live too.
	case transport.Same:
	}
	held := p.Prove()
	n.do(Remember{Node: p.name, Generation: p.Generation()})
	for _, m := range held {
		n.dispatch(p, m)
	}
	p.reportSeq = max(p.reportSeq, seq)
	n.policy.proved(p)
	if !n.commUp {
		ms.join.at = n.now
	}
}

// tooEarly reports whether a message must be ignored because the peer has not answered the challenge.
// A message that the peer sends only once is held until it has answered.
func (ms *membership) tooEarly(p *peer, t string, m *message.Message) bool {
	if p.Proved() {
		return false
	}
	switch t {
	case "status", "reqnodes", "repnodes", "query-cstatus", "respond-cstatus", "hbd_claim":
		return false
	case "starting", "shutdone", "ip-request", notify.TypeTold:
		p.Hold(m)
	}
	ms.n.counters["held back: its sender has not answered yet"]++
	return true
}
