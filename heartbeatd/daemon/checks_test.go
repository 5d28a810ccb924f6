package daemon

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/daemon/internal/monitors"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
)

// worker is a daemon that carries actions out, without a core: the test gives them, and reads the
// events. Its groups are Rsc::a Rsc::a2 and Rsc::b.
type worker struct {
	*testNode
	d *Daemon
}

func newWorker(t *testing.T, checks ...monitor.Check) *worker {
	t.Helper()
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	w := &worker{n, n.prepare(options{})}
	if err := w.d.startScripts(); err != nil {
		t.Fatal(err)
	}
	w.d.resources.OpenLedger(model.Saved{})
	for i, check := range checks {
		rule := monitor.DefaultRule()
		rule.Timeout = patience
		w.d.monitors.Add(model.Monitor{Group: 0, Resource: i, Rule: rule}, check)
	}
	w.d.onExit(exitServices, "monitors", w.d.monitors.Close)
	t.Cleanup(func() { w.finish() })
	return w
}

func (w *worker) finish() {
	if w.d != nil {
		w.d.finish()
		w.d.log.Close()
		w.d = nil
	}
}

func (w *worker) do(actions ...cluster.Action) { w.d.perform(actions) }

// event returns the next one.
func (w *worker) event() cluster.Event {
	w.t.Helper()
	select {
	case ev := <-w.d.loop.Events():
		return ev
	case <-time.After(patience):
		w.t.Fatal("no event comes")
		return nil
	}
}

func (w *worker) wantAnswer(want cluster.Answered) {
	w.t.Helper()
	if got, ok := w.event().(cluster.Answered); !ok || got != want {
		w.t.Errorf("got %+v, want %+v", got, want)
	}
}

func (w *worker) exists(name string) bool {
	_, err := os.Stat(filepath.Join(w.dir, name))
	return err == nil
}

func TestAsk(t *testing.T) {
	w := newWorker(t, monitor.Check{}, monitor.Check{Kind: monitor.Program, Target: "/bin/sh", Args: []string{"-c", "echo no bind; exit 2"}})
	w.touch("up-a")
	w.do(cluster.Ask{Monitor: 0, ID: 7})
	w.wantAnswer(cluster.Answered{Monitor: 0, ID: 7, Answer: monitor.Good})
	w.do(cluster.Ask{Monitor: 1, ID: 8})
	w.wantAnswer(cluster.Answered{Monitor: 1, ID: 8, Answer: monitor.Bad, Reason: "no bind"})
	if err := os.Remove(w.dir + "/up-a"); err != nil {
		t.Fatal(err)
	}
	w.do(cluster.Ask{Monitor: 0, ID: 9})
	w.wantAnswer(cluster.Answered{Monitor: 0, ID: 9, Answer: monitor.Bad, Reason: "stopped"})
}

// hanging is a script whose status takes a moment to end when it is told to.
func (w *worker) hanging() {
	w.write("resource.d/Rsc", strings.ReplaceAll(`#!/bin/sh
for op in "$@"; do :; done
[ $op = status ] || { [ -e DIR/asking ] && echo "$*" >>DIR/beside; echo "$*" >>DIR/jobs; exit 0; }
[ ! -e DIR/jobs ] || { echo running; exit 0; }
trap "sleep 0.3; rm DIR/asking; exit 0" TERM
touch DIR/asking
sleep 1000 & wait
`, "DIR", w.dir), 0o755)
}

// A job waits for the end of a check that was dropped for it.
func TestJobAfterDroppedCheck(t *testing.T) {
	w := newWorker(t, monitor.Check{})
	w.hanging()
	w.do(cluster.Ask{Monitor: 0, ID: 1})
	w.until("the check", func() bool { return w.exists("asking") })
	w.do(cluster.DropAsk{ID: 1}, cluster.Run{Job: 3, Kind: model.Restart, Groups: []int{0}, From: 0})
	if done, ok := w.event().(cluster.JobDone); !ok || done.Job != 3 || len(done.Failed) > 0 {
		t.Errorf("%+v, want the end of the restart, and no answer of the check", done)
	}
	if w.exists("beside") {
		t.Errorf("%q ran beside the check", readFile(t, w.dir+"/beside"))
	}
	if got := readFile(t, w.dir+"/jobs"); got != "a2 stop\na stop\n" {
		t.Errorf("the job did %q", got)
	}
}

// A check that nobody dropped holds no job up, nor does one of another group.
func TestJobBesideCheck(t *testing.T) {
	w := newWorker(t, monitor.Check{Kind: monitor.Program, Target: "/bin/sleep", Args: []string{"1000"}})
	w.do(cluster.Ask{Monitor: 0, ID: 1}, cluster.Run{Job: 3, Kind: model.Acquire, Groups: []int{1}})
	if ev, ok := w.event().(cluster.GroupChanged); !ok || ev.State != model.GroupRunning {
		t.Errorf("%+v, want a running group", ev)
	}
	if done, ok := w.event().(cluster.JobDone); !ok || len(done.Failed) > 0 {
		t.Errorf("%+v, want the end of the job", done)
	}
}

// The end of the daemon leaves no check behind; TestMain looks for goroutines.
func TestEndDuringCheck(t *testing.T) {
	w := newWorker(t, monitor.Check{})
	w.hanging()
	w.do(cluster.Ask{Monitor: 0, ID: 1})
	w.until("the check", func() bool { return w.exists("asking") })
	w.finish()
	if w.exists("asking") {
		t.Error("the check still runs")
	}
}

