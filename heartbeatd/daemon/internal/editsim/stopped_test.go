package editsim

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/status/health"
)

const stopDB = "|stopped 10.0.0.1"

func (s scene) configure(ext string, nodes ...*node) {
	s.t.Helper()
	for _, n := range nodes {
		n.disk.ext = ext
		s.edit(n.disk.resources, n)
	}
}

func inEachPolicy(t *testing.T, test func(s scene, ext string)) {
	t.Helper()
	for _, c := range [][2]string{{"off", monitored}, {"on", monitored}, {"legacy", monitored}, {"off", perGroup + monitored}, {"on", perGroup}} {
		t.Run(c[0]+c[1], func(t *testing.T) { test(newScene(t, c[0], c[1], twoLines), c[1]) })
	}
}

func TestNothingStartsAStoppedGroup(t *testing.T) {
	inEachPolicy(t, func(s scene, ext string) {
		s.barred, s.steady = map[string]bool{"10.0.0.1": true, "S::db": true}, map[string]bool{"S::web": true}
		s.configure(ext+stopDB, s.a)
		s.runs(0, "S::db", "")
		s.a.step(cluster.Standby{Class: model.HoldLocal}) // b does not have the line yet.
		s.wait(15 * time.Second)
		s.configure(ext, s.b)
		s.configure(ext+stopDB, s.b, s.a)
		s.says(health.OK, "")
		s.steady = nil
		for _, n := range s.nodes {
			for _, ev := range []cluster.Event{cluster.Cleanup{}, cluster.ByHand{Kind: model.Acquire, Groups: []int{0}}, cluster.Maintain{On: true}, cluster.Maintain{}, cluster.Maintain{}} {
				n.step(ev)
				s.wait(time.Second)
			}
			n.powerOff()
			s.wait(20 * time.Second)
			n.boot()
			s.wait(30 * time.Second)
			s.says(health.OK, "")
		}
		s.configure(ext, s.a)
		s.wait(10 * time.Second)
		s.barred = nil
		s.configure(ext, s.b)
		if s.says(health.OK, ""); s.owners("S::db") == "" {
			s.t.Error("the group has not started again")
		}
	})
}

func TestARepairIsNeitherDisturbedNorJoined(t *testing.T) {
	inEachPolicy(t, func(s scene, ext string) {
		s.configure(ext+stopDB, s.b, s.a)
		s.b.active["S::db"] = true
		s.a.step(cluster.Standby{Class: model.HoldLocal})
		s.wait(15 * time.Second)
		s.b.step(cluster.Standby{Class: model.HoldForeign})
		s.runs(15, "S::db", "b")
		s.says(health.OK, "")
		s.configure(ext, s.b, s.a, s.b, s.a)
		s.runs(20, "S::db", "b")
		s.says(health.Critical, "S::db runs on b")
		delete(s.b.active, "S::db")
		s.runs(6, "S::db", "a")
		s.says(health.OK, "")
	})
}

func TestAnOldStoppedLineOfAReturningNodeInterruptsNothing(t *testing.T) {
	for _, ext := range []string{"", perGroup} {
		s := newScene(t, "on", ext, twoLines)
		s.a.powerOff()
		s.runs(20, "S::db", "b")
		s.a.disk.ext += stopDB
		s.a.boot()
		s.runs(60, "S::db", "b")
		s.says(health.Warning, "haext.cf")
	}
}

func TestThePreviewNamesAStoppedLine(t *testing.T) {
	s := newScene(t, "off", "", twoLines)
	previews := func(n *node, ext, want string) {
		t.Helper()
		n.disk.ext = ext
		_, next := n.load(n.disk)
		if p, err := plan.Change(n.model, next, n.core.EditState()); err != nil || !slices.Equal(p.Describe(next.Lines), []string{want}) {
			t.Errorf("%s: got %q, %v; want %q", n.name, p.Describe(next.Lines), err, want)
		}
	}
	previews(s.a, stopDB, "stop group 10.0.0.1 and keep it stopped")
	previews(s.b, stopDB, "keep group 10.0.0.1 stopped")
	s.configure(stopDB, s.a, s.b)
	if got := s.b.verdict().Summary; got != "2 of 2 nodes active, 1 of 2 groups running (group 10.0.0.1 is stopped on purpose)" {
		t.Error(got)
	}
	previews(s.a, "", "let group 10.0.0.1 start again")
}
