package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/classic"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/pergroup"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/gate"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// gateNode returns node1 of a settled cluster in which no peer holds anything. Its peer is node2, which prefers group 1.
func gateNode(cfg model.Config) (*Node, *roster.Peer) {
	cfg.Groups[1].Home = "node2"
	n := New(cfg, 1, model.Saved{})
	n.clock.Now, n.clock.Started, n.life.Joined = t0, t0, true
	for _, p := range n.roster.Others {
		setCandidate(p, len(cfg.Groups))
		p.Prove()
	}
	n.life.Maintenance.Since = t0 // So the policy becomes stable without starting anything.
	n.policy.Joined()
	n.policy.Timers()
	n.life.Maintenance.Since, n.acts, n.loop = time.Time{}, nil, nil
	return n, n.roster.ByName["node2"]
}

func TestReasonsOfTheStartGate(t *testing.T) {
	pending := func(change func(*fencing.Operation)) func(*Node, *roster.Peer) {
		return func(_ *Node, p *roster.Peer) {
			setLost(p)
			change(p.RequestFence(t0))
		}
	}
	for name, c := range map[string]struct {
		nodes int
		set   func(n *Node, p *roster.Peer)
		want  gate.Reason
		text  string
	}{
		"the peer holds nothing":   {2, func(*Node, *roster.Peer) {}, "", "not yet agreed"},
		"the peer is fenced":       {2, func(_ *Node, p *roster.Peer) { setFenced(p) }, "", "not yet agreed"},
		"the peer has shut down":   {2, func(_ *Node, p *roster.Peer) { p.Apply(member.ShutdownDone) }, "", "not yet agreed"},
		"withdrawn":                {2, func(n *Node, _ *roster.Peer) { n.life.Withdrawn = "a clone" }, problem.ReasonNameConflict, "a clone"},
		"shutdown":                 {2, func(n *Node, _ *roster.Peer) { n.life.Phase = lifecycle.Releasing }, problem.ReasonShutdown, "is stopping"},
		"maintenance":              {2, func(n *Node, _ *roster.Peer) { n.life.Maintenance.Since = t0 }, problem.ReasonMaintenance, "hb maint off"},
		"joining":                  {2, func(n *Node, _ *roster.Peer) { n.life.Joined = false }, problem.ReasonJoining, "initdead"},
		"placement":                {3, func(n *Node, _ *roster.Peer) { n.cfg.Groups[1].Only = true }, problem.ReasonPlacement, "prefer"},
		"no majority":              {3, func(n *Node, _ *roster.Peer) { n.cfg.Quorum.Policy = quorum.Stop }, problem.ReasonQuorum, "majority"},
		"the peer is lost":         {2, func(_ *Node, p *roster.Peer) { setLost(p) }, problem.ReasonLostPeer, "node2 may still run it"},
		"fencing":                  {2, pending(func(*fencing.Operation) {}), problem.ReasonFencing, "is being fenced"},
		"fencing has failed":       {2, pending(func(f *fencing.Operation) { f.Failed = true }), problem.ReasonFailedFence, "could not be fenced"},
		"drbdd answers":            {2, pending(func(f *fencing.Operation) { f.Spared = true }), problem.ReasonConnectedDRBD, "drbdd"},
		"the peer is stopping":     {2, func(_ *Node, p *roster.Peer) { p.Apply(member.ShutdownBegun) }, problem.ReasonStoppingPeer, "shutting down"},
		"no report":                {2, func(_ *Node, p *roster.Peer) { forgetReports(p) }, problem.ReasonMissingReport, "not reported"},
		"no report of three":       {3, func(_ *Node, p *roster.Peer) { forgetReports(p) }, problem.ReasonMissingReport, "not reported"},
		"the peer holds it":        {2, func(_ *Node, p *roster.Peer) { p.Claims.Holds = model.HoldLocal }, problem.ReasonOwner, "node2 holds it"},
		"it holds the other class": {2, func(_ *Node, p *roster.Peer) { p.Claims.Holds = model.HoldForeign }, "", "not yet agreed"},
		"a majority rules it out":  {3, func(_ *Node, p *roster.Peer) { setLost(p) }, "", "not yet agreed"},
		"the owner of three is lost": {3, func(_ *Node, p *roster.Peer) {
			p.Claims.Groups.Held = []bool{false, true}
			setLost(p)
		}, problem.ReasonLostPeer, "node2 may still run it"},
		"an unclean restart": {2, func(n *Node, p *roster.Peer) {
			n.cfg.Fencing, p.Unclean.Classes = true, model.HoldLocal
		}, problem.ReasonRestartedPeer, "without a clean shutdown"},
		"stopped in maintenance": {2, func(_ *Node, p *roster.Peer) {
			p.Report.Maintenance.Left, p.Report.Runs = true, "-r"
			setLost(p)
		}, problem.ReasonUnmanagedPeer, "maintenance mode"},
		"wait_for_peer": {2, func(n *Node, p *roster.Peer) {
			n.cfg.WaitForPeer = time.Hour
			*p = roster.Peer{Name: p.Name, Index: p.Index}
			setLost(p)
		}, problem.ReasonWaitForPeer, "wait_for_peer"},
	} {
		t.Run(name, func(t *testing.T) {
			n, p := gateNode(testConfig([]string{"node1", "node2", "node3"}[:c.nodes]...))
			c.set(n, p)
			if got := n.gate.Blocker(1).Reason; got != c.want {
				t.Errorf("the reason is %q, want %q", got, c.want)
			}
			if text := n.gate.Explain(1, n.gate.WhyNot(1)); !strings.Contains(text, c.text) {
				t.Errorf("the explanation %q lacks %q", text, c.text)
			}
			n.gate.Start([]int{1}, false, func([]int) {})
			if n.startJob(); (len(n.groups.Jobs.Running) > 0) != (c.want == "") {
				t.Errorf("the start runs: %v, with the reason %q", len(n.groups.Jobs.Running) > 0, c.want)
			}
		})
	}
}

