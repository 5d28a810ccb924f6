package drillstate

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
)

// node is the daemon of the standby b, whose drills take a second.
type node struct {
	Tracker
	t      *testing.T
	now    time.Time
	view   cluster.View
	in     Inputs
	stored Result
	yields Result
}

func newNode(t *testing.T) *node {
	n := &node{t: t, now: time.Unix(1e9, 0), in: Inputs{Stamps: [4]uint32{1, 1, 1, 1}}, yields: Result{Outcome: Passed}}
	n.Drill = config.Drill{DrillLine: config.DrillLine{Auto: true, Every: 24 * time.Hour}}
	n.view = cluster.View{Node: "b", Stable: true, Nodes: []cluster.NodeView{{Name: "a", Status: "active"}},
		Groups:  []cluster.GroupView{{Key: "db", Owner: "a", State: "running", Check: model.CheckPassed}},
		Mirrors: []model.MirrorView{{Group: "db", Disk: "UpToDate", PeerDisk: "UpToDate"}}}
	return n
}

// run returns a q for each quick drill and an F for each full one, and then the kinds of the remaining problems.
func (n *node) run(d time.Duration) (seen string) {
	for end := n.now.Add(d); n.now.Before(end); n.now = n.now.Add(5 * time.Second) {
		if n.Observe(n.now, &n.view, n.in, n.stored, nil); MostDue(n.now, []*Tracker{&n.Tracker}) == nil {
			continue
		}
		r := n.yields
		r.Ended, r.TookMS = n.now.Add(2*time.Second), 1000
		if n.Begin(n.now) {
			seen, r = seen+"q", r.QuickAfter(n.stored)
		} else {
			seen += "F"
		}
		if r.Outcome != NotRun {
			n.stored = r
		}
		n.Attempted(r)
	}
	for _, p := range n.Troubles(n.now, "b") {
		seen += " " + p.Kind
	}
	return seen
}

func (n *node) want(d time.Duration, want string) {
	n.t.Helper()
	if got := n.run(d); got != want {
		n.t.Fatalf("got %q, want %q", got, want)
	}
}

func (n *node) runGroup() {
	n.view.Groups[0].Owner = "b"
	n.want(time.Minute, "")
	n.view.Groups[0].Owner = "a"
}

func TestDrillRunsWhenItIsNeeded(t *testing.T) {
	n := newNode(t)
	n.want(time.Minute, "q")
	for i := range n.in.Stamps {
		n.in.Stamps[i] = 0
		n.want(21*time.Hour/time.Duration(len(n.in.Stamps)), "")
		n.in.Stamps[i] = 2
		n.want(time.Minute, "q")
	}
	n.want(4*time.Hour, "F")
	n.runGroup()
	n.in.Busy = "apt"
	n.want(time.Hour, "")
	n.in.Busy, n.view.Mirrors[0].Disk = "", "Inconsistent"
	n.want(22*time.Hour, "")
	if !n.tested(n.now).IsZero() {
		t.Error("a result from before the change counts as a test")
	}
	n.want(2*time.Hour, " drill_missed")
	n.view.Mirrors[0].Disk = "UpToDate"
	n.want(2*time.Minute, "qF")
	n.view.Groups[0] = cluster.GroupView{Disabled: true}
	n.want(72*time.Hour, "")
}

func TestDrillThatCannotRunWarnsAfterADay(t *testing.T) {
	n := newNode(t)
	n.yields.Outcome = NotRun
	n.want(30*time.Minute, "qqqqqq")
	if got := n.run(24 * time.Hour); !strings.HasSuffix(got, " drill_missed") {
		t.Fatal(got)
	}
}

func TestFullFileSystemIsNotBlamedOnTheStandby(t *testing.T) {
	n := newNode(t)
	n.Group.Resources = []config.Resource{config.ParseResource("Filesystem::/dev/drbd0::/srv/::ext4", config.Env{})}
	report := func(dir string) { n.view.Troubles = []problem.Trouble{{Node: "a", Kind: "storage_full", Subject: dir}} }
	n.yields = Result{Outcome: Failed, Fault: Service}
	report("/srv")
	n.want(time.Hour, "")
	report("/other")
	n.want(time.Minute, "q drill_failed")
	report("/srv")
	n.want(time.Minute, " drill_failed")
	n.view.Troubles, n.yields = nil, Result{Outcome: Passed}
	n.want(time.Minute, "q")
}

