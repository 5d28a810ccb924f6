package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/notify"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/monitor"
	"example.org/classicha.git/heartbeatd/quorum"
)

// party is a cluster of any size on two links whose packets arrive at once.
type party struct {
	t     *testing.T
	cfg   Config
	now   time.Time
	nodes []*Node // nil: it is off
	boots uint64
	cut   func(link string, from, to int) bool
	told  []string // "node1: moved 10.0.0.1"
	logs  []string

	baton  quorum.Baton // at a witness that always answers
	asks   []quorum.Asker
	resets int

	witnessRun  string // changes when the witness restarts
	witnessDisk string
	noWitness   [3]bool // the node does not reach it
	disks       [3]partyDisk
	emergencies int
}

// partyDisk is the hb_quorum of a node.
type partyDisk struct {
	mind         quorum.Mind
	unwritten    *Unwritten
	fails, hangs bool
}

func newParty(t *testing.T, nodes int, change func(c *Config)) *party {
	names := []string{"node1", "node2", "node3"}[:nodes]
	w := &party{t: t, now: t0, cfg: testConfig(names...), nodes: make([]*Node, nodes), asks: make([]quorum.Asker, nodes), cut: func(string, int, int) bool { return false }}
	w.cfg.Links, w.cfg.Alerts = []string{"eth0", "eth1"}, true
	if change != nil {
		change(&w.cfg)
	}
	for i := range w.nodes {
		w.boot(i, Saved{})
	}
	w.pass(30 * time.Second)
	return w
}

func (w *party) boot(i int, s Saved) {
	c := w.cfg
	c.Node = c.Nodes[i]
	c.UUID[0] = byte(i + 1)
	w.boots++
	c.Generation += w.boots
	if s.Confirmed.IsZero() { // not a restart in place
		w.disks[i].unwritten = nil
	}
	c.Quorum.Mind, c.Quorum.Unwritten = w.disks[i].mind, w.disks[i].unwritten
	w.nodes[i] = New(c, w.boots, s)
	w.asks[i] = quorum.Asker{Node: c.Node, Run: c.Generation}
}

func (w *party) step(i int, ev Event) {
	if w.nodes[i] == nil {
		return
	}
	for _, a := range slices.Clone(w.nodes[i].Step(w.now, ev)) {
		switch a := a.(type) {
		case Send:
			for _, link := range w.cfg.Links {
				for to := range w.nodes {
					if to != i && !w.cut(link, i, to) {
						w.step(to, Packet{Link: link, Frame: a.Datagram})
					}
				}
			}
		case Alert:
			about := []string{string(a.Event)}
			for _, s := range []string{a.Group, a.Resource, a.From, a.To} {
				if s != "" {
					about = append(about, s)
				}
			}
			if a.Group == "" {
				about = append(about, a.Node)
			}
			w.told = append(w.told, fmt.Sprintf("%s: %s", w.cfg.Nodes[i], strings.Join(about, " ")))
			if a.Reason == "" {
				w.t.Errorf("an alert without a sentence: %+v", a)
			}
		case Log:
			w.logs = append(w.logs, w.cfg.Nodes[i]+": "+a.Text)
		case Run:
			w.step(i, JobDone{Job: a.Job})
		case Exit:
			w.nodes[i] = nil
		case Fence:
			if w.resets++; w.resets < 20 { // else it would never end
				w.step(i, FenceDone{Node: a.Node, ID: a.ID, OK: true})
			}
		case Emergency:
			w.emergencies++
		case NoteUnwritten:
			w.disks[i].unwritten = a.State
		case KeepMind:
			if d := &w.disks[i]; !d.hangs {
				if !d.fails {
					d.mind = a.Mind
				}
				w.step(i, MindKept{ID: a.ID, OK: !d.fails})
			}
		case AskWitness:
			if w.noWitness[i] {
				continue
			}
			w.asks[i].Word = a.Word
			said := w.baton.Handle(w.asks[i].Ask(a.ID, a.Do), "run"+w.witnessRun)
			id, again := w.asks[i].Hear(said)
			if again != nil {
				said = w.baton.Handle(*again, "run"+w.witnessRun)
				id, _ = w.asks[i].Hear(said)
			}
			w.step(i, WitnessSaid{ID: id, Holder: said.Holder, Waiting: said.Waiting, Disk: w.witnessDisk})
		}
	}
}

func (w *party) pass(d time.Duration) {
	for end := w.now.Add(d); w.now.Before(end); w.now = w.now.Add(100 * time.Millisecond) {
		for i := range w.nodes {
			w.step(i, Tick{})
		}
	}
}

