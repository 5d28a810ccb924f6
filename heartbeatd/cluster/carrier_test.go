package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
)

// cabled is a cluster with one group, whose virtual IP is monitored. Packets arrive within the same tick.
type cabled struct {
	t       *testing.T
	now     time.Time
	nodes   []*Node
	queue   []func()
	noStart map[int]bool // nodes on which the group does not start
	dropped map[int]bool // nodes on which the status of the virtual IP says "stopped"
	jobs    int
}

// newCabled starts the nodes. Those in silent never report carrier, like earlier releases.
func newCabled(t *testing.T, count int, change func(*Config), silent ...int) *cabled {
	t.Helper()
	c := &cabled{t: t, now: t0, noStart: map[int]bool{}, dropped: map[int]bool{}}
	for i := range count {
		cfg := testConfig([]string{"node1", "node2", "node3"}[:count]...)
		cfg.Node, cfg.UUID[0], cfg.AutoFailback = cfg.Nodes[i], byte(i+1), FailbackOff
		cfg.Groups = []Group{{Home: "node1", Key: "10.0.0.3", Resources: []string{"10.0.0.3"}}}
		cfg.Monitors = []Monitor{{Rule: monitor.DefaultRule()}}
		if change != nil {
			change(&cfg)
		}
		c.nodes = append(c.nodes, New(cfg, uint64(i+1), Saved{}))
	}
	for i := range count {
		if !slices.Contains(silent, i) {
			c.plug(i)
		}
	}
	c.expect(30*time.Second, "node1")
	c.jobs = 0
	return c
}

func (c *cabled) step(i int, ev Event) {
	c.queue = append(c.queue, func() {
		for _, a := range c.nodes[i].Step(c.now, ev) {
			switch a := a.(type) {
			case Send:
				for to := range c.nodes { // A broadcast also returns to its sender.
					c.step(to, Packet{Link: "eth0", Frame: a.Datagram})
				}
			case Ask:
				answer := Answered{Monitor: a.Monitor, ID: a.ID}
				if c.dropped[i] {
					answer.Answer = monitor.Bad
				}
				c.step(i, answer)
			case Run:
				c.jobs++
				done := JobDone{Job: a.Job}
				if c.noStart[i] && a.Kind == Acquire {
					done.Failed = a.Groups
				}
				c.step(i, done)
			}
		}
	})
}

var lostEth0 = []LostCarrier{{Address: "10.0.0.3", Interface: "eth0"}}

func (c *cabled) pull(i int) { c.step(i, Carriers{Lost: lostEth0}) }
func (c *cabled) plug(i int) { c.step(i, Carriers{}) }

// expect lets time pass, and then wants the group to run on one node only.
func (c *cabled) expect(d time.Duration, owner string) {
	c.t.Helper()
	for end := c.now.Add(d); c.now.Before(end); c.now = c.now.Add(100 * time.Millisecond) {
		for i := range c.nodes {
			c.step(i, Tick{})
		}
		for ; len(c.queue) > 0; c.queue = c.queue[1:] {
			c.queue[0]()
		}
	}
	for _, n := range c.nodes {
		if runs := n.here[0].state == GroupRunning; runs != (n.cfg.Node == owner) {
			c.t.Fatalf("the group is %s on %s; it should run on %s", n.here[0].state, n.cfg.Node, owner)
		}
	}
}

// untouched wants no script to have run since the start.
func (c *cabled) untouched(d time.Duration) {
	c.t.Helper()
	if c.expect(d, "node1"); c.jobs > 0 {
		c.t.Fatalf("%d jobs have run; the group should have been left alone", c.jobs)
	}
}

// shows wants every node to show a trouble with this text.
func (c *cabled) shows(critical bool, text string) {
	c.t.Helper()
	for _, n := range c.nodes {
		if list := n.View().Troubles; !slices.ContainsFunc(list, func(t Trouble) bool { return t.Critical == critical && strings.Contains(t.Text, text) }) {
			c.t.Errorf("%s shows %+v, want %q with critical=%v", n.cfg.Node, list, text, critical)
		}
	}
}

func forTwoAndThree(t *testing.T, test func(t *testing.T, count int)) {
	t.Run("two nodes", func(t *testing.T) { test(t, 2) })
	t.Run("three nodes", func(t *testing.T) { test(t, 3) })
}

func TestLostCarrierMovesTheGroupThereAndBack(t *testing.T) {
	forTwoAndThree(t, func(t *testing.T, count int) {
		c := newCabled(t, count, nil)
		c.pull(0)
		c.expect(2*time.Second, "node1")
		c.shows(true, "no carrier on eth0; a failover is pending")
		if checks := c.nodes[0].View().Checks; len(checks) != 1 || !checks[0].Failing() {
			t.Errorf("the monitor shows %+v, want a failure", checks)
		}
		c.expect(10*time.Second, "node2")
		c.shows(false, "interface eth0 of node1 is down or has no carrier")
		c.plug(0)
		c.expect(time.Minute, "node2")
		if list := c.nodes[1].View().Troubles; len(list) > 0 {
			t.Errorf("all cables are back, but node2 shows %+v", list)
		}
		c.pull(1)
		c.expect(10*time.Second, "node1")
	})
}

func TestShortFlapsMoveNothing(t *testing.T) {
	c := newCabled(t, 2, nil)
	for range 5 {
		c.pull(0)
		c.untouched(4 * time.Second)
		c.plug(0)
		c.untouched(time.Second)
	}
}