func TestDrillWaitsForTheClientNetworkAndIsRepeatedAfterIt(t *testing.T) {
	n := newNode(t)
	linkDownOn := func(node string) {
		n.view.Troubles = []problem.Trouble{{Node: node, Kind: "standby_no_carrier", Subject: "eth0"}}
	}
	n.yields = Result{Outcome: Failed, Fault: Service}
	linkDownOn("b")
	n.want(time.Hour, "")
	linkDownOn("c")
	n.want(time.Minute, "q drill_failed")
	linkDownOn("b") // The drill has failed before the problem was reported.
	n.want(10*time.Second, " drill_failed")
	n.view.Troubles, n.yields = nil, Result{Outcome: Passed}
	n.want(time.Minute, "q")
}

func TestRateOfDrillsIsLimited(t *testing.T) {
	n, drills := newNode(t), 0
	for range 600 {
		n.in.Stamps[0]++
		drills += len(n.run(time.Minute))
	}
	if drills < 120 || drills > 121+burst {
		t.Errorf("%d drills have run in ten hours", drills)
	}
}

func TestRealStartOutranksADrillUntilSomethingChanges(t *testing.T) {
	n := newNode(t)
	n.yields = Result{Outcome: Failed, Fault: Service}
	n.want(15*time.Minute, "qq drill_failed")
	n.view.Troubles = []problem.Trouble{{Kind: "service_degraded", Subject: "db"}}
	n.runGroup()
	n.want(time.Minute, "q drill_failed")
	n.view.Troubles = nil
	n.runGroup()
	n.want(time.Hour, "q")
	n.in.Stamps[0]++
	n.want(time.Minute, "q drill_failed")

	n.yields = Result{Outcome: Passed}
	n.want(time.Hour, "q")
	n.runGroup()
	n.yields = Result{Outcome: Failed, Fault: Service}
	n.want(time.Minute, "q drill_failed")
	n.runGroup()
	n.yields.Fault = FileSystem
	n.want(time.Hour, "q drill_failed")
}

func TestRealStartRefutesOnlyOneFailure(t *testing.T) {
	for ranFor, want := range map[time.Duration]string{time.Hour: "q", 25 * time.Hour: "q drill_failed"} {
		n := newNode(t)
		n.want(5*time.Second, "")
		n.view.Groups[0].Owner = "b"
		n.want(ranFor, "")
		n.view.Groups[0].Owner, n.yields = "a", Result{Outcome: Failed, Fault: Service, Reason: "[17] no network"}
		n.want(time.Minute, want)
		n.runGroup()
		n.yields.Reason = "[204] no network"
		n.want(time.Hour, "q")
		n.yields.Reason = "/opt/app is missing"
		if got := n.run(24 * time.Hour); !strings.HasSuffix(got, " drill_failed") {
			t.Errorf("a new failure is hidden: %q", got)
		}
	}
}

func TestUnknownFilesAreNeverTested(t *testing.T) {
	n := newNode(t)
	n.yields.Uncompared = "the files of app are unknown"
	n.want(time.Minute, "q")
	if v, _ := n.View(n.now); !v.Tested.IsZero() || v.Reason != n.yields.Uncompared {
		t.Errorf("the status shows %+v", v)
	}
}

func TestARealStartOnOtherPortsRefutesNothing(t *testing.T) {
	n := newNode(t)
	n.yields = Result{Outcome: Failed, Fault: Ports, Reason: "nothing listens"}
	n.want(time.Minute, "q drill_failed")
	if n.runGroup(); n.Refuted() {
		t.Error("the failure no longer counts")
	}
}

func TestARestartOnTheNewPortEndsTheWarningAboutTheOldOne(t *testing.T) {
	n := newNode(t)
	n.yields = Result{Outcome: Failed, Fault: Ports, Reason: "nothing listens"}
	n.want(40*time.Second, "q drill_failed")
	n.in.Stamps[portsStamp]++
	n.want(5*time.Second, "")
	n.want(time.Minute, "q drill_failed")
}