// The end of a process is told without a question.
func TestEndOfProcessIsNews(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	w := newWorker(t, monitor.Check{Kind: monitor.PID, Target: file})
	begin := func() *exec.Cmd {
		t.Helper()
		cmd := exec.Command("sleep", "1000")
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, fmt.Appendln(nil, cmd.Process.Pid), 0o644); err != nil {
			t.Fatal(err)
		}
		return cmd
	}
	end := func(cmd *exec.Cmd) { _ = cmd.Process.Kill(); _ = cmd.Wait() }
	first := begin()
	for id := uint64(1); id < 4; id++ {
		w.do(cluster.Ask{Monitor: 0, ID: id})
		w.wantAnswer(cluster.Answered{ID: id, Answer: monitor.Good})
	}
	end(first)
	w.wantAnswer(cluster.Answered{Answer: monitor.Bad, Reason: fmt.Sprintf("process %d has ended", first.Process.Pid)})
	w.do(cluster.Ask{Monitor: 0, ID: 4})
	w.wantAnswer(cluster.Answered{ID: 4, Answer: monitor.StalePID, Reason: "stopped"})
	second := begin()
	w.do(cluster.Ask{Monitor: 0, ID: 5})
	w.wantAnswer(cluster.Answered{ID: 5, Answer: monitor.Good})
	w.do(cluster.DropAsk{ID: 5}) // the group is stopped: its end is no news
	end(second)
	select {
	case ev := <-w.d.loop.Events():
		t.Errorf("%+v after the check was dropped", ev)
	case <-time.After(monitors.EndPause + 200*time.Millisecond):
	}
}

// A pid file on a disk that hangs is a check without an answer: the core hears of it, and asks again.
func TestPIDFileThatHangs(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "pid")
	defer sickfs.Hung(t, dir)()
	w := newWorker(t)
	rule := monitor.DefaultRule()
	rule.Timeout = 200 * time.Millisecond
	w.d.monitors.Add(model.Monitor{Rule: rule}, monitor.Check{Kind: monitor.PID, Target: file})
	for id := uint64(1); id < 3; id++ {
		w.do(cluster.Ask{Monitor: 0, ID: id})
		if a, ok := w.event().(cluster.Answered); !ok || a.ID != id || a.Answer != monitor.Late && a.Answer != monitor.Stalled {
			t.Errorf("%+v, want no answer in time to question %d", a, id)
		}
	}
}

func TestRestartJob(t *testing.T) {
	w := newWorker(t)
	w.touch("up-a")
	w.touch("up-a2")
	run := func(from int) cluster.JobDone {
		t.Helper()
		w.do(cluster.Run{Job: 5, Kind: model.Restart, Groups: []int{0}, From: from})
		done, _ := w.event().(cluster.JobDone)
		return done
	}
	if done := run(1); done.Job != 5 || len(done.Failed) > 0 || w.calls("a2 stop") != 1 || w.calls("a2 start") != 1 || w.calls("a stop") != 0 {
		t.Errorf("%+v, calls:\n%s", done, readFile(t, w.dir+"/calls"))
	}
	w.touch("fail-start-a2")
	if done := run(0); fmt.Sprint(done.Failed) != "[0]" || done.Reason != "start of Rsc::a2: exit code 1" || done.Exit != 1 || !w.runs("a") {
		t.Errorf("%+v, a runs: %v", done, w.runs("a"))
	}
}

// An address that is away for a restart is not put back by others, and is looked after again then.
func TestRestartOfAddress(t *testing.T) {
	w := newWorker(t)
	w.write("resource.d/IPaddr", strings.ReplaceAll(`#!/bin/sh
case $2 in
stop) touch DIR/away; while [ ! -e DIR/go ]; do sleep 0.01; done; rm DIR/away;;
status) echo stopped;;
esac
`, "DIR", w.dir), 0o755)
	w.write("haresources", "node1 192.0.2.7 Rsc::a\n", 0o644)
	w.finish()
	w.d = w.prepare(options{})
	if err := w.d.startScripts(); err != nil {
		t.Fatal(err)
	}
	w.d.resources.OpenLedger(model.Saved{})
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	watched := func() bool { return w.d.resources.Addresses.Restore(ended, 0, nil) != nil } // Only an attempt to restore it can fail.
	w.d.resources.Addresses.Begin(0, w.d.groups[0])
	if !watched() {
		t.Fatal("the address of a running group is not watched")
	}
	w.do(cluster.Run{Job: 1, Kind: model.Restart, Groups: []int{0}})
	w.until("stop of the address", func() bool { return w.exists("away") })
	if watched() {
		t.Error("the address is watched while it is restarted")
	}
	w.touch("go")
	if done, ok := w.event().(cluster.JobDone); !ok || len(done.Failed) > 0 {
		t.Errorf("%+v, want the end of the restart", done)
	}
	if !watched() {
		t.Error("the address is not watched again")
	}
}

func TestCleanupRequest(t *testing.T) {
	testkit.NeedRoot(t)
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	n.boot(options{})
	if err := n.ask("cleanup", "a", "b"); err == nil || err.Error() != "usage: cleanup [RESOURCE]" {
		t.Errorf("two resources: %v", err)
	}
	answered := make(chan error, 1)
	go func() {
		_, err := ctl.Cleanup(t.Context(), n.paths.control(), "Rsc::a")
		answered <- err
	}()
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		n.d.loop.Call(func() {
			for id := range n.d.requests.cleanups { // whoever answers it
				n.d.perform([]cluster.Action{cluster.CleanupDone{ID: id}})
			}
		})
		select {
		case err := <-answered:
			if err != nil {
				t.Error(err)
			}
			return
		default:
		}
	}
	t.Error("hb_cleanup gets no answer")
}
