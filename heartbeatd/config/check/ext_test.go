package check_test

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

// hb_check looks whether the program can run, and whether this machine can send mail.
func TestAlertPrograms(t *testing.T) {
	files := configtest.Files("logfacility local0\nbcast eth0\nnode serv-a serv-b\nauto_failback on\n", configtest.Auth, "serv-a 10.0.0.3\nserv-b 10.0.0.4\n")
	files.Ext = config.File{Name: "haext.cf", Data: []byte("alert /none\nalert /dir\nalert /text\nalert /good\nalert a@b.c\nalert d@b.c\n"), Mode: 0o644}
	mail := config.FileInfo{}
	env := check.Env{Env: config.Env{Hostname: "serv-a", Stat: func(path string) config.FileInfo {
		switch path {
		case "/dir":
			return config.FileInfo{Kind: config.Directory, Mode: 0o755}
		case "/text":
			return config.FileInfo{Kind: config.Regular, Mode: 0o644}
		case "/good":
			return config.FileInfo{Kind: config.Regular, Mode: 0o755}
		case "/usr/bin/mail":
			return mail
		}
		return config.FileInfo{}
	}}}
	said := func() (out []string) {
		for _, f := range check.Files(files, env) {
			if strings.HasPrefix(f.Text, "alert: ") {
				out = append(out, f.Level.String()+" "+f.Sentence())
			}
		}
		return out
	}
	want := []string{"haext.cf:1:7: alert: there is no program /none", "haext.cf:2:7: alert: /dir is not a program", "haext.cf:3:7: alert: the program /text is not executable", "haext.cf:5:7: alert: this node has no"}
	got := said()
	if len(got) != len(want) {
		t.Fatalf("%q", got)
	}
	for i := range want {
		if !strings.Contains(got[i], want[i]) {
			t.Errorf("got %q, want %q", got[i], want[i])
		}
	}
	mail = config.FileInfo{Kind: config.Regular, Mode: 0o755}
	if got := said(); len(got) != 3 {
		t.Errorf("with mail: %q", got)
	}
}

// TestMonitorFindings: what needs the other files, or the machine.
func TestMonitorFindings(t *testing.T) {
	const two = "node1 10.0.0.1/24/eth0 cyrus\nnode2 10.0.0.2\n"
	for _, c := range []struct{ name, ha, ext, hares, want string }{
		{"good", configtest.GoodHA, "monitor all\n", two, ""},
		{"emergency", configtest.GoodHA, "emergency exit\nmonitor all\n", two, "WARN /etc/ha.d/haext.cf:2:1: monitor: with emergency exit, a failed monitor causes no failover, because a resource that fails to stop would run on two nodes; set emergency reboot, or use action=restart for this monitor"},
		{"emergency, never moved", configtest.GoodHA, "emergency exit\nmonitor all action=restart\n", two, ""},
		{"legacy", strings.Replace(configtest.GoodHA, "auto_failback on", "auto_failback legacy", 1), "monitor cyrus\n", two, "WARN /etc/ha.d/haext.cf:1:1: monitor: with auto_failback legacy, a failed monitor causes no failover"},
		{"one home", configtest.GoodHA, "monitor cyrus\n", strings.Replace(two, "node2", "node1", 1), "INFO /etc/ha.d/haext.cf:1:1: monitor: the 2 groups of node1 fail over together when one of them fails"},
		{"no program", configtest.GoodHA, "monitor cyrus /bin/nosuch -x\n", two, "FAIL /etc/ha.d/haext.cf:1:15: monitor: there is no program /bin/nosuch: the health of the resource would be unknown; install it, or correct the path"},
		{"not executable", configtest.GoodHA, "monitor cyrus /etc/passwd\n", two, "chmod 755 /etc/passwd"},
		{"directory", configtest.GoodHA, "monitor cyrus /bin\n", two, "/bin is not a program"},
		{"program", configtest.GoodHA, "monitor cyrus /bin/true\n", two, ""},
	} {
		files := configtest.Files(c.ha, configtest.Auth, c.hares)
		files.Ext = configtest.Present("haext.cf", c.ext, 0o644)
		var got []string
		for _, f := range check.Files(files, machine()) {
			if strings.HasPrefix(f.Text, "monitor: ") {
				got = append(got, f.Level.String()+" "+f.Sentence())
			}
		}
		if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || !strings.Contains(strings.Replace(got[0], "//", "/", 1), c.want)) {
			t.Errorf("%s:\ngot  %q\nwant %s", c.name, got, c.want)
		}
	}
}

