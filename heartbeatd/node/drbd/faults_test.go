package drbd

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func TestKernelMirrorFaults(t *testing.T) {
	const text = `version: 8.4.11 (api:1/proto:86-101)
 0: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s---d-
    ns:1 nr:0 dw:2 dr:4 al:0 bm:0 lo:0 pe:0 ua:0 ap:3 ep:1 wo:f oos:64
 1: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:8
 7: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s---d-
`
	got, err := kernelVolumes([]byte(text), procConf)
	if err != nil || len(got) != 3 {
		t.Fatalf("got %+v, %v", got, err)
	}
	if v := got[0]; v.suspended != model.SuspendedByKernel || v.pending != 3 || v.moved != 7 || v.differing() != 0 {
		t.Errorf("the suspended volume is %+v", v)
	}
	if v := got[1]; v.suspended != "" || v.differing() != 8 {
		t.Errorf("the volume with differences is %+v", v)
	}
	if v := got[2]; v.suspended != model.SuspendedByKernel {
		t.Errorf("the volume without a protocol is %+v", v)
	}
}

func TestStallNeedsWaitingRequestsAndNoProgress(t *testing.T) {
	var w stallWatch
	now := time.Now()
	for i, step := range []struct {
		pending int
		moved   uint64
		want    model.Suspension
	}{{0, 5, ""}, {0, 5, ""}, {1, 5, ""}, {1, 6, ""}, {1, 6, model.SuspendedStalled}, {1, 7, ""}} {
		volumes := []volume{{resource: "r0", pending: step.pending, moved: step.moved}}
		now = now.Add(stallLimit)
		if w.mark(now, volumes); volumes[0].suspended != step.want {
			t.Errorf("step %d: got %q, want %q", i, volumes[0].suspended, step.want)
		}
	}
}

// The peer still serves reads. If they ended the stall, the status and the alerts would flap.
func TestReadsDoNotEndTheWaitForTheFailureRecord(t *testing.T) {
	var w stallWatch
	now := time.Now()
	for i, want := range []model.Suspension{"", model.SuspendedStalled, model.SuspendedStalled} {
		volumes := []volume{{resource: "r0", pending: 1, moved: uint64(i), waitsFor: arbiter.WaitsForRecord}}
		now = now.Add(2 * time.Second)
		w.mark(now, volumes)
		if v := volumes[0]; v.suspended != want || v.stalledOn() != arbiter.WaitsForRecord {
			t.Errorf("reading %d: got %q and %q, want %q and the record", i, v.suspended, v.stalledOn(), want)
		}
	}
}
