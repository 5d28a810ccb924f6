package proof_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/proof"
)

const day = 24 * time.Hour

func writing(onMirror bool, files ...proof.LocalFile) proof.Data {
	return proof.Data{Services: []proof.ServiceData{{Name: "wiki", Running: true, OnMirror: onMirror, Local: files}}}
}

var (
	certain = proof.LocalFile{Path: "/var/lib/wiki/wiki.db", Dir: "/var/lib/wiki", Certain: true}
	suspect = proof.LocalFile{Path: "/opt/wiki/pages", Dir: "/opt/wiki"}
)

func (p *pair) presents(age, left time.Duration) {
	p.certificates = proof.Certificates{List: []proof.Certificate{{Port: 5432, Name: "db", From: p.now.Add(-age), Until: p.now.Add(left)}}}
}

// compares sets what the active node needs and what the standby has, as lists of NAME=NUMBER.
func (p *pair) compares(needs, installed string) {
	parse := func(text string) (list []services.Version) {
		for word := range strings.FieldsSeq(text) {
			name, number, _ := strings.Cut(word, "=")
			list = append(list, services.Version{Name: name, Number: number})
		}
		return list
	}
	p.databases.Needs, p.software.Installed = parse(needs), parse(installed)
}

func (p *pair) proof(node int, name string) cluster.ProofView {
	for _, made := range p.nodes[node].view.Groups[0].Proofs {
		if made.Name == name {
			return made
		}
	}
	return cluster.ProofView{}
}

// faults are the findings that came with 0.6.0.
var faults = []struct {
	severity, text, fails string
	inject                func(*pair)
}{
	{health.Warning, "/var/lib/wiki (/var/lib/wiki/wiki.db)", proof.Storage, func(p *pair) { p.data = writing(true, certain) }},
	{health.Warning, "wiki.db), and its group also in /opt/wiki", proof.Storage, func(p *pair) { p.data = writing(false, certain, suspect) }},
	{health.Warning, "writes nothing to its mirror", proof.Storage, func(p *pair) { p.data = writing(false, suspect) }},
	{health.Warning, "needs fsck: ext4 has recorded 2 errors", "", func(p *pair) { p.space = proof.Space{Outcome: proof.Measured, Available: gib, Errors: 2} }},
	{health.Warning, "hb move db0", proof.Reachable, func(p *pair) { p.routes = map[string]proof.Routes{"b": proof.IPv4} }},
	{health.Warning, "no default route for IPv6", proof.Reachable, func(p *pair) { p.routes = map[string]proof.Routes{"a": proof.IPv4, "b": proof.IPv4 | proof.IPv6} }},
	{health.Warning, "on port 5432 expires on", "", func(p *pair) { p.presents(82*day, 8*day) }},
	{health.Critical, "has expired on", "", func(p *pair) { p.presents(day, -time.Second) }},
	{health.Critical, "is valid only from", "", func(p *pair) { p.presents(-day, 2*day) }},
	{health.Warning, "glibc 2.36 on a, but b has 2.41", "", func(p *pair) { p.compares("postgres=15 glibc=2.36", "postgres=15 postgres=17 glibc=2.41") }},
	{health.Warning, "ICU 72 on a, but b has 76", "", func(p *pair) { p.compares("postgres=15 ICU/15=72", "postgres=15 ICU/13=72 ICU/15=76") }},
	{health.Warning, "mariadbd 10.11 on a, but b has 11.8", "", func(p *pair) { p.compares("mariadbd=10.11", "mariadbd=11.8") }},
	{health.Warning, "postgres 17 on a, but b does not have it", "", func(p *pair) { p.compares("postgres=17", "") }},
	{health.Warning, "b has none in /etc/postgresql/17", "", func(p *pair) { p.compares("postgres=17 cluster=17", "postgres=15 cluster=15 postgres=17") }},
	{health.Warning, "/var/lib/postgresql/17/main, which may have newer data", "", func(p *pair) { p.databases.Newer = "/var/lib/postgresql/17/main" }},
	{health.Warning, "collation version 2.36 and a has 2.41; the databases are: shop", "", func(p *pair) {
		p.databases.Outdated = []proof.OutdatedCollation{{Database: "shop", Recorded: "2.36", Actual: "2.41"}}
	}},
}

