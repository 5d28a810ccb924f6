// Package backup decides which node runs a group's backup, when it is due, and what is a problem. It is pure.
//
// Each node ranks itself and reports that to its peers, together with the newest good backup that it knows of. A node
// without the backup line reports nothing, and is therefore never waited for.
package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/internal/wording"
)

const (
	// settleTime is how long a node must have been the best one before it starts a scheduled backup. The reports of the
	// peers arrive in that time.
	settleTime = 10 * time.Second
	// retryPause is the longest pause after a failure.
	retryPause = 10 * time.Minute
	// slack allows for the difference between the clocks of the nodes.
	slack = time.Minute
	// longestProblem is the length at which the core would cut off the end of a text, where an error has its cause.
	longestProblem = 200
)

// Canceled is the failure of a backup that an operator has stopped. The peer does not take such a backup over.
const Canceled = "an operator has canceled it"

// ErrNoNode means that no node can run the backup now.
var ErrNoNode = errors.New("the group is not running, or no node with current data is available")

// Record is the state that survives a restart. Its times are in milliseconds since 1970.
type Record struct {
	Since    int64  `json:"since_ms"` // This node first had the backup line at this time.
	Good     Good   `json:"good,omitzero"`
	FailedAt int64  `json:"failed_ms,omitempty"`
	Failure  string `json:"failure,omitempty"` // This node's last backup has failed, and none has succeeded since.

	Corrected   uint64 `json:"corrected,omitempty"` // This many blocks with wrong data were corrected on this node's disks.
	CorrectedAt int64  `json:"corrected_ms,omitempty"`
}

// Tracker follows the backup of one group on one node.
type Tracker struct {
	config.Backup
	Record
	Node, Key, Home string // These are the name of this node, and the key and the preferred node of the group.
	GroupName       string // It may be empty.

	rank        rank
	peers       []report
	firstSeen   time.Time
	chosenSince time.Time // It is zero unless this node is the one to run the backup.
	stoppedAt   time.Time // The group was last seen to be stopped on purpose at this time.
	began       time.Time // It is zero unless a backup is running on this node.
	retryAt     time.Time
	yields      bool      // It is set from a failure until retryAt, or until any node succeeds.
	repeatAt    time.Time // A suspect backup is not repeated earlier, because a scrub can go on correcting blocks for hours.
}

// Observe takes the cluster state. It discards times that lie in the future, which would suppress backups and warnings.
func (t *Tracker) Observe(now time.Time, v *cluster.View) {
	future := now.Add(slack).UnixMilli()
	if t.Since == 0 || t.Since > future {
		t.Since = now.UnixMilli()
	}
	if t.Good.Began > future {
		t.Good = Good{}
	}
	t.FailedAt = min(t.FailedAt, now.UnixMilli())
	t.yields = t.yields && now.Before(t.retryAt)
	t.firstSeen, t.rank, t.peers = cmp.Or(t.firstSeen, now), unable, nil
	if t.Group < len(v.Groups) {
		t.rank = rankOf(v, v.Groups[t.Group], t.Mirror)
		if health.StoppedOnPurpose(v.Groups[t.Group]) {
			t.stoppedAt = now
		}
	}
	for _, n := range v.Nodes {
		if r, ok := reportOf(n, t.Mirror); ok {
			t.peers = append(t.peers, r)
			if r.good.Began > t.Good.Began && r.good.Began <= future {
				t.succeeded(r.good)
			}
			if r.good.Suspect && r.good.Began == t.Good.Began {
				t.Good.Suspect = true
			}
		}
	}
	t.observeCorrections(now, v.Mirrors)
	if t.chosenSince = cmp.Or(t.chosenSince, now); t.chosen().node != t.Node {
		t.chosenSince = time.Time{}
	}
}

// observeCorrections marks a backup that may have read wrong data. The repair of an unreadable block does not count,
// because a backup that reads such a block fails.
func (t *Tracker) observeCorrections(now time.Time, mirrors []model.MirrorView) {
	var count uint64
	at := t.CorrectedAt
	for _, m := range mirrors {
		if b := m.BadBlocks; m.Resource() == t.Mirror && b.Corrected > 0 {
			count, at = count+b.Corrected, max(at, b.LastRepair.UnixMilli())
		}
	}
	if count != t.Corrected {
		t.Corrected, t.CorrectedAt = count, at
	}
	t.CorrectedAt = min(t.CorrectedAt, now.UnixMilli())
	differs := slices.ContainsFunc(mirrors, func(m model.MirrorView) bool { return m.Resource() == t.Mirror && m.Undecided > 0 })
	if t.Good.Node == t.Node && (differs || t.Good.Began < t.CorrectedAt) {
		t.Good.Suspect = true
	}
}