// deferredFailover returns a node whose failover was still queued when the fenced peer came back.
func deferredFailover(t *testing.T) (*Node, *roster.Peer) {
	t.Helper()
	n, p := gateNode(testConfig("node1", "node2"))
	setLost(p)
	n.failover.PeerFenced(p)
	p.Apply(member.Returned)
	setHeard(p, model.StatusActive)
	if n.startJob(); len(n.groups.Jobs.Running) > 0 {
		t.Fatal("the groups are started although the peer has returned and has not reported")
	}
	return n, p
}

func TestADeferredStartIsMadeWhenThePeerHasReported(t *testing.T) {
	n, p := deferredFailover(t)
	if n.Step(t0, Reload{}); n.life.Exiting {
		t.Fatal("the daemon reloads, and so forgets the deferred start")
	}
	setCandidate(p, 2)
	if n.startJob(); len(n.groups.Jobs.Running) == 0 || !slices.Equal(n.groups.Jobs.Running[0].Groups, []int{0, 1}) {
		t.Errorf("the running job is %+v, want a start of both groups", n.groups.Jobs.Running)
	}
}

func TestADeferredStartEndsWhenTheGroupIsReleased(t *testing.T) {
	n, p := deferredFailover(t)
	n.groups.Enqueue(model.Release, []int{1}, false, func([]int) {})
	if setCandidate(p, 2); !slices.Equal(n.groups.Deferred(), []int{0}) {
		t.Errorf("the deferred groups are %v, want only group 0", n.groups.Deferred())
	}
}

func TestAQueuedStartIsDroppedByAShutdown(t *testing.T) {
	n, _ := gateNode(testConfig("node1", "node2"))
	n.gate.Start([]int{0}, false, func([]int) {})
	n.life.Phase = lifecycle.Releasing
	if n.startJob(); len(n.groups.Jobs.Running) > 0 {
		t.Error("a group is started after the shutdown has begun")
	}
}

