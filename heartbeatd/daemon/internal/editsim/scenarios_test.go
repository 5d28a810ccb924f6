package editsim

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/status/health"
)

const (
	perGroup  = "failover per-group"
	monitored = "|monitor all interval=1s"
	twoLines  = "a 10.0.0.1 S::db|b 10.0.0.2 S::web"
	merged    = "a 10.0.0.1 S::db 10.0.0.2 S::web"
)

// scene is a running pair.
type scene struct {
	*world
	t    *testing.T
	a, b *node
}

// coldScene returns a pair that has not booted.
func coldScene(t *testing.T, failback, ext, lines string) scene {
	t.Helper()
	w := newWorld(1, 2, failback, ext, lines)
	t.Cleanup(func() {
		if err := errors.Join(w.errs...); err != nil || t.Failed() {
			t.Errorf("%v\n%s", err, strings.Join(w.trace[max(0, len(w.trace)-40):], "\n"))
		}
	})
	return scene{w, t, w.nodes[0], w.nodes[1]}
}

func newScene(t *testing.T, failback, ext, lines string) scene {
	t.Helper()
	s := coldScene(t, failback, ext, lines)
	s.a.boot()
	s.b.boot()
	s.wait(15 * time.Second)
	s.says(health.OK, "")
	return s
}

func (s scene) edit(lines string, nodes ...*node) {
	s.t.Helper()
	for _, n := range nodes {
		n.disk.resources = lines
		if err := n.reload(); err != nil {
			s.t.Fatal(err)
		}
		s.wait(3 * time.Second)
	}
}

// runs waits for so many seconds, and checks the owners of a resource.
func (s scene) runs(seconds int, word, want string) {
	s.t.Helper()
	if s.wait(time.Duration(seconds) * time.Second); s.owners(word) != want {
		s.t.Fatalf("%s runs on %q, want %q", word, s.owners(word), want)
	}
}

// says checks the verdict of each running daemon.
func (s scene) says(severity, text string) {
	s.t.Helper()
	for _, n := range s.nodes {
		if v := n.verdict(); n.core != nil && (v.Severity != severity || !strings.Contains(fmt.Sprint(v.Problems), text)) {
			s.t.Fatalf("%s says %v, want %s and %q", n.name, v, severity, text)
		}
	}
}

func (s scene) count(text string) int { return strings.Count(strings.Join(s.trace, "\n"), text) }

func TestMergedResourcesWaitForThePeer(t *testing.T) {
	for _, ext := range []string{monitored, perGroup + monitored} {
		s := newScene(t, "off", ext, twoLines)
		s.steady, s.slow["stop S::web"] = map[string]bool{"S::db": true}, 5*time.Second
		s.edit(merged, s.a, s.a)
		s.runs(20, "S::web", "b")
		s.says(health.Warning, "10.0.0.2 is not started on a: b may still run it")
		s.edit(merged, s.b)
		s.runs(8, "S::web", "a")
		s.says(health.OK, "")
	}
}

func TestMergeWithTheOldOwnerFirst(t *testing.T) {
	s := newScene(t, "off", perGroup, twoLines)
	s.edit(merged, s.b, s.a)
	s.runs(2, "S::web", "a")
}

func TestRenamedLineOfAnUnmanagedPeerIsLeftAlone(t *testing.T) {
	s := newScene(t, "off", perGroup, "a 10.0.0.1 S::db")
	s.a.step(cluster.Maintain{On: true})
	s.a.step(cluster.Stop{})
	s.wait(10 * time.Second)
	s.edit("a 10.0.0.9 S::db", s.b)
	s.runs(60, "S::db", "a")
}

func TestRenamedLineHasOneOwnerAfterAPartition(t *testing.T) {
	s := newScene(t, "off", perGroup, "a 10.0.0.1 S::db")
	s.edit("a 10.0.0.9 S::db", s.a)
	s.says(health.Warning, "haresources")
	s.twice = true
	s.setPaths(0, s.a)
	s.runs(15, "S::db", "ab")
	s.setPaths(0, nil)
	s.runs(8, "S::db", "a")
}

func TestLinesWithOneKeyStayApart(t *testing.T) {
	const lines = "a S::mail S::db|b S::mail S::web"
	w := newWorld(1, 2, "off", perGroup+monitored, lines)
	s := scene{w, t, w.nodes[0], w.nodes[1]}
	s.twice = true
	s.a.boot()
	s.b.boot()
	s.runs(15, "S::web", "b")
	s.edit(lines, s.a, s.b)
	if s.runs(15, "S::web", "b"); s.count(": stop ") > 0 {
		t.Error("a reload without a change has stopped a resource")
	}
}

