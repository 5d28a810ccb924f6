// Package maintenance has the wire format and the description of a node's maintenance mode, and reminds the operator
// while it lasts. The core decides when the mode begins and ends, because that affects who owns a group.
package maintenance

import (
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
)

// Mode says since when a node is in maintenance mode, and why. The zero value means that it is not.
type Mode struct {
	Since  time.Time
	Reason string
	Left   bool // The daemon was stopped, and its services keep running.
}

// Describe returns the text for logs and alerts.
func (m Mode) Describe(node string) string {
	text := node + " is in maintenance"
	if m.Reason != "" {
		text += " (" + m.Reason + ")"
	}
	return text
}

// Encode returns the value of the status field: 0, or 1 (2 if the daemon is leaving), the time and the reason.
func (m Mode) Encode(leaving bool) string {
	if m.Since.IsZero() {
		return "0"
	}
	prefix := "1:"
	if leaving {
		prefix = "2:"
	}
	return prefix + strconv.FormatUint(uint64(m.Since.Unix()), 16) + ":" + model.OneField(m.Reason)
}

// Decode is the inverse of Encode. A malformed value gives the zero Mode.
func Decode(s string) (m Mode) {
	f := strings.SplitN(s, ":", 3)
	if len(f) < 3 {
		return m
	}
	if at, err := strconv.ParseInt(f[1], 16, 40); err == nil && at > 0 {
		m = Mode{Since: time.Unix(at, 0), Reason: model.OneField(f[2]), Left: f[0] == "2"}
	}
	return m
}

// On reports whether the node is in maintenance mode.
func (m Mode) On() bool { return !m.Since.IsZero() }
