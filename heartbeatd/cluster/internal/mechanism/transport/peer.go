package transport

import (
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
)

// Peer is what this node knows about the messages of another node.
type Peer struct {
	name string

	gen    uint64
	hasGen bool
	floor  uint64 // This is the peer's generation when an earlier generation of this node last heard it.

	rx         sequence
	ackTrigger uint64 // A sequence number with this last decimal digit is acknowledged.
	ackOwed    bool

	proved      bool
	challenges  int                // This many challenges have been sent.
	challengeAt time.Time          // The next challenge is not sent before this time.
	held        []*message.Message // These wait for the answer to the challenge.
}

// NewPeer returns a peer that has not been heard yet. Its messages count as replayed if their generation is below
// floor, until it answers the challenge.
func (e *Endpoint) NewPeer(name string, floor uint64) Peer {
	return Peer{name: name, floor: floor, ackTrigger: e.dice.Uint64() % ackEvery}
}

// Generation returns the peer's current generation, or 0 if that is unknown.
func (p *Peer) Generation() uint64 { return p.gen }

// HasGeneration reports whether the peer's generation is known.
func (p *Peer) HasGeneration() bool { return p.hasGen }

// LowestGeneration returns the lowest generation that is accepted. A message with a lower one is a replay.
func (p *Peer) LowestGeneration() uint64 { return max(p.gen, p.floor) }

// IsNewGeneration reports whether gen is the first generation that is seen of the peer, or a later one than the current.
func (p *Peer) IsNewGeneration(gen uint64) bool { return !p.hasGen || gen > p.gen }

// Change says how a generation relates to the one that was known.
type Change uint8

// These are the results of Advance.
const (
	Same      Change = iota // It is the current generation.
	Older                   // The peer has restarted since.
	First                   // No generation was known.
	Restarted               // The peer has restarted.
)

// Advance handles a generation that the peer has announced. If that is new, it becomes the current one, and the sequence
// numbers and the held messages of the previous generation are forgotten.
func (p *Peer) Advance(gen uint64) Change {
	change := Restarted
	switch {
	case !p.hasGen:
		change = First
	case gen == p.gen:
		return Same
	case gen < p.gen:
		return Older
	}
	p.SetGeneration(gen)
	p.held = nil
	return change
}

// SetGeneration records a generation that is known from another source than the peer's messages, such as the report of
// a third node. The sequence numbers start again.
func (p *Peer) SetGeneration(gen uint64) {
	p.gen, p.hasGen, p.rx = gen, true, sequence{}
}

// ExpectGeneration makes gen count as the peer's next generation, although it is not above the current one. This is
// needed when another machine takes over the peer's name. The value must be above 0.
func (p *Peer) ExpectGeneration(gen uint64) { p.gen, p.floor = gen-1, 0 }

// Lost cancels the requests and the acknowledgement that are pending for a peer that has been declared dead. The last
// sequence number stays, so that a replay of an earlier message is not a sign of life.
func (p *Peer) Lost() { p.rx.missing, p.ackOwed = nil, false }
