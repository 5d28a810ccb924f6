package transport

import (
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
)

// Frame is a signed message in its two forms: Datagram for UDP, and Line for serial lines.
type Frame struct {
	Type           string
	Datagram, Line []byte
}

// Envelope holds the header fields and the encoding of an outgoing message.
type Envelope struct {
	Load          string // This is the load average. Control messages do not carry it.
	TTL           int
	Keys          *message.Keys
	Netstring     bool
	CompressAbove int // A longer datagram is compressed if that makes it shorter. 0 turns compression off.
}

// Seal completes the header of m (heartbeat-wire 8) and signs it. Unless m is a control message, it gets the next
// sequence number and is kept for retransmission.
func (e *Endpoint) Seal(now time.Time, m *message.Message, env Envelope) Frame {
	numbered := !IsControl(m.Get("t"))
	if numbered {
		e.seq++
		m.Set("seq", hex(e.seq))
	}
	m.Set("hg", hex(e.cfg.Generation))
	m.Set("ts", hex(uint64(now.Unix())))
	if numbered {
		m.Set("ld", env.Load)
	}
	m.Set("ttl", strconv.Itoa(env.TTL))
	f := env.encode(m)
	if numbered {
		e.history.add(e.seq, f, now)
	}
	return f
}

// encode returns both forms of a message. A serial line always carries text (heartbeat-wire 7).
func (env Envelope) encode(m *message.Message) Frame {
	f := Frame{Type: m.Get("t")}
	if env.Netstring {
		f.Datagram = m.AppendNetstring(nil, env.Keys, false)
		f.Line = m.AppendText(nil, env.Keys, false)
	} else {
		f.Datagram = m.AppendText(nil, env.Keys, true)
		f.Line = f.Datagram[:len(f.Datagram)-1]
	}
	if env.CompressAbove > 0 && len(f.Datagram) > env.CompressAbove {
		if z, err := m.AppendCompressed(nil, env.Keys); err == nil && len(z) < len(f.Datagram) {
			f.Datagram = z
		}
	}
	return f
}
