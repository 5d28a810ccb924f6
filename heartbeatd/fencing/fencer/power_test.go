package fencer

import (
	"context"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// heartbeats is what a daemon with a deadtime of 5 s knows of a peer.
type heartbeats struct {
	node string
	last atomic.Pointer[time.Time] // It is nil while the heartbeats arrive.
}

func (h *heartbeats) end() { h.last.Store(new(time.Now())) }

func (h *heartbeats) status() *cluster.View {
	n := cluster.NodeView{Name: h.node, Status: "active"}
	if last := h.last.Load(); last != nil {
		if n.LastMS = time.Since(*last).Milliseconds(); n.LastMS > 5000 {
			n.Status = "dead"
		}
	}
	return &cluster.View{Now: time.Now(), Nodes: []cluster.NodeView{n}}
}

// withBMCs returns a Fencer whose agents report the power of node2, which is running.
func (r *room) withBMCs(t *testing.T, file, ext string, types ...string) (*Fencer, *heartbeats) {
	t.Helper()
	f, peer := r.open(t, file, ext, types...), &heartbeats{node: "node2"}
	for i := range f.devices {
		f.devices[i].Able.Status = true
	}
	f.Observe(peer.status)
	return f, peer
}

func (r *room) setDark(device string, dark bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dark[device] = dark
}

func critical(f *Fencer) bool {
	return slices.ContainsFunc(f.Troubles(), func(t problem.Trouble) bool { return t.Critical && t.Kind == "fence_device_failed" })
}

func (r *room) wantRefused(t *testing.T, f *Fencer, when string) {
	t.Helper()
	if _, off := f.Probe(t.Context(), "node2"); off {
		t.Errorf("%s: the answer off counts", when)
	}
	if ok, told := r.reset(t, f); ok || told != "" || !critical(f) {
		t.Errorf("%s: fenced %t by the calls %q, with the troubles %v", when, ok, told, f.Troubles())
	}
}

func TestDeviceThatCallsARunningNodeOffProvesNothing(t *testing.T) {
	file := filepath.Join(t.TempDir(), FileName)
	var r room
	f, _ := r.withBMCs(t, file, inSteps, "fence_a")
	f.Observe(f.status, "node2")
	r.setDark("fence_a", true)
	f.Check(t.Context())
	r.wantRefused(t, f, "after the test")

	for _, ext := range []string{inSteps, "stonith_sequence reboot\n"} {
		f, peer := r.withBMCs(t, file, ext, "fence_a")
		peer.last.Store(new(time.Now().Add(-time.Hour)))
		for _, dark := range []bool{true, false} { // Without heartbeats, no answer shows that the device is right.
			r.setDark("fence_a", dark)
			f.Check(t.Context())
			r.wantRefused(t, f, "after a restart in a partition")
		}
		f.Forgive()
		r.wantRefused(t, f, "after hb_cleanup")
	}

	f, _ = r.withBMCs(t, file, inSteps, "fence_a")
	f.Observe(f.status, "node2")
	f.Check(t.Context())
	wantTroubles(t, f, "")
	if ok, _ := r.reset(t, f); !ok {
		t.Error("the repaired device is not used")
	}
}

func TestOtherDevicesReplaceAWrongOne(t *testing.T) {
	for ext, want := range map[string]string{"stonith_need one\n": "reset fence_b node2", "stonith_need all\n": ""} {
		synctest.Test(t, func(t *testing.T) {
			var r room
			f, peer := r.withBMCs(t, "", ext, "fence_a", "fence_b")
			r.setDark("fence_a", true)
			f.Check(t.Context())
			peer.end()
			r.setDark("fence_b", true)
			_, off := f.Probe(t.Context(), "node2")
			if ok, told := r.reset(t, f); told != want || ok != (want != "") || off != ok {
				t.Errorf("%q: off %t, fenced %t by the calls %q, want %q", ext, off, ok, told, want)
			}
		})
	}
}

// rebooting is a room whose node boots during the first status call, faster than deadtime.
type rebooting struct{ *room }

func (r rebooting) FenceStatus(ctx context.Context, d fence.Device, node string) resource.Result {
	defer r.setDark(d.Type, false)
	return r.room.FenceStatus(ctx, d, node)
}

func TestRealPowerLossIsNoAlarm(t *testing.T) {
	for _, reboots := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var r room
			f, peer := r.withBMCs(t, "", inSteps, "fence_a")
			f.Check(t.Context())
			r.setDark("fence_a", true)
			if reboots {
				f.runner = rebooting{&r}
			} else {
				peer.last.Store(new(time.Now()))
			}
			f.Check(t.Context())
			wantTroubles(t, f, "")
			if _, off := f.Probe(t.Context(), "node2"); off == reboots {
				t.Errorf("reboots %t: the probe says off %t", reboots, off)
			}
		})
	}
}