// expect compares what people were told since the last time, whatever its order.
func (w *party) expect(what string, want ...string) {
	w.t.Helper()
	slices.Sort(w.told)
	slices.Sort(want)
	if !slices.Equal(w.told, want) {
		w.t.Errorf("%s: told\n  %s\nwant\n  %s", what, strings.Join(w.told, "\n  "), strings.Join(want, "\n  "))
	}
	w.told = nil
}

// Who is left tells of a death, and who takes a group tells that.
func TestAlertsOfTwoNodes(t *testing.T) {
	w := newParty(t, 2, func(c *Config) { c.AutoFailback = FailbackOn })
	a, b := w.cfg.Groups[0].Key, w.cfg.Groups[1].Key
	w.expect("a start")
	w.nodes[0] = nil
	w.pass(time.Minute)
	w.expect("node1 dies", "node2: node_dead node1", "node2: moved "+a+" node1 node2")
	w.boot(0, Saved{})
	w.pass(time.Minute)
	w.expect("it is back", "node2: node_back node1", "node1: moved "+a+" node2 node1")
	w.step(1, Stop{})
	w.pass(time.Minute)
	w.expect("node2 is stopped", "node1: node_dead node2", "node1: moved "+b+" node2 node1")
	w.nodes[0] = nil
	w.pass(time.Minute)
	w.boot(1, Saved{})
	w.pass(time.Minute)
	w.expect("it is alone", "node2: node_dead node1")
}

// A cut has two sides, and each tells what it sees; of its end one tells.
func TestAlertsOfASplit(t *testing.T) {
	for _, oneWay := range []bool{false, true} {
		w := newParty(t, 2, func(c *Config) { c.AutoFailback = FailbackOff })
		a, b := w.cfg.Groups[0].Key, w.cfg.Groups[1].Key
		w.told = nil
		w.cut = func(_ string, from, _ int) bool { return from == 0 || !oneWay }
		w.pass(time.Minute)
		want, then := []string{"node2: node_dead node1", "node2: moved " + a + " node1 node2"}, []string{"node2: moved " + a + " node2 node1"} // both have it
		if !oneWay {
			want = append(want, "node1: node_dead node2", "node1: moved "+b+" node2 node1")
		}
		w.expect("a cut", want...)
		w.cut = func(string, int, int) bool { return false }
		w.pass(time.Minute)
		if oneWay { // node1 has not noticed
			w.expect("its end", append(then, "node2: split node1")...)
		} else {
			w.expect("its end", append(then, "node1: split node2", "node1: moved "+b+" node1 node2")...)
		}
	}
}

// After a partition both nodes run a group. The one that told people so last dies before it has given it up.
func TestAlertsOfAGroupThatStays(t *testing.T) {
	w := newParty(t, 2, func(c *Config) { c.AutoFailback = FailbackOff })
	a, b := w.cfg.Groups[0].Key, w.cfg.Groups[1].Key
	n := w.nodes[1]
	w.told = nil
	n.toldElsewhere(n.peers[0], message.New("t", typeTold, "hbd_event", "moved "+b+" node1", "seq", hex(w.nodes[0].transport.LastSent()+1)))
	w.pass(time.Second)
	w.expect("both run it")
	w.nodes[0] = nil
	w.pass(time.Minute)
	w.expect("node1 dies", "node2: node_dead node1", "node2: moved "+a+" node1 node2", "node2: moved "+b+" node1 node2")
}

// With three nodes the first that is left tells, and the next one if that dies, too.
func TestAlertsOfThreeNodes(t *testing.T) {
	w := newParty(t, 3, func(c *Config) { c.Groups = nil })
	w.expect("a start")
	w.nodes[2] = nil
	w.pass(time.Minute)
	w.expect("node3 dies", "node1: node_dead node3")
	w.boot(2, Saved{})
	w.pass(time.Minute)
	w.expect("it is back", "node1: node_back node3")
	w.nodes[2] = nil
	w.pass(w.cfg.Deadtime / 2)
	w.nodes[0] = nil
	w.pass(time.Minute)
	w.expect("both die", "node2: node_dead node1", "node2: node_dead node3")
	w.boot(0, Saved{}) // it does not know that people know of node3
	w.pass(2 * time.Minute)
	w.expect("node1 is back", "node2: node_back node1")
	w.boot(2, Saved{})
	w.pass(time.Minute)
	w.expect("and node3", "node1: node_back node3")
	w.cfg.Alerts = false
	w.boot(0, Saved{}) // its haext.cf has nobody to tell
	w.pass(time.Minute)
	w.told = nil
	w.nodes[2] = nil
	w.pass(time.Minute)
	w.expect("node3 dies", "node1: node_dead node3", "node2: node_dead node3")
}

