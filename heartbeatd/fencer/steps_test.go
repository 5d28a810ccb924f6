package fencer

import (
	"context"
	"slices"
	"strings"
	"testing"
)

const inSteps = "stonith_check 1d\nstonith_sequence status-off-on\n"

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
	if f.Probe(t.Context(), "node2") {
		t.Fatal("the probe succeeded without an answer")
	}
	if delete(r.broken, "fence_b"); !f.Probe(t.Context(), "node2") {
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
