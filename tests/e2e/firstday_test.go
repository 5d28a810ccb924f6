package e2e

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// types runs a command line as an operator would, and ends the test unless it says that.
func types(p *pair.Pair, n *lab.Node, line string, code int, says string) string {
	p.T.Helper()
	r := withSSH(p, n, line)
	if r.Code != code || !regexp.MustCompile(says).MatchString(r.Out) {
		p.T.Fatalf("%s: %s: exit code %d, want %d and %s", n.Name(), line, r.Code, code, says)
	}
	return r.Out
}

// TestFirstCluster goes from two machines without a configuration to a drilled cluster. Nobody edits a file.
func TestFirstCluster(t *testing.T) {
	t.Parallel()
	oursOnly(t, "it has no hb_init")
	p := pair.New(t, pair.Config{Roles: [2]string{"ours", "ours"}, Files: map[string]string{"resource.d/page": fmt.Sprintf(pageServer, lab.ServerCommand("80"))}})
	for _, n := range p.Nodes {
		must(t, n, "cd /etc/ha.d && rm ha.cf haresources authkeys")
	}
	types(p, p.A, "hb_ra info IPaddr2", 0, `^resource.d:IPaddr2  /etc/ha.d/resource.d/IPaddr2  IPaddr2::`)
	types(p, p.A, "hb_init -y --node node1=192.168.77.1 --node node2=192.168.77.2 --vip 192.168.77.100/24 --service page", 0,
		`(?s)^Found for page:\n  data +unknown\n  check +its status\nWarning: The data directories of page are unknown[^\n]*\nExpect an outage [^\n]*\n/etc/ha.d/ha.cf  haresources  authkeys  haext.cf: written for node1 and node2\n.*\n  node1: +ha_propagate\n.*\n  node1: +hb check --peer all\n$`)
	// Not --join: that writes drbd.conf too, and outside of ha.d the nodes have the /etc of this machine.
	types(p, p.A, "ha_propagate -y node2", 0, "node2  haresources copied")
	types(p, p.A, "hb_keygen -f -o /etc/ha.d/authkeys && hb_check --peer all", 2, `FAIL +files +authkeys has different keys on node2`)
	types(p, p.A, "ha_propagate -y", 0, `node2  authkeys copied`)

	const list = "find /etc/ha.d /var/lib/heartbeat -printf '%p %C@\\n'"
	before := must(t, p.A, list) + must(t, p.B, list)
	types(p, p.A, "hb_check --peer all || [ $? = 1 ]", 0, `OK +files +ha.cf, haresources, authkeys, haext.cf.* agree on node1 and node2\n`)
	types(p, p.B, "hb_sim node1 dies", 0, `both resources run on node2; the outage lasted 11.2 s\n$`)
	types(p, p.B, "hb_ra managed", 0, `^page\n$`)
	if after := must(t, p.A, list) + must(t, p.B, list); after != before {
		t.Errorf("looking has changed files:\n%s\nbefore:\n%s", after, before)
	}

	p.Start(p.A, p.B)
	p.Must(testkit.Wait(bootLimit, "a drill would go well", func() bool { return p.B.Run("hb_drill", "--tcp", "80").Code == 0 }))
	types(p, p.B, "hb_drill -y --back --tcp 80", 0, `\noutage: .* requests failed\); outage when switching back: .* requests failed\)\n$`)
	types(p, p.B, "hb_timeline --peer all", 0, `(?s)from node1\n.* node1  stops page.* node2  starts IPaddr.* from node2\n.* node2  stops page.* node1  starts IPaddr`)
}

// TestBadDayIsTold compares hb_timeline with what the lab did and with the calls that its scripts noted, and has hb_sim explain
// each decision. There is no log file: all comes from the records.
func TestBadDayIsTold(t *testing.T) {
	t.Parallel()
	oursOnly(t, "it keeps no record")
	p := pair.New(t, pair.Config{Roles: [2]string{"ours", "ours"}, Failback: "off", Deadtime: "2", Initdead: "20"})
	rests := func(at pair.Place, limit time.Duration) {
		p.Expect(at, limit)
		p.Stays(at, 300*time.Millisecond) // the record has the view as it is published
	}
	p.Start(p.A, p.B)
	rests(pair.Home, bootLimit)
	p.Must(p.A.Standby("all"))
	rests(pair.AllB, moveLimit)
	p.Stop(p.B)
	rests(pair.AllA, moveLimit)
	p.Start(p.B)
	p.Must(testkit.Wait(bootLimit, "node2 could take over", func() bool { return p.B.Run("hb_drill", "LabRsc::a").Code == 0 && p.A.Sees("node2") == "active" }))
	rests(pair.AllA, bootLimit)
	p.Must(p.A.Standby("local"))
	rests(pair.Place{OfA: "node2", OfB: "node1"}, moveLimit)
	p.Cut(p.B)
	rests(pair.AllA, takeoverLimit)
	p.Must(p.B.Boot())

	story := types(p, p.A, "hb_timeline --peer all", 0, `outage [0-9.]+ s\n$`)
	for _, n := range p.Nodes {
		if got, want := toldCalls(story, n), notedCalls(p, n); len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s: the story has %q, the scripts noted %q", n.Name(), got, want)
		}
	}
	causes := slices.DeleteFunc(regexp.MustCompile(`(?m)^ *(\S+)  \w+ +\d+ \S+  (.*)$`).FindAllStringSubmatch(story, -1),
		func(m []string) bool { return strings.HasPrefix(m[2], "heartbeat is started") }) // one line or two, as fast as the machine is
	day := []struct{ cause, replay string }{
		{"switchover of all from node1", `LabRsc::a was on node1\n.*LabRsc::a runs on node2;`},
		{"heartbeat was stopped on node2", `LabRsc::a was on node2.*LabRsc::a runs on node1;`},
		{"switchover of local from node1", `LabRsc::b was on node1\n.*LabRsc::a runs on node2;`},
		{"node2 sent no heartbeats: node1 declared it dead", `node2 was last heard.*Simulation:\n.*node2 dies; it ran LabRsc::a LabRsc::a2\n.*LabRsc::a runs on node1;`},
	}
	if len(causes) != len(day) {
		t.Fatalf("%d causes are told, want %d", len(causes), len(day))
	}
	for i, d := range day {
		types(p, p.A, "hb_sim --replay "+causes[i][1], 0, `^.*  `+d.cause+`\n(?s).*`+d.replay)
	}
}

// toldCalls are the starts and stops of LabRsc on a node, as "a start".
func toldCalls(story string, n *lab.Node) (calls []string) {
	for _, run := range regexp.MustCompile(n.Name()+`  (start|stop)s ((?:.*,\n)*.*)`).FindAllStringSubmatch(story, -1) {
		for _, r := range regexp.MustCompile(`LabRsc (\w+)`).FindAllStringSubmatch(run[2], -1) {
			calls = append(calls, r[1]+" "+run[1])
		}
	}
	return calls
}

func notedCalls(p *pair.Pair, n *lab.Node) []string {
	noted, err := os.ReadFile(n.LogPath("labrsc"))
	p.Must(err)
	return regexp.MustCompile(`\w+ (start|stop)\b`).FindAllString(string(noted), -1)
}
