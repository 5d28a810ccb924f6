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
	Next   time.Time `json:"next,omitzero"`   // when a scheduled drill is due
	Auto   bool      `json:"auto,omitempty"`  // A drill also follows each change.
	Tested time.Time `json:"tested,omitzero"` // It is Ended if the drill has passed and still describes this standby.
}

// KindDrillFailed is the kind of the problem of a standby whose drill has failed.
const KindDrillFailed = "drill_failed"

// DrillOf returns this node's entry for a group, or the zero value.
func (v *View) DrillOf(g GroupView) DrillView {
	for _, d := range v.Drills {
		if d.Group == g.Key && d.Home == g.Home {
			return d
		}
	}
	return DrillView{}
}

// FailedDrill returns the text of a node's failed drill of a group, or "". No failover depends on it.
func (v *View) FailedDrill(g GroupView, node string) string {
	for _, t := range v.Troubles {
		if t.Kind == KindDrillFailed && t.Subject == g.Key && t.Node == node {
			return t.Text
		}
	}
	return ""
}

// FenceDrill says when hb drill --fence has last fenced a node with the present devices.
type FenceDrill struct {
	Node   string    `json:"node"`
	Proved time.Time `json:"proved,omitzero"`
}

// Text returns that as a sentence.
func (d FenceDrill) Text(now time.Time) string {
	if d.Proved.IsZero() {
		return "Fencing of " + d.Node + " has not been proved by hb drill --fence."
	}
	return "Fencing of " + d.Node + " was last proved " + ago(now.Sub(d.Proved)) + " (" + d.Proved.Format(time.DateOnly) + ")."
}
