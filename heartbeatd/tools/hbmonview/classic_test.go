package hbmonview

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

func agents(word string) string {
	name, _, _ := strings.Cut(word, "::")
	switch name {
	case "130.66.201.3":
		name = "IPaddr"
	case "apache", "mysql-debian":
		return "lsb:" + name
	}
	return "resource.d:" + name
}

// mirrored is a healthy cluster with a disk.
func mirrored() cluster.View {
	v := healthy()
	v.Program, v.Fencing = "0.1.0", true
	v.Mirrors = []model.MirrorView{{Group: "130.66.201.3", Name: "web", Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate"}}
	v.Checks = []model.CheckView{{Resource: "apache", Group: "130.66.201.3", Node: "serv-a", State: "good", Restarts: 2, RestartsLeft: 2, IntervalMS: 30000, LastMS: 31}}
	return v
}

// serviceFailed: apache has failed three times, and the other node is off.
func serviceFailed() cluster.View {
	v := mirrored()
	v.Holds, v.Nodes[0].Holds = "all", "all"
	v.Nodes[1].Status, v.Nodes[1].LastMS, v.Nodes[1].Holds = "dead", 185000, "none"
	v.Nodes[1].Links[0].Status, v.Nodes[1].Links[1].Status = "dead", "dead"
	v.Groups[1].Owner = "serv-a"
	v.Mirrors[0].Connection, v.Mirrors[0].PeerDisk = "WFConnection", "DUnknown"
	v.Checks[0] = model.CheckView{Resource: "apache", Group: "130.66.201.3", Node: "serv-a", State: "failed", FailCount: 3, Restarts: 2, IntervalMS: 30000,
		Failed: now.Add(-175 * time.Second), Reason: "apache2 is stopped"}
	v.Troubles = []problem.Trouble{{Node: "serv-a", Text: "apache failed on serv-a and has nowhere to go (serv-b is dead); tried again in 4 min", Critical: true}}
	return v
}

// cutOff is one node of three that hears neither of the others, and has started what serv-b ran.
func cutOff() cluster.View {
	v := serviceFailed()
	v.Checks, v.Troubles = nil, nil
	other := v.Nodes[1]
	other.Name = "serv-c"
	v.Nodes = append(v.Nodes, other)
	v.Mirrors[0].Connection = "StandAlone"
	v.Groups[1].State, v.Groups[1].Reason = "failed", "/etc/init.d/mysql-debian start ended with exit code 1"
	return v
}

// keepsOff is serv-a in maintenance, after the death of serv-b.
func keepsOff() cluster.View {
	v := serviceFailed()
	v.Checks, v.Troubles = nil, nil
	v.Maintenance, v.Nodes[0].Maintenance = true, &model.Maintenance{Since: now.Add(-3 * time.Hour), Reason: "new disks"}
	v.Groups[1].Owner, v.Groups[1].State = "", "stopped"
	v.Warnings = []string{"serv-a is in maintenance (new disks): heartbeat manages no resources there until you run \"hb maint off\" on that node", "node serv-b is dead"}
	return v
}

func classicViews() map[string]cluster.View {
	stuck := mirrored()
	stuck.Groups[1].State, stuck.Groups[1].Reason = "stuck", "/etc/init.d/mysql-debian stop ended with exit code 1"
	return map[string]cluster.View{"healthy": mirrored(), "failed": serviceFailed(), "split": cutOff(), "stuck": stuck, "moving": transition(), "maintenance": keepsOff()}
}

func TestClassicGolden(t *testing.T) {
	for name, v := range classicViews() {
		got := Classic(v, ClassicOptions{Agent: agents})
		path := filepath.Join("testdata", "classic-"+name+".txt")
		if *rewrite {
			if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if got != string(want) {
			t.Errorf("%s:\n%s\nwant:\n%s", name, got, want)
		}
	}
}

// TestWhatPluginsMatch: the patterns of check_crm, of its copies and of shell scripts, each with the
// clusters that it must find something in.
func TestWhatPluginsMatch(t *testing.T) {
	views := classicViews()
	for _, c := range []struct{ pattern, in, found string }{
		{`(?m)^Current DC:.*partition with quorum$`, "healthy failed stuck moving maintenance", ""},
		{`(?m)([\w.\-]+) - partition with quorum$`, "healthy failed stuck moving maintenance", "serv-a"},
		{`(?m)^Current DC:.*partition WITHOUT quorum$`, "split", ""},
		{`(?mi)^offline:\s*\[\s*(\S.*?)\s*\]`, "failed split maintenance", "serv-b"},
		{`(?mi)^node\s+(\S.*):\s*standby`, "", ""},
		{`(\S+)\s+\(\S+\):\s+Stopped`, "split moving maintenance", "mysql-debian"},
		{`([0-9a-zA-Z_\-]+)\s+\(\S+\):\s+Started\s+([0-9a-zA-Z_\-]+)`, "healthy failed split stuck maintenance", "3"},
		{`(?m)^Failed actions:`, "failed split stuck", ""},
		{`(?i)(\S+?):.*fail-count=\d+`, "failed", "apache"},
		{`(?i)not installed`, "", ""},
		{`(?i)connection to cluster failed:`, "", ""},
		{`\(unmanaged\) FAILED`, "stuck", ""},
		{`(?i)offline|stopped|standby|fail-count|unmanaged|failed`, "failed split stuck moving maintenance", ""},
	} {
		re := regexp.MustCompile(c.pattern)
		for name, v := range views {
			m := re.FindStringSubmatch(Classic(v, ClassicOptions{Agent: agents}))
			if want := strings.Contains(" "+c.in+" ", " "+name+" "); want != (m != nil) {
				t.Errorf("%s: %s matches %q, want a match: %v", name, c.pattern, m, want)
			} else if m != nil && c.found != "" && !strings.HasPrefix(m[1], c.found) {
				t.Errorf("%s: %s finds %q, want %q", name, c.pattern, m[1], c.found)
			}
		}
	}
}

// Words of peers and scripts bring no lines and no control characters of their own.
func TestClassicIsClean(t *testing.T) {
	v := serviceFailed()
	v.Checks[0].Reason = "x\nOFFLINE: [ serv-a ]\x1b[2J"
	v.Nodes[1].Name = "b\n\x1b]0;title\a"
	got := Classic(v, ClassicOptions{})
	if strings.ContainsAny(got, "\x1b\a\r") || strings.Contains(got, "\nOFFLINE: [ serv-a") {
		t.Errorf("%q", got)
	}
	if plain := Classic(v, ClassicOptions{Colour: true}); !strings.HasPrefix(plain, "\x1b[1;31mCRITICAL:\x1b[0m ") {
		t.Errorf("no colour in %q", plain)
	}
}

// TestChecks: a monitored resource that is not well, or has failed lately, stands at its group.
func TestChecks(t *testing.T) {
	v := serviceFailed()
	v.Checks = append(v.Checks, model.CheckView{Resource: "mysql-debian", Group: "mysql-debian", Node: "serv-a", State: "good"},
		model.CheckView{Resource: "mysql-debian", Group: "mysql-debian", Node: "serv-b", State: "moved", FailCount: 1, Reason: "no answer in 20 s"})
	table := ""
	for _, l := range Render(v, Options{Width: 120}) {
		table += l.Encode(0, false) + "\n"
	}
	for _, want := range []string{"apache%s failed on serv-a, 3 failures: apache2 is stopped", "mysql-debian%s barred on serv-b, 1 failure: no answer in 20 s"} {
		if w := strings.Replace(want, "%s", ":", 1); !strings.Contains(table, "    "+w+"\n") {
			t.Errorf("no %q in\n%s", w, table)
		}
	}
	if strings.Contains(table, "good") {
		t.Errorf("what is well is told, too:\n%s", table)
	}
}
