package transport

import (
	"fmt"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file handles control messages, and is the sending side of a retransmission (heartbeat-wire 10).

const (
	historySize = 500 // This many messages are kept for retransmission.
	maxResend   = 50  // One request can fetch this many of them.
)

// history is a ring of the last numbered messages.
type history [historySize]sent

type sent struct {
	seq      uint64
	frame    Frame
	sentAt   time.Time
	resentAt time.Time // It is zero until the first retransmission.
}

func (h *history) add(seq uint64, f Frame, now time.Time) {
	h[seq%historySize] = sent{seq: seq, frame: f, sentAt: now}
}

func (h *history) find(seq uint64) *sent {
	s := &h[seq%historySize]
	if s.seq != seq || seq == 0 {
		return nil
	}
	return s
}

// Sent returns the message with that sequence number and when it was first sent. It returns zero values if the message
// is not in the history.
func (e *Endpoint) Sent(seq uint64) (Frame, time.Time) {
	if s := e.history.find(seq); s != nil {
		return s.frame, s.sentAt
	}
	return Frame{}, time.Time{}
}

// Control handles a control message from the peer. It ignores unknown types.
func (e *Endpoint) Control(now time.Time, p *Peer, m *message.Message) {
	switch m.Get("t") {
	case "NS_rexmit":
		e.resend(now, p, m)
	case "NS_nak_rexmit":
		if seq, err := HexField(m, "firstseq"); err == nil && p.rx.remove(seq) {
			e.logLoss(p, seq)
		}
	case "NS_ackmsg":
		e.checkAcknowledgement(now, p, m)
	}
}

// checkAcknowledgement reports an acknowledgement of a message that was never sent. Acknowledgements have no other
// effect, because the history has a fixed size.
func (e *Endpoint) checkAcknowledgement(now time.Time, p *Peer, m *message.Message) {
	seq, err := HexField(m, "ackseq")
	if err != nil || seq <= e.seq {
		return
	}
	if now.Sub(e.started) < e.cfg.Deadtime {
		// It was meant for the previous generation of this node, and may have waited in a serial line or a socket.
		e.out.Count("dropped: acknowledgement of the last run", 1)
		return
	}
	e.out.Complain("dropped: corrupt acknowledgement", "ack "+p.name, Error,
		fmt.Sprintf("acknowledgement %d from %s is higher than the last sequence number sent (%d)", seq, p.name, e.seq))
}

// resend answers NS_rexmit, whose numbers are decimal, unlike those of all other messages.
func (e *Endpoint) resend(now time.Time, p *Peer, m *message.Message) {
	first, errFirst := strconv.ParseUint(m.Get("firstseq"), 10, 63)
	last, errLast := strconv.ParseUint(m.Get("lastseq"), 10, 63)
	if errFirst != nil || errLast != nil || last < first {
		e.out.Count("dropped: bad retransmission request", 1)
		return
	}
	for seq := first; seq <= min(last, first+maxResend-1); seq++ {
		if seq > e.seq {
			e.out.Complain("retransmission of the future", "future "+p.name, Warn, fmt.Sprintf("Rexmit of seq %d requested. %d is max.", seq, e.seq))
			return
		}
		switch s := e.history.find(seq); {
		case s == nil:
			e.out.Complain("retransmission refused", "norexmit "+p.name, Error, fmt.Sprintf("Cannot rexmit pkt %d for %s: seqno too low", seq, p.name))
			e.out.Send(message.New("t", "NS_nak_rexmit", "firstseq", hex(seq), "dest", p.name, "info", "seqno too low"))
		case !e.justResent(now, s):
			s.resentAt = now
			e.out.Count("packets retransmitted", 1)
			e.out.Resend(s.frame)
		}
	}
}

// justResent reports whether a retransmission is so recent that it also answers this request. Several peers can request
// the same broadcast, and a request arrives once on each link.
func (e *Endpoint) justResent(now time.Time, s *sent) bool {
	return s.resentAt.After(e.started) && now.Sub(s.resentAt) < e.cfg.MaxRexmitDelay-10*time.Millisecond
}
