package cluster

import (
	"slices"
	"testing"
	"time"
)

// reports lets node2 send a status with the states of its groups, as a heartbeatd does.
func (k *talk) reports(runs string, kv ...string) {
	k.hear("status", append([]string{"st", "active", fieldRuns, runs, fieldSame, k.n.same()}, kv...)...)
}

func TestFailedStopOnDeadPeerStaysCritical(t *testing.T) {
	for name, end := range map[string]func(k *talk){
		"hb_cleanup": func(k *talk) { k.take(k.n.Step(k.now, Cleanup{})) },
		"fenced": func(k *talk) {
			k.n.cfg.Fencing = true
			k.n.startFence(k.n.byName["node2"])
			k.take(k.n.Step(k.now, FenceDone{Node: "node2", ID: 1, OK: true}))
		},
		"back": func(k *talk) { k.reports("--") },
	} {
		t.Run(name, func(t *testing.T) {
			k := newTalk(t, FailbackOff)
			k.boot("local")
			k.finish()
			k.reports("-k")
			k.reports("-e") // it tries again
			k.pass(time.Minute, "")
			k.finish()
			for _, n := range []*Node{k.n, New(k.n.cfg, 1, k.n.saved())} {
				if got := troubleOf(n.View(), "group_may_still_run"); got == nil || !got.Critical || got.Subject != "LabRsc::b" {
					t.Fatalf("after the failover and after a reload: reported %+v", got)
				}
			}
			end(k)
			if got := troubleOf(k.n.View(), "group_may_still_run"); got != nil {
				t.Errorf("still reported: %+v", got)
			}
		})
	}
}

func TestFailedStopInShutdownAlerts(t *testing.T) {
	k := newTalk(t, FailbackOff)
	k.boot("local")
	k.finish()
	k.take(k.n.Step(k.now, Stop{}))
	acts := k.n.Step(k.now, JobDone{Job: k.job[0].Job, Failed: []int{0}, Reason: "exit code 1"})
	want := Alert{Event: AlertFailed, Node: "node1", Group: "LabRsc::a", Reason: "group LabRsc::a could not be stopped on node1: exit code 1"}
	if !slices.ContainsFunc(acts, func(a Action) bool { got, ok := a.(Alert); return ok && got == want }) {
		t.Errorf("no alert %+v", want)
	}
}

func TestFailedStopCountsWhileGroupRunsAgain(t *testing.T) {
	k := newTalk(t, FailbackOff)
	k.boot("local")
	k.finish()
	stopAndStart := func(failed ...int) {
		k.n.queueJob(Release, []int{0}, false, func([]int) {})
		k.n.queueJob(Acquire, []int{0}, false, func([]int) {})
		k.take(k.n.Step(k.now, Tick{}))
		for _, g := range failed {
			k.take(k.n.Step(k.now, GroupChanged{Group: g, State: GroupStuck}))
		}
		k.pass(time.Second, "active")
		k.finish(failed...)
		for i := 0; i < 5 && len(k.job) > 0; i++ {
			k.finish()
		}
		k.pass(time.Second, "active")
	}
	reported := func(want bool, when string) {
		t.Helper()
		v := k.n.View()
		if (troubleOf(v, kindLastStopFailed) != nil) != want || (len(v.Failures) == 1) != want {
			t.Errorf("%s: troubles %v, failures %v; want a report: %v", when, v.Troubles, v.Failures, want)
		}
	}
	stopAndStart(0)
	reported(true, "started again")
	k.take(k.n.Step(k.now, Cleanup{}))
	reported(false, "after hb_cleanup")
	stopAndStart(0)
	stopAndStart()
	reported(false, "after a successful stop")
}
