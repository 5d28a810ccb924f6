package snapshots

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/wire"
)

func TestStaleData(t *testing.T) {
	for name, c := range map[string]struct {
		role       wire.Role
		disk, peer wire.DiskState
		want       control.DataState
	}{
		"outdated":    {wire.Secondary, wire.Outdated, wire.DUnknown, control.DataOutdated},
		"standby":     {wire.Secondary, wire.UpToDate, wire.DUnknown, control.DataDisconnected},
		"fenced-peer": {wire.Secondary, wire.UpToDate, wire.Outdated, control.DataCurrent},
		"primary":     {wire.Primary, wire.UpToDate, wire.DUnknown, control.DataCurrent},
	} {
		n, w := newNode(t), viewOf(wire.WFConnection, c.disk)
		w.Role, w.Volumes[0].Pdsk, w.Volumes[1].Pdsk = c.role, c.peer, c.peer
		before := time.Now()
		n.Observe(w)
		lost := time.Now()
		n.Observe(w)
		n.take(name)
		current := c.want == control.DataCurrent
		if n.settled() != current {
			t.Errorf("%s: the schedule runs: %v", name, !current)
		}
		id := n.find(name).UniqueID
		n.reboot(1)
		s := n.about(id)
		if s.DataState != c.want || s.Node == "" || s.DataTime.Before(before) || s.DataTime.After(lost) != current {
			t.Errorf("the peer was lost at %v, and the snapshot is %+v", lost, s)
		}
		if _, err := (Consent{Damaged: true}).Check(s); (err == nil) != current {
			t.Errorf("%s: refusal: %v", name, err)
		}
	}
}

func TestBaseOfAnIncrement(t *testing.T) {
	n := newNode(t)
	n.take("monday")
	first := n.find("monday")
	n.must(ProveBase(first, first.UniqueID))
	n.must(n.MarkExported(first))
	n.reboot(1)
	n.must(ProveBase(n.find("monday"), "monday"))
	n.must(n.Delete(first.UniqueID))
	n.take("monday")
	if second := n.find("monday"); ProveBase(second, "monday") == nil || second.UniqueID == first.UniqueID {
		t.Error("a reused name passes for the snapshot that was copied")
	}
	old := snapstore.Snapshot{Name: "scheduled-1", Reason: Scheduled, UniqueID: "0123abcd"} // Version 1 has no state.
	if err := ProveBase(old, old.Name); err == nil || !strings.Contains(err.Error(), old.UniqueID) || ProveBase(old, old.UniqueID) != nil {
		t.Errorf("the refusal must name the ID that is accepted: %v", err)
	}
	names := map[string]bool{}
	for range 3 {
		name, err := n.Take(t.Context(), "", Scheduled)
		n.must(err)
		n.must(ProveBase(n.find(name), name))
		n.must(n.Delete(name))
		names[name] = true
	}
	if len(names) != 3 {
		t.Errorf("generated names repeat: %v", names)
	}
}

func TestDropIsAProblemUntilItIsCleared(t *testing.T) {
	n := newNode(t)
	n.dropped(snapstore.Snapshot{Name: "before-upgrade", Reason: Manual})
	n.dropped(snapstore.Snapshot{Name: "hourly", Reason: Scheduled})
	for _, reason := range []string{Scheduled, Manual} {
		_, err := n.Take(t.Context(), "", reason)
		n.must(err)
		n.reboot(1)
		if status, _ := n.Status(); strings.Contains(status.Problem, "before-upgrade") != (reason == Scheduled) {
			t.Errorf("after a %s snapshot and a restart, the problem is %q", reason, status.Problem)
		}
	}
}
