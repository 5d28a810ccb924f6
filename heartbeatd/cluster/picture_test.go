package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// twin is a cluster of two nodes of ours whose packets arrive at once.
type twin struct {
	t      *testing.T
	now    time.Time
	nodes  [2]*Node
	fails  [2]bool // every start fails there
	logs   [2][]string
	alerts []Alert
	runs   []string // jobs, as "node1 acquire [0]"
}

func newTwin(t *testing.T, change func(i int, c *Config)) *twin {
	w := &twin{t: t, now: t0}
	for i := range w.nodes {
		c := testConfig("node1", "node2")
		c.Node = c.Nodes[i]
		c.UUID[0] = byte(i + 1)
		if change != nil {
			change(i, &c)
		}
		w.nodes[i] = New(c, uint64(i+1), Saved{})
	}
	return w
}

func (w *twin) step(i int, ev Event) {
	for _, a := range slices.Clone(w.nodes[i].Step(w.now, ev)) {
		switch a := a.(type) {
		case Send:
			w.step(1-i, Packet{Link: "eth0", Frame: a.Datagram})
		case Log:
			w.logs[i] = append(w.logs[i], a.Level.String()+": "+a.Text)
		case Alert:
			w.alerts = append(w.alerts, a)
		case Run:
			w.runs = append(w.runs, w.nodes[i].cfg.Node+" "+a.Kind.String())
			done := JobDone{Job: a.Job}
			if w.fails[i] && a.Kind == Acquire {
				done.Failed, done.Reason = a.Groups, "exit code 1"
			}
			w.step(i, done)
		}
	}
}

func (w *twin) pass(d time.Duration) {
	for end := w.now.Add(d); w.now.Before(end); w.now = w.now.Add(50 * time.Millisecond) {
		for i := range w.nodes {
			w.step(i, Tick{})
		}
	}
}

func (w *twin) logged(i int, text string) (times int) {
	for _, l := range w.logs[i] {
		if strings.Contains(l, text) {
			times++
		}
	}
	return times
}

// A group that no node can start runs nowhere, and each node says so: the one that tried it last
// and gave it back, too.
func TestFailedGroupRunsNowhere(t *testing.T) {
	w := newTwin(t, func(_ int, c *Config) { c.Groups = c.Groups[:1] })
	w.fails = [2]bool{true, true}
	w.pass(time.Minute)
	for i, n := range w.nodes {
		v := n.View()
		for _, g := range v.Groups {
			if g.State != "failed" || !slices.Contains(g.FailedOn, "node1") || !slices.Contains(g.FailedOn, "node2") {
				t.Errorf("node%d says of %s: %+v", i+1, g.Key, g)
			}
		}
		for _, f := range v.Failures {
			if own := f.Node == n.cfg.Node; f.Op != "start" || f.Group != v.Groups[0].Key || own != (f.Reason == "exit code 1") || own == f.Time.IsZero() {
				t.Errorf("node%d says of the failure: %+v", i+1, f)
			}
		}
		if len(v.Failures) != 2 {
			t.Errorf("node%d tells %d failures, want one of each node", i+1, len(v.Failures))
		}
	}
	w.fails = [2]bool{} // mended: the next start works
	w.step(0, FromScript{Frame: []byte(">>>\nt=hb_takeover\nrsc_hold=all\n<<<\n")})
	w.step(1, FromScript{Frame: []byte(">>>\nt=hb_takeover\nrsc_hold=all\n<<<\n")})
	w.pass(time.Minute)
	for i, n := range w.nodes {
		if f := n.View().Failures; len(f) != 1 || f[0].Node != "node2" {
			t.Errorf("node%d reports %+v, want the failed start on the standby", i+1, f)
		}
	}
	w.step(0, Cleanup{})
	w.pass(10 * time.Second)
	for i, n := range w.nodes {
		if f := n.View().Failures; len(f) > 0 {
			t.Errorf("mended; node%d tells %+v", i+1, f)
		}
		for _, g := range n.View().Groups {
			if g.State != "running" || g.Assumed || len(g.FailedOn) > 0 {
				t.Errorf("mended; node%d says of %s: %+v", i+1, g.Key, g)
			}
		}
	}
}

