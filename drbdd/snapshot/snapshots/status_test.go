package snapshots

import (
	"strings"
	"syscall"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// The user of a view gets errors when its snapshot is dropped. That snapshot was temporary, so nothing else is lost.
func TestDroppedViewLeavesNoWarning(t *testing.T) {
	n := newNode(t)
	n.dropped(snapstore.Snapshot{Name: "view-1", Reason: View})
	if status, _ := n.Status(); status.Problem != "" || status.Dropped != 1 {
		t.Errorf("after the snapshot of a view was dropped: %+v", status)
	}
	n.dropped(snapstore.Snapshot{Name: "scheduled-1", Reason: Scheduled})
	n.dropped(snapstore.Snapshot{Name: "view-2", Reason: View})
	if status, _ := n.Status(); !strings.Contains(status.Problem, "most recently scheduled-1") {
		t.Errorf("the loss of a scheduled snapshot is not reported: %+v", status)
	}
}

func TestAcknowledgeTakesNoSnapshot(t *testing.T) {
	n := newNode(t)
	n.take("kept")
	n.dropped(snapstore.Snapshot{Name: "monday", Reason: Manual})
	n.saveWarning()
	if status, _ := n.Status(); !strings.Contains(status.Problem, "drbdadm snapshot-ack r0") {
		t.Errorf("the warning does not name the command that ends it: %q", status.Problem)
	}
	n.must(n.Acknowledge(t.Context()))
	n.down()
	n.up()
	if status, list := n.Status(); status.Problem != "" || len(list) != 1 {
		t.Errorf("after the acknowledgement and a restart: %+v, %v", status, list)
	}
}

func TestAcknowledgeOpensARepairedStore(t *testing.T) {
	n := newNode(t)
	n.take("lost")
	broken := func() error { return syscall.EIO }
	n.fault.Store(&broken)
	n.must(n.submit(0, 0, 1)())
	if err := n.Acknowledge(t.Context()); err == nil {
		t.Error("a store that still fails was acknowledged")
	}
	if status, _ := n.Status(); status.State != control.StoreFailed {
		t.Errorf("before the repair: %+v", status)
	}
	n.fault.Store(nil)
	n.must(n.Acknowledge(t.Context()))
	if status, list := n.Status(); status.State != control.StoreOK || status.Problem != "" || len(list) != 0 {
		t.Errorf("after the repair: %+v, %v", status, list)
	}
}
