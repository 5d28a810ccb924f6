package proof_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// pair is two trackers with their verdicts. A probe whose result is nil never ends.
type pair struct {
	now                     time.Time
	nodes                   [2]node
	owner                   string
	check                   model.CheckResult
	space, listeners, reach proof.Result
	blocks                  map[string]bool // These nodes' firewalls block the port at their own address.
	resets                  bool            // The standby's firewall answers like a closed port.
	fenceAge                time.Duration
	silent                  bool                // The standby's report no longer changes.
	drills                  []cluster.DrillView // These are on b.
	probed                  map[proof.Target]bool

	data             proof.Data
	routes           map[string]proof.Routes // by node
	certificates     proof.Certificates
	databases        proof.Databases
	software         proof.Software
	owners, accounts proof.Result
	statuses         proof.Statuses
	runs             [9]int  // by aspect
	older            [2]bool // These nodes do not announce the present proofs.
}

type node struct {
	proof.Tracker
	report  cluster.ProofReport
	history health.History
	view    cluster.View
	waiting []*proof.Probe
}

const gib = 1 << 30

var addressOf = map[string]string{"a": "192.0.2.1", "b": "192.0.2.2"}

func listening(addresses ...string) proof.Listeners {
	l := proof.Listeners{Complete: true}
	for _, a := range addresses {
		l.List = append(l.List, proof.Listener{At: netip.MustParseAddrPort(a)})
	}
	return l
}

func space(used, available, freeInodes uint64) proof.Space {
	return proof.Space{Outcome: proof.Measured, Used: used, Available: available, Inodes: 1000, FreeInodes: freeInodes}
}

func newPair(plan proof.Plan, groups int) *pair {
	for range groups {
		plan.AddGroup([]catalog.Spec{catalog.DescribeWord("Filesystem::/dev/drbd0::/data/::ext4"), catalog.DescribeWord("192.0.2.10/24"), catalog.DescribeWord("postgresql")}, func(int) bool { return true })
	}
	p := &pair{now: time.Unix(1e9, 0), owner: "a", check: model.CheckPassed, probed: map[proof.Target]bool{},
		space: space(gib, gib, 500), listeners: listening("0.0.0.0:5432", "[::]:5432", "127.0.0.1:9"), reach: proof.Reach{}}
	p.nodes[0].Plan, p.nodes[1].Plan = plan, plan
	return p
}

func (p *pair) CheckedAt(int) time.Time { return p.now }

func (p *pair) Readiness(v *cluster.View, _ int) arbiter.Readiness {
	return arbiter.Readiness{Now: p.now, Allowed: 1, Available: 1, Fit: 1, NeedsFence: v.Node != p.owner, FenceAnswer: p.now.Add(-p.fenceAge)}
}

func (p *pair) viewOf(self int) cluster.View {
	v := cluster.View{Node: "ab"[self : self+1], Status: "active", Stable: true, Now: p.now}
	for i, name := range []string{"a", "b"} {
		v.Nodes = append(v.Nodes, cluster.NodeView{Name: name, Status: "active"})
		for _, t := range p.nodes[i].Troubles() {
			t.Node = name
			v.Troubles = append(v.Troubles, t)
		}
	}
	if self == 1 {
		v.Drills = p.drills
	}
	v.Nodes[1-self].ProofReport = p.nodes[1-self].report
	for g := range p.nodes[0].Groups {
		v.Groups = append(v.Groups, cluster.GroupView{Key: fmt.Sprint("db", g), Resources: []string{"postgresql"}, Owner: p.owner, State: "running", Check: p.check})
	}
	return v
}

// run returns the worst severity that any node has shown.
func (p *pair) run(seconds int) (worst string) {
	worst = health.OK
	for range seconds {
		p.now = p.now.Add(time.Second)
		for i := range p.nodes {
			n, v := &p.nodes[i], p.viewOf(i)
			start, _ := n.Step(p.now, &v, p)
			n.Show(p.now, &v)
			n.history = n.history.Observe(p.now, v)
			v.Health = new(health.Judge(v, n.history))
			n.view, n.history = v, n.history.After(*v.Health)
			worst = health.Severities[max(health.Rank(worst), health.Rank(v.Health.Severity))]
			if report, due := n.Report(p.now, time.Second/2); due && (i == 0 || !p.silent) {
				if n.report = report; p.older[i] {
					n.report = cluster.ProofReport(strings.NewReplacer(" L2", "", " U2", "").Replace(string(report)))
				}
			}
			n.waiting = p.answer(n, append(n.waiting, start...))
		}
	}
	return worst
}

