package backup

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
)

// pair has the active node a and the standby b. Reports take one second.
type pair struct {
	*testing.T
	now      time.Time
	trackers [2]*Tracker
	views    [2]cluster.View
	silent   [2]bool // The node is down, or has no backup line.
	failure  [2]string
	hangs    bool
}

func newPair(t *testing.T) *pair {
	t.Helper()
	p := &pair{T: t, now: time.Unix(1800000000, 0)}
	groups := []cluster.GroupView{{Owner: "a", State: "running"}}
	for i, name := range []string{"a", "b"} {
		p.views[i] = cluster.View{Node: name, Groups: groups, Nodes: []cluster.NodeView{{Name: "a", Status: "active"}, {Name: "b", Status: "active"}},
			Mirrors: []model.MirrorView{{Name: "r0/0", Connection: "Connected", Disk: "UpToDate"}, {Name: "r0/1", Connection: "VerifyS", Disk: "UpToDate"}, {Name: "r1"}}}
		p.restart(i, Record{})
	}
	return p
}

func (p *pair) restart(i int, r Record) {
	p.trackers[i] = &Tracker{Backup: config.Backup{BackupLine: config.BackupLine{Every: time.Hour}, Mirror: "r0"}, Record: r, Node: p.views[i].Node}
}

// expect lets minutes pass. It compares the nodes that have started a backup, followed by the problems at the end.
func (p *pair) expect(minutes int, want string) {
	p.Helper()
	var got, problems []string
	for range minutes * 60 {
		p.now, problems = p.now.Add(time.Second), nil
		for i := range p.trackers {
			if p.views[1-i].Nodes[i].BackupReport = ""; !p.silent[i] {
				p.views[1-i].Nodes[i].BackupReport = Report(p.trackers[i : i+1])
			}
		}
		for i, t := range p.trackers {
			if p.silent[i] {
				continue
			}
			if t.running() && !p.hangs {
				t.End(p.now, p.failure[i])
			}
			if t.Observe(p.now, &p.views[i]); t.Due(p.now) {
				t.Begin(p.now)
				got = append(got, t.Node)
			}
			for _, trouble := range t.Troubles(p.now) {
				problems = append(problems, trouble.Kind)
			}
		}
	}
	if got := strings.Join(append(got, problems...), " "); got != want {
		p.Fatalf("got %q, want %q", got, want)
	}
}

func TestWhichNodeRunsTheBackup(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*pair)
		want   string
	}{
		"healthy":      {func(*pair) {}, "b b b"},
		"disconnected": {func(p *pair) { p.views[1].Mirrors[0].Connection = "WFConnection" }, "a a a"},
		"sync target":  {func(p *pair) { p.views[1].Mirrors[1].Disk = "Inconsistent" }, "a a a"},
		"no mirror":    {func(p *pair) { p.views[1].Mirrors = nil }, "a a a"},
		"maintenance":  {func(p *pair) { p.views[1].Maintenance = true }, "a a a"},
		"old standby":  {func(p *pair) { p.silent[1] = true }, "a a a"},
		"owner dead":   {func(p *pair) { p.silent[0], p.views[1].Nodes[0].Status = true, "dead" }, "backup_overdue"},
		"group failed": {func(p *pair) { p.views[0].Groups[0].State = "failed" }, "backup_overdue"},
		"hb stop":      {func(p *pair) { p.views[0].Groups[0] = cluster.GroupView{State: "stopped", Disabled: true} }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			c.change(p)
			p.expect(122, c.want)
		})
	}
}

func TestScheduleSurvivesAFailoverAndAReplacedNode(t *testing.T) {
	p := newPair(t)
	p.expect(20, "b")
	p.silent[1] = true
	p.restart(0, p.trackers[0].Record)
	p.expect(40, "")
	p.expect(1, "a")
	p.silent[1] = false
	p.restart(1, Record{})
	p.expect(59, "")
	p.expect(1, "b")
}

