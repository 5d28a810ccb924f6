package cluster

import (
	"time"

	"example.org/classicha.git/internal/wording"
)

// The core decides nothing about backups. It only carries each daemon's report to the peers.

// BackupReport replaces what this node sends about its backups. The peers find it in NodeView.BackupReport.
type BackupReport string

func (BackupReport) event() {}

// These are the kinds of problems of a backup. Their subject is the group.
const (
	KindBackupFailed  = "backup_failed"
	KindBackupOverdue = "backup_overdue"
	KindBackupSuspect = "backup_suspect"
)

// BackupView is the state of a group's backup in the whole cluster.
type BackupView struct {
	Group    string    `json:"group"` // its key
	Home     string    `json:"home"`
	LastGood time.Time `json:"last_good,omitzero"` // The last good backup began at this time.
	LastNode string    `json:"last_node,omitempty"`
	Suspect  bool      `json:"suspect,omitempty"` // That backup may have wrong data.
	TookMS   int64     `json:"took_ms,omitempty"`
	Node     string    `json:"node,omitempty"` // This node is running a backup, or would run the next one.
	Running  bool      `json:"running"`
}

// Describe returns a text such as "last good 5 min ago on serv-b".
func (b BackupView) Describe(now time.Time) string {
	text := "no good backup yet"
	if !b.LastGood.IsZero() {
		when := wording.Age(max(now.Sub(b.LastGood), 0)) + " ago on " + b.LastNode
		if text = "last good " + when; b.Suspect {
			text = "last " + when + " may have wrong data"
		}
	}
	if b.Running {
		text += ", running on " + b.Node
	}
	return text
}

// BackupOf returns the backup of a group, if haext.cf has one.
func (v *View) BackupOf(g GroupView) (BackupView, bool) {
	for _, b := range v.Backups {
		if b.Group == g.Key && b.Home == g.Home {
			return b, true
		}
	}
	return BackupView{}, false
}