func TestFindingsAppearAndEndWithTheirCause(t *testing.T) {
	for _, c := range faults {
		t.Run(c.text, func(t *testing.T) {
			p := newPair(proof.Plan{Enabled: true}, 1)
			healthy := *p
			c.inject(p)
			p.run(45)
			p.want(t, c.severity, c.text)
			if got := p.proof(1, c.fails); c.fails != "" && got.State != proof.Failed {
				t.Errorf("the standby shows the proof %+v", got)
			}
			for _, trouble := range p.nodes[0].Troubles() {
				if trouble.Critical {
					t.Errorf("%s would change how the core stops a group", trouble.Kind)
				}
			}
			p.data, p.space, p.routes, p.certificates = writing(true), healthy.space, nil, healthy.certificates
			p.databases.Outdated, p.databases.Newer, p.software.Installed = nil, "", p.databases.Needs
			p.run(65)
			p.want(t, health.OK, "")
		})
	}
}

func TestFindingsAreShownDuringAnUpgrade(t *testing.T) {
	for _, c := range faults {
		p := newPair(proof.Plan{Enabled: true}, 1)
		p.nodes[0].VerbNoted, p.nodes[1].VerbNoted, p.older[1] = true, true, true
		c.inject(p)
		p.run(65)
		p.want(t, c.severity, c.text)
		if words := strings.Fields(string(p.nodes[0].report)); !slices.Contains(words, "L1") || slices.Contains(words, "U") {
			t.Errorf("0.6.0 would hide its findings after the report %q", words)
		}
	}
}

func TestNewFindingsWaitForTheEndOfAnUpgrade(t *testing.T) {
	for older := range 2 { // The active node has been upgraded first or last.
		p := newPair(proof.Plan{Enabled: true}, 1)
		p.nodes[0].VerbNoted, p.nodes[1].VerbNoted, p.older[older] = true, true, true
		if p.run(60); p.nodes[1-older].Current() {
			t.Error("new findings are shown beside 0.6.0")
		}
		p.older[older] = false
		if p.run(3700); p.nodes[0].Current() || p.nodes[1].Current() {
			t.Error("new findings are shown before the end of the verb")
		}
		p.nodes[0].VerbNoted, p.nodes[1].VerbNoted = false, false
		if p.run(45); !p.nodes[0].Current() || !p.nodes[1].Current() {
			t.Error("new findings are hidden after the upgrade")
		}
	}
}

func TestOnlyCertainDataStopsASwitchover(t *testing.T) {
	for file, refuses := range map[proof.LocalFile]bool{certain: true, suspect: false} {
		p := newPair(proof.Plan{Enabled: true}, 1)
		p.data = writing(false, file)
		p.run(45)
		v := &p.nodes[1].view
		if why := proof.Unmirrored(v, v.Groups[0]); strings.Contains(why, file.Dir) != refuses {
			t.Errorf("%s: the reason is %q", file.Path, why)
		}
		if got := p.proof(1, proof.Failover); (got.State == proof.Failed) != refuses {
			t.Errorf("%s: the proof is %+v", file.Path, got)
		}
	}
}

func TestOnlyAVersionThatTheDataNeedsStopsASwitchover(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.compares("postgres=15", "postgres=15 postgres=17 glibc=2.41")
	p.run(20)
	p.want(t, health.OK, "")
	p.compares("postgres=15 glibc=2.36", "postgres=15 postgres=17 glibc=2.41")
	for _, stamp := range []uint32{1, 2} { // A database with a locale is created.
		p.space = proof.Space{Outcome: proof.Measured, Available: gib, Settings: stamp}
		p.run(25)
	}
	p.software = proof.Software{Error: "timeout"} // This does not show that the standby has been repaired.
	p.run(30)
	for _, n := range p.nodes {
		if g := n.view.Groups[0]; proof.OtherVersion(&n.view, g, "b") == "" || proof.OtherVersion(&n.view, g, "a") != "" {
			t.Errorf("%s has the troubles %+v", n.view.Node, n.view.Troubles)
		}
	}
	if g := p.nodes[1].view.Groups[0]; proof.ComparedWithin(g, 25*time.Second) || !proof.ComparedWithin(g, 45*time.Second) || p.proof(1, proof.Failover).State != proof.Passed {
		t.Errorf("the standby has the proof %+v", p.proof(1, proof.Failover))
	}
}