// rankOf does not trust a disconnected standby, whose disk may be UpToDate although the active node has written since.
func rankOf(v *cluster.View, g cluster.GroupView, mirror string) rank {
	volumes := slices.DeleteFunc(slices.Clone(v.Mirrors), func(m model.MirrorView) bool { return m.Resource() != mirror })
	ownerLives := slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == g.Owner && n.Status == "active" })
	stale := func(m model.MirrorView) bool { return m.Disk != "UpToDate" || g.Owner != v.Node && !m.Connected() }
	switch {
	case v.Shutdown, v.Maintenance, g.State != "running", !ownerLives, len(volumes) == 0, slices.ContainsFunc(volumes, stale):
		return unable
	case g.Owner == v.Node:
		return active
	}
	return standby
}

func (t *Tracker) running() bool { return !t.began.IsZero() }

// chosen returns the node that is running a backup, or else the best one. It is zero if no node is able.
func (t *Tracker) chosen() (best report) {
	for _, r := range append([]report{{node: t.Node, rank: t.rank, running: t.running(), yields: t.yields}}, t.peers...) {
		if r.running {
			return r
		}
		if r.priority() > best.priority() || r.priority() == best.priority() && r.node < best.node {
			best = r
		}
	}
	return best
}

// Refusal returns why this node must not start a backup now, or nil.
func (t *Tracker) Refusal() error {
	switch r := t.chosen(); {
	case r.running:
		return errors.New("a backup is still running on " + r.node)
	case r.node == "":
		return ErrNoNode
	case r.node != t.Node:
		return errors.New(r.node + " is responsible for the next backup")
	}
	return nil
}

// Due reports whether this node should start a scheduled backup.
func (t *Tracker) Due(now time.Time) bool {
	settled := !t.chosenSince.IsZero() && now.Sub(t.chosenSince) >= settleTime
	peerFailed := slices.ContainsFunc(t.peers, func(r report) bool { return r.yields && r.good.Began >= t.Good.Began })
	needed := t.Failure != "" || peerFailed || t.Good.Suspect && !now.Before(t.repeatAt) || now.Sub(time.UnixMilli(t.Good.Began)) >= t.Every
	return settled && needed && !t.running() && !now.Before(t.retryAt)
}

// Begin records the start of a backup on this node.
func (t *Tracker) Begin(now time.Time) { t.began = now }

// End records its result. failure is empty for a good backup.
func (t *Tracker) End(now time.Time, failure string) {
	if failure == "" {
		if t.Good.Suspect {
			t.repeatAt = now.Add(retryPause)
		}
		t.FailedAt = 0
		t.succeeded(Good{Began: t.began.UnixMilli(), Took: now.Sub(t.began).Milliseconds(), Node: t.Node})
	} else {
		t.Failure, t.FailedAt, t.retryAt = failure, now.UnixMilli(), now.Add(min(t.Every, retryPause))
		t.yields = failure != Canceled
	}
	t.began, t.chosenSince = time.Time{}, time.Time{} // The pause gives "hb backup" a turn between slow backups.
}

func (t *Tracker) succeeded(g Good) {
	if t.Good, t.yields = g, false; g.Began+g.Took >= t.FailedAt {
		t.Failure, t.FailedAt = "", 0
	}
}

// View returns the entry for the status.
func (t *Tracker) View() cluster.BackupView {
	r := t.chosen()
	v := cluster.BackupView{Group: t.Key, Home: t.Home, LastNode: t.Good.Node, Suspect: t.Good.Suspect, TookMS: t.Good.Took, Node: r.node, Running: r.running}
	if t.Good.Began > 0 {
		v.LastGood = time.UnixMilli(t.Good.Began)
	}
	return v
}

// Troubles returns the problems that this node reports. Only the first node by name reports an overdue or suspect backup,
// so that it alerts once. A node that has just started first waits for its peer, which may know of a newer backup.
func (t *Tracker) Troubles(now time.Time) (list []problem.Trouble) {
	about := "the backup of group " + cmp.Or(t.GroupName, t.Key) + " "
	add := func(kind, text string) {
		list = append(list, problem.Trouble{Kind: kind, Subject: t.Key, Text: wording.Abridge(about+text, longestProblem)})
	}
	if t.Failure != "" {
		failed := problem.Trouble{Kind: cluster.KindBackupFailed, Subject: t.Key, Text: about + "failed on " + t.Node}
		room := max(longestProblem-len(failed.Text+": "), longestProblem/5)
		list = append(list, failed.Quote(": ", wording.Abridge(t.Failure, room)))
	}
	informed := len(t.peers) > 0 || now.Sub(t.firstSeen) >= settleTime
	first := !slices.ContainsFunc(t.peers, func(r report) bool { return r.node < t.Node })
	if informed && first && t.Good.Suspect {
		add(cluster.KindBackupSuspect, "may have wrong data, as may earlier ones from "+t.Good.Node+": its disk has since been corrected, or found to differ from the peer's")
	}
	age := now.Sub(time.UnixMilli(cmp.Or(t.Good.Began, t.Since)))
	if informed && first && min(age, now.Sub(t.stoppedAt)) > 2*t.Every+slack {
		text := fmt.Sprintf("is overdue: there has been no good backup for %s", wording.Age(age.Truncate(time.Minute)))
		if err := t.Refusal(); err != nil {
			text += ", and " + err.Error()
		}
		add(cluster.KindBackupOverdue, text)
	}
	return list
}
