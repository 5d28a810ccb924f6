package fencer

import (
	"context"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// strictBMC refuses to cycle a machine that is off.
type strictBMC struct{ *room }

func (b strictBMC) Fence(ctx context.Context, d fence.Device, node string) resource.Result {
	b.room.Fence(ctx, d, node)
	return resource.Result{Exit: 1}
}

func TestMethodCycleIsKept(t *testing.T) {
	const reboot, off, on = "reset fence_a node2", "off fence_a node2", ", on fence_a node2"
	for _, c := range []struct {
		ext, byDefault, method string
		isOff, refuses         bool
		want                   string
	}{
		{ext: inSteps, byDefault: "onoff", want: off + on},
		{ext: inSteps, byDefault: "onoff", method: "Cycle", want: reboot},
		{ext: inSteps, byDefault: "cycle", want: reboot},
		{ext: "stonith_delay 5s\n", byDefault: "cycle", want: reboot},
		{ext: inSteps, byDefault: "cycle", method: "onoff", want: off + on},
		{ext: inSteps, byDefault: "cycle", isOff: true, want: reboot + on},
		{ext: inSteps, byDefault: "cycle", isOff: true, refuses: true, want: reboot + ", " + off + on},
	} {
		var r room
		f := r.open(t, "", c.ext, "fence_a")
		f.devices[0].Able = fence.Metadata(`<parameter name="method"><content type="select" default="` + c.byDefault + `"  ></content></parameter>
			<parameter name="other"><content default="cycle"/></parameter><action name="status"/>`)
		if c.method != "" {
			f.devices[0].Params = []fence.Param{{Name: "method", Value: c.method}}
		}
		if c.refuses {
			f.runner = strictBMC{&r}
		}
		r.dark["fence_a"] = c.isOff
		f.Probe(t.Context(), "node2")
		if ok, calls := r.reset(t, f); !ok || calls != c.want {
			t.Errorf("%+v: got %t after %s", c, ok, calls)
		}
	}
}