func TestKilledDaemonFindsARenamedLine(t *testing.T) {
	s := newScene(t, "off", perGroup, "a 10.0.0.1 S::db")
	s.steady = map[string]bool{"S::db": true}
	s.a.kill()
	s.a.disk.resources = "a 10.0.0.9 S::db"
	s.a.boot()
	s.runs(5, "10.0.0.1", "")
	s.runs(0, "10.0.0.9", "a")
}

func TestFailedAdditionIsShownAndRetried(t *testing.T) {
	s := newScene(t, "off", perGroup, "a S::db")
	s.a.broken, s.steady = "S::new", map[string]bool{"S::db": true}
	s.edit("a S::db S::new", s.a, s.b)
	s.says(health.Critical, "is incomplete on a: start of S::new")
	if got := s.b.core.View().Groups[0].Absent; !slices.Equal(got, []string{"S::new"}) {
		t.Errorf("the standby shows %v as absent", got)
	}
	s.a.broken = ""
	s.runs(35, "S::new", "a")
	s.says(health.OK, "")
}

func TestSurvivorTriesDespiteAnOldFailure(t *testing.T) {
	s := newScene(t, "off", perGroup, "a S::db")
	s.b.broken = "S::db"
	s.a.step(cluster.Standby{Class: model.HoldAll})
	s.runs(5, "S::db", "a")
	if unfit := s.a.core.View().Groups[0].Unfit; len(unfit) != 1 || unfit[0].Node != "b" {
		t.Errorf("unfit are %v, want b", unfit)
	}
	s.a.powerOff()
	if s.runs(120, "S::db", ""); s.count("b: start S::db") != 4 {
		t.Errorf("b has tried %d times, want one switchover and three attempts with back-off", s.count("b: start S::db"))
	}
	s.b.broken = ""
	s.b.step(cluster.Cleanup{})
	s.runs(2, "S::db", "b")
}

func TestReloadForgetsNothing(t *testing.T) {
	for _, ext := range []string{monitored, perGroup + monitored} {
		s := newScene(t, "off", ext, "a 10.0.0.1 S::db|a S::web")
		s.a.step(cluster.ByHand{Kind: model.Release, Groups: []int{0}})
		s.fenced = true
		s.edit("a 10.0.0.9 S::db|a S::web", s.a, s.b)
		s.runs(15, "S::db", "")
		s.says(health.Critical, "stopped by hand on a")
		s.b.powerOff()
		s.wait(10 * time.Second)
		s.a.step(cluster.ByHand{Kind: model.Release, Groups: []int{0}})
		fenced := s.count("b: power off")
		s.edit(s.a.disk.resources, s.a)
		delete(s.a.active, "S::web")
		s.runs(6, "S::web", "a")
		if s.runs(40, "S::db", ""); s.count("b: power off") != fenced {
			t.Error("the reload has fenced a peer that was known to be down")
		}
	}
}

func TestNodeWithAnOldSecretWaits(t *testing.T) {
	s := newScene(t, "off", perGroup, "a S::db")
	s.b.powerOff()
	s.wait(10 * time.Second)
	s.b.disk.keys, s.fenced = "auth 1|1 sha1 old", true
	s.b.boot()
	s.runs(90, "S::db", "a")
	s.a.powerOff()
	s.runs(10, "S::db", "b")
}

func TestSlowGroupHoldsUpNoOther(t *testing.T) {
	s := newScene(t, "off", perGroup+monitored, "a S::db|a S::web")
	s.slow["stop S::db"], s.slow["start S::db"] = time.Minute, time.Minute
	s.a.step(cluster.Standby{Class: model.HoldAll})
	s.runs(1, "S::web", "b")
	s.runs(65, "S::db", "b")
	delete(s.b.active, "S::web")
	s.runs(6, "S::web", "b")
	s.b.step(cluster.Stop{})
	s.runs(1, "S::web", "a")
}

func manyLines(count int) string {
	var lines []string
	for i := range count {
		lines = append(lines, fmt.Sprintf("a S::service-number-%d", i))
	}
	return strings.Join(lines, "|")
}

func TestTwoHundredGroupsFailOverBesideASlowOne(t *testing.T) {
	s := newScene(t, "off", perGroup+monitored, manyLines(200))
	s.slow["start S::service-number-0"] = time.Minute
	s.a.powerOff()
	if s.wait(7 * time.Second); len(s.b.active) != 200 {
		t.Errorf("%d groups have begun 1 s after deadtime", len(s.b.active))
	}
}

