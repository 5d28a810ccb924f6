package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
)

// monitoredPair runs a group of three monitored resources on node1.
func monitoredPair(t *testing.T) *twin {
	t.Helper()
	w := newTwin(t, func(_ int, c *Config) {
		c.Groups, c.AutoFailback = c.Groups[:1], FailbackOff
		c.Groups[0].Resources = []string{"Rsc::a", "Rsc::b", "Rsc::c"}
		for r := range 3 {
			rule := monitor.Rule{Interval: time.Second, Timeout: time.Second, Fall: 1, Grace: 10 * time.Second, Restarts: 2, Within: time.Hour}
			c.Monitors = append(c.Monitors, Monitor{Resource: r, Rule: rule})
		}
	})
	w.pass(time.Minute)
	w.answerFor(2*time.Second, monitor.Good, monitor.Good, monitor.Good)
	w.runs = nil
	return w
}

// answerFor gives each monitor of node1 its answer for a while.
func (w *twin) answerFor(d time.Duration, answers ...monitor.Answer) {
	for end := w.now.Add(d); w.now.Before(end); w.pass(500 * time.Millisecond) {
		for i, a := range answers {
			w.step(0, Answered{Monitor: i, ID: w.nodes[0].services.list[i].ask, Answer: a, Reason: "no reply"})
		}
	}
}

func (w *twin) suspend(cause Suspension) {
	w.step(0, Mirrors{List: []MirrorView{{Group: w.nodes[0].cfg.Groups[0].Key, Name: "r0", Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate", Suspended: cause}}})
}

func TestPausedMirrorExcusesChecks(t *testing.T) {
	for _, cause := range []Suspension{SuspendedFencing, SuspendedNoData, SuspendedByUser, SuspendedByKernel, SuspendedNoDaemon, SuspendedResuming} {
		w := monitoredPair(t)
		w.suspend(cause)
		w.answerFor(70*time.Second, monitor.Bad, monitor.Late, monitor.Good)
		if !slices.ContainsFunc(w.nodes[1].View().Troubles, func(t Trouble) bool { return t.Kind == KindMirrorSuspended && t.Critical }) {
			t.Errorf("%s: the peer does not show the pause", cause)
		}
		w.suspend("")
		w.answerFor(8*time.Second, monitor.Good, monitor.Late, monitor.Bad)
		if f := w.nodes[0].View().Failures; len(w.runs) > 0 || len(f) > 0 {
			t.Errorf("%s: the pause led to the jobs %v and the failures %+v", cause, w.runs, f)
		}
		if w.answerFor(5*time.Second, monitor.Good, monitor.Late, monitor.Good); len(w.runs) != 1 {
			t.Errorf("%s: a failure after the grace led to the jobs %v, want one restart", cause, w.runs)
		}
	}
}

func TestOnlyTheWaitForDrbddIsBounded(t *testing.T) {
	for _, causes := range [][2]Suspension{{SuspendedNoDaemon, SuspendedResuming}, {SuspendedByUser, SuspendedFencing}} {
		w := monitoredPair(t)
		for _, cause := range causes {
			w.suspend(cause)
			w.answerFor(drbddLimit/2+2*time.Second, monitor.Bad)
		}
		if restarted := len(w.runs) > 0; restarted != (causes[0] == SuspendedNoDaemon) {
			t.Errorf("%v: the jobs are %v", causes, w.runs)
		}
	}
}

func TestGroupLeavesAStalledMirror(t *testing.T) {
	w := monitoredPair(t)
	w.suspend(SuspendedStalled)
	w.answerFor(time.Minute, monitor.Good, monitor.Late, monitor.Good)
	if g := w.nodes[0].View().Groups[0]; g.Owner != "node2" {
		t.Errorf("the group is %s on %q, want node2", g.State, g.Owner)
	}
}

func TestResourceLeftStoppedIsNotBlamed(t *testing.T) {
	w := monitoredPair(t)
	n := w.nodes[0]
	n.cfg.FailedStay, n.services.list[1].Restarts = true, 0
	n.startedInPart(Part{From: 1}, "no start")
	w.answerFor(30*time.Second, monitor.Good, monitor.Bad, monitor.Bad)
	if f := n.View().Failures; len(w.runs) > 0 || len(f) != 1 || f[0].Resource != "Rsc::b" {
		t.Fatalf("got the jobs %v and the failures %+v, want only the failure of Rsc::b", w.runs, f)
	}
	if w.answerFor(3*time.Second, monitor.Good, monitor.Good, monitor.Bad); len(w.runs) != 1 {
		t.Errorf("after Rsc::b was started by hand the jobs are %v, want a restart of Rsc::c", w.runs)
	}
}

func TestNoCheckIsOverdueDuringARestart(t *testing.T) {
	w := monitoredPair(t)
	n := w.nodes[0]
	w.pass(2 * time.Second)
	n.Step(w.now, Answered{Monitor: 1, ID: n.services.list[1].ask, Answer: monitor.Bad}) // the restart never ends
	w.pass(time.Minute)
	if list := n.serviceTroubles(); !n.restarts(1) || len(list) != 1 || strings.Contains(list[0].Text, "overdue") {
		t.Errorf("the troubles during a restart are %+v", list)
	}
}
