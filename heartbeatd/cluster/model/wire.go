package model

import (
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// SeqOf returns the sequence number of a message, or 0 if it has none.
func SeqOf(m *message.Message) uint64 {
	seq, _ := transport.HexField(m, "seq")
	return seq
}

// FieldHeartbeatd identifies the sender of a message as heartbeatd. Heartbeat 3.0.6 ignores unknown fields (heartbeat-wire 2).
const FieldHeartbeatd = "hbd"

func Hex(v uint64) string { return strconv.FormatUint(v, 16) }

const (
	StartupMargin = 2000 * time.Millisecond
	StartupTime   = 5 * time.Second
)

// ReloadMargin is added to the announced deadtime and stop time during a reload.
const ReloadMargin = 10 * time.Second