func (p *pair) answer(n *node, probes []*proof.Probe) (waiting []*proof.Probe) {
	for _, probe := range probes {
		if probe.Aspect == proof.NoAspect {
			p.probed[probe.Target] = true
		}
		result := p.listeners
		if probe.Aspect != proof.NoAspect {
			result = map[proof.Aspect]proof.Result{proof.OfData: p.data, proof.OfRoutes: p.routes[n.view.Node], proof.OfCertificates: p.certificates,
				proof.OfDatabases: p.databases, proof.OfSoftware: p.software, proof.OfOwners: p.owners, proof.OfAccounts: p.accounts, proof.OfStatuses: p.statuses}[probe.Aspect]
			p.runs[probe.Aspect]++
		} else if probe.Dir != "" {
			result = p.space
		} else if probe.Peer.IsValid() {
			result = proof.Firewall{Admits: !p.blocks[probe.Peer.String()], Own: netip.MustParseAddr(addressOf[n.view.Node]),
				Reset: p.resets && n.view.Node == p.owner, Missed: probe.Expects > 0 && (p.resets || p.blocks[addressOf[n.view.Node]])}
		} else if probe.Port.IsValid() {
			result = p.reach
		}
		if result == nil {
			waiting = append(waiting, probe)
		} else {
			n.Done(p.now, probe, result)
		}
	}
	return waiting
}

// want compares the severity and the first problem on both nodes.
func (p *pair) want(t *testing.T, severity, part string) {
	t.Helper()
	for i := range p.nodes {
		s := overview.Of(p.nodes[i].view)
		if first := fmt.Sprint(s.Problems[:min(len(s.Problems), 1)]); s.Severity != severity || !strings.Contains(first, part) {
			t.Errorf("%s shows %s %s, want %s with %q", s.Node, s.Severity, first, severity, part)
		}
	}
}

func TestEachFaultLeavesOKAndItsRepairReturnsThere(t *testing.T) {
	stuck := func(l proof.Listener) proof.Listeners {
		l.At = netip.MustParseAddrPort("192.0.2.10:5432")
		return proof.Listeners{List: []proof.Listener{l}}
	}
	for _, c := range []struct {
		severity, text string
		fault          func(*pair)
	}{
		{health.Warning, "/data on a is 90% full", func(p *pair) { p.space = space(9*gib, gib, 500) }},
		{health.Warning, "95% of its inodes", func(p *pair) { p.space = space(gib, gib, 50) }},
		{health.Critical, "remount,resuid=", func(p *pair) { p.space = space(gib, 0, 500) }},
		{health.Critical, "no inodes left", func(p *pair) { p.space = space(gib, gib, 0) }},
		{health.Critical, "hb disk grow db0", func(p *pair) { p.space, p.check = space(gib, 15<<20, 500), model.CheckRetrying }},
		{health.Critical, "fsfreeze --unfreeze /data", func(p *pair) { p.space = proof.Space{Outcome: proof.Frozen} }},
		{health.Critical, "refuses writes", func(p *pair) { p.space = proof.Space{Outcome: proof.WriteFailed} }},
		{health.Warning, "within 25 s", func(p *pair) { p.space = proof.Space{Outcome: proof.Slow} }},
		{health.Warning, "cannot be tested: no memory", func(p *pair) { p.space = proof.Space{Error: "no memory"} }},
		{health.Warning, "no recent proof that it can store data", func(p *pair) { p.space = nil }},
		{health.Warning, "no recent proof that clients can reach it", func(p *pair) { p.reach = nil }},
		{health.Warning, "only on 127.0.0.1:5432, 192.0.2.15:5432", func(p *pair) { p.listeners = listening("127.0.0.1:5432", "192.0.2.15:5432") }},
		{health.Warning, "no longer listens on 192.0.2.10:5432", func(p *pair) { p.listeners = listening("127.0.0.1:5432", "0.0.0.0:5433") }},
		{health.Warning, "no longer listens", func(p *pair) { p.owner, p.listeners = "b", listening("127.0.0.1:5432", "0.0.0.0:5433") }},
		{health.Warning, "listen_addresses", func(p *pair) { p.listeners = listening() }},
		{health.Warning, "cannot be listed", func(p *pair) { p.listeners = proof.Listeners{Error: "x"} }},
		{health.Warning, "accepts no connections", func(p *pair) { p.listeners = stuck(proof.Listener{Queue: 3}) }},
		{health.Warning, "hb restart db0", func(p *pair) { p.listeners = stuck(proof.Listener{Stopped: true}) }},
		{health.Warning, "b cannot reach group db0 at 192.0.2.10:5432", func(p *pair) { p.reach = proof.Reach{Error: "x"} }},
		{health.Warning, "another program listens on port 5432", func(p *pair) { p.reach = proof.Reach{Taken: true} }},
		{health.Warning, "not survive a crash of a, because no fence device", func(p *pair) { p.fenceAge = 13 * time.Minute }},
	} {
		t.Run(c.text, func(t *testing.T) {
			p := newPair(proof.Plan{Enabled: true}, 1)
			p.run(5)
			p.want(t, health.OK, "")
			healthy := *p
			c.fault(p)
			p.run(45)
			p.want(t, c.severity, c.text)
			p.space, p.listeners, p.reach, p.fenceAge, p.check = healthy.space, healthy.listeners, healthy.reach, 0, healthy.check
			p.run(15)
			p.want(t, health.OK, "")
		})
	}
}

