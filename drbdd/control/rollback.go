package control

import "time"

// These are the Options of the commands "rollback" and "rollback-plan". Each is "yes" or absent.
const (
	RollbackWithoutPeer = "without-peer"
	RollbackNoUndo      = "no-undo"
	RollbackAbandon     = "abandon"
)

// Rollback is the Data of the answers to "rollback-plan", which changes nothing, and to "rollback".
type Rollback struct {
	Created  time.Time `json:"created,omitzero"` // when the snapshot was taken
	Changed  int64     `json:"changed_bytes"`
	Safety   string    `json:"safety_snapshot,omitempty"` // has the state before a finished rollback
	Warnings []string  `json:"warnings,omitempty"`
}