// The end of one partition is told although that of another one was told just before.
func TestAlertsOfTwoSplits(t *testing.T) {
	w := newParty(t, 3, func(c *Config) { c.Groups = nil })
	deaf := func(who, to int) { // for a moment
		w.cut = func(_ string, from, at int) bool { return from == to && at == who }
		w.pass(w.cfg.Deadtime + 2*time.Second)
		w.cut = func(string, int, int) bool { return false }
		w.pass(notify.Turn + 2*time.Second)
	}
	deaf(0, 2)
	w.expect("node1 does not hear node3", "node1: node_dead node3", "node1: split node3")
	deaf(1, 0)
	w.expect("node2 does not hear node1", "node2: node_dead node1", "node2: split node1")
}

// Each side loses the other, one after the other. That the first loss was over is told while the second lasts: that word
// comes late, and does not tell the end of the second.
func TestAlertsOfSplitsThatOverlap(t *testing.T) {
	w := newParty(t, 2, nil)
	w.told = nil
	w.cut = func(_ string, from, _ int) bool { return from == 1 }
	w.pass(w.cfg.Deadtime - time.Second)
	w.cut = func(string, int, int) bool { return true }
	w.pass(1500 * time.Millisecond)
	w.cut = func(_ string, from, _ int) bool { return from == 0 }
	w.pass(w.cfg.Deadtime)
	w.cut = func(string, int, int) bool { return false }
	w.pass(time.Minute)
	var splits []string
	for _, told := range w.told {
		if strings.Contains(told, "split") {
			splits = append(splits, told)
		}
	}
	if want := []string{"node1: split node2", "node2: split node1"}; !slices.Equal(splits, want) {
		t.Errorf("told %q, want %q of\n%s", splits, want, strings.Join(w.told, "\n"))
	}
}

// Another node told people that node1 was dead, and that it is back. When it dies again within a minute, that is told, too.
func TestAlertsOfTwoDeaths(t *testing.T) {
	w := newParty(t, 3, func(c *Config) { c.Groups = nil })
	n := w.nodes[1]
	for _, word := range []string{"node_dead node1", "node_back node1"} {
		n.toldElsewhere(n.peers[2], message.New("t", typeTold, "hbd_event", word))
	}
	w.told = nil
	w.nodes[0] = nil
	w.pass(w.cfg.Deadtime + 2*time.Second)
	w.expect("it dies again", "node2: node_dead node1")
}

// What restarts in place tells no death again.
func TestAlertsAfterAReload(t *testing.T) {
	w := newParty(t, 2, nil)
	w.nodes[0] = nil
	w.pass(time.Minute)
	w.told = nil
	saved := w.nodes[1].policy.saved()
	saved.Dead = w.nodes[1].deadNodes()
	w.boot(1, saved)
	w.pass(time.Minute)
	w.expect("a reload")
	w.boot(0, Saved{})
	w.pass(time.Minute)
	if !slices.Contains(w.told, "node2: node_back node1") {
		t.Errorf("%q", w.told)
	}
}

// A failure is told once, and so is its end.
func TestAlertsOfAService(t *testing.T) {
	w := newParty(t, 2, func(c *Config) {
		c.Groups, c.AutoFailback = c.Groups[:1], FailbackOff
		c.Groups[0].Resources = []string{"Rsc::a"}
		c.Monitors = []Monitor{{Rule: monitor.Rule{Interval: time.Second, Timeout: time.Second, Fall: 1, Restarts: 1, Within: time.Hour}}}
	})
	key := w.cfg.Groups[0].Key
	answer := func(i int, a monitor.Answer) {
		w.step(i, Answered{ID: w.nodes[i].services.list[0].ask, Answer: a, Reason: "stopped"})
		w.pass(2 * time.Second)
	}
	answer(0, monitor.Good)
	w.expect("all is well")
	answer(0, monitor.Bad)
	w.expect("it fails", "node1: failed "+key+" Rsc::a")
	answer(0, monitor.Good)
	w.expect("it was started again", "node1: well "+key+" Rsc::a")
	answer(0, monitor.Bad)
	w.pass(time.Minute)
	w.expect("it fails again", "node1: failed "+key+" Rsc::a", "node2: moved "+key+" node1 node2")
}

