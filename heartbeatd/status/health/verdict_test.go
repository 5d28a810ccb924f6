package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// healthy is the view of node a, on which the monitored group db runs on the mirror r0.
func healthy() cluster.View {
	node := func(name string) cluster.NodeView {
		return cluster.NodeView{Name: name, Type: "normal", Status: "active", Links: []cluster.LinkView{{Name: "eth0", Status: "up"}}}
	}
	return cluster.View{
		Node: "a", Now: start, Status: "active", Stable: true, DeadtimeMS: 10000, KeepaliveMS: 1000,
		Nodes:   []cluster.NodeView{node("a"), node("b")},
		Groups:  []cluster.GroupView{{Key: "db", Owner: "a", State: "running", Check: model.CheckPassed}},
		Mirrors: []model.MirrorView{{Group: "db", Name: "r0", Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate"}},
	}
}

func kinds(h cluster.Health) string {
	var list []string
	for _, p := range h.Problems {
		list = append(list, p.Kind)
	}
	return strings.Join(list, " ")
}

func TestVerdict(t *testing.T) {
	stopped := func(v *cluster.View) { v.Groups[0].State, v.Groups[0].Owner, v.Stable = "stopped", "", false }
	starting := func(v *cluster.View) { v.Groups[0].State = "starting" }
	pending := func(v *cluster.View) { v.Groups[0].Check = model.CheckPending }
	twice := func(v *cluster.View) { v.Groups[0].AlsoOn = []string{"b"} }
	for _, c := range []struct {
		name            string
		change          func(*cluster.View)
		lasted          time.Duration
		severity, kinds string
		summary         string // how it begins
	}{
		{"healthy", func(*cluster.View) {}, time.Hour, OK, "", "2 of 2 nodes active, 1 of 1 group running"},
		{"short transition", stopped, 10 * time.Second, Busy, "group_moving transition", "2 of 2 nodes"},
		{"transition that starts nothing", stopped, 31 * time.Second, Critical, "group_runs_nowhere transition", "group db runs nowhere"},
		{"waiting for initdead", func(v *cluster.View) { stopped(v); v.Status = "up" }, 31 * time.Second, Critical,
			"group_runs_nowhere transition", "group db runs nowhere (a is waiting for the other nodes"},
		{"the peer has won a partition", func(v *cluster.View) {
			v.Groups[0].State, v.Groups[0].Owner, v.Nodes[1].Status = "stopped", "", "dead"
			v.Quorum = &cluster.QuorumView{Word: "out", Witness: &cluster.WitnessView{Baton: "b"}}
		}, time.Minute, Warning, "group_unknown node_dead", "the state of group db is unknown: b has the vote of the witness"},
		{"start", starting, 10 * time.Second, Busy, "group_moving", "2 of 2 nodes"},
		{"slow start", starting, 45 * time.Second, Warning, "group_slow", "group db has been unavailable for 45 s and is starting on a"},
		{"no check has passed yet", pending, time.Second, Busy, "group_moving", "2 of 2 nodes"},
		{"no check passes for long", pending, time.Minute, Warning, "group_slow", "group db has been unavailable"},
		{"a check failed once", func(v *cluster.View) { v.Groups[0].Check = model.CheckRetrying }, 0, Warning, "check_retrying", "the last check"},
		{"the owner reports no checks", func(v *cluster.View) { v.Groups[0].Check, v.Groups[0].Assumed = model.CheckUnknown, true }, 0,
			Warning, "check_not_reported", "the health of group db is unknown"},
		{"old report of the previous owner", twice, time.Second, Busy, "group_runs_twice", "2 of 2 nodes"},
		{"two owners", twice, 3 * time.Second, Critical, "group_runs_twice", "group db runs on a and on b"},
		{"stopped peer", func(v *cluster.View) { v.Nodes[1].Left = true }, 0, Warning, "node_dead", "1 of 2 nodes active (b is stopped)"},
		{"links just after a reload", func(v *cluster.View) { v.Status, v.Nodes[1].Status, v.Nodes[1].Links[0].Status = "up", "init", "dead" }, 0,
			Busy, "node_starting", "1 of 2 nodes"},
		{"silent peer", func(v *cluster.View) { v.Nodes[1].LastMS = 6000 }, 0, Warning, "heartbeat_late", "no heartbeat has come from b for 6 s"},
		{"files are being compared", func(v *cluster.View) { v.Nodes[1].FilesPending = true }, time.Minute, Busy, "config_pending", "the files of a and b"},
		{"endless comparison", func(v *cluster.View) { v.Nodes[1].FilesPending = true }, 6 * time.Minute, Warning, "config_pending", "the files of a and b"},
		{"endless transition", func(v *cluster.View) { v.Stable = false }, 2 * time.Minute, Warning, "transition_stalled", "the cluster has been in transition"},
		{"a warning in a transition", func(v *cluster.View) { v.Stable, v.Warnings = false, []string{"odd"} }, 0, Warning, "other transition", "odd; 2 of 2"},
		{"a dead node counts once", func(v *cluster.View) {
			v.Nodes[1].Status = "dead"
			v.Warn(model.KindNodeDead, "b", "b does not answer")
		}, 0, Warning, "node_dead", "1 of 2 nodes active (b is dead)"},
		{"a trouble of both nodes counts once", func(v *cluster.View) {
			v.Troubles = []problem.Trouble{{Node: "a", Kind: "duplicate_node", Text: "clone"}, {Node: "b", Kind: "duplicate_node", Text: "clone"}}
			v.Warnings = []string{"clone", "b: clone"}
		}, 0, Warning, "duplicate_node", "clone; 2 of 2"},
		{"a peer's trouble counts once", func(v *cluster.View) {
			v.Troubles = []problem.Trouble{{Node: "b", Kind: "state_unwritable", Text: "disk full"}}
			v.Warnings = []string{"b: disk full"}
		}, 0, Warning, "state_unwritable", "disk full; 2 of 2"},
	} {
		v := healthy()
		c.change(&v)
		got := Judge(v, History{}.Observe(start, v).Observe(start.Add(c.lasted), v))
		if got.Severity != c.severity || kinds(got) != c.kinds || !strings.HasPrefix(got.Summary, c.summary) {
			t.Errorf("%s: got %s [%s] %q, want %s [%s] %q...", c.name, got.Severity, kinds(got), got.Summary, c.severity, c.kinds, c.summary)
		}
	}
}

func TestOutageTimeRestartsAfterTheGroupRan(t *testing.T) {
	down := healthy()
	down.Groups[0].State = "starting"
	h := History{}.Observe(start, down).Observe(start.Add(time.Minute), healthy()).Observe(start.Add(2*time.Minute), down)
	if got := Judge(down, h).Severity; got != Busy {
		t.Errorf("a new start is %s, want BUSY", got)
	}
}

func TestSummaryCountsWhatItLeavesOut(t *testing.T) {
	v := healthy()
	for i := range 1000 {
		v.Groups = append(v.Groups, cluster.GroupView{Key: fmt.Sprint("g", i), State: "stopped"})
	}
	got := Judge(v, History{})
	if len(got.Problems) != 1000 || !strings.Contains(got.Summary, "; 990 more problems; ") {
		t.Errorf("%d problems, summary %q", len(got.Problems), got.Summary)
	}
}

// watcher feeds an Alerter one view each second.
type watcher struct {
	t       *testing.T
	now     time.Time
	alerter Alerter
}

// expect holds a view for 20 s and compares the alerts of that time, each as EVENT/KIND/SEVERITY.
func (w *watcher) expect(what string, v cluster.View, want ...string) {
	w.t.Helper()
	if got := w.hold(20, v); !slices.Equal(got, want) {
		w.t.Errorf("%s: got the alerts %q, want %q", what, got, want)
	}
}

func (w *watcher) hold(seconds int, v cluster.View) (got []string) {
	for range seconds {
		w.now = w.now.Add(time.Second)
		for _, a := range w.alerter.Step(w.now, v) {
			got = append(got, fmt.Sprintf("%s/%s/%s", a.Event, a.Kind, a.Severity))
		}
	}
	return got
}

func with(troubles ...problem.Trouble) cluster.View {
	v := healthy()
	v.Troubles = troubles
	return v
}

func TestAnyWarningAlertsOnce(t *testing.T) {
	w := watcher{t: t, now: start}
	v := healthy()
	v.Warnings = []string{"something has been odd for 5 s"}
	if got := append(w.hold(3, v), w.hold(20, healthy())...); got != nil {
		t.Errorf("a warning of 3 s alerts: %q", got)
	}
	w.expect("it lasts", v, "problem/other/WARNING")
	v.Warnings = []string{"something has been odd for 25 s"}
	w.hold(2, healthy())
	w.expect("it flaps, and its text counts the time", v)
	w.expect("it ends", healthy(), "resolved/other/OK")
}

func TestProblemThatGetsWorseAlertsAgain(t *testing.T) {
	w := watcher{t: t, now: start}
	trouble := problem.Trouble{Node: "a", Kind: "x", Text: "x"}
	w.expect("warning", with(trouble), "problem/x/WARNING")
	trouble.Critical = true
	w.expect("critical", with(trouble), "problem/x/CRITICAL")
	trouble.Critical = false
	w.expect("warning again", with(trouble))
}

func TestWhichNodeAlertsForAPeer(t *testing.T) {
	for _, c := range []struct {
		name    string
		trouble problem.Trouble
		want    []string
	}{
		{"the peer sends its warning", problem.Trouble{Kind: "x", Relayed: true}, nil},
		{"the peer sends no alerts", problem.Trouble{Kind: "x"}, []string{"problem/x/WARNING"}},
		{"critical", problem.Trouble{Kind: "x", Relayed: true, Critical: true}, []string{"problem/x/CRITICAL"}},
		{"a full disk holds up the peer's mail", problem.Trouble{Kind: "state_unwritable", Relayed: true}, []string{"problem/state_unwritable/WARNING"}},
		{"the core alerts", problem.Trouble{Kind: model.KindDrift}, nil},
	} {
		c.trouble.Node, c.trouble.Text = "b", "text"
		w := watcher{t: t, now: start}
		w.expect(c.name, with(c.trouble), c.want...)
	}
}

func TestDeathOfANodeResolvesNothing(t *testing.T) {
	w := watcher{t: t, now: start}
	w.expect("b hangs", with(problem.Trouble{Node: "b", Kind: "x", Text: "x", Critical: true}), "problem/x/CRITICAL")
	dead := healthy()
	dead.Nodes[1].Status = "dead"
	w.expect("b is dead", dead)
	w.expect("b is back", healthy(), "resolved/x/OK")
}

func TestMirrorRecoversAfterItsResync(t *testing.T) {
	mirror := func(connection string, kinds ...string) cluster.View {
		v := healthy()
		v.Mirrors[0].Connection = connection
		for _, kind := range kinds {
			v.Troubles = append(v.Troubles, problem.Trouble{Node: "a", Kind: kind, Subject: "r0", Text: kind, Critical: kind == model.KindMirrorSuspended})
		}
		return v
	}
	w := watcher{t: t, now: start}
	w.expect("the peer is lost", mirror("WFConnection", model.KindMirrorDisconnected, model.KindMirrorSuspended),
		"mirror_io_suspended/mirror_io_suspended/CRITICAL", "mirror_replication_lost/mirror_replication_lost/WARNING")
	w.expect("it is fenced", mirror("WFConnection", model.KindMirrorDisconnected), "resolved/mirror_io_suspended/OK")
	w.expect("resync", mirror("SyncSource", model.KindMirrorResync), "problem/mirror_resync/WARNING")
	w.expect("in sync", healthy(), "mirror_recovered/mirror_recovered/OK")
}

func TestMirrorRecoversOnce(t *testing.T) {
	w := watcher{t: t, now: start}
	lost := problem.Trouble{Node: "a", Kind: model.KindMirrorDisconnected, Subject: "r0", Text: "lost"}
	w.hold(20, with(lost, problem.Trouble{Node: "a", Kind: model.KindMirrorSuspended, Subject: "r0", Text: "suspended", Critical: true}))
	w.hold(2, with(lost))
	w.expect("both problems have ended", healthy(), "mirror_recovered/mirror_recovered/OK")
}

func TestNothingIsResolvedWhileTheServiceFails(t *testing.T) {
	w := watcher{t: t, now: start}
	w.expect("slow", with(problem.Trouble{Node: "a", Kind: kindGroupSlow, Subject: "db", Text: "slow"}), "problem/group_slow/WARNING")
	failing := healthy()
	failing.Groups[0].Check = model.CheckFailed
	w.expect("it has failed", failing)
	w.expect("it works", healthy(), "resolved/group_slow/OK")
}

func TestThePeerAlertsForANodeThatCannot(t *testing.T) {
	w := watcher{t: t, now: start}
	w.expect("b cannot run its alert program",
		with(problem.Trouble{Node: "b", Kind: KindAlertsBroken, Text: "broken", Relayed: true}, problem.Trouble{Node: "b", Kind: "x", Text: "x", Relayed: true}),
		"problem/alert_undeliverable/WARNING", "problem/x/WARNING")
}
