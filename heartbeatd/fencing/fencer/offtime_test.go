package fencer

import (
	"context"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/node/resource"
)

type slowBMC struct {
	*room
	off, status time.Duration
}

func (b slowBMC) FencePower(ctx context.Context, d fence.Device, node string, on bool) resource.Result {
	time.Sleep(b.off)
	return b.room.FencePower(ctx, d, node, on)
}

func (b slowBMC) FenceStatus(ctx context.Context, d fence.Device, node string) resource.Result {
	time.Sleep(b.status)
	return b.room.FenceStatus(ctx, d, node)
}

func TestOffTimeSurvivesARestart(t *testing.T) {
	file := filepath.Join(t.TempDir(), FileName)
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			isOff      bool
			took, want time.Duration
		}{{false, 8 * time.Second, 8 * time.Second}, {true, time.Second, 8 * time.Second}, {false, 2 * time.Second, 2 * time.Second}} {
			var r room
			f := r.open(t, file, inSteps, "fence_a")
			f.runner, f.devices[0].Able.Status, r.dark["fence_a"] = slowBMC{room: &r, off: c.took}, true, c.isOff
			f.Probe(t.Context(), "node2")
			r.reset(t, f)
			if got := r.open(t, file, inSteps, "fence_a").OffTime("node2"); got != c.want {
				t.Errorf("%+v: got %s", c, got)
			}
		}
	})
}

func TestSlowTestsCountBeforeTheFirstFence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r room
		f := r.open(t, "", inSteps, "fence_a")
		f.runner, f.devices[0].Able.Status = slowBMC{room: &r, status: 4 * time.Second}, true
		for i, want := range []time.Duration{0, 8 * time.Second} {
			f.Check(t.Context())
			if got := f.OffTime("node2"); got != want {
				t.Errorf("after %d tests: got %s, want %s", i+1, got, want)
			}
		}
	})
}

func TestPowerOnRespectsActionOff(t *testing.T) {
	for action, want := range map[string]string{"reboot": "on fence_a node2", "off": ""} {
		var r room
		f := r.open(t, "", inSteps, "fence_a")
		f.devices[0].Able.Status, f.devices[0].Params, r.dark["fence_a"] = true, []fence.Param{{Name: "action", Value: action}}, true
		f.Probe(t.Context(), "node2")
		if ok := f.PowerOn(t.Context(), "node2"); ok != (want != "") || r.calls() != want {
			t.Errorf("action=%s: got %t after %q", action, ok, r.calls())
		}
	}
}

func TestTimeoutIsToldFromARefusal(t *testing.T) {
	for output, want := range map[string]string{"Failed: Timed out waiting to power OFF": "timeout", "Unable to connect/login to fencing device": "bad"} {
		var r room
		f := r.open(t, "", inSteps, "fence_a")
		r.broken["fence_a"] = output
		var got string
		f.Reset(t.Context(), "node2", func(_ bool, result string) { got = result })
		if got != want {
			t.Errorf("%s: got %q", output, got)
		}
	}
}