// A group left node1 since its service failed there. When it comes home, that is no failure once more.
func TestAlertsOfAServiceThatComesBack(t *testing.T) {
	w := newParty(t, 2, func(c *Config) {
		c.Groups, c.AutoFailback = c.Groups[:1], FailbackOff
		c.Groups[0].Resources = []string{"Rsc::a"}
		c.Monitors = []Monitor{{Rule: monitor.Rule{Interval: time.Second, Timeout: time.Second, Fall: 1, Within: time.Hour}}}
	})
	a, service := w.cfg.Groups[0].Key, "Rsc::a"
	w.told = nil
	w.step(0, Answered{ID: w.nodes[0].services.list[0].ask, Answer: monitor.Bad, Reason: "stopped"})
	w.pass(time.Minute)
	w.expect("it fails", "node1: failed "+a+" "+service, "node2: moved "+a+" node1 node2")
	w.step(0, Cleanup{})
	w.step(0, FromScript{Frame: []byte(">>>\nt=hb_takeover\nrsc_hold=local\n<<<\n")})
	w.pass(time.Minute)
	w.expect("it comes home", "node1: moved "+a+" node2 node1")
}

// A link that goes down again and again is FAULTY: one alert, one line in the log, and nothing else.
func TestFaultyLink(t *testing.T) {
	w := newParty(t, 2, func(c *Config) { c.AutoFailback = FailbackOff })
	flap := func(times int) {
		for range times {
			w.cut = func(link string, _, _ int) bool { return link == "eth1" }
			w.pass(20 * time.Second)
			w.cut = func(string, int, int) bool { return false }
			w.pass(20 * time.Second)
		}
	}
	links := func(i int) LinkView { return w.nodes[i].View().Nodes[1-i].Links[1] }
	flap(2)
	w.expect("down twice")
	if links(0).Faulty {
		t.Error("two times are enough")
	}
	flap(1)
	w.expect("down three times", "node1: link_faulty eth1 node2")
	w.logs = nil
	flap(4)
	w.expect("down more often")
	if len(w.logs) > 0 {
		t.Errorf("the log has\n%s", strings.Join(w.logs, "\n"))
	}
	for i := range w.nodes {
		if l := links(i); !l.Faulty || l.Downs != 7 || l.Status != "up" || l.Lost == 0 || l.Lost >= l.Packets {
			t.Errorf("%+v", l)
		}
		if l := w.nodes[i].View().Nodes[1-i].Links[0]; l.Faulty || l.Lost > 0 {
			t.Errorf("the other link: %+v", l)
		}
	}
	w.pass(faultyTime)
	w.expect("ten quiet minutes", "node1: link_well eth1 node2")
	flap(3)
	w.told = nil
	w.step(1, ResetLinks{ID: 1, Link: "eth1"})
	w.pass(time.Second)
	w.expect("hb_link reset", "node1: link_well eth1 node2")
	for i := range w.nodes {
		if l := links(i); l.Faulty || l.Lost > 0 || l.Downs > 0 {
			t.Errorf("after hb_link reset: %+v", l)
		}
	}
}

// A node that dies again and again does not make its links FAULTY.
func TestDeadNodeHasNoFaultyLinks(t *testing.T) {
	w := newParty(t, 2, nil)
	for range 4 {
		w.nodes[1] = nil
		w.pass(30 * time.Second)
		w.boot(1, Saved{})
		w.pass(30 * time.Second)
	}
	for _, l := range w.nodes[0].View().Nodes[1].Links {
		if l.Faulty || l.Lost > 0 {
			t.Errorf("%+v", l)
		}
	}
}

// Files that differ for long are told once; while somebody changes one after the other, they are not.
func TestAlertOfDrift(t *testing.T) {
	w := newParty(t, 2, nil)
	w.told = nil
	w.cfg.Keepalive /= 2
	w.boot(1, Saved{})
	w.pass(notify.DriftAfter / 2)
	w.told = slices.DeleteFunc(w.told, func(s string) bool { return !strings.Contains(s, "drift") })
	w.expect("for five minutes")
	w.pass(notify.DriftAfter)
	w.expect("for fifteen", "node1: drift node2")
}

// Node2 waits to tell that a group is on node1, and hears meanwhile that people were told it is on node2. After its own
// word they believe node1: when the group comes to node2, that is news.
func TestAlertAfterOneThatWaited(t *testing.T) {
	w := newParty(t, 2, nil)
	n, group := w.nodes[1], w.cfg.Groups[0].Key
	n.alert(Alert{Event: AlertMoved, Group: group, From: "node2", To: "node1", Reason: "there"})
	n.toldElsewhere(n.byName["node1"], message.New("hbd_event", "moved "+group+" node2"))
	w.pass(2 * notify.Turn)
	w.told = nil
	n.alert(Alert{Event: AlertMoved, Group: group, From: "node1", To: "node2", Reason: "here"})
	w.pass(time.Second)
	w.expect("the group moves", "node2: moved "+group+" node1 node2")
}