func TestProofsOfThePreviousOwnerDoNotCount(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.run(5)
	p.owner, p.reach = "b", nil
	for range 20 {
		p.run(1)
		p.want(t, health.Busy, proof.KindPending)
	}
	p.run(10)
	p.want(t, health.Warning, proof.KindMissing)
}

func TestARepeatedReportGetsOld(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.run(5)
	p.silent = true
	p.run(45)
	if got, _ := proof.Lacking(p.nodes[0].view.Groups[0]); got.State != proof.Stale || *got.AgeMS < 45000 {
		t.Errorf("the worst proof is %+v", got)
	}
}

func TestShortFaultsStayOK(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.run(5)
	for range 10 {
		p.reach, p.space = proof.Reach{Error: "lost"}, proof.Space{Outcome: proof.Frozen}
		during := p.run(9)
		p.reach, p.space = proof.Reach{}, space(gib, gib, 500)
		if after := p.run(4); during != health.OK || after != health.OK {
			t.Fatalf("the status was %s and %s", during, after)
		}
	}
}

func TestOnlyWhatTheFilesAskForIsProbed(t *testing.T) {
	for want, plan := range map[string]proof.Plan{
		"1 passed off off off":          {},
		"3 passed passed passed passed": {Enabled: true},
		"2 passed off passed passed":    {Enabled: true, Exclude: []string{"5432"}},
		"1 passed off off passed":       {Enabled: true, Exclude: []string{"192.0.2.10:5432", "/data"}},
		"1 passed off passed off":       {Enabled: true, Exclude: []string{"192.0.2.10", "failover"}},
	} {
		p := newPair(plan, 1)
		p.run(30)
		p.want(t, health.OK, "")
		got := []string{fmt.Sprint(len(p.probed))}
		for _, made := range p.nodes[1].view.Groups[0].Proofs {
			got = append(got, made.State)
		}
		if strings.Join(got, " ") != want || (p.nodes[0].report != "") != plan.Enabled || (p.runs != [9]int{}) != plan.Enabled {
			t.Errorf("%+v: got %v and the report %q, want %s", plan, got, p.nodes[0].report, want)
		}
	}
}

func TestManyGroupsTakeTurnsInAShortReport(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 200)
	p.run(25)
	if worst := p.run(60); worst != health.OK || len(p.nodes[0].report) > 550 {
		t.Errorf("the status was %s, with a report of %d bytes", worst, len(p.nodes[0].report))
	}
}

// No report makes the standby probe more than 16 ports, or those of another virtual IP.
func FuzzReport(f *testing.F) {
	f.Add("1 0,o,p1,p2,p3,p0,0,192.0.2.1,0:5432")
	f.Add("1 L1 L2 U2 0,o,p1,p2,p3,p0,0,,r3,dm,spostgres=17,sICU/17=76")
	f.Add("0,o,,x,p-1,f,255,1:1,0:99999 7,s -1")
	f.Fuzz(func(t *testing.T, report string) {
		p := newPair(proof.Plan{Enabled: true}, 1)
		p.nodes[0].report = cluster.ProofReport(report)
		v := p.viewOf(1)
		start, _ := p.nodes[1].Step(p.now, &v, p)
		p.nodes[1].Show(p.now, &v)
		for _, probe := range start {
			if probe.Aspect == proof.NoAspect && probe.Port.Addr().String() != "192.0.2.10" || len(start) > 34 {
				t.Errorf("%d probes, among them %+v", len(start), probe.Target)
			}
		}
	})
}

