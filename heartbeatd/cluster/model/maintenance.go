package model

import (
	"slices"
	"strconv"
	"time"
)

// Maintenance tells since when a node keeps its hands off, and why.
type Maintenance struct {
	Since  time.Time `json:"since"`
	Reason string    `json:"reason"`
	Left   bool      `json:"stopped,omitempty"` // heartbeat was stopped there, and its services go on
}

// On tells whether it is.
func (m Maintenance) On() bool { return !m.Since.IsZero() }

// Includes reports whether the node may run something of group g. An earlier release has saved only keys, so a key that
// is unknown now may stand for any line.
func (l *LeftRunning) Includes(layout *Layout, g int, here GroupState) bool {
	group := &layout.Groups[g]
	switch {
	case slices.Contains(l.Groups, group.Key):
		return true
	case here.Runs():
		return false
	case l.Resources == nil:
		return slices.ContainsFunc(l.Groups, func(key string) bool { return layout.GroupIndex(key) < 0 })
	}
	return slices.ContainsFunc(group.IDs, func(id string) bool { return slices.Contains(l.Resources, id) })
}

// LeftRunning is a node whose heartbeat was stopped in maintenance. It stays so over a restart of ours.
type LeftRunning struct {
	Node      string      `json:"node"`
	Maint     Maintenance `json:"maintenance"`
	Holds     string      `json:"holds"`               // as it told
	Groups    []string    `json:"groups"`              // keys of those that run there
	Resources []string    `json:"resources,omitempty"` // These are the identities of the resources that run there.
}

// Describe returns the text for logs and alerts.
func (m Maintenance) Describe(node string) string {
	text := node + " is in maintenance"
	if m.Reason != "" {
		text += " (" + m.Reason + ")"
	}
	return text
}

// Encode returns the value of the status field: 0, or 1 (2 if the daemon is leaving), the time and the reason.
func (m Maintenance) Encode(leaving bool) string {
	if m.Since.IsZero() {
		return "0"
	}
	prefix := "1:"
	if leaving {
		prefix = "2:"
	}
	return prefix + strconv.FormatUint(uint64(m.Since.Unix()), 16) + ":" + OneField(m.Reason)
}