func TestVersionsThatCannotBeReadAreNotOK(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.databases = proof.Databases{Error: "timeout"}
	p.run(5)
	if got := p.run(40); got != health.OK {
		t.Errorf("a short failure is %s", got)
	}
	p.run(40)
	p.want(t, health.Warning, "database versions of group db0 on a cannot be read: timeout")
	p.databases = proof.Databases{Unread: []string{proof.EveryDatabase}} // An administrator may forbid the login.
	p.run(20)
	p.want(t, health.OK, "")
	before := p.runs[proof.OfDatabases]
	if p.run(3600); p.runs[proof.OfDatabases]-before > 12 {
		t.Errorf("a refused login was tried %d times in an hour", p.runs[proof.OfDatabases]-before)
	}
}

func TestAnOutdatedCollationEndsOnlyWhenItsDatabaseIsRead(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.databases = proof.Databases{Unread: []string{proof.EveryDatabase}} // The first login has not happened yet.
	p.run(5)
	p.databases = proof.Databases{Outdated: []proof.OutdatedCollation{{Database: "shop", Recorded: "2.36", Actual: "2.41"}}}
	p.run(20)
	p.want(t, health.Warning, "the databases are: shop")
	for _, d := range []proof.Databases{{Unread: []string{"shop"}}, {Unread: []string{proof.EveryDatabase}}, {Error: "timeout"}} {
		p.databases = d
		p.run(100)
		p.want(t, health.Warning, "the databases are: shop")
	}
	p.databases = proof.Databases{Unread: []string{"other"}}
	p.run(20)
	p.want(t, health.OK, "")
}

func TestDoubtfulFilesStayOK(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.run(5)
	for i := range 30 { // Each is open for a short time.
		p.data = writing(false, proof.LocalFile{Path: "/opt/wiki/upload" + strings.Repeat("x", i)})
		if got := p.run(10); got != health.OK {
			t.Fatalf("short uses are %s", got)
		}
	}
	p.data = writing(true, suspect)
	p.run(40)
	p.data = writing(false, suspect)
	if got := p.run(120); got != health.OK || p.proof(1, proof.Storage).Data != proof.SomeLocal {
		t.Errorf("a service that has used its mirror is %s, with %+v", got, p.proof(1, proof.Storage))
	}
}

func TestUnmirroredDataOutlastsAFailureOfItsService(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.data = writing(false, certain)
	p.run(5)
	p.data, p.check = proof.Data{Services: []proof.ServiceData{{Name: "wiki"}}}, model.CheckFailed
	p.run(60)
	p.want(t, health.Warning, certain.Path)
}

func TestCostlyProbesAreRare(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.data.Cost = time.Second
	p.presents(80*day, 10*day)
	p.run(5)
	if got := p.run(3500); got != health.OK || p.runs[proof.OfData] > 3505/200+1 || p.runs[proof.OfCertificates] != 1 {
		t.Errorf("the status is %s after %v runs", got, p.runs)
	}
}

func TestCertificateIsFetchedAgainAfterARestartAndAtItsEnd(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	sockets := listening("0.0.0.0:5432")
	sockets.Stamp = 1
	p.listeners = sockets
	p.run(5)
	p.presents(0, 1000*time.Second)
	sockets.Stamp = 2
	p.listeners = sockets
	if got := p.run(895); got != health.OK {
		t.Errorf("before its last tenth, the status is %s", got)
	}
	p.run(10)
	p.want(t, health.Warning, "expires on")
	p.run(100)
	p.want(t, health.Critical, "has expired")
}