// A node that never tried says so as well.
func TestFailedElsewhere(t *testing.T) {
	k := newTalk(t, FailbackOff)
	k.boot("local")
	k.hear("resource", "rsc_hold", "local", "rtype", "full", "isstable", "1", "hbd", "1", "hbd_took", "none", "hbd_runs", "-f")
	for _, g := range k.n.View().Groups {
		if g.Home == "node2" && (g.State != "failed" || g.Owner != "node2" || !slices.Equal(g.FailedOn, []string{"node2"})) {
			t.Errorf("a group that failed on node2: %+v", g)
		}
	}
	// It holds its class, but the group was never started there.
	k.hear("status", "st", "active", "hbd", "1", "hbd_runs", "--")
	for _, g := range k.n.View().Groups {
		if g.Home == "node2" && (g.State != "stopped" || g.Owner != "") {
			t.Errorf("a group that does not run on node2: %+v", g)
		}
	}
}

// A real Heartbeat tells only what it holds, and release 0.1.0 what failed.
func TestAsFarAsKnown(t *testing.T) {
	k := newTalk(t, FailbackOff)
	k.boot("local")
	see := func() GroupView {
		i := slices.IndexFunc(k.n.View().Groups, func(g GroupView) bool { return g.Home == "node2" })
		return k.n.View().Groups[i]
	}
	if g := see(); g.State != "running" || g.Owner != "node2" || !g.Assumed {
		t.Errorf("held by a real node: %+v", g)
	}
	k.hear("resource", "rsc_hold", "local", "rtype", "full", "isstable", "1", "hbd", "1", "hbd_took", "none", "hbd_failed", see().Key)
	if g := see(); g.State != "failed" || g.Owner != "node2" {
		t.Errorf("failed on an earlier release: %+v", g)
	}
}

func TestFilesThatDiffer(t *testing.T) {
	w := newTwin(t, func(i int, c *Config) {
		if i == 1 {
			c.Groups[0].Resources = []string{"Secret::hunter2"}
			c.Keepalive *= 2
			c.Settings = []string{"monitor all"}
		}
	})
	w.pass(30 * time.Second)
	for i, n := range w.nodes {
		if a, b := w.logged(i, "ERROR: haresources is not the same here and on"), w.logged(i, "WARN: keepalive in ha.cf is not the same here"); a != 1 || b != 1 {
			t.Errorf("node%d names haresources %d times and keepalive %d times, want once each:\n%s", i+1, a, b, strings.Join(w.logs[i], "\n"))
		}
		if v := n.View(); len(v.Troubles) != 3 || len(v.Drift) != 3 || len(v.Warnings) < 2 {
			t.Errorf("node%d shows %+v %q", i+1, v.Troubles, v.Warnings)
		}
	}
	if said := w.nodes[1].same(); strings.Contains(said, "hunter") || strings.Contains(said, "Secret") {
		t.Errorf("the field tells %q", said)
	}
	w.nodes[1].cfg.Groups[0].Resources = w.nodes[0].cfg.Groups[0].Resources
	w.nodes[1].cfg.Keepalive, w.nodes[1].cfg.Settings = w.nodes[0].cfg.Keepalive, nil
	w.pass(10 * time.Second)
	for i, n := range w.nodes {
		if w.logged(i, "haresources is the same here and on") != 1 || len(n.View().Troubles) != 0 {
			t.Errorf("node%d does not say that all is equal again: %+v", i+1, n.View().Troubles)
		}
	}
}

// After an upgrade of both nodes haext.cf may be there on one only, or differ: each node says where, and what to do.
func TestSettingsThatDiffer(t *testing.T) {
	for _, c := range []struct{ first, second, want string }{
		{"monitor all", "", "node2 has no such file, or none of its settings; copy it from node1 to node2, then \"heartbeat -r\" there"},
		{"", "monitor all", "node1 has no such file, or none of its settings; copy it from node2 to node1, then \"heartbeat -r\" there"},
		{"monitor all", "monitor a", "copy the right one from node1 to node2, or back, then \"heartbeat -r\" there"},
	} {
		w := newTwin(t, func(i int, cfg *Config) {
			if s := [2]string{c.first, c.second}[i]; s != "" {
				cfg.Settings = []string{s}
			}
		})
		w.pass(30 * time.Second)
		for i, n := range w.nodes {
			want := "haext.cf is not the same here and on " + w.nodes[1-i].cfg.Node + ": " + c.want
			if i == 1 {
				want = strings.Replace(want, "from node1 to node2, or", "from node2 to node1, or", 1)
			}
			if v := n.View(); len(v.Troubles) != 1 || v.Troubles[0].Text != want || !slices.Contains(v.Warnings, want) || w.logged(i, "WARN: "+want) != 1 {
				t.Errorf("node%d says %+v %q, want %s", i+1, v.Troubles, v.Warnings, want)
			}
		}
	}
}

