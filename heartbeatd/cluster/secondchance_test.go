package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
)

// watchedCluster is a cluster with one monitored group whose checks the test answers.
type watchedCluster struct {
	t      *testing.T
	now    time.Time
	nodes  []*Node
	answer func(node int) monitor.Answer
	silent bool      // checks get no answer
	active int       // the node that started the group last
	since  time.Time // of that start
	moves  int

	startFails func(node int) bool // nil: every start succeeds
}

func newWatchedCluster(t *testing.T, nodes, restarts int, ownCheck bool) *watchedCluster {
	w := &watchedCluster{t: t, now: t0}
	names := []string{"node1", "node2", "node3"}[:nodes]
	for i, name := range names {
		c := testConfig(names...)
		c.Node, c.UUID[0] = name, byte(i+1)
		c.Groups, c.AutoFailback = c.Groups[:1], FailbackOff
		c.Groups[0].Resources = []string{"Rsc::a"}
		rule := monitor.Rule{Interval: time.Second, Timeout: time.Second, Fall: 1, Grace: 3 * time.Second, Restarts: restarts, Within: time.Hour}
		c.Monitors = []Monitor{{Rule: rule, OwnCheck: ownCheck}}
		w.nodes = append(w.nodes, New(c, uint64(i+1), Saved{}))
	}
	w.failOn()
	w.pass(time.Minute)
	w.wantActive(0)
	return w
}

// failOn makes the check fail on these nodes, and pass on the others.
func (w *watchedCluster) failOn(nodes ...int) {
	w.answer = func(node int) monitor.Answer {
		if slices.Contains(nodes, node) {
			return monitor.Bad
		}
		return monitor.Good
	}
}

func (w *watchedCluster) step(i int, ev Event) {
	var replies []Event
	for _, a := range slices.Clone(w.nodes[i].Step(w.now, ev)) {
		switch a := a.(type) {
		case Send:
			for o := range w.nodes {
				if o != i {
					w.step(o, Packet{Link: "eth0", Frame: a.Datagram})
				}
			}
		case Ask:
			if !w.silent {
				replies = append(replies, Answered{ID: a.ID, Answer: w.answer(i), Reason: "the reason"})
			}
		case Run:
			if a.Kind == Acquire && w.startFails != nil && w.startFails(i) {
				replies = append(replies, JobDone{Job: a.Job, Failed: a.Groups, Reason: "start of Rsc::a: bad directive"})
				continue
			}
			if a.Kind == Acquire && len(a.Groups) > 0 {
				if i != w.active {
					w.moves++
				}
				w.active, w.since = i, w.now
			}
			replies = append(replies, JobDone{Job: a.Job})
		}
	}
	for _, reply := range replies {
		w.step(i, reply)
	}
}

func (w *watchedCluster) pass(d time.Duration) {
	for end := w.now.Add(d); w.now.Before(end); w.now = w.now.Add(250 * time.Millisecond) {
		for i := range w.nodes {
			w.step(i, Tick{})
		}
	}
}

func (w *watchedCluster) wantActive(node int) {
	w.t.Helper()
	if w.active != node || w.nodes[node].here[0].state != GroupRunning {
		w.t.Fatalf("the group is %s on node%d, want it running on node%d", w.nodes[w.active].here[0].state, w.active+1, node+1)
	}
}

func TestMarkedNodeGetsTheGroupWhenItFailsAfterWorkingElsewhere(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			w := newWatchedCluster(t, nodes, 0, false)
			for next := 1; next < nodes; next++ { // an unmarked node comes first
				w.failOn(next - 1)
				w.pass(12 * time.Second)
				w.wantActive(next)
			}
			w.failOn(nodes - 1)
			w.pass(12 * time.Second)
			w.wantActive(0)
		})
	}
}

func TestMarkedNodeGetsTheGroupWhenItsCheckRecovers(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			w := newWatchedCluster(t, nodes, 0, true)
			w.failOn(0, 1, 2)
			w.pass(5 * time.Minute)
			w.wantActive(nodes - 1)
			w.failOn(slices.Delete([]int{0, 1, 2}, nodes-2, nodes-1)...)
			w.pass(20 * time.Second)
			w.wantActive(nodes - 2)
		})
	}
}

func TestServiceThatFailsEverywhereComesToRest(t *testing.T) {
	for name, c := range map[string]struct {
		ownCheck bool
		passes   func(w *watchedCluster, node int) bool
		most     int
	}{
		"never works":           {true, func(*watchedCluster, int) bool { return false }, 1},
		"crashes after 10 s":    {false, func(w *watchedCluster, _ int) bool { return w.now.Sub(w.since) < 10*time.Second }, 2},
		"crashes after 45 s":    {false, func(w *watchedCluster, _ int) bool { return w.now.Sub(w.since) < 45*time.Second }, 3},
		"passes only when idle": {true, func(w *watchedCluster, node int) bool { return node != w.active }, 3},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatchedCluster(t, 2, 0, c.ownCheck)
			w.answer = func(node int) monitor.Answer {
				if c.passes(w, node) {
					return monitor.Good
				}
				return monitor.Bad
			}
			w.pass(30 * time.Minute)
			if w.moves == 0 || w.moves > c.most {
				t.Errorf("the group moved %d times, want 1 to %d", w.moves, c.most)
			}
		})
	}
}

// From the first failure on, through restarts, the failover and the retries on the last node.
func TestStatusStaysCriticalWhileACheckFails(t *testing.T) {
	w := newWatchedCluster(t, 2, 1, false)
	w.failOn(0, 1)
	w.pass(3 * time.Second)
	for range 4 * 300 {
		w.pass(250 * time.Millisecond)
		for _, n := range w.nodes {
			v := n.View()
			if v.Groups[0].State == "running" && !slices.ContainsFunc(v.Troubles, func(t Trouble) bool { return t.Critical }) {
				t.Fatalf("after %v, %s has no critical trouble: %+v", w.now.Sub(t0), v.Node, v.Troubles)
			}
		}
	}
	w.wantActive(1)
}

func TestChecksWithoutAVerdictWarnOnAllNodes(t *testing.T) {
	for name, c := range map[string]struct {
		answer monitor.Answer
		silent bool
		kind   string
	}{
		"unknown":   {answer: monitor.Mute, kind: kindServiceUnknown},
		"stalled":   {answer: monitor.Stalled, kind: kindServiceUnknown},
		"no answer": {silent: true, kind: kindServiceUnknown},
		"degraded":  {answer: monitor.Degraded, kind: kindServiceDegraded},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatchedCluster(t, 2, 0, false)
			w.answer, w.silent = func(int) monitor.Answer { return c.answer }, c.silent
			w.pass(time.Minute)
			w.wantActive(0)
			own := w.nodes[0].serviceTroubles()
			if len(own) != 1 || own[0].Kind != c.kind || own[0].Subject != w.nodes[0].cfg.Groups[0].Key {
				t.Fatalf("troubles %+v, want one of kind %s about the group", own, c.kind)
			}
			for _, n := range w.nodes {
				if list := n.View().Troubles; !slices.ContainsFunc(list, func(t Trouble) bool { return t.Text == own[0].Text && !t.Critical }) {
					t.Errorf("%s shows %+v, want the warning %q", n.cfg.Node, list, own[0].Text)
				}
			}
			w.failOn()
			if w.pass(10 * time.Second); !c.silent && len(w.nodes[0].serviceTroubles()) > 0 {
				t.Errorf("after a good answer: %+v", w.nodes[0].serviceTroubles())
			}
		})
	}
}
