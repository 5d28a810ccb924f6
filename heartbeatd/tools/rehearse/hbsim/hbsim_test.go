package hbsim

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/tests/kit/testkit"
)

var update = flag.Bool("update", false, "write what hb_sim prints now into testdata, to be read as a diff")

// TestStories: each file has a configuration, commands and what they print.
//
//	==> ha.cf          the lines of a file follow
//	$ hb_sim EVENT...  what it prints follows, then its exit code
func TestStories(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) < 4 {
		t.Fatalf("%q %v", files, err)
	}
	defer func(l *time.Location) { time.Local = l }(time.Local)
	time.Local = time.UTC // the stories have times of day
	for _, name := range files {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txt"), func(t *testing.T) {
			data, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if strings.Contains(string(data), "* fence_apc") { // Only the agent knows that it has plugs.
				testkit.NeedPrograms(t, "/usr/sbin/fence_apc")
			}
			got := play(t, string(data))
			if *update {
				err = os.WriteFile(name, []byte(got), 0o644)
			}
			if got != string(data) && !*update || err != nil {
				t.Errorf("%v got\n%s\nwant\n%s", err, got, data)
			}
		})
	}
}

// play returns the text with what the commands in it print now.
func play(t *testing.T, text string) string {
	t.Helper()
	dir := t.TempDir()
	var out strings.Builder
	file, shown := "", false
	contents := map[string]string{}
	for line := range strings.Lines(text) {
		command, isCommand := strings.CutPrefix(line, "$ hb_sim ")
		name, isFile := strings.CutPrefix(line, "==> ")
		if shown && !isCommand && !isFile {
			continue
		}
		shown = false
		out.WriteString(line)
		switch {
		case isFile:
			file = strings.TrimSpace(name)
			contents[file] = ""
		case isCommand:
			for n, s := range contents {
				if err := os.WriteFile(filepath.Join(dir, n), []byte(s), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			var o bytes.Buffer
			code := Main(append([]string{"-C", dir}, strings.Fields(strings.ReplaceAll(command, `"`, ""))...), daemon.Paths{Conf: filepath.Join(dir, "usual"), State: dir}, &o, &o)
			fmt.Fprintf(&out, "%sexit code %d\n\n", strings.ReplaceAll(o.String(), dir, "/etc/ha.d"), code)
			shown = true
		case file != "":
			contents[file] += line
		}
	}
	return out.String()
}

// TestReplay: what the log tells is played again, with the times that scripts took.
func TestReplay(t *testing.T) {
	dir := t.TempDir()
	log := filepath.Join(dir, "ha-log")
	stamp := func(second int) string {
		return time.Now().Add(time.Duration(second-60) * time.Second).Format("2006-01-02T15:04:05.000000Z07:00")
	}
	for name, text := range map[string]string{
		"ha.cf":       "keepalive 1\ndeadtime 5\nbcast eth0\nauto_failback off\nlogfile " + log + "\nnode serv-a serv-b\n",
		"haresources": "serv-a 10.0.0.1 web\n", "nodeinfo": "serv-b\n",
		"ha-log": stamp(0) + " serv-b heartbeat: [9]: WARN: node serv-a: is dead\n" +
			stamp(0) + " serv-b ResourceManager(default)[9]: info: Running /etc/ha.d/resource.d/IPaddr 10.0.0.1 start\n" +
			stamp(2) + " serv-b ResourceManager(default)[9]: info: Running /etc/ha.d/resource.d/web  start\n" +
			stamp(9) + " serv-b heartbeat: [9]: info: mach_down takeover complete.\n" +
			stamp(30) + " serv-b heartbeat: [9]: info: Configuration validated. Starting heartbeat 3.0.6\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"--replay=1"}, 0, "serv-a dies; it ran 10.0.0.1 web\n"},
		{[]string{"serv-a", "dies"}, 0, "web start  (7.0 s when last measured)\n"},
		{[]string{"--replay=1"}, 0, "both resources run on serv-b; the outage lasted 14.0 s\n"},
		{[]string{"--replay=2"}, 2, "hb sim: --replay 2: heartbeat is started on serv-b: this event cannot be simulated\n"},
		{[]string{"--replay=3"}, 2, "hb sim: --replay \"3\": no event has this number; use a number that hb timeline shows on this machine\n"},
		{[]string{"--replay=1", "serv-a", "dies"}, 2, "hb sim: --replay 1 cannot be combined with an event; remove \"serv-a\"\n"},
	} {
		var out bytes.Buffer
		if code := Main(c.args, daemon.Paths{Conf: dir, State: dir}, &out, &out); code != c.code || !strings.Contains(out.String(), c.want) {
			t.Errorf("hb_sim %q: exit code %d, want %d and %q\n%s", c.args, code, c.code, c.want, out.String())
		}
	}
}