func TestSwitchoverNeedsNoLargePackets(t *testing.T) {
	s := newScene(t, "off", perGroup, manyLines(40))
	s.mtu = 900
	s.a.step(cluster.Standby{Class: model.HoldAll})
	s.runs(8, "S::service-number-39", "b")
}

func TestFailbackWaitsForAFitNode(t *testing.T) {
	for _, ext := range []string{"", perGroup} {
		s := newScene(t, "on", ext+"|announce 10.0.0.1 /bin/true", "a 10.0.0.1")
		s.a.powerOff()
		s.runs(10, "10.0.0.1", "b")
		s.tamper = func(c *model.Config) { c.ReadsAnnouncements = true }
		s.a.boot()
		s.runs(15, "10.0.0.1", "b")
		s.a.step(cluster.HostTroubles{List: []problem.Trouble{{Kind: "announce_unreadable", Subject: "10.0.0.1", Text: "the token has expired"}}})
		s.a.step(cluster.AnnouncementsRead{})
		s.runs(15, "10.0.0.1", "b")
		s.a.step(cluster.HostTroubles{})
		s.runs(5, "10.0.0.1", "a")
	}
}

// BenchmarkChecks reports the time for one check of a healthy service, with its share of the heartbeats.
func BenchmarkChecks(b *testing.B) {
	for _, count := range []int{50, 200, 800} {
		b.Run(strconv.Itoa(count), func(b *testing.B) {
			w := newWorld(1, 2, "off", perGroup+monitored, manyLines(count))
			w.nodes[0].boot()
			w.nodes[1].boot()
			w.wait(15 * time.Second)
			for b.Loop() {
				w.wait(time.Second)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(w.nodes[0].active)), "ns/check")
		})
	}
}

func TestThreeNodesKeepAndFailOverAHalfEditedGroup(t *testing.T) {
	w := newWorld(1, 3, "on", "", "a 10.0.0.1 S::db")
	s, c := scene{w, t, w.nodes[0], w.nodes[1]}, w.nodes[2]
	for _, n := range w.nodes {
		n.boot()
	}
	s.runs(15, "S::db", "a")
	s.a.step(cluster.Standby{Class: model.HoldAll})
	s.edit(s.a.disk.resources, s.a)
	s.runs(5, "S::db", "b")
	s.edit("a 10.0.0.9 S::db", s.b, c)
	s.runs(15, "S::db", "b")
	s.b.powerOff()
	s.runs(10, "S::db", "c")
}

func TestHangingAdditionIsNamed(t *testing.T) {
	s := newScene(t, "off", perGroup, "a S::db")
	s.slow["start S::new"] = time.Hour
	s.edit("a S::db S::new", s.a, s.b)
	s.says(health.Busy, "getting its new resources")
	s.wait(30 * time.Second)
	s.says(health.Warning, "the start of S::new has not finished on a")
	s.edit("a S::db", s.a)
	s.says(health.Warning, "the reload of a waits for the scripts of S::db")
}

// The peer finds the group after a kill, gives way, and withdraws its claim before its scripts have ended.
func TestWithheldStartWaitsForThePeersStop(t *testing.T) {
	s := newScene(t, "off", "", "b S::db|b S::web")
	s.slow["stop S::web"] = 5 * time.Second
	for _, n := range s.nodes {
		n.disk.resources = "b S::db|a S::web"
		n.kill()
		n.boot()
		s.runs(3, "S::web", "b")
	}
	s.runs(10, "S::web", "a")
}

func TestWithheldResourceWaitsForTheFencing(t *testing.T) {
	s := newScene(t, "off", "", "a S::db|b S::web")
	s.fenced, s.b.disk.resources = true, "b S::web S::db"
	s.b.powerOff()
	s.b.boot()
	s.runs(15, "S::web", "b")
	s.a.kill()
	s.runs(15, "S::db", "b")
}

func TestPeerThatStillStopsARemovedLineIsFenced(t *testing.T) {
	s := newScene(t, "off", "", "a S::db|b S::web")
	s.fenced, s.slow["stop S::web"] = true, time.Minute
	s.edit("a S::db S::web", s.a, s.b)
	s.b.kill()
	s.runs(15, "S::web", "a")
}

func TestReloadRightAfterAKillStillCompletesTheGroup(t *testing.T) {
	s := newScene(t, "off", "", "a S::db S::web")
	s.a.kill()
	delete(s.a.active, "S::web")
	s.a.boot()
	held := reload.Save(s.a.model.Lines, model.Saved{Held: model.HoldLocal, Groups: []string{"S::db"}, Found: true}, nil)
	s.a.kill()
	s.a.start(&held)
	s.runs(15, "S::web", "a")
}
