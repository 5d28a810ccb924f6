package mirror

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Troubles returns the problems that this node reports to its peers. The active node of a group reports the state of its
// mirrors, and the Primary that of a mirror without a group.
// A split brain is reported by any node, because the handshake may have shown it to only one of them.
func (l List) Troubles(layout *model.Layout, active func(group int) bool) (list []problem.Trouble) {
	for _, m := range l {
		if g := layout.GroupIndex(m.Group); g >= 0 && active(g) || m.Group == "" && m.Primary {
			list = append(append(list, outage(m, layout.Node())...), lostRedundancy(m, layout)...)
		}
	}
	for _, m := range l {
		list = append(list, slowCopy(m, layout.Node())...)
		list = append(list, damage(m, layout.Node())...)
		if m.SplitBrain {
			list = append(list, troubleOf(m, model.KindMirrorSplitBrain, true,
				"mirror %s has a split brain: both copies have changed", m.Name).Advise(problem.InBrackets, `run "drbdadm split-brain `+m.Name+`"`))
		}
	}
	return append(list, l.snapshotTroubles(layout.Node())...)
}

// slowCopy names a slow or evicted part. The standby reports it too, because the active node cannot distinguish the
// standby's disk and drbdd from the link.
func slowCopy(m model.MirrorView, node string) []problem.Trouble {
	switch {
	case m.Slow != "":
		return []problem.Trouble{troubleOf(m, model.KindSlowCopy, false, "mirror %s on %s: %s", m.Name, node, m.Slow)}
	case m.Evicted != "":
		return []problem.Trouble{troubleOf(m, model.KindSlowCopy, false, "mirror %s on %s: %s; that copy is evicted until it works again", m.Name, node, m.Evicted)}
	}
	return nil
}

// snapshotTroubles reports each snapshot store once. Every node has its own stores, so the standby reports them too.
func (l List) snapshotTroubles(node string) (list []problem.Trouble) {
	seen := map[string]bool{}
	for _, m := range l {
		if m.Name, _, _ = strings.Cut(m.Name, "/"); m.SnapshotProblem != "" && !seen[m.Name] {
			seen[m.Name] = true
			list = append(list, troubleOf(m, model.KindSnapshotStore, false, "snapshots of %s on %s: %s", m.Name, node, m.SnapshotProblem))
		}
	}
	return list
}

// LostRedundancy lists why the two nodes do not hold the same current data.
func (l List) LostRedundancy(layout *model.Layout) (list []problem.Trouble) {
	for _, m := range l {
		list = append(list, lostRedundancy(m, layout)...)
	}
	return list
}

func troubleOf(m model.MirrorView, kind string, critical bool, format string, args ...any) problem.Trouble {
	return problem.Trouble{Kind: kind, Subject: m.Name, Critical: critical, Text: fmt.Sprintf(format, args...)}
}

var suspensionTexts = map[model.Suspension]struct{ why, remedy string }{
	model.SuspendedFencing:  {why: `until the peer is fenced`},
	model.SuspendedNoData:   {`because no disk has current data`, `attach the disk or connect the peer`},
	model.SuspendedByUser:   {`by "drbdadm suspend-io"`, `run "drbdadm resume-io NAME"`},
	model.SuspendedByKernel: {why: `by the kernel's DRBD`},
	model.SuspendedStalled:  {`because a disk or the peer hangs: no request completes`, `see "drbdadm status NAME"`},
	model.SuspendedNoDaemon: {`because drbdd has ended or hangs`, `start drbdd again`},
	model.SuspendedResuming: {`until the restarted drbdd has resumed it`, `if this lasts, see "drbdadm status NAME" and the log of drbdd`},
}

// outage lists what keeps applications on the active node from using the mirror.
func outage(m model.MirrorView, node string) []problem.Trouble {
	switch {
	case m.Suspended != "" && m.WaitsFor == arbiter.WaitsForRecord:
		return []problem.Trouble{troubleOf(m, model.KindMirrorSuspended, true,
			"I/O on %s is suspended on %s because its disk has failed and the system disk cannot record that", m.Name, node).
			Advise(problem.InBrackets, "make /var/lib/drbd writable, or reset "+node)}
	case m.Suspended != "":
		why := suspensionTexts[m.Suspended].why
		remedy := strings.ReplaceAll(suspensionTexts[m.Suspended].remedy, "NAME", m.Name)
		if m.WaitsFor != "" {
			why += "; requests wait for " + m.WaitsFor
		}
		return []problem.Trouble{troubleOf(m, model.KindMirrorSuspended, true, "I/O on %s is suspended on %s %s", m.Name, node, why).Advise(problem.InBrackets, remedy)}
	case failedDisk(m.Disk) && m.PeerDisk != "UpToDate":
		return []problem.Trouble{troubleOf(m, model.KindMirrorNoData, true, "I/O on %s fails on %s: its disk is %s and the peer's is %s", m.Name, node, m.Disk, m.PeerDisk)}
	}
	return nil
}

func failedDisk(state string) bool { return state == "Diskless" || state == "Failed" }

// lostRedundancy lists why the two nodes do not hold the same current data.
func lostRedundancy(m model.MirrorView, layout *model.Layout) (list []problem.Trouble) {
	if onlyCopy := len(layout.Others) == 0 && m.Connection == "StandAlone" && m.Disk == "UpToDate"; !m.Whole() && !onlyCopy {
		list = append(list, troubleOf(m, degradation(m), false, "%s", onNodes(m, layout)))
	}
	switch {
	case m.Undecided > 0:
		list = append(list, troubleOf(m, model.KindMirrorDifferences, false, "mirror %s: verify found %d KiB that differ, decision pending", m.Name, m.Undecided))
	case m.OutOfSync > 0:
		list = append(list, troubleOf(m, model.KindMirrorDifferences, false, "mirror %s: the copies differ in %d KiB, and no resync is running", m.Name, m.OutOfSync))
	}
	return list
}

// degradation is the kind of problem of a mirror that is not Whole.
func degradation(m model.MirrorView) string {
	switch {
	case m.Problem != "":
		return model.KindMirrorUnknown
	case failedDisk(m.Disk) || failedDisk(m.PeerDisk):
		return model.KindMirrorDiskFailed
	case strings.Contains(m.Connection, "Sync") || strings.HasPrefix(m.Connection, "WFBitMap"):
		return model.KindMirrorResync
	}
	return model.KindMirrorDisconnected
}
