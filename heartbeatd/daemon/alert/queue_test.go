package alert

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/tests/kit/testkit"
)

type lines struct {
	mu  sync.Mutex
	all []string
}

func (l *lines) Log(_ hlog.Level, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, text)
}

func (l *lines) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(strings.Join(l.all, "\n"), text)
}

// script writes a program that appends to FILE what is printed by body.
func script(t *testing.T, body string) (program, file string) {
	t.Helper()
	dir := t.TempDir()
	program, file = filepath.Join(dir, "tell"), filepath.Join(dir, "told")
	if err := os.WriteFile(program, []byte("#!/bin/sh\nexec >>"+file+"\n"+body+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return program, file
}

func read(file string) string {
	b, _ := os.ReadFile(file)
	return string(b)
}

func start(cmd *exec.Cmd) error { return cmd.Start() }

func queue(log *lines, program string, args ...string) *Queue {
	return New(Options{Lines: []config.AlertLine{{Program: program, Args: args}}, Node: "serv-b", Env: []string{"PATH=" + os.Getenv("PATH")}, Log: log, Start: start})
}

// A program gets the change in both sets of variables, and its arguments.
func TestVariables(t *testing.T) {
	program, file := script(t, `echo "$# $1|$HA_alert_event|$HA_alert_node|$HA_alert_group|$HA_alert_from|$HA_alert_to|$HA_alert_reason|$CRM_alert_kind|$CRM_alert_node|$CRM_alert_rsc|$CRM_alert_task|$CRM_alert_rc|$CRM_alert_desc|$CRM_alert_recipient|$CRM_alert_node_sequence|${CRM_alert_attribute_name-unset}"`)
	q := queue(&lines{}, program, "192.168.77.9", "b c")
	q.Tell(cluster.Alert{Event: model.AlertNodeDead, Node: "serv-a", Reason: "serv-a is dead\nSubject: x"})
	q.Tell(cluster.Alert{Event: model.AlertMoved, Node: "serv-b", Group: "10.0.0.3", From: "serv-a", To: "serv-b", Reason: "it runs"})
	q.Close()
	want := "2 192.168.77.9|node_dead|serv-a||||serv-a is dead Subject: x|node|serv-a||||lost|192.168.77.9|1|unset\n" +
		"2 192.168.77.9|moved|serv-b|10.0.0.3|serv-a|serv-b|it runs|resource|serv-b|10.0.0.3|start|0|ok|192.168.77.9|2|unset\n"
	if got := read(file); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// What hangs is killed with all that it started, wherever that hides, and the next alert is told.
func TestHangingProgram(t *testing.T) {
	program, file := script(t, `
[ "$HA_alert_node" = a ] || { echo "told $HA_alert_node"; exit 0; }
trap '' TERM
setsid sleep 300 & echo "$!"
sleep 300`)
	log := &lines{}
	q := New(Options{Lines: []config.AlertLine{{Program: program}}, Env: []string{"PATH=" + os.Getenv("PATH")}, Log: log, Start: start, limit: time.Second, end: 10 * time.Second})
	q.Tell(cluster.Alert{Event: model.AlertNodeDead, Node: "a"})
	q.Tell(cluster.Alert{Event: model.AlertNodeDead, Node: "b"})
	testkit.Eventually(t, "the second alert", func() bool { return strings.Contains(read(file), "told b") })
	q.Close()
	pid, _ := strconv.Atoi(strings.Fields(read(file))[0])
	if pid < 2 {
		t.Fatalf("%q", read(file))
	}
	testkit.Eventually(t, "the end of what it started", func() bool {
		return syscall.Kill(pid, 0) != nil || strings.Contains(read(fmt.Sprintf("/proc/%d/stat", pid)), ") Z")
	})
	if !log.has("was killed with its child processes") {
		t.Errorf("%q", log.all)
	}
}

// More than a hundred that wait are counted, and one line tells how many.
func TestFullQueue(t *testing.T) {
	program, file := script(t, `
while [ ! -e "$1" ]; do sleep 0.05; done
echo "$HA_alert_event $HA_alert_reason"`)
	gate := filepath.Join(t.TempDir(), "open")
	q := queue(&lines{}, program, gate)
	q.Tell(cluster.Alert{Event: model.AlertNodeDead})
	begin := time.Now()
	for range queueSize + 7 {
		q.Tell(cluster.Alert{Event: model.AlertNodeBack})
	}
	if d := time.Since(begin); d > 5*time.Second {
		t.Errorf("whoever tells waits for %s", d)
	}
	if err := os.WriteFile(gate, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, "the last line", func() bool { return strings.Contains(read(file), "left_out") })
	q.Close()
	if got := strings.Split(strings.TrimSpace(read(file)), "\n"); len(got) != queueSize+2 || !strings.Contains(got[len(got)-1], "7 dropped") {
		t.Errorf("%d lines, the last is %q", len(got), got[len(got)-1])
	}
}

// At the end a program that hangs has a moment, and what waits behind it is counted in the log.
func TestEnd(t *testing.T) {
	program, _ := script(t, "sleep 300")
	log := &lines{}
	q := New(Options{Lines: []config.AlertLine{{Program: program}}, Env: []string{"PATH=" + os.Getenv("PATH")}, Log: log, Start: start, limit: time.Minute, end: 100 * time.Millisecond})
	for range 3 {
		q.Tell(cluster.Alert{Event: model.AlertNodeDead})
	}
	begin := time.Now()
	q.Close()
	if d := time.Since(begin); d > 20*time.Second {
		t.Errorf("the end took %s", d)
	}
	if !log.has("3 dropped: heartbeat is stopping") {
		t.Errorf("%q", log.all)
	}
	q.Tell(cluster.Alert{}) // too late, and no harm
	var none *Queue
	none.Tell(cluster.Alert{})
	none.Close()
}

// A program that fails is named in the log with its first line; a missing one, too.
func TestFailingProgram(t *testing.T) {
	program, _ := script(t, "echo 'no route' >&2; exit 3")
	log := &lines{}
	q := New(Options{Lines: []config.AlertLine{{Program: program}, {Program: "/nowhere/tell"}, {Address: "root@example.org"}}, Log: log, Start: start})
	q.Tell(cluster.Alert{Event: model.AlertNodeDead, Reason: "serv-a is dead"})
	q.Close()
	for _, want := range []string{"exit status 3: no route (serv-a is dead)", "/nowhere/tell: no such file", "neither sendmail nor mail"} {
		if !log.has(want) {
			t.Errorf("the log does not say %q: %q", want, log.all)
		}
	}
}

// An address gets a mail by either program.
func TestMail(t *testing.T) {
	for _, name := range []string{"sendmail", "mail"} {
		program, file := script(t, `printf '%s|' "$@"; cat`)
		mail := filepath.Join(filepath.Dir(program), name)
		if err := os.Rename(program, mail); err != nil {
			t.Fatal(err)
		}
		q := New(Options{Lines: []config.AlertLine{{Address: "root@example.org"}}, Node: "serv-b", Mail: mail, Env: []string{"PATH=" + os.Getenv("PATH")}, Log: &lines{}, Start: start})
		q.Tell(cluster.Alert{Event: model.AlertNodeDead, Node: "serv-a", Reason: "serv-a is dead\nBcc: x@example.org"})
		q.Close()
		got := read(file)
		want := "-i|root@example.org|To: root@example.org\nSubject: heartbeat on serv-b: serv-a is dead Bcc: x@example.org\n"
		if name == "mail" {
			want = "-s|heartbeat on serv-b: serv-a is dead Bcc: x@example.org|root@example.org|serv-a is dead Bcc"
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s gets\n%s\nwant it to begin with\n%s", name, got, want)
		}
	}
}

// receiverScript accepts alerts while the file that its argument names exists, but never those about the node "bad".
const receiverScript = `[ -e "$1" ] && [ "$HA_alert_node" != bad ] || { echo refused >&2; exit 7; }; echo "$HA_alert_node"`

func retrying(t *testing.T, program, gate string, retry time.Duration, saved []Backlog, nodes ...string) *Queue {
	t.Helper()
	q := New(Options{Lines: []config.AlertLine{{Program: program, Args: []string{gate}}}, Log: &lines{}, Start: start, Saved: saved, retry: retry, end: time.Minute})
	t.Cleanup(q.Close)
	for _, node := range nodes {
		q.Tell(cluster.Alert{Event: model.AlertNodeDead, Node: node})
	}
	return q
}

func awaitEmpty(t *testing.T, q *Queue, failing bool) {
	t.Helper()
	testkit.Eventually(t, "an empty backlog", func() bool { b := q.Unsent()[0]; return len(b.Waiting) == 0 && (b.Failure != "") == failing })
}

func TestFailedAlertIsRetried(t *testing.T) {
	program, file := script(t, receiverScript)
	q := retrying(t, program, file+".up", time.Millisecond, nil, "a")
	testkit.Eventually(t, "the failure", func() bool { return strings.HasSuffix(q.Unsent()[0].Failure, "exit status 7: refused") })
	if err := os.WriteFile(file+".up", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if awaitEmpty(t, q, false); read(file) != "a\n" {
		t.Errorf("delivered %q", read(file))
	}
}

func TestCorrectedLineGetsTheBacklogAfterAReload(t *testing.T) {
	program, file := script(t, receiverScript)
	q := retrying(t, program, "/nowhere", time.Hour, nil, "a", "b")
	q.Suspend()
	var saved []Backlog
	if data, err := json.Marshal(q.Unsent()); err != nil || json.Unmarshal(data, &saved) != nil {
		t.Fatalf("%s: %v", data, err)
	}
	if awaitEmpty(t, retrying(t, program, "/", time.Hour, saved, "c"), false); read(file) != "a\nb\nc\n" {
		t.Errorf("delivered %q", read(file))
	}
}

func TestRetriesEnd(t *testing.T) {
	program, file := script(t, receiverScript)
	if awaitEmpty(t, retrying(t, program, "/", time.Millisecond, nil, "bad", "a"), false); read(file) != "a\n" {
		t.Errorf("delivered %q after a rejected alert", read(file))
	}
	old := []Backlog{{Waiting: []told{{At: time.Now().Add(-retryFor)}}}}
	awaitEmpty(t, retrying(t, program, "/nowhere", time.Hour, old), true)
}
