package cluster

import "time"

// DrillView is the last standby drill of a group on this node. The core knows nothing of drills.
type DrillView struct {
	Group  string    `json:"group"` // its key
	Home   string    `json:"home"`
	Result string    `json:"result"` // passed, incomplete, failed or none
	Reason string    `json:"reason,omitempty"`
	Ended  time.Time `json:"ended,omitzero"`
	TookMS int64     `json:"took_ms,omitempty"`
	Next   time.Time `json:"next,omitzero"` // when a scheduled drill is due
}
