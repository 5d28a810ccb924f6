package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// Who wants a node to be Secondary does not find it Primary afterwards, because of a
// promotion that waited for the peer to be fenced.
func TestSecondaryWithdrawsAPromotion(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceAndStonith
	f := &slow{host: newHostWith(t, true, o)}
	codes := map[uint64]wire.Result{}
	f.watch = func(a replica.Action) {
		if r, ok := a.(replica.Reply); ok {
			codes[r.ID] = r.Code
		}
	}
	f.shakes()
	f.state(wire.WFReportParams, wire.UpToDate, wire.DUnknown)
	f.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	f.cut()
	f.do(replica.PrimaryCmd{})
	primary := f.id
	if len(f.open) != 1 {
		t.Fatalf("%d handlers run", len(f.open))
	}
	f.do(replica.SecondaryCmd{})
	f.ends(7)
	if v := f.r.View().Volumes[0]; v.Role != wire.Secondary || !codes[f.id].Ok() {
		t.Errorf("it is %s; secondary %d, primary %d", v.Role, codes[f.id], codes[primary])
	}
	if code, answered := codes[primary]; !answered || code.Ok() {
		t.Errorf("the promotion: answered %v, %d", answered, code)
	}
	f.do(replica.PrimaryCmd{})
	if v := f.r.View().Volumes[0]; v.Role != wire.Primary {
		t.Errorf("the next promotion: %s, %d", v.Role, codes[f.id])
	}
}

// Two Consistent nodes fence each other. The one that is outdated before its own handler ends does not go on.
func TestOutdatedWhileFencing(t *testing.T) {
	for _, code := range []int{3, 4, 7} {
		o := replica.DefaultDiskOptions()
		o.Fencing = replica.ResourceAndStonith
		h := newHostWith(t, true, o)
		var handler uint64
		h.run(func(a replica.Action) bool {
			run, ok := a.(replica.RunHandler)
			handler = max(handler, run.ID)
			return ok
		}, replica.Command{ID: 99, Do: replica.PrimaryCmd{}})
		if handler == 0 {
			t.Fatal("the peer is not fenced")
		}
		h.command(replica.Outdate{})
		h.step(replica.HandlerDone{ID: handler, Code: code})
		if v := h.r.View().Volumes[0]; v.Role != wire.Secondary || v.Disk != wire.Outdated {
			t.Errorf("fence-peer ends with %d: %s and %s", code, v.Role, v.Disk)
		}
	}
}