func TestWatchTestsThePower(t *testing.T) {
	const old = "stonith_check 1d\nstonith_sequence status-off-on\n"
	for name, c := range map[string]struct {
		ext    string
		event  func(*testing.T, *Fencer, *heartbeats)
		within time.Duration
	}{
		"with the settings of hb_init 0.2.0": {old, func(*testing.T, *Fencer, *heartbeats) {}, 70 * time.Second},
		"when the peer returns": {inSteps, func(_ *testing.T, _ *Fencer, peer *heartbeats) {
			peer.end()
			time.Sleep(10 * time.Second)
			peer.last.Store(nil)
		}, 10 * time.Second},
		"when a probe has said off": {inSteps, func(t *testing.T, f *Fencer, _ *heartbeats) {
			t.Helper()
			f.Probe(t.Context(), "node2")
		}, 10 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var r room
			f, peer := r.withBMCs(t, "", c.ext, "fence_a")
			go f.Watch(t.Context())
			time.Sleep(10 * time.Second)
			wantTroubles(t, f, "")
			r.setDark("fence_a", true)
			c.event(t, f, peer)
			if time.Sleep(c.within); !critical(f) {
				t.Errorf("%s: the troubles are %v", name, f.Troubles())
			}
			r.setDark("fence_a", false)
			time.Sleep(70 * time.Second)
			wantTroubles(t, f, "")
		})
	}
}

func TestOneWrongPlugDiscreditsTheDeviceForItsNode(t *testing.T) {
	for _, params := range []string{"pcmk_host_map=a:1;b:2,4;c:3", "pcmk_host_list=b plug=2,4"} {
		h := &hypervisor{status: map[string]int{"4": 2}}
		f := h.open(t, "", params, "pcmk_host_map=c:3 ip=2")
		f.Observe(f.status, "b", "c")
		f.Check(t.Context())
		wantTroubles(t, f, "reported the running node b as powered off", "fence_device_failed fence_vm for b")
		for _, node := range []string{"b", "c"} {
			f.Reset(t.Context(), node, func(bool, string) {})
		}
		if !slices.Equal(h.fenced, []string{"3"}) {
			t.Errorf("%s: the plugs %q were switched", params, h.fenced)
		}
	}
}

// The BMC of another server that is on passes every status call. Only the heartbeats after the fencing expose it.
func TestAgentThatFencedAnotherMachineIsNotUsedAgain(t *testing.T) {
	var r room
	f, _ := r.withBMCs(t, "", inSteps, "fence_a")
	r.reset(t, f)
	f.Lied("node2")
	f.Check(t.Context())
	r.wantRefused(t, f, "after its node kept running")
	f.Forgive()
	wantTroubles(t, f, "")
}

// A fenced node keeps running behind a blocked port.
func TestBlockedPortOfARunningNodeIsOnlyAWarning(t *testing.T) {
	h := &hypervisor{status: map[string]int{"2": 2}}
	f := h.open(t, "", "pcmk_host_map=b:2;c:3")
	f.devices[0].Able.Fabric = true
	f.Observe(f.status, "b")
	f.Check(t.Context())
	wantTroubles(t, f, "plug 2 is off", "fence_device_unproven fence_vm for b")
}
