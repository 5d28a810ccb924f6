package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// A node was reset that never answered. An old packet of it is no sign that the device lies; its answer is one.
func TestRecordingBlamesNoDevice(t *testing.T) {
	k := newTalk(t, FailbackOff)
	k.n.cfg.Fencing, k.mute = true, true
	k.take(k.n.Step(k.now, Tick{}))
	k.hear("status", "st", "active")
	k.pass(20*time.Second, "")
	k.expect("FENCE node2")
	k.take(k.n.Step(k.now, FenceDone{Node: "node2", ID: k.n.fence.lastID, OK: true}))
	k.pass(5*time.Second, "")
	blamed := func() bool {
		return slices.ContainsFunc(k.logs, func(s string) bool { return strings.Contains(s, "the device is unreliable") })
	}
	if k.hear("status", "st", "active"); blamed() || k.n.byName["node2"].status != StatusDead {
		t.Error("a repeated packet is taken for life after a reset")
	}
	k.answer(k.n.byName["node2"], nil)
	if k.hear("status", "st", "active"); !blamed() || k.n.byName["node2"].status != StatusActive {
		t.Error("node2 lives, and nobody notices that the device lied")
	}
}
