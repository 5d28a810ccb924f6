package transport

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file tells a live peer from a replay of its packets. A node that boots remembers little about its peers, and an
// old message has a valid signature. So each peer is asked, once in each generation of this node, for the status of an
// API client whose name is the nonce (query-cstatus). Every release of Heartbeat repeats that name in its answer. The
// answer proves that the peer's generation is the current one, and so is every later one. From then on, the generation
// and the sequence numbers reveal a replay.

const (
	challengeFirst = time.Second     // This is the wait after the first challenge. It doubles each time.
	challengeMax   = 4 * time.Second // It bounds how long a peer is ignored after a link has failed in one direction.
	challengeWarn  = 5               // The operator is warned after this many challenges.
	maxHeld        = 64              // This many messages can wait for the answer.
)

// Proved reports whether the peer has answered the challenge.
func (p *Peer) Proved() bool { return p.proved }

// IgnoresChallenges reports whether the peer has left so many challenges unanswered that the operator should know.
func (p *Peer) IgnoresChallenges() bool { return !p.proved && p.challenges >= challengeWarn }

// Challenge asks the peer to prove that it is live, unless it has done so or was asked a moment ago.
func (e *Endpoint) Challenge(now time.Time, p *Peer) {
	if p.proved || p.challengeAt.After(now) {
		return
	}
	p.challengeAt = now.Add(min(challengeFirst<<min(p.challenges, 10), challengeMax))
	p.challenges++
	e.out.Send(message.New("t", "query-cstatus", "dest", p.name, "cn", e.cfg.Nonce, "from_id", e.cfg.Nonce))
	if p.challenges == challengeWarn {
		e.out.Log(Warn, fmt.Sprintf("node %s sends packets but does not answer challenges: its messages are ignored, because they may be replayed", p.name))
	}
}

// IsProof reports whether m answers a challenge of this generation.
func (e *Endpoint) IsProof(m *message.Message) bool {
	return m.Get("t") == "respond-cstatus" && m.Get("to_id") == e.cfg.Nonce
}

// Hold keeps a message until the peer has answered the challenge. If too many are waiting, it drops the message.
func (p *Peer) Hold(m *message.Message) {
	if len(p.held) < maxHeld {
		p.held = append(p.held, m)
	}
}

// Prove records that the peer has answered the challenge, and returns the messages that were held. What is missing from
// before the answer is no longer requested, and the generation that was remembered from earlier no longer counts.
func (p *Peer) Prove() (held []*message.Message) {
	held, p.held = p.held, nil
	p.proved, p.floor, p.rx.missing = true, 0, nil
	return held
}
