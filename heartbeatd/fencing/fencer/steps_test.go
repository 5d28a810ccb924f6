package fencer

import (
	"context"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

const inSteps = "stonith_check 1h\nstonith_sequence status-off-on\n"

func (r *room) calls() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(slices.DeleteFunc(slices.Clone(r.told), func(call string) bool { return strings.HasPrefix(call, "status") }), ", ")
}

func TestFailoverDoesNotWaitForPowerOn(t *testing.T) {
	var r room
	r.open(t, "", inSteps, "fence_a").Reset(t.Context(), "node2", func(ok bool, _ string) {
		if !ok || r.calls() != "off fence_a node2" {
			t.Errorf("the result %v came after %s", ok, r.calls())
		}
	})
	if r.calls() != "off fence_a node2, on fence_a node2" {
		t.Error(r.calls())
	}
}

// The timeout of a dead BMC would use up the standby's lease.
func TestDeviceThatAnswersIsTriedFirst(t *testing.T) {
	var r room
	f := r.open(t, "", inSteps, "fence_a", "fence_b")
	r.broken["fence_a"], r.broken["fence_b"] = "no power", "no power"
	if reached, _ := f.Probe(t.Context(), "node2"); reached {
		t.Fatal("the probe succeeded without an answer")
	}
	delete(r.broken, "fence_b")
	if reached, _ := f.Probe(t.Context(), "node2"); !reached {
		t.Fatal("the probe failed although the second device answers")
	}
	f.Reset(t.Context(), "node2", func(bool, string) {})
	if r.calls() != "off fence_b node2, on fence_b node2" {
		t.Error(r.calls())
	}
}

// The agent may have been ended between its off and its on.
func TestAbortedAgentLeavesTheNodeOn(t *testing.T) {
	var r room
	f := r.open(t, "", "stonith_check 1d\n", "fence_a", "fence_b")
	r.broken["fence_a"] = "killed"
	aborted, abort := context.WithCancel(t.Context())
	abort()
	f.Fence(aborted, t.Context(), "node2", func(bool, string) { clear(r.broken) })
	if r.calls() != "reset fence_a node2, on fence_a node2" {
		t.Error(r.calls())
	}
}

func TestProbeReportsOffOnlyWithoutDoubt(t *testing.T) {
	for name, c := range map[string]struct {
		dark, broken string
		fabric, off  bool
	}{
		"both supplies are off":       {dark: "fence_a fence_b", off: true},
		"one supply is on":            {dark: "fence_a"},
		"one supply is unknown":       {dark: "fence_a", broken: "fence_b"},
		"only the storage is cut off": {dark: "fence_a fence_b", fabric: true},
	} {
		var r room
		f := r.open(t, "", inSteps+"stonith_need all\n", "fence_a", "fence_b")
		for i, d := range f.devices {
			f.devices[i].Able = fence.Ability{Status: true, Fabric: c.fabric}
			r.dark[d.Type] = strings.Contains(c.dark, d.Type)
		}
		r.broken[c.broken] = "no answer"
		if reached, off := f.Probe(t.Context(), "node2"); !reached || off != c.off {
			t.Errorf("%s: reached %t, off %t", name, reached, off)
		}
	}
}

func TestDefaultSequence(t *testing.T) {
	const reboot, offOn = "reset fence_a node2", "off fence_a node2, on fence_a node2"
	for _, c := range []struct{ ext, method, want string }{
		{"", "onoff", reboot},
		{"stonith_delay 5s\n", "onoff", offOn},
		{"stonith_delay 5s\n", "cycle", reboot},
		{"stonith_delay 5s\nstonith_sequence reboot\n", "onoff", reboot},
	} {
		var r room
		f := r.open(t, "", c.ext, "fence_a")
		f.devices[0].Able.Status, f.devices[0].Params = true, []fence.Param{{Name: "method", Value: c.method}}
		if _, calls := r.reset(t, f); calls != c.want {
			t.Errorf("%+v: got %s", c, calls)
		}
	}
}