func TestOnlyAFirewallThatIsStricterOnTheStandbyWarns(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	l := listening("0.0.0.0:5432")
	l.Own = netip.MustParseAddr(addressOf["a"])
	p.listeners = l
	p.run(10)
	for _, blocks := range []map[string]bool{{addressOf["a"]: true, addressOf["b"]: true}, {addressOf["a"]: true}, nil} {
		p.blocks = blocks
		if first, later := p.run(15), p.run(45); first != health.OK && first != health.Busy || later != health.OK { // A new test is BUSY.
			t.Errorf("with %v, the status was %s and then %s", blocks, first, later)
		}
	}
	p.blocks = map[string]bool{addressOf["b"]: true}
	p.run(40)
	p.want(t, health.Warning, "blocks port 5432 at the standby's address 192.0.2.2")
	if found := slices.DeleteFunc(p.nodes[0].view.Health.Problems, func(p cluster.Problem) bool { return p.Kind != proof.KindBlockedOnStandby }); len(found) != 1 {
		t.Errorf("both nodes have found one problem, and the status has %v", found)
	}
	p.blocks = nil
	p.run(10)
	p.want(t, health.OK, "")
	p.resets = true
	p.run(40)
	p.want(t, health.Warning, "blocks port 5432 at the standby's address 192.0.2.2")
}

func TestOKNeedsAPassedTestOfTheStandbysFirewall(t *testing.T) {
	for _, resets := range []bool{false, true} {
		p, l := newPair(proof.Plan{Enabled: true}, 1), listening("0.0.0.0:5432")
		l.Own = netip.MustParseAddr(addressOf["a"])
		p.listeners, p.resets, p.blocks = l, resets, map[string]bool{addressOf["b"]: !resets}
		for second := range 40 {
			p.run(1)
			if p.nodes[0].view.Health.Severity == health.OK || p.nodes[1].view.Health.Severity == health.OK {
				t.Fatalf("the status is OK after %d s; the firewall sends resets: %v", second, resets)
			}
		}
		p.want(t, health.Warning, "blocks port 5432")
		if !slices.ContainsFunc(p.nodes[1].view.Groups[0].Proofs, func(v cluster.ProofView) bool { return slices.Equal(v.Ports, []uint16{5432}) }) {
			t.Errorf("no proof has the port: %+v", p.nodes[1].view.Groups[0].Proofs)
		}
	}
}

// The standby is reloaded first, and still receives the port from the active node.
func TestExcludedPortMayLeaveTheVirtualIP(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.nodes[1].Exclude = []string{"5432"}
	p.run(10)
	p.owner, p.listeners = "b", listening("127.0.0.1:5432", "0.0.0.0:5433")
	p.run(40)
	p.want(t, health.OK, "")
}

func TestBothNodesKnowWhatADrillNeedsAndHasFound(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	for _, want := range []string{"(predicted)", "(tested 3 h 0 min ago)"} {
		p.run(20)
		for i := range p.nodes {
			if got := p.nodes[i].view.Groups[0].Proofs[3].Text; got != "a failover would work "+want {
				t.Errorf("node %d shows %q, want %s", i, got, want)
			}
		}
		p.drills = []cluster.DrillView{{Group: "db0", Tested: p.now.Add(-3 * time.Hour)}}
		p.space, p.nodes[0].VerbRuns = proof.Space{Outcome: proof.Measured, Settings: 7}, true
	}
	if settings, verbRuns := p.nodes[1].OwnerFacts(p.now, 0); settings != 7 || !verbRuns {
		t.Errorf("the standby knows the stamp %d, and of a verb: %v", settings, verbRuns)
	}
}

func TestAReloadRemembersThePortsThatClientsHad(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.listeners = listening("0.0.0.0:5432", "0.0.0.0:5433", "0.0.0.0:40000")
	p.run(10)
	reload := func(exclude ...string) {
		for i := range p.nodes {
			n := &p.nodes[i]
			*n = node{Tracker: proof.Tracker{Plan: n.Plan, Served: n.ServedPorts()}}
			n.Exclude = exclude
		}
		p.run(40)
	}
	p.listeners = listening("127.0.0.1:5432", "0.0.0.0:5433", "127.0.0.1:40000")
	for range 2 {
		reload()
		p.want(t, health.Warning, "no longer listens on 192.0.2.10:5432")
	}
	reload("5432")
	reload()
	p.want(t, health.OK, "")
}