// Nodes with the same files never complain, whatever the order of the nodes is.
func TestEqualFiles(t *testing.T) {
	w := newTwin(t, func(i int, c *Config) {
		if i == 1 {
			c.Nodes = []string{"node2", "node1"}
			c.Keys = &message.Keys{Current: 2, ByNum: map[int]message.Key{1: c.Keys.ByNum[1], 2: c.Keys.ByNum[1]}}
		} else {
			c.Keys = &message.Keys{Current: 1, ByNum: map[int]message.Key{1: c.Keys.ByNum[1], 2: c.Keys.ByNum[1]}}
		}
	})
	w.pass(30 * time.Second)
	for i, n := range w.nodes {
		if v := n.View(); len(v.Troubles)+len(v.Warnings) != 0 {
			t.Errorf("node%d: %+v %q", i+1, v.Troubles, v.Warnings)
		}
	}
}

// An address that the system has dropped is put back once the interface has its own again, never
// while the group is not ours, with growing pauses.
func TestAddressPutBack(t *testing.T) {
	w := newTwin(t, nil)
	w.pass(20 * time.Second)
	gone := func(p Place, missing ...string) { w.step(0, Addresses{Group: 0, Missing: missing, Place: p}) }
	restores := func() (n int) {
		for _, r := range w.runs {
			if r == "node1 restore" {
				n++
			}
		}
		return n
	}
	gone(PlaceDown, "10.0.0.3")
	w.pass(time.Minute)
	if restores() != 0 {
		t.Error("an address was put back on an interface that is down")
	}
	for i, n := range w.nodes {
		v := n.View()
		if len(v.Troubles) != 1 || !v.Troubles[0].Critical || !strings.Contains(v.Troubles[0].Text, "10.0.0.3 of group "+v.Groups[0].Key+" is gone from node1") {
			t.Errorf("node%d: %+v", i+1, v.Troubles)
		}
	}
	gone(PlaceReady, "10.0.0.3")
	w.pass(time.Second)
	if restores() != 1 || len(w.nodes[0].View().Troubles) != 0 || w.nodes[0].View().Groups[0].State != "running" {
		t.Errorf("%d restores, %+v", restores(), w.nodes[0].View())
	}
	w.pass(2 * time.Minute)
	gone(PlaceBare, "10.0.0.3")
	w.pass(3 * time.Second)
	if restores() != 1 {
		t.Error("an address was put back before the machine had its own")
	}
	w.pass(10 * time.Second)
	if restores() != 2 {
		t.Errorf("%d restores after the wait for the machine's own address", restores())
	}
	for range 600 { // something takes it away each time
		gone(PlaceReady, "10.0.0.3")
		w.pass(500 * time.Millisecond)
	}
	if r := restores(); r < 7 || r > 14 {
		t.Errorf("%d restores in 5 minutes against something that takes the address away", r)
	}
	gone(PlaceReady, "10.0.0.3")
	w.step(0, FromScript{Frame: []byte(">>>\nt=ask_resources\nrsc_hold=all\ninfo=me\n<<<\n")})
	was := restores()
	w.pass(3 * time.Minute)
	if restores() != was || w.nodes[0].View().Groups[0].Owner != "node2" {
		t.Errorf("an address of a group that was given up was put back, or the group stayed: %+v", w.nodes[0].View().Groups[0])
	}
	said := len(w.logs[0])
	gone(PlaceReady, "10.0.0.3") // seen before the stop, heard after it
	if len(w.logs[0]) != said || len(w.nodes[0].View().Troubles) != 0 {
		t.Errorf("an address is missed where its group does not run: %q", w.logs[0][said:])
	}
}

// A long reason does not cost the others the word that helps.
func TestLongTroubleKeepsItsRemedy(t *testing.T) {
	reason := strings.Repeat("Syntax error ", 30)
	got := readTroubles(writeTroubles([]Trouble{{Text: "group a has left node1: " + reason + "(hb_cleanup forgets that)"}, {Text: reason}}))
	if len(got) != 2 || !strings.HasPrefix(got[0].Text, "group a has left node1: Syntax") || !strings.HasSuffix(got[0].Text, "... (hb_cleanup forgets that)") || !strings.HasSuffix(got[1].Text, "...") {
		t.Errorf("%+v", got)
	}
}
