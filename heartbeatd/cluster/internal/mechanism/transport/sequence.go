package transport

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file is the receiving side of heartbeat-wire 10: it finds gaps in a peer's sequence numbers, requests what is
// missing, and acknowledges what has arrived.

const (
	maxGap      = 250 // A larger gap is given up at once.
	maxMissing  = 500 // So are all gaps of a peer if they add up to more than this.
	maxRequests = 240 // This is one minute with the default max_rexmit_delay.
	ackEvery    = 10

	// After a long outage hundreds of messages are missing. Requests for all of them at once would flood a slow link.
	burstRequests = 25
	burstTime     = 250 * time.Millisecond
)

// sequence follows the sequence numbers of one generation of a peer.
type sequence struct {
	known   bool
	last    uint64 // This is the highest number that has arrived.
	missing []missing

	burst    int // This many requests have been sent in the burst that ends at burstEnd.
	burstEnd time.Time
}

// missing is a message that has not arrived.
type missing struct {
	seq       uint64
	requestAt time.Time
	requests  int
}

// remove takes seq off the list of missing messages, and reports whether it was on it.
func (s *sequence) remove(seq uint64) bool {
	i := slices.IndexFunc(s.missing, func(m missing) bool { return m.seq == seq })
	if i >= 0 {
		s.missing = slices.Delete(s.missing, i, i+1)
	}
	return i >= 0
}

// LastReceived returns the highest sequence number that has arrived from the peer's current generation.
func (p *Peer) LastReceived() uint64 { return p.rx.last }

// Missing returns how many of the peer's messages are still being requested.
func (p *Peer) Missing() int { return len(p.rx.missing) }

// NextRequest returns when RequestMissing has something to do, or the zero time.
func (p *Peer) NextRequest() time.Time {
	var next time.Time
	for _, m := range p.rx.missing {
		if next.IsZero() || m.requestAt.Before(next) {
			next = m.requestAt
		}
	}
	return next
}

// Verdict says what to do with a numbered message.
type Verdict uint8

// These are the results of Accept.
const (
	Deliver   Verdict = iota // The message is new, or it was missing.
	Duplicate                // It is a copy of the latest message, usually from another link. It shows that this link works.
	Old                      // It has arrived before or was given up. It may be a replay, so it shows nothing.
	Ancient                  // It is Old, and too far back for a retransmission.
)

// Accept records the sequence number of a message from the peer's current generation.
func (e *Endpoint) Accept(now time.Time, p *Peer, seq uint64) Verdict {
	s := &p.rx
	switch {
	case !s.known || seq == s.last+1:
		s.known, s.last = true, seq
	case seq == s.last:
		return Duplicate
	case seq > s.last:
		e.recordGap(now, p, seq)
	case !s.remove(seq):
		e.out.Count("dropped: old sequence number", 1)
		if s.last-seq > maxMissing {
			return Ancient
		}
		return Old
	case len(s.missing) == 0:
		e.out.Log(Info, fmt.Sprintf("No pkts missing from %s!", p.name))
	}
	return Deliver
}

// recordGap schedules a request for each number between the last one and seq, unless there are too many.
func (e *Endpoint) recordGap(now time.Time, p *Peer, seq uint64) {
	s := &p.rx
	gap := seq - s.last - 1
	e.out.Count("packets lost", int64(gap))
	e.out.Log(Warn, fmt.Sprintf("%d lost packet(s) for [%s] [%d:%d]", gap, p.name, s.last, seq))
	if gap > maxGap || len(s.missing)+int(gap) > maxMissing {
		e.out.Log(Error, "lost a lot of packets!")
		s.missing = nil
	} else {
		for lost := s.last + 1; lost < seq; lost++ {
			s.missing = append(s.missing, missing{seq: lost, requestAt: now.Add(e.requestDelay())})
		}
	}
	s.last = seq
}

// requestDelay is random, so that the receivers of a lost broadcast do not all request it at once.
func (e *Endpoint) requestDelay() time.Duration {
	upper := int(e.cfg.MaxRexmitDelay / time.Millisecond)
	lower := 50
	if upper < 100 {
		lower = 0
	}
	return time.Duration(lower+e.dice.Intn(upper-lower+1)) * time.Millisecond
}

// RequestMissing sends the retransmission requests that are due. Like Heartbeat, it sends one request for each number.
func (e *Endpoint) RequestMissing(now time.Time, p *Peer) {
	keep := p.rx.missing[:0]
	for _, m := range p.rx.missing {
		switch {
		case now.Before(m.requestAt):
		case m.requests >= maxRequests:
			e.logLoss(p, m.seq)
			continue
		case !p.rx.mayRequest(now):
			m.requestAt = p.rx.burstEnd
		default:
			m.requests++
			m.requestAt = now.Add(e.cfg.MaxRexmitDelay)
			decimal := strconv.FormatUint(m.seq, 10)
			e.out.Send(message.New("t", "NS_rexmit", "dest", p.name, "firstseq", decimal, "lastseq", decimal))
		}
		keep = append(keep, m)
	}
	p.rx.missing = keep
}

func (s *sequence) mayRequest(now time.Time) bool {
	if !now.Before(s.burstEnd) {
		s.burst, s.burstEnd = 0, now.Add(burstTime)
	}
	s.burst++
	return s.burst <= burstRequests
}

func (e *Endpoint) logLoss(p *Peer, seq uint64) {
	e.out.Log(Error, fmt.Sprintf("Irretrievably lost packet: node %s seq %d", p.name, seq))
}

// Acknowledge is called for each delivered message, and acknowledges every tenth one. An acknowledgement covers all
// earlier numbers, so it waits until nothing is missing.
func (e *Endpoint) Acknowledge(p *Peer, seq uint64) {
	if seq%ackEvery == p.ackTrigger {
		p.ackOwed = true
	}
	if p.ackOwed && len(p.rx.missing) == 0 {
		p.ackOwed = false
		e.out.Send(message.New("t", "NS_ackmsg", "dest", p.name, "ackseq", hex(p.rx.last)))
	}
}