func TestNothingMovesOrRestartsWhileNoNodeHasCarrier(t *testing.T) {
	forTwoAndThree(t, func(t *testing.T, count int) {
		c := newCabled(t, count, nil)
		pullAll := func() {
			for i := range count {
				c.pull(i)
			}
		}
		pullAll()
		c.dropped[0] = true
		c.untouched(3 * time.Minute)
		c.shows(true, "no other node has carrier")
		c.plug(1) // The ports of a switch return one after the other.
		c.untouched(3 * time.Second)
		c.plug(0)
		c.dropped[0] = false
		c.untouched(20 * time.Second)
		pullAll()
		c.untouched(20 * time.Second)
		c.plug(count - 1)
		c.expect(10*time.Second, c.nodes[count-1].cfg.Node)
	})
}

func TestFailbackWaitsForCarrier(t *testing.T) {
	forTwoAndThree(t, func(t *testing.T, count int) {
		c := newCabled(t, count, func(cfg *Config) { cfg.AutoFailback = FailbackOn })
		c.pull(0)
		c.expect(10*time.Second, "node2")
		jobs := c.jobs
		c.expect(time.Minute, "node2")
		c.plug(0)
		c.expect(3*time.Second, "node2")
		if c.jobs != jobs {
			t.Errorf("%d more jobs have run before the failback", c.jobs-jobs)
		}
		c.expect(10*time.Second, "node1")
	})
}

func TestFailbackFromAPeerThatIgnoresCarrierIsRefused(t *testing.T) {
	k := newTalk(t, FailbackOn)
	k.boot("all")
	k.n.Step(k.n.now, Carriers{Lost: lostEth0})
	k.hear("ask_resources", "rsc_hold", "foreign", "info", "me")
	if s := k.n.View().Standby; s != "" {
		t.Fatalf("the failback was accepted without carrier: %s", s)
	}
	k.n.Step(k.n.now, Carriers{})
	k.hear("ask_resources", "rsc_hold", "foreign", "info", "me")
	if s := k.n.View().Standby; s != "other foreign" {
		t.Errorf("with carrier the switchover is %q, want it to be accepted", s)
	}
}

func TestGroupWithoutCarrierStaysAndSaysWhy(t *testing.T) {
	outdated := Mirrors{List: []MirrorView{{Group: "10.0.0.3", Connection: "WFConnection", Disk: "UpToDate", PeerDisk: "Outdated"}}}
	for name, tc := range map[string]struct {
		change func(*Config)
		silent []int
		event  Event
		reason string
	}{
		"no monitor":         {change: func(c *Config) { c.Monitors = nil }, reason: `"monitor all" in haext.cf`},
		"action=alert":       {change: func(c *Config) { c.Monitors[0].Action = monitor.Alert }, reason: "action is not failover"},
		"legacy":             {change: func(c *Config) { c.AutoFailback = FailbackLegacy }, reason: "auto_failback on or off"},
		"earlier release":    {silent: []int{1}, reason: "does not report its carrier"},
		"outdated peer disk": {event: outdated, reason: "DRBD disk"},
		"shared cable":       {event: Carriers{Lost: lostEth0, Replication: []int{0}}, reason: "DRBD disk"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCabled(t, 2, tc.change, tc.silent...)
			c.pull(0)
			if tc.event != nil {
				c.step(0, tc.event)
			}
			c.untouched(time.Minute)
			c.shows(true, tc.reason)
		})
	}
}

func TestPeerThatCannotStartTheGroupIsTriedOnce(t *testing.T) {
	forTwoAndThree(t, func(t *testing.T, count int) {
		c := newCabled(t, count, nil)
		c.noStart[1], c.noStart[2] = true, true
		c.pull(0)
		c.expect(30*time.Second, "node1")
		jobs := c.jobs
		if c.expect(5*time.Minute, "node1"); jobs == 0 || c.jobs != jobs {
			t.Errorf("%d jobs at first and %d later; want one attempt, then rest", jobs, c.jobs-jobs)
		}
	})
}

func TestFailedServiceDoesNotMoveToANodeWithoutCarrier(t *testing.T) {
	c := newCabled(t, 2, func(cfg *Config) { cfg.Monitors[0].Restarts = 0 })
	c.pull(1)
	c.dropped[0] = true
	c.untouched(50 * time.Second)
}

func TestNextOwnerHasCarrierIfAllNodesCanJudgeThat(t *testing.T) {
	for owner, silent := range map[string][]int{"node3": nil, "node2": {2}} {
		c := newCabled(t, 3, func(cfg *Config) { cfg.Monitors = nil }, silent...)
		c.pull(1)
		c.untouched(3 * time.Second)
		c.step(0, Standby{Class: HoldAll})
		c.expect(10*time.Second, owner)
	}
}

func TestOwnLinkWithoutCarrierIsDead(t *testing.T) {
	c := newCabled(t, 2, nil)
	for _, want := range []string{"dead", "up"} {
		ev := Carriers{}
		if want == "dead" {
			ev.Links = []string{"eth0"}
		}
		c.step(0, ev)
		c.untouched(2 * time.Second)
		if got := c.nodes[0].View().Nodes[0].Links[0].Status; got != want {
			t.Errorf("the own link is %s, want %s", got, want)
		}
	}
}
