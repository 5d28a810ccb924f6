package cluster

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
)

// probing returns node1, which owns group 0, after its first probe has begun. Of group 1, only db is monitored.
func probing(t *testing.T) *talk {
	k := newTalk(t, FailbackOff)
	cfg := k.n.cfg
	cfg.FindStrays = true
	cfg.Groups[0].Resources, cfg.Groups[1].Resources = []string{"LabRsc::a", "shared"}, []string{"LabRsc::b", "db", "shared"}
	cfg.Monitors = []Monitor{{Group: 1, Resource: 1, Rule: monitor.Rule{Interval: 10 * time.Second}}}
	k.n = New(cfg, 1, Saved{})
	k.boot("local")
	k.finish()
	k.pass(5*time.Second, "active")
	return k
}

func (k *talk) answerProbe(want []ResourceAt, answer Probed) {
	k.t.Helper()
	if len(k.probes) != 1 || !slices.Equal(k.probes[0].Resources, want) {
		k.t.Fatalf("probes %v, want one of %v", k.probes, want)
	}
	answer.ID, k.probes = k.probes[0].ID, nil
	k.take(k.n.Step(k.now, answer))
}

func TestMonitoredResourceOnStandbyIsFound(t *testing.T) {
	db := []ResourceAt{{1, 1}}
	k := probing(t)
	reported := func(want bool, when string) {
		t.Helper()
		if got := troubleOf(k.n.View(), "stray_resource"); (got != nil) != want || want && !got.Critical {
			t.Errorf("%s: reported %+v", when, got)
		}
	}
	k.answerProbe([]ResourceAt{{1, 0}, {1, 1}, {1, 2}}, Probed{Running: []ResourceAt{{1, 2}}})
	reported(false, "a resource that is also in a group of this node")
	k.pass(11*time.Second, "active")
	k.answerProbe(db, Probed{Running: db})
	reported(true, "started by hand")
	k.pass(4*time.Second, "active")
	k.answerProbe(db, Probed{Unknown: db})
	reported(true, "its status hangs")
	k.pass(4*time.Second, "active")
	k.answerProbe(db, Probed{})
	reported(false, "stopped")
}

// The group came and went while the status scripts ran.
func TestProbeBesideJobIsNotBelieved(t *testing.T) {
	k := probing(t)
	for _, kind := range []JobKind{Acquire, Release} {
		k.n.queueJob(kind, []int{1}, false, func([]int) {})
		k.take(k.n.Step(k.now, Tick{}))
		k.finish()
	}
	k.answerProbe([]ResourceAt{{1, 0}, {1, 1}, {1, 2}}, Probed{Running: []ResourceAt{{1, 1}}})
	if got := troubleOf(k.n.View(), "stray_resource"); got != nil {
		t.Errorf("reported %+v", got)
	}
}

func TestMaintenanceEndsWithoutAnswerOfPeer(t *testing.T) {
	k := probing(t)
	k.take(k.n.Step(k.now, Maintain{On: true}))
	k.n.byName["node2"].claimants.host = "b"
	var done MaintainDone
	if k.n.compareBeforeEnd(&done) || !done.Busy {
		t.Fatalf("maintenance mode ends before the comparison: %+v", done)
	}
	k.pass(compareLimit, "active")
	if done = (MaintainDone{}); !k.n.compareBeforeEnd(&done) || !slices.Equal(done.Unchecked, []string{"node2"}) {
		t.Errorf("after the timeout: %+v", done)
	}
}

func TestInterruptedGroupIsNotRunning(t *testing.T) {
	for _, peerHasIt := range []bool{false, true} {
		k := newCrowd(t, false)
		k.n = New(k.n.cfg, 1, Saved{Groups: []string{"a"}, Found: true, Interrupted: []string{"a"}})
		k.take(k.n.Step(k.now, Tick{}))
		if v := k.n.View(); v.Groups[0].State == "running" || troubleOf(v, "group_incomplete") == nil {
			t.Errorf("the group is shown as %s, with %v", v.Groups[0].State, v.Troubles)
		}
		if peerHasIt {
			k.bootWith("node1/a node2/b", "node3/c")
			k.refuse("RUN acquire [0]")
			k.expect("RUN release [0]")
		} else {
			k.bootWith("node2/b", "node3/c")
			k.expect("RUN acquire [0]")
		}
		if got := troubleOf(k.n.View(), "group_incomplete"); got != nil {
			t.Errorf("still reported: %+v", got)
		}
	}
}

func TestNodeWarnsUntilItsFirstProbeHasEnded(t *testing.T) {
	k := probing(t)
	warns := func() bool {
		return slices.ContainsFunc(k.n.View().Causes, func(c Trouble) bool { return c.Kind == KindStraysUnchecked })
	}
	if !warns() {
		t.Error("no warning before the first probe has ended")
	}
	k.answerProbe([]ResourceAt{{1, 0}, {1, 1}, {1, 2}}, Probed{})
	if k.pass(11*time.Second, "active"); warns() {
		t.Error("a warning during a later probe")
	}
}

func TestFirstProbeDoesNotWait(t *testing.T) {
	k := newTalk(t, FailbackOff)
	cfg := k.n.cfg
	cfg.FindStrays, cfg.Groups[1].Resources = true, []string{"db"}
	k.n = New(cfg, 1, Saved{})
	k.boot("local")
	k.finish()
	if len(k.probes) != 1 {
		t.Errorf("probes after the start: %v, want one", k.probes)
	}
}
