package mirror

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Suspension is the reason why applications wait for a mirror. It is empty while they do not.
type Suspension string

// Reasons for a suspension.
const (
	SuspendedFencing  Suspension = "fencing"  // until the peer is fenced
	SuspendedNoData   Suspension = "no-data"  // neither node has a usable disk
	SuspendedByUser   Suspension = "user"     // drbdadm suspend-io
	SuspendedByKernel Suspension = "kernel"   // /proc/drbd does not give the reason
	SuspendedStalled  Suspension = "stalled"  // requests wait and none completes
	SuspendedNoDaemon Suspension = "no-drbdd" // drbdd has ended or hangs; this matters only where the device is in use
	SuspendedResuming Suspension = "resuming" // a new drbdd has not yet resumed the device of its predecessor
)

// Kinds of problems of a mirror. Their subject is the mirror's name.
const (
	KindMirrorSuspended    = "mirror_io_suspended"
	KindMirrorNoData       = "mirror_no_data"
	KindMirrorSplitBrain   = "mirror_split_brain"
	KindMirrorDiskFailed   = "mirror_disk_failed"
	KindMirrorDisconnected = "mirror_replication_lost"
	KindMirrorResync       = "mirror_resync"
	KindMirrorDifferences  = "mirror_verify_differences"
	KindMirrorUnknown      = "mirror_unknown"
	KindSnapshotStore      = "snapshot_store" // without "mirror_", because it belongs to one node
	KindSlowCopy           = "slow_copy"      // it also belongs to one node
)

// Troubles returns the problems that this node reports to its peers. The active node of a group reports the state of its
// mirrors, and the Primary that of a mirror without a group.
// A split brain is reported by any node, because the handshake may have shown it to only one of them.
func (l List) Troubles(layout *model.Layout, active func(group int) bool) (list []model.Trouble) {
	for _, m := range l {
		if g := layout.GroupIndex(m.Group); g >= 0 && active(g) || m.Group == "" && m.Primary {
			list = append(append(list, m.outage(layout.Node())...), m.lostRedundancy(layout)...)
		}
	}
	for _, m := range l {
		list = append(list, m.slowCopy(layout.Node())...)
		list = append(list, m.damage(layout.Node())...)
		if m.SplitBrain {
			list = append(list, m.trouble(KindMirrorSplitBrain, true,
				"mirror %s has a split brain: both copies have changed", m.Name).Advise(problem.InBrackets, `run "drbdadm split-brain `+m.Name+`"`))
		}
	}
	return append(list, l.snapshotTroubles(layout.Node())...)
}

// slowCopy names a slow or evicted part. The standby reports it too, because the active node cannot distinguish the
// standby's disk and drbdd from the link.
func (m MirrorView) slowCopy(node string) []model.Trouble {
	switch {
	case m.Slow != "":
		return []model.Trouble{m.trouble(KindSlowCopy, false, "mirror %s on %s: %s", m.Name, node, m.Slow)}
	case m.Evicted != "":
		return []model.Trouble{m.trouble(KindSlowCopy, false, "mirror %s on %s: %s; that copy is evicted until it works again", m.Name, node, m.Evicted)}
	}
	return nil
}

// snapshotTroubles reports each snapshot store once. Every node has its own stores, so the standby reports them too.
func (l List) snapshotTroubles(node string) (list []model.Trouble) {
	seen := map[string]bool{}
	for _, m := range l {
		if m.Name, _, _ = strings.Cut(m.Name, "/"); m.SnapshotProblem != "" && !seen[m.Name] {
			seen[m.Name] = true
			list = append(list, m.trouble(KindSnapshotStore, false, "snapshots of %s on %s: %s", m.Name, node, m.SnapshotProblem))
		}
	}
	return list
}

// LostRedundancy lists why the two nodes do not hold the same current data.
func (l List) LostRedundancy(layout *model.Layout) (list []model.Trouble) {
	for _, m := range l {
		list = append(list, m.lostRedundancy(layout)...)
	}
	return list
}

func (m MirrorView) trouble(kind string, critical bool, format string, args ...any) model.Trouble {
	return model.Trouble{Kind: kind, Subject: m.Name, Critical: critical, Text: fmt.Sprintf(format, args...)}
}

var suspensionTexts = map[Suspension]struct{ why, remedy string }{
	SuspendedFencing:  {why: `until the peer is fenced`},
	SuspendedNoData:   {`because no disk has current data`, `attach the disk or connect the peer`},
	SuspendedByUser:   {`by "drbdadm suspend-io"`, `run "drbdadm resume-io NAME"`},
	SuspendedByKernel: {why: `by the kernel's DRBD`},
	SuspendedStalled:  {`because a disk or the peer hangs: no request completes`, `see "drbdadm status NAME"`},
	SuspendedNoDaemon: {`because drbdd has ended or hangs`, `start drbdd again`},
	SuspendedResuming: {`until the restarted drbdd has resumed it`, `if this lasts, see "drbdadm status NAME" and the log of drbdd`},
}

// outage lists what keeps applications on the active node from using the mirror.
func (m MirrorView) outage(node string) []model.Trouble {
	switch {
	case m.Suspended != "" && m.WaitsFor == arbiter.WaitsForRecord:
		return []model.Trouble{m.trouble(KindMirrorSuspended, true,
			"I/O on %s is suspended on %s because its disk has failed and the system disk cannot record that", m.Name, node).
			Advise(problem.InBrackets, "make /var/lib/drbd writable, or reset "+node)}
	case m.Suspended != "":
		why := suspensionTexts[m.Suspended].why
		remedy := strings.ReplaceAll(suspensionTexts[m.Suspended].remedy, "NAME", m.Name)
		if m.WaitsFor != "" {
			why += "; requests wait for " + m.WaitsFor
		}
		return []model.Trouble{m.trouble(KindMirrorSuspended, true, "I/O on %s is suspended on %s %s", m.Name, node, why).Advise(problem.InBrackets, remedy)}
	case failedDisk(m.Disk) && m.PeerDisk != "UpToDate":
		return []model.Trouble{m.trouble(KindMirrorNoData, true, "I/O on %s fails on %s: its disk is %s and the peer's is %s", m.Name, node, m.Disk, m.PeerDisk)}
	}
	return nil
}

func failedDisk(state string) bool { return state == "Diskless" || state == "Failed" }

// lostRedundancy lists why the two nodes do not hold the same current data.
func (m MirrorView) lostRedundancy(layout *model.Layout) (list []model.Trouble) {
	if onlyCopy := len(layout.Others) == 0 && m.Connection == "StandAlone" && m.Disk == "UpToDate"; !m.Whole() && !onlyCopy {
		list = append(list, m.trouble(m.degradation(), false, "%s", m.onNodes(layout)))
	}
	switch {
	case m.Undecided > 0:
		list = append(list, m.trouble(KindMirrorDifferences, false, "mirror %s: verify found %d KiB that differ, decision pending", m.Name, m.Undecided))
	case m.OutOfSync > 0:
		list = append(list, m.trouble(KindMirrorDifferences, false, "mirror %s: the copies differ in %d KiB, and no resync is running", m.Name, m.OutOfSync))
	}
	return list
}

// degradation is the kind of problem of a mirror that is not Whole.
func (m MirrorView) degradation() string {
	switch {
	case m.Problem != "":
		return KindMirrorUnknown
	case failedDisk(m.Disk) || failedDisk(m.PeerDisk):
		return KindMirrorDiskFailed
	case strings.Contains(m.Connection, "Sync") || strings.HasPrefix(m.Connection, "WFBitMap"):
		return KindMirrorResync
	}
	return KindMirrorDisconnected
}
