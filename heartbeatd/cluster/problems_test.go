package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
)

func kindsOf(list []Trouble) string {
	var kinds []string
	for _, t := range list {
		if t.Critical {
			t.Kind += "!"
		}
		kinds = append(kinds, t.Kind)
	}
	return strings.Join(kinds, " ")
}

func TestMirrorProblemsReachBothNodes(t *testing.T) {
	for _, c := range []struct {
		mirror MirrorView
		want   string
	}{
		{MirrorView{Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate"}, ""},
		{MirrorView{Connection: "WFConnection", Disk: "UpToDate", PeerDisk: "DUnknown", Suspended: SuspendedFencing}, "mirror_io_suspended! mirror_replication_lost"},
		{MirrorView{Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate", Suspended: SuspendedStalled}, "mirror_io_suspended!"},
		{MirrorView{Problem: "drbdd does not run", Suspended: SuspendedNoDaemon}, "mirror_io_suspended! mirror_unknown"},
		{MirrorView{Connection: "Connected", Disk: "UpToDate", PeerDisk: "Diskless"}, "mirror_disk_failed"},
		{MirrorView{Connection: "WFConnection", Disk: "Diskless", PeerDisk: "DUnknown"}, "mirror_no_data! mirror_disk_failed"},
		{MirrorView{Connection: "StandAlone", Disk: "UpToDate", PeerDisk: "DUnknown", SplitBrain: true}, "mirror_replication_lost mirror_split_brain!"},
		{MirrorView{Connection: "PausedSyncS", Disk: "UpToDate", PeerDisk: "Inconsistent"}, "mirror_resync"},
		{MirrorView{Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate", OutOfSync: 8}, "mirror_verify_differences"},
	} {
		w := newTwin(t, func(_ int, c *Config) { c.Groups = c.Groups[:1] })
		w.pass(30 * time.Second)
		c.mirror.Group, c.mirror.Name = w.nodes[0].cfg.Groups[0].Key, "r0"
		w.step(0, Mirrors{List: []MirrorView{c.mirror}})
		w.pass(5 * time.Second)
		for i, n := range w.nodes {
			if got := kindsOf(n.View().Troubles); got != c.want {
				t.Errorf("%+v: node%d reports %q, want %q", c.mirror, i+1, got, c.want)
			}
		}
	}
}

func TestStandbyWithoutDrbddIsNoOutage(t *testing.T) {
	w := newTwin(t, func(_ int, c *Config) { c.Groups = c.Groups[:1] })
	w.pass(30 * time.Second)
	w.step(1, Mirrors{List: []MirrorView{{Group: w.nodes[0].cfg.Groups[0].Key, Name: "r0", Problem: "drbdd does not run", Suspended: SuspendedNoDaemon}}})
	if got := w.nodes[1].View().Troubles; slices.ContainsFunc(got, func(t Trouble) bool { return t.Critical }) {
		t.Errorf("the standby reports %+v", got)
	}
}

func TestCriticalProblemSurvivesTheLimitOfAMessage(t *testing.T) {
	w := newTwin(t, nil)
	w.pass(30 * time.Second)
	var list []Trouble
	for i := range 20 {
		list = append(list, Trouble{Kind: "x", Subject: fmt.Sprint("a:b|", i), Text: "text", Critical: i == 19})
	}
	w.step(0, HostTroubles{Source: "test", List: list})
	w.pass(5 * time.Second)
	got := w.nodes[1].View().Troubles
	if kindsOf(got) != "x! x x x x x x more_problems" || got[0].Subject != "a:b 19" || !strings.Contains(got[7].Text, "13 more") {
		t.Errorf("the peer reports %+v", got)
	}
}

func TestBothNodesKnowWhetherACheckHasPassed(t *testing.T) {
	w := newTwin(t, func(_ int, c *Config) {
		c.Groups[0].Resources = []string{"db"}
		c.Monitors = []Monitor{{Rule: monitor.Rule{Interval: time.Second, Timeout: time.Hour, Grace: time.Hour, Fall: 3, Within: time.Hour}}}
	})
	expect := func(want CheckResult) {
		t.Helper()
		for i, n := range w.nodes {
			if g := n.View().Groups; g[0].Check != want || g[1].Check != CheckNone {
				t.Errorf("node%d has the results %q and %q, want %q and none", i+1, g[0].Check, g[1].Check, want)
			}
		}
	}
	answer := func(a monitor.Answer) {
		w.step(0, Answered{ID: w.nodes[0].services.askID, Answer: a})
		w.pass(3 * time.Second)
	}
	w.pass(30 * time.Second)
	expect(CheckPending)
	answer(monitor.Good)
	expect(CheckPassed)
	answer(monitor.Bad)
	expect(CheckRetrying)
}

func TestViewNamesASecondOwner(t *testing.T) {
	w := newTwin(t, nil)
	w.pass(30 * time.Second)
	if got := w.nodes[0].View().Groups[0].AlsoOn; got != nil {
		t.Fatalf("a healthy cluster has the second owner %v", got)
	}
	w.nodes[1].here[0].state = GroupRunning
	w.pass(3 * time.Second)
	if g := w.nodes[0].View().Groups[0]; g.Owner != "node1" || !slices.Equal(g.AlsoOn, []string{"node2"}) {
		t.Errorf("got %+v", g)
	}
}

func FuzzReadKinds(f *testing.F) {
	f.Add("~a|!b", "x:1|mirror_resync:r0/1")
	f.Add("~a", "\x1b[2J:\n")
	f.Fuzz(func(t *testing.T, ails, kinds string) {
		list := readTroubles(ails)
		readKinds(kinds, list)
		for _, trouble := range list {
			if trouble.Kind != "" && !validKind(trouble.Kind) || strings.ContainsAny(trouble.Subject, "|\n") {
				t.Errorf("got %+v", trouble)
			}
		}
	})
}

func TestAFailedServiceStaysFailedAfterAReload(t *testing.T) {
	w := newParty(t, 2, func(c *Config) {
		c.Groups = c.Groups[:1]
		c.Groups[0].Resources = []string{"Rsc::a"}
		rule := monitor.Rule{Interval: time.Second, Timeout: time.Hour, Fall: 1, Within: time.Hour, Action: monitor.Alert}
		c.Monitors = []Monitor{{Rule: rule}, {Rule: rule}}
	})
	answer := func(i int, a monitor.Answer) {
		w.step(0, Answered{Monitor: i, ID: w.nodes[0].services.list[i].ask, Answer: a, Reason: "403"})
		w.pass(2 * time.Second)
	}
	answer(1, monitor.Bad)
	saved := w.nodes[0].policy.saved()
	saved.Groups, saved.Services = []string{w.cfg.Groups[0].Key}, w.nodes[0].savedServices()
	w.boot(0, saved)
	w.pass(5 * time.Second)
	answer(0, monitor.Good)
	if got := kindsOf(w.nodes[1].View().Troubles); got != "service_failed!" {
		t.Errorf("after the reload the peer reports %q", got)
	}
	answer(1, monitor.Good)
	if got := kindsOf(w.nodes[1].View().Troubles); got != "" {
		t.Errorf("after a good check the peer reports %q", got)
	}
}
