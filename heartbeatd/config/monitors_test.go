package config_test

import (
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
)

const monitorHares = "serv-a 10.0.0.3/24/eth0 Filesystem::/dev/drbd0::/user::ext3 mysql apache2\nserv-b IPaddr2::10.0.0.4/24 apache2 slapd\n"

// monitors reads haext.cf together with two groups, serv-a and serv-b.
func monitors(t *testing.T, ext, hares string) (*config.Config, config.Findings) {
	t.Helper()
	files := realFiles("logfacility local0\nbcast eth0\nnode serv-a serv-b\nauto_failback on\n", baseAuth, hares)
	files.Ext = config.File{Name: "haext.cf", Data: []byte(ext), Mode: 0o644}
	c, found := config.Load(files, config.Env{Hostname: "serv-a"})
	var ours config.Findings
	for _, f := range found {
		if f.Pos.File == "haext.cf" {
			ours = append(ours, f)
		}
	}
	return c, ours
}

// TestMonitors: all is every resource without a line of its own; the order is that of haresources.
func TestMonitors(t *testing.T) {
	rule := func(change func(*monitor.Rule)) monitor.Rule {
		r := monitor.DefaultRule()
		change(&r)
		return r
	}
	c, found := monitors(t, `MONITOR serv-b/apache2 pid:/run/Apache2/apache2.pid
monitor All Interval=1m TIMEOUT=500ms within=1d
monitor mysql tcp:127.0.0.1:3306 restarts=0
monitor slapd   interval=10s codes=plain /usr/lib/mon/mon.d/tcp.monitor -p 389  "-r a b" localhost
monitor Filesystem::/dev/drbd0::/user::ext3 action=ALERT grace=0 fall=1
monitor serv-b/apache2 http://127.0.0.1/Server-Status?auto
monitor IPaddr within=2h timeout=1500ms
`, monitorHares)
	if len(found) != 1 || !strings.Contains(found[0].Text, "timeout=500ms is too short") {
		t.Errorf("%q", sentences(found))
	}
	if len(c.Ext.Monitors) != 6 {
		t.Fatalf("%d lines were read, want all but the one with the mistake", len(c.Ext.Monitors))
	}
	c, found = monitors(t, strings.Replace(formatExt(c.Ext), "monitor mysql", "monitor all interval=1m within=1d\nmonitor mysql", 1), monitorHares)
	if len(found) > 0 {
		t.Errorf("%q", sentences(found))
	}
	all := rule(func(r *monitor.Rule) { r.Interval, r.Within = time.Minute, 24*time.Hour })
	def := monitor.DefaultRule()
	want := []config.Monitor{
		{Group: 0, Resource: 0, Rule: rule(func(r *monitor.Rule) { r.Within, r.Timeout = 2*time.Hour, 1500*time.Millisecond })},
		{Group: 0, Resource: 1, Rule: rule(func(r *monitor.Rule) { r.Action, r.Grace, r.Fall = monitor.Alert, 0, 1 })},
		{Group: 0, Resource: 2, Rule: rule(func(r *monitor.Rule) { r.Restarts = 0 }), Check: monitor.Check{Kind: monitor.TCP, Target: "127.0.0.1:3306"}},
		{Group: 0, Resource: 3, Rule: all},
		{Group: 1, Resource: 0, Rule: all},
		{Group: 1, Resource: 1, Rule: def, Check: monitor.Check{Kind: monitor.PID, Target: "/run/Apache2/apache2.pid"}},
		{Group: 1, Resource: 1, Rule: def, Check: monitor.Check{Kind: monitor.HTTP, Target: "http://127.0.0.1/Server-Status?auto"}},
		{Group: 1, Resource: 2, Rule: rule(func(r *monitor.Rule) { r.Interval, r.Codes = 10*time.Second, monitor.PlainCodes }),
			Check: monitor.Check{Kind: monitor.Program, Target: "/usr/lib/mon/mon.d/tcp.monitor", Args: []string{"-p", "389", "-r a b", "localhost"}}},
	}
	if d := diff(&want, &c.Monitors); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

// TestMonitorNames: the ways to name a resource.
func TestMonitorNames(t *testing.T) {
	for name, want := range map[string]string{
		"10.0.0.3/24/eth0": "0.0", "IPaddr": "0.0", "IPaddr::10.0.0.3/24/eth0": "0.0", "serv-a/10.0.0.3/24/eth0": "0.0",
		"Filesystem": "0.1", "serv-a/Filesystem::/dev/drbd0::/user::ext3": "0.1", "IPaddr2": "1.0", "SERV-B/apache2": "1.1", "slapd": "1.2",
	} {
		c, found := monitors(t, "monitor "+name+"\n", monitorHares)
		if len(found) > 0 || len(c.Monitors) != 1 {
			t.Errorf("%s: %+v %q", name, c.Monitors, sentences(found))
			continue
		}
		if got := strconv.Itoa(c.Monitors[0].Group) + "." + strconv.Itoa(c.Monitors[0].Resource); got != want {
			t.Errorf("%s is resource %s, want %s", name, got, want)
		}
	}
	// Nothing tells two equal words of one home apart: the line is for both.
	if c, found := monitors(t, "monitor MailTo\n", "serv-a mysql MailTo::root\nserv-a apache2 MailTo::root\n"); len(c.Monitors) != 2 || len(found) > 0 {
		t.Errorf("%+v %q", c.Monitors, sentences(found))
	}
}

// TestMonitorMistakes: each with its place and what to write. A line that is read all the same is a warning.
func TestMonitorMistakes(t *testing.T) {
	for _, c := range []struct{ line, want string }{
		{"monitor apche2", `1:9: monitor: "apche2" is not a resource in haresources; did you mean "apache2"?`},
		{"monitor apache2", `1:9: monitor: "apache2" appears in two lines of haresources; write serv-a/apache2 or serv-b/apache2`},
		{"monitor mysql migration-threshold=3", `1:15: monitor: unknown option "migration-threshold"; write restarts=2 (the number of restarts before a failover, which is one less than the threshold)`},
		{"monitor mysql timeout=40s", `WARN 1:15: monitor: timeout=40s is longer than interval=30s; this is allowed, but the next check waits for the previous one`},
		{"monitor mysql htp://127.0.0.1/x", `1:15: monitor: "htp://127.0.0.1/x" is not a valid check; write http://127.0.0.1/x`},
		{"monitor mysql www.example.org", `1:15: monitor: "www.example.org" is not a valid check; write http://www.example.org/ or tcp:www.example.org:80`},
		{"monitor serv-b/apache2\nmonitor mysql\nmonitor serv-b/apache2 interval=5s", `3:9: monitor: serv-b/apache2 already has the same check in line 1; remove one of them`},

		{"monitor", `1:8: monitor: the resource is missing; write monitor all, or monitor followed by a resource from haresources`},
		{"monitor interval=10s", `1:9: monitor: the resource is missing before interval=10s; write monitor all`},
		{"monitor http://127.0.0.1/", `1:9: monitor: the resource is missing before http://127.0.0.1/`},
		{"monitor = mysql", `remove the = after monitor`},
		{"monitor=mysql", `1:1: unknown directive "monitor=mysql"; put only a space after monitor`},
		{"monitor *", `write monitor all`},
		{"monitor serv-a", `"serv-a" is not a resource in haresources; that is a node; write monitor all, or serv-a/RESOURCE`},
		{"monitor serv-b/mysql", `"serv-b/mysql" is not a resource in haresources; the resources are IPaddr, Filesystem, mysql, serv-a/apache2, IPaddr2, serv-b/apache2, slapd`},
		{"monitor serv-b/slap", `did you mean "serv-b/slapd"?`},
		{"monitor Mysql", `did you mean "mysql"?`},
		{"monitor mysql.service", `did you mean "mysql"?`},
		{"monitor 10.0.0.4", `did you mean "IPaddr2"?`},
		{`monitor "mysql"`, `write mysql, without the surrounding characters`},
		{"monitor mysql, slapd", `1:16: monitor: "slapd" is not a valid check; write http://HOST/PATH, tcp:HOST:PORT, pid:FILE or /PROGRAM; each resource needs its own monitor line`},
		{"monitor mysql,slapd", `write a separate monitor line for each resource`},

		{"monitor mysql intervall=10s", `1:15: monitor: unknown option "intervall"; did you mean "interval"?`},
		{"monitor mysql colour=red", `unknown option "colour"; the options are interval, timeout, fall, grace, restarts, within, action`},
		{"monitor mysql interval=often", `1:15: monitor: interval: "often" is not a valid time; write interval=30s, or another time such as 500ms, 10s, 15m, 2h, 1d`},
		{"monitor mysql interval=0", `interval=0 is too short; write interval=1s or more`},
		{"monitor mysql interval=10s,timeout=5s", `separate the options with spaces, not commas`},
		{"monitor mysql interval=10s, fall=2", `write interval=10s, without the surrounding characters`},
		{`monitor mysql interval="10s"`, `write interval=10s, without the surrounding characters`},
		{"monitor mysql interval=10s interval=20s", `1:28: monitor: interval is given twice; remove one of them`},
		{"monitor mysql interval = 10s", `WARN 1:15: monitor: this was read as interval=10s; write it as one word, without spaces`},
		{"monitor mysql interval= 10s", `WARN 1:15: monitor: this was read as interval=10s`},
		{"monitor mysql interval =10s", `WARN 1:15: monitor: this was read as interval=10s`},
		{"monitor mysql fall 2", `WARN 1:15: monitor: this was read as fall=2`},
		{"monitor mysql interval:10s", `write interval=10s`},
		{"monitor mysql interval", `interval: "" is not a valid time; write interval=30s`},
		{"monitor mysql\u00a0interval=10s", `WARN 1:14: no-break space (U+00A0) was read as a space`},
		{"monitor mysql fall=0", `1:15: monitor: fall=0 is too small; write fall=1 to act on the first failed check`},
		{"monitor mysql fall=three", `fall: "three" is not a whole number; write fall=3 for the default`},
		{"monitor mysql restarts=-1", `restarts=-1 is too small; write restarts=0 to fail over at the first failure, or action=restart to never fail over`},
		{"monitor mysql restarts=INFINITY", `restarts: "infinity" is not a whole number; write action=restart to restart the resource without ever failing over`},
		{"monitor mysql restarts=99999", `restarts=99999 is too large; write 1000 or less`},
		{"monitor mysql restarts=3 action=alert", `WARN 1:15: monitor: restarts=3 has no effect with action=alert, which restarts nothing`},
		{"monitor mysql within=2m", `WARN 1:15: monitor: within=2m expires before restarts=2 are used up (grace=1m), so a service that never starts would never fail over`},
		{"monitor mysql action=move", `action: "move" is not one of failover, restart, alert; write action=failover`},

		{"monitor mysql migration-threshold=INFINITY", `write action=restart (the group never fails over)`},
		{"monitor mysql failure-timeout=10m", `unknown option "failure-timeout"; write within=10m`},
		{"monitor mysql on-fail=ignore", `unknown option "on-fail"; write action=alert`},
		{"monitor mysql op monitor interval=30s", `1:15: monitor: unknown option "op"; remove op and the word monitor after it: the options follow the resource`},
		{"monitor mysql start-delay=5s", `write grace=5s`},
		{"monitor mysql weight 2", `unknown option "weight"; remove it: a check passes or fails, and has no weight`},
		{"monitor mysql rise=2", `remove it: one successful check is enough`},
		{"monitor mysql if 2 restarts within 5 cycles then unmonitor", `express the limits as restarts=2 within=1h`},
		{"monitor mysql alertafter 4", `write fall=4`},

		{"monitor all http://127.0.0.1/", `WARN 1:13: monitor: this check would run for every resource, including disks and virtual IPs; replace all with the resource`},
		{"monitor mysql tcp:127.0.0.1:3306 pid:/run/x.pid", `1:34: monitor: the line already has the check tcp:127.0.0.1:3306; use a separate monitor line for each check`},
		{"monitor mysql status", `remove it: without a check, the resource script's status operation is used`},
		{"monitor mysql http:///x", `"http:///x" has no host; write http://127.0.0.1/x`},
		{"monitor mysql http:/127.0.0.1/x", `write http://127.0.0.1/x`},
		{"monitor mysql http://127.0.0.1:99999/", `"99999" is not a valid port; write a number from 1 to 65535`},
		{"monitor mysql http://127.0.0.1/%zz", `has a % that is not followed by two hexadecimal digits; write %25 for a %`},
		{"monitor mysql ftp://127.0.0.1:21/x", `write tcp:127.0.0.1:21`},
		{"monitor mysql tcp:127.0.0.1", `"tcp:127.0.0.1" has no port; write tcp:127.0.0.1:80 with the port of the service`},
		{"monitor mysql tcp:3306", `has no host; write tcp:127.0.0.1:3306`},
		{"monitor mysql tcp:localhost:mysql", `"mysql" is not a valid port; write a port number from 1 to 65535`},
		{"monitor mysql tcp:localhost:80/", `write tcp:localhost:80`},
		{"monitor mysql tcp:::1", `write tcp:[::1]:80 with the port of the service`},
		{"monitor mysql 3306", `write tcp:127.0.0.1:3306`},
		{"monitor mysql localhost:3306", `write tcp:localhost:3306`},
		{"monitor mysql pid:1234", `write pid: followed by the absolute path`},
		{"monitor mysql check_http -H x", `"check_http" is not a valid check; write the absolute path of the program`},
		{"monitor mysql lib/x", `write the absolute path of the program`},
		{"monitor mysql // the disk", `1:15: monitor: // is not the path of a program; start a comment with #`},
		{"monitor mysql (the disk)", `start a comment with #`},
		{"monitor mysql /bin/x interval=10s", `1:22: monitor: interval=10s would be an argument of /bin/x, which takes the rest of the line; put it before the program; in quotes`},
		{"monitor mysql /bin/x 'a # b", `1:22: monitor: the quote ' is not closed; add the closing quote`},
		{"monitor mysql /bin/x | grep ok", `1:22: monitor: | has no special meaning here, because no shell reads the line; write /bin/sh -c 'COMMAND'`},
		{"monitor mysql /bin/x $HOME", `1:22: monitor: a $ has no special meaning here`},
	} {
		conf, found := monitors(t, c.line+"\n", monitorHares)
		warning := strings.HasPrefix(c.want, "WARN ")
		got := sentences(found)
		if len(found) != 1 || found.Refused() == warning || !strings.Contains(strings.Replace(got[0], "haext.cf:", "", 1), c.want) {
			t.Errorf("%s:\ngot  %q\nwant %s", c.line, got, c.want)
		}
		if warning && len(conf.Monitors) == 0 {
			t.Errorf("%s: a warning only, and nothing is monitored", c.line)
		}
	}
}

// TestMonitorWithoutHaresources: what is wrong there is not said a second time here.
func TestMonitorWithoutHaresources(t *testing.T) {
	if c, found := monitors(t, "monitor mysql\n", "serv-x mysql\n"); len(found) > 0 || len(c.Monitors) > 0 {
		t.Errorf("%+v %q", c.Monitors, sentences(found))
	}
	if _, found := monitors(t, "monitor mysql\n", ""); len(found) != 1 || !strings.Contains(found[0].Remedy, "haresources has no resources") {
		t.Errorf("%q", sentences(found))
	}
}

// FuzzMonitor: what is read stands where it is said to stand, can be asked, and is the same
// when it is printed and read again.
func FuzzMonitor(f *testing.F) {
	for _, l := range []string{"all", "apache2 http://127.0.0.1:80/server-status?a=%20", "mysql tcp:[::1]:3306 restarts=0", "slapd interval = 10s /usr/lib/x -p 389 'a b' \"c'd\" ''",
		"named action alert", "a/b pid:/run/x.pid fall 2 within=1d", "x op monitor", "x http://u:p@h/", "x http://|:p@h", "x '/a b/c' 'interval=1'", "x tcp:a: b", "x = = =", "serv-a/apache2 www.example.org/x", "serv-b/slap", "Filesystem timeout=1d"} {
		f.Add(l)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if i := strings.IndexAny(line, "\r\n"); i >= 0 {
			line = line[:i]
		}
		text := "monitor " + line
		e, found := config.ParseExt("haext.cf", []byte(text))
		sameExt(t, []byte(text))
		plain := strings.Trim(text, ascii) == ""
		inside := func(pos config.Pos, word string) {
			if pos.Line != 1 || pos.Col < 1 || pos.Col > len(text)+1 {
				t.Errorf("%q: a place outside of the line: %v", text, pos)
			} else if word != "" && plain && !strings.HasPrefix(strings.ToLower(text[pos.Col-1:]), strings.ToLower(word)) {
				t.Errorf("%q: %s does not stand at %v", text, word, pos)
			}
		}
		for _, x := range found {
			if x.Pos.Col != 0 { // else it is about the whole line, or file
				inside(x.Pos, "")
			}
			if x.Level == config.Fail && x.Remedy == "" {
				t.Errorf("%q: no remedy: %s", text, x.Text)
			}
		}
		if len(e.Monitors) == 0 && !found.Refused() && plain {
			t.Errorf("%q is neither read nor refused", text)
		}
		c, found := monitors(t, text, monitorHares)
		for _, x := range found {
			if x.Level >= config.Warn && x.Remedy == "" {
				t.Errorf("%q: no remedy: %s", text, x.Text)
			}
		}
		if !found.Refused() && len(e.Monitors) > 0 && len(c.Monitors) == 0 {
			t.Errorf("%q is accepted, and monitors nothing", text)
		}
		for _, m := range c.Monitors {
			if r := m.Rule; r.Interval < time.Second || r.Timeout < time.Second || r.Fall < 1 || r.Grace < 0 || r.Restarts < 0 || r.Within < time.Minute {
				t.Errorf("%q: a rule that cannot be followed: %+v", text, r)
			}
		}
		for _, m := range e.Monitors {
			inside(m.Pos, "monitor")
			inside(m.Resource.Pos, m.Resource.Text)
			for _, o := range m.Options {
				name, _, _ := strings.Cut(o.Text, "=")
				inside(o.Pos, name)
			}
			again, wrong := config.ParseExt("haext.cf", []byte("monitor x "+config.CheckText(m.Check)))
			if len(again.Monitors) != 1 || cmp.Diff(m.Check, again.Monitors[0].Check) != "" {
				t.Errorf("%q: the check is printed as %q, which is another: %q", text, config.CheckText(m.Check), sentences(wrong))
			}
			switch m.Check.Kind {
			case monitor.HTTP:
				if u, err := url.Parse(m.Check.Target); err != nil || u.Hostname() == "" {
					t.Errorf("%q: %v", text, err)
				}
			case monitor.Program, monitor.PID:
				if m.Check.Target[0] != '/' {
					t.Errorf("%q: %q is no path", text, m.Check.Target)
				}
			}
		}
	})
}

func TestPasswordInAURLIsTakenAsWritten(t *testing.T) {
	for written, want := range map[string]string{"a|b": "a|b", "^{x}[1]<>": "^{x}[1]<>", "grün": "grün", "a@b:c": "a@b:c", "a%2Fb+": "a/b+"} {
		e, found := config.ParseExt("haext.cf", []byte("monitor x http://me:"+written+"@127.0.0.1/"))
		if len(e.Monitors) != 1 {
			t.Fatalf("%s: %q", written, sentences(found))
		}
		u, err := url.Parse(e.Monitors[0].Check.Target)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := u.User.Password(); got != want || u.Host != "127.0.0.1" {
			t.Errorf("%s: %q goes to %s, want %q to 127.0.0.1", written, got, u.Host, want)
		}
	}
}
