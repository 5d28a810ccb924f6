package model

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

// Worse returns the greater or the older of two losses.
func (d DataLoss) Worse(other DataLoss) DataLoss {
	if other.Answer.Exceeds(d.Answer) || other.Answer == d.Answer && other.Since.Before(d.Since) {
		return other
	}
	return d
}

// DataLoss says whether a failover to this node could lose acknowledged writes of one or more mirrors. The zero value means no.
type DataLoss struct {
	Answer arbiter.Risk `json:"answer"`         // no, unknown or yes
	Text   string       `json:"text,omitempty"` // It gives the reason, and says since when writes are at risk.
	Since  time.Time    `json:"since,omitzero"` // It is zero if that was before the daemon started.
}