// A watchdog that is configured and not there is none.
func TestNoQuorumStopWantsAWatchdog(t *testing.T) {
	for kind, missing := range map[config.FileKind]bool{config.NoFile: true, config.CharDevice: false} {
		files := configtest.Files("bcast eth0\nauto_failback on\nwatchdog /dev/watchdog\nnode serv-a serv-b\n", configtest.Auth, "serv-a x\n")
		files.Ext = configtest.Present("haext.cf", "no_quorum stop\nwitness gw\n", 0o644)
		found := check.Files(files, check.Env{Env: config.Env{Hostname: "serv-a", Stat: func(string) config.FileInfo { return config.FileInfo{Kind: kind} }}})
		var told []string
		for _, f := range found {
			if strings.Contains(f.Text, "watchdog") {
				told = append(told, f.Level.String()+" "+f.Text)
			}
		}
		want := "FAIL no_quorum stop: the watchdog device /dev/watchdog does not exist: a node that hangs would keep its services"
		if s := strings.Join(told, "; "); missing && s != want || !missing && s != "" {
			t.Errorf("kind %v: %s", kind, s)
		}
	}
}

func TestPerGroupFindings(t *testing.T) {
	const (
		perGroup = "# The finding names the next line.\nfailover per-group\n"
		shared   = "node1 10.0.0.1 drbddisk::user\nnode1 10.0.0.2 drbddisk::user\n"
		separate = "node1 10.0.0.1 drbddisk::user\nnode1 10.0.0.2 drbddisk::mail\n"
	)
	legacy := strings.Replace(configtest.GoodHA, "auto_failback on", "auto_failback legacy", 1)
	for _, c := range []struct{ name, ha, ext, hares, want string }{
		{"separate DRBD resources", configtest.GoodHA, perGroup, separate, ""},
		{"shared DRBD resource", configtest.GoodHA, perGroup, shared,
			"FAIL /etc/ha.d/haresources:2:16: drbddisk::user: the group in line 1 also has drbddisk::user, and with failover per-group " +
				"it may run on the other node: only one node can be Primary; remove one of them, or merge the two groups"},
		{"shared DRBD resource, per-node", configtest.GoodHA, "failover per-node\n", shared, ""},
		{"legacy", legacy, perGroup, separate,
			"WARN /etc/ha.d/haext.cf:2:1: failover per-group is not enforced with auto_failback legacy; " +
				"write auto_failback on or off in ha.cf, the same on both nodes"},
		{"legacy, per-node", legacy, "failover per-node\n", separate, ""},
		{"legacy, three nodes", legacy + "node node3\n", perGroup, separate, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			files := configtest.Files(c.ha, configtest.Auth, c.hares)
			files.Ext = configtest.Present("haext.cf", c.ext, 0o644)
			env := machine()
			env.Mirrors = twoMirrors
			var found []string
			for _, f := range check.Files(files, env) {
				if strings.Contains(f.Text, "failover per-group") {
					found = append(found, f.Level.String()+" "+f.Sentence())
				}
			}
			if got := strings.Join(found, "\n"); got != c.want {
				t.Errorf("got  %q\nwant %q", got, c.want)
			}
		})
	}
}

func TestOneLinkIsNoWarningWithAWitness(t *testing.T) {
	for ext, want := range map[string]config.Level{"no_quorum stop\nwitness gw\n": config.Info, "witness gw\n": config.Warn, "": config.Warn} {
		files := configtest.Files("bcast eth0\nnode serv-a serv-b\n", configtest.Auth, "serv-a x\n")
		files.Ext = configtest.Present("haext.cf", ext, 0o644)
		found := check.Files(files, check.Env{Env: config.Env{Hostname: "serv-a"}})
		i := slices.IndexFunc(found, func(f config.Finding) bool { return strings.Contains(f.Text, "only one heartbeat link") })
		if i < 0 || found[i].Level != want {
			t.Errorf("with %q, want the level %v in %v", ext, want, found)
		}
	}
}

func TestAdviceForASilentWitnessFitsItsSetup(t *testing.T) {
	for witness, want := range map[string]string{"gw": "systemctl start heartbeat-witness", "gw:6940": "--witness --dir=. 6940"} {
		files := configtest.Files("bcast eth0\nnode serv-a serv-b\n", configtest.Auth, "serv-a x\n")
		files.Ext = configtest.Present("haext.cf", "no_quorum stop\nwitness "+witness+"\n", 0o644)
		found := check.Files(files, check.Env{Env: config.Env{Hostname: "serv-a"}, Witness: func(*config.Config) check.WitnessState { return check.WitnessState{} }})
		if !slices.ContainsFunc(found, func(f config.Finding) bool { return strings.Contains(f.Remedy, want) }) {
			t.Errorf("%s: want %q in %v", witness, want, found)
		}
	}
}