func TestTheReasonIsLoggedOncePerChangeAndShown(t *testing.T) {
	n, p := gateNode(testConfig("node1", "node2"))
	n.groups.Here[0].RecallRunning(nil)
	logged := func(seconds int) (lines []string) {
		n.acts = nil
		for range seconds {
			n.clock.Now = n.clock.Now.Add(time.Second)
			n.startJob()
		}
		for _, a := range n.acts {
			lines = append(lines, a.(Log).Text)
		}
		return lines
	}
	setLost(p)
	if got := logged(1); got != nil {
		t.Errorf("a reason that has lasted for a moment is logged: %q", got)
	}
	const prefix = "group LabRsc::b is not started on this node: node2 may still run it and "
	fence := p.RequestFence(n.clock.Now)
	if got, want := logged(60), []string{prefix + "is being fenced"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	fence.Failed = true
	if got, want := logged(60), []string{prefix + "could not be fenced; fencing is being retried"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	groups := n.View().Groups
	if why := groups[1].NotStarted; groups[0].NotStarted != nil || why == nil || why.Reason != "fence_failed" || why.Peer != "node2" {
		t.Errorf("the view has %+v for the running group and %+v for the stopped one", groups[0].NotStarted, why)
	}
}

// The failover after a partition must not count as a fence of the incarnation that has returned.
func TestAPeerThatReturnedIsInDoubtAfterAnUncleanRestart(t *testing.T) {
	n, p := gateNode(testConfig("node1", "node2"))
	setFenced(p)
	p.Apply(member.Returned)
	setCandidate(p, 2)
	p.Heartbeatd, p.Claims.Holds = false, model.HoldLocal
	if n.policy.PeerRestarted(p); lostClasses(p) != model.HoldLocal {
		t.Errorf("the classes in doubt are %s, want local", lostClasses(p))
	}
}

// The gate would only defer the start. The claim must go too, or a peer that runs the group might have to give way.
func TestAClaimWithoutARunningGroupEndsWithMaintenanceMode(t *testing.T) {
	for _, nodes := range [][]string{{"node1", "node2"}, {"node1", "node2", "node3"}} {
		n, p := gateNode(testConfig(nodes...))
		switch current := n.policy.Policy.(type) {
		case *classic.Policy:
			current.Adopt(model.HoldLocal, model.HoldNone, model.HoldNone)
		case *pergroup.Policy:
			current.Adopt([]policy.HeldGroup{{Group: 0}})
		}
		forgetReports(p)
		if n.policy.EndMaintenance(); n.policy.Holds(0) {
			t.Errorf("one of %d nodes still claims a stopped group that a peer may have taken", len(nodes))
		}
	}
}

// A node that is left alive on the other side of a partition would fence this one.
func TestFencingOfTheOtherSideIsCompletedWithoutDelay(t *testing.T) {
	n, p := gateNode(testConfig("node1", "node2", "node3"))
	for _, q := range n.roster.Others {
		q.LastStatus = t0
		setLost(q)
	}
	if n.policy.FenceRank(p) == 0 {
		t.Fatal("a node that runs nothing fences without a delay")
	}
	n.roster.ByName["node3"].Fencing.BegunAt = t0.Add(time.Minute)
	if got := n.policy.FenceRank(p); got != 0 {
		t.Errorf("after fencing node3, this node waits %d delays before it fences node2", got)
	}
}

// A dead node's last confirmation stays recent for a while, but that node is asked for no grant. If it counted, a node
// that has just lost both peers could start a group that they have given to each other.
func TestDeadNodesDoNotCountTowardsTheMajorityForAStart(t *testing.T) {
	n, _ := gateNode(testConfig("node1", "node2", "node3"))
	n.cfg.Quorum.Policy = quorum.Stop
	for _, p := range n.roster.Others {
		n.votes.Of(p).Confirmed = t0
	}
	if setLost(n.roster.Others[0]); !n.votes.MayStart() {
		t.Error("two of three nodes may not start a group")
	}
	if setLost(n.roster.Others[1]); n.votes.MayStart() {
		t.Error("a node may start a group although it has declared both peers dead")
	}
}