func TestHungBackupIsOverdueAndNotDoubled(t *testing.T) {
	p := newPair(t)
	p.hangs = true
	p.expect(1, "b")
	p.views[0].Groups[0].Owner = "b"
	p.restart(0, p.trackers[0].Record)
	p.expect(121, "backup_overdue")
	p.hangs, p.silent[1], p.views[0].Groups[0].Owner = false, true, "a"
	p.expect(1, "a")
}

func TestSlowBackupsHaveAPauseBetweenThem(t *testing.T) {
	p := newPair(t)
	p.hangs = true
	p.expect(61, "b")
	b := p.trackers[1]
	b.End(p.now, "")
	if b.Observe(p.now, &p.views[1]); b.Due(p.now) || b.Refusal() != nil {
		t.Error("an operator cannot start a backup")
	}
	p.expect(1, "b")
}

func TestNodesTakeTurnsAfterAFailure(t *testing.T) {
	p := newPair(t)
	p.failure = [2]string{"no repository", "disk full"}
	p.expect(15, "b a b a backup_failed backup_failed")
	p.failure[0] = ""
	p.expect(60, "b a")
	p.expect(60, "b a")
	p.failure[1] = ""
	p.expect(60, "b")
	p.failure[1] = "disk full"
	p.trackers[1].Begin(p.now) // as by "hb backup"
	p.expect(30, "a")
}

func TestFailureStaysOnOneNode(t *testing.T) {
	p := newPair(t)
	p.failure[1] = Canceled
	p.expect(15, "b b backup_failed")
	p = newPair(t)
	p.failure[1], p.views[0].Maintenance = "disk full", true
	p.expect(15, "b b backup_failed")
}

func (p *pair) correct(i int) {
	b := &p.views[i].Mirrors[1].BadBlocks
	b.Corrected, b.LastRepair = b.Corrected+1, p.now
}

func TestBackupIsRepeatedAfterItsDiskWasCorrected(t *testing.T) {
	p := newPair(t)
	p.expect(1, "b")
	p.correct(0)
	p.expect(1, "")
	p.correct(1)
	p.hangs = true
	p.expect(1, "b backup_suspect")
	p.correct(1) // during the repetition
	p.hangs = false
	p.expect(9, "backup_suspect")
	if text := p.trackers[0].View().Describe(p.now); strings.Contains(text, "good") {
		t.Errorf("the status says %q", text)
	}
	p.expect(2, "b")
	p.views[1].Mirrors[1].BadBlocks.LastRepair = p.now // of an unreadable block
	p.restart(1, p.trackers[1].Record)
	p.expect(20, "")
	p.views[0].Groups[0].Owner = "b"
	p.correct(1)
	p.expect(20, "a")
}

// The operator may discard this node's copy of the blocks, which counts as no correction.
func TestBackupIsSuspectOnceTheDisksDiffer(t *testing.T) {
	p := newPair(t)
	p.expect(1, "b")
	p.views[1].Mirrors[1].Undecided, p.hangs = 4, true
	p.expect(1, "b backup_suspect")
}

func TestClockThatWasAheadSuppressesNothing(t *testing.T) {
	p := newPair(t)
	p.expect(1, "b")
	p.now = p.now.AddDate(-1, 0, 0)
	for i, tracker := range p.trackers {
		p.restart(i, tracker.Record)
	}
	p.hangs = true
	p.expect(122, "b backup_overdue")
}

func FuzzReport(f *testing.F) {
	f.Add(`"r1" 0 false 0 0 ""|"r0" 2 true 1700000000000 5 "b" true true more`)
	f.Fuzz(func(t *testing.T, text string) {
		p := newPair(t)
		p.views[0].Nodes[1].BackupReport = cluster.BackupReport(text)
		p.trackers[0].Observe(p.now, &p.views[0])
		if v := p.trackers[0].View(); v.LastGood.After(p.now.Add(slack)) || v.Node == "" {
			t.Errorf("got %+v", v)
		}
	})
}