func TestNetworkWithoutARouterAndExclusions(t *testing.T) {
	for _, c := range []struct {
		exclude string
		routes  map[string]proof.Routes
		errors  int
	}{{"", nil, 0}, {"route", map[string]proof.Routes{"b": proof.IPv4}, 0}, {"fsck:/data", nil, 1}} {
		p := newPair(proof.Plan{Enabled: true, Exclude: []string{c.exclude}}, 1)
		p.routes, p.space = c.routes, proof.Space{Outcome: proof.Measured, Available: gib, Errors: c.errors}
		p.run(5)
		if got := p.run(60); got != health.OK {
			t.Errorf("%+v: the status is %s", c, got)
		}
	}
}

func TestExpiredFileBehindARenewedCertificateIsAWarning(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.listeners = listening("0.0.0.0:5432")
	p.presents(0, 90*24*time.Hour)
	p.certificates.List = append(p.certificates.List, proof.Certificate{Port: 5432, From: p.now.Add(-2 * time.Hour), Until: p.now.Add(-time.Hour), File: "/etc/db.crt"})
	p.run(60)
	p.want(t, health.Warning, "would present after a restart on port 5432 has expired")
}

func TestTheStatusPortIsPartOfThePath(t *testing.T) {
	plan := proof.Plan{Enabled: true, Status: netip.AddrPortFrom(netip.Addr{}, 9664)}
	plan.AddGroup([]catalog.Spec{catalog.DescribeWord("postgresql")}, func(int) bool { return true })
	plan.ReachAtNode(0)
	p := newPair(plan, 0)
	p.listeners, p.reach = proof.Listeners{Complete: true, Own: netip.MustParseAddr(addressOf["a"])}, proof.Reach{Taken: true}
	p.run(60)
	p.want(t, health.OK, "")
	for _, p.resets = range []bool{true, false} {
		p.blocks = map[string]bool{addressOf["b"]: !p.resets}
		p.run(9)
		p.want(t, health.Warning, "blocks port 9664 at the standby's address")
		if v := &p.nodes[0].view; !strings.Contains(proof.ObjectionTo(v, v.Groups[0], "b").Reason, "9664") {
			t.Error("nothing speaks against a switchover to the node whose status port is blocked")
		}
		p.blocks, p.resets = nil, false
		p.run(60)
		p.want(t, health.OK, "")
	}
	v := cluster.View{Troubles: []problem.Trouble{{Kind: "status_port_closed", Subject: "b", Text: "taken"}}}
	for resource, want := range map[string]string{"postgresql": "taken", "192.0.2.10": ""} {
		if got := proof.ObjectionTo(&v, cluster.GroupView{Owner: "a", Resources: []string{resource}}, "b").Reason; got != want {
			t.Errorf("the objection for %s is %q, want %q", resource, got, want)
		}
	}
	p.reach = proof.Reach{Error: "no answer"}
	p.run(60)
	p.want(t, health.Warning, "b cannot reach the status port 192.0.2.1:9664")
}

func TestAGroupWithoutAVirtualIPIsReachedAtItsNode(t *testing.T) {
	for _, asked := range []bool{false, true} {
		plan := proof.Plan{Enabled: true}
		plan.AddGroup([]catalog.Spec{catalog.DescribeWord("postgresql")}, func(int) bool { return true })
		if asked {
			plan.ReachAtNode(0)
		}
		p := newPair(plan, 0)
		expect := func(sockets []string, problem string) {
			t.Helper()
			l := listening(sockets...)
			l.Own = netip.MustParseAddr(addressOf["a"])
			p.listeners = l
			if p.run(60); asked && problem != "" {
				p.want(t, health.Warning, problem)
			} else {
				p.want(t, health.OK, "")
			}
		}
		expect(nil, "")
		expect([]string{"127.0.0.1:8080"}, "listens on the address 192.0.2.1 of a, only on 127.0.0.1:8080")
		expect([]string{"10.0.0.1:8080"}, "")
		expect([]string{"0.0.0.0:8080"}, "")
		for _, at := range []string{"10.0.0.1:8080", "192.0.2.1:8080"} {
			if p.probed[proof.Target{Port: netip.MustParseAddrPort(at)}] != asked {
				t.Errorf("with the setting %v, the probes are %v", asked, p.probed)
			}
		}
		p.blocks = map[string]bool{addressOf["b"]: true}
		expect([]string{"0.0.0.0:8080"}, "blocks port 8080 at the standby's address 192.0.2.2")
		p.blocks, p.reach = nil, proof.Reach{Error: "no answer"}
		expect([]string{"0.0.0.0:8080"}, "b cannot reach group db0 at 192.0.2.1:8080")
	}
}

