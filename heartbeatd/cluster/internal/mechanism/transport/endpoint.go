// Package transport numbers the messages of a node, retransmits lost ones, and tells a live peer from a replay of its
// packets (heartbeat-wire 8 to 10).
//
// An Endpoint is the local side: it numbers and signs outgoing messages, and keeps the last ones for retransmission.
// A Peer is what this node knows about the messages of another node: its generation, the sequence numbers that are
// missing, and whether it has answered the replay challenge.
//
// The package is pure, and knows nothing about membership, resources or fencing. It reports what has happened through
// return values, and sends and logs through an Output. Messages are not delivered in order: a lost message is requested
// again and delivered when it arrives.
package transport

import (
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/random"
)

// Level is the severity of a log line.
type Level uint8

// These are the levels that the transport uses.
const (
	Info Level = iota
	Warn
	Error
)

// Output is all that the transport can do to the rest of the node.
type Output interface {
	// Send sends a new message. It must pass the message through Endpoint.Seal.
	Send(m *message.Message)
	// Resend sends a frame again, unchanged.
	Resend(f Frame)
	// Log writes a log line.
	Log(level Level, text string)
	// Complain increments a counter and writes a log line. Lines with the same key are rate-limited.
	Complain(counter, key string, level Level, text string)
	// Count adds to a counter.
	Count(counter string, n int64)
}

// Config holds the settings that do not change while the daemon runs.
type Config struct {
	Generation     uint64 // It is higher after each start of the daemon.
	Nonce          string // Peers must repeat it to answer the challenge. No earlier generation may have used it.
	Deadtime       time.Duration
	MaxRexmitDelay time.Duration
}

// Endpoint is the local side of the transport. Its methods are not safe for concurrent use.
type Endpoint struct {
	cfg     Config
	dice    *random.Source
	out     Output
	started time.Time
	seq     uint64 // This is the number of the last message that was sent.
	history history
}

// New returns an endpoint that has not sent anything. It draws its random delays from dice.
func New(cfg Config, dice *random.Source, out Output) *Endpoint {
	return &Endpoint{cfg: cfg, dice: dice, out: out}
}

// Start records when the daemon began to send.
func (e *Endpoint) Start(now time.Time) { e.started = now }

// Nonce returns the word that only an answer to this generation can contain.
func (e *Endpoint) Nonce() string { return e.cfg.Nonce }

// LastSent returns the sequence number of the last numbered message, or 0.
func (e *Endpoint) LastSent() uint64 { return e.seq }

// IsControl reports whether messages of type t are control messages, which have no sequence number.
func IsControl(t string) bool { return strings.HasPrefix(t, "NS_") }

// HexField returns the value of a hexadecimal field, or 0 if the message has no such field.
func HexField(m *message.Message, name string) (uint64, error) {
	s, ok := m.Lookup(name)
	if !ok {
		return 0, nil
	}
	return strconv.ParseUint(s, 16, 64)
}

func hex(v uint64) string { return strconv.FormatUint(v, 16) }
