package policy

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Phase is this node's state in the resource protocol.
type Phase uint8

const (
	Init Phase = iota
	Starting
	BothStarting
	Received
	Stable
	Shutdown
)

// AskEvery is how often a peer is asked for a missing report.
const AskEvery = 2 * time.Second

// TypeOverheard is the type under which a policy gets the message that a peer in legacy mode sends to itself when it starts one
// of its own groups.
const TypeOverheard = "ip-request-resp to itself"

func (s Phase) String() string {
	return [...]string{"init", "starting", "bothstarting", "rscrcvd", "stable", "shutdown"}[s]
}

// Negotiates reports whether the node exchanges reports: its communication is up, and it is not stopping.
func (s Phase) Negotiates() bool { return s != Init && s != Shutdown }

// NewReport begins the message in which a heartbeatd node reports what it holds.
func NewReport(held model.Class, stable bool, info string) *message.Message {
	m := message.New("t", "resource", "rsc_hold", held.String(), "rtype", "full", "isstable", "0")
	if stable {
		m.Set("isstable", "1")
	}
	if info != "" {
		m.Set("info", info)
	}
	m.Set(model.FieldHeartbeatd, "1")
	return m
}