func TestAStandbyWithoutTheActiveNodesDefaultRoute(t *testing.T) {
	for name, c := range map[string]struct {
		resource string
		active   proof.Routes
		older    bool
		want     string
	}{
		"it is lost":                  {"IPsrcaddr::192.0.2.10", proof.IPv4, false, health.Warning},
		"a resource adds it":          {"OCF::Route::default::destination=default", proof.IPv4, false, health.OK},
		"it is in the table of a VIP": {"nginx", proof.IPv4.FromVIP(), false, health.OK},
		"an upgrade is under way":     {"nginx", proof.IPv4, true, health.OK},
	} {
		t.Run(name, func(t *testing.T) {
			plan := proof.Plan{Enabled: true}
			plan.AddGroup([]catalog.Spec{catalog.DescribeWord("192.0.2.10/24"), catalog.DescribeWord(c.resource)}, func(int) bool { return true })
			p := newPair(plan, 0)
			p.routes, p.older[0] = map[string]proof.Routes{"a": c.active}, c.older
			p.run(45)
			if c.want == health.OK {
				p.want(t, health.OK, "")
				return
			}
			p.want(t, health.Warning, "b has no default route for IPv4, but a has one")
			if reachable, failover := p.proof(0, proof.Reachable), p.proof(0, proof.Failover); reachable.State != proof.Passed || failover.State != proof.Failed {
				t.Errorf("the proofs are %+v and %+v", reachable, failover)
			}
			p.routes["b"] = proof.IPv4
			p.run(10)
			p.want(t, health.OK, "")
		})
	}
}

func classicPair(exclude ...string) *pair {
	plan := proof.Plan{Exclude: exclude}
	plan.AddGroup([]catalog.Spec{catalog.DescribeWord("192.0.2.10"), catalog.DescribeWord("MailTo::root"), catalog.DescribeWord("shop::secret")}, func(int) bool { return false })
	p := newPair(plan, 0)
	p.check = model.CheckNone
	return p
}

func TestWithoutAMonitorOKNeedsTheStatus(t *testing.T) {
	for text, found := range map[string]proof.Statuses{
		"the status of shop in group db0 on a says that it is not running": {Stopped: "shop"},
		"the status of shop in group db0 on a is unknown":                  {Unknown: "shop"},
	} {
		p := classicPair()
		p.run(2)
		if worst := p.run(300); worst != health.OK || p.proof(0, proof.Service).State != proof.Passed || p.runs[proof.OfStatuses] > 11 {
			t.Errorf("the status was %s after %d probes, with the proof %+v", worst, p.runs[proof.OfStatuses], p.proof(0, proof.Service))
		}
		p.statuses = found
		p.run(50)
		p.want(t, health.Warning, text)
		p.nodes[0].VerbNoted = true
		if got := p.nodes[0].Troubles(); len(got) != 1 || got[0].Kind != proof.KindMissing || !strings.Contains(got[0].Remedy, "proofs_exclude status:shop") {
			t.Errorf("the hb rolling of 0.6.0 would find %+v", got)
		}
		p.statuses = proof.Statuses{}
		p.run(15)
		p.want(t, health.OK, "")
	}
	if p := classicPair("status:shop"); p.run(5) != health.OK || p.runs[proof.OfStatuses] > 0 {
		t.Error("a resource is asked that is excluded, or that needs no status")
	}
}

func TestTheActiveNodeShowsItsSpaceAndItsCertificate(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	until := p.now.AddDate(0, 2, 0)
	p.certificates = proof.Certificates{List: []proof.Certificate{{Port: 443, From: p.now, Until: until.AddDate(1, 0, 0)}, {Port: 993, From: p.now, Until: until}}}
	p.run(20)
	text := fmt.Sprint(p.nodes[0].view.Groups[0].Proofs)
	if !strings.Contains(text, fmt.Sprint("{/data ", gib, " ", gib, "}")) || !strings.Contains(text, until.String()) {
		t.Error(text)
	}
}
