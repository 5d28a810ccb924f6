package probe

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/tests/kit/testkit"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	_ = os.Setenv("HA_EMERGENCY", "log")
	if dir := os.Getenv("PROBE_PAUSED"); dir != "" {
		pausedHelper(dir)
		return
	}
	goleak.VerifyTestMain(m)
}

// bench is a Prober with the scripts of a directory.
type bench struct {
	*Prober
	t   testing.TB
	dir string
}

func newBench(t testing.TB, dir string) *bench {
	t.Helper()
	if err := os.MkdirAll(filepath.Join(dir, "resource.d"), 0o755); err != nil {
		t.Fatal(err)
	}
	r, err := resource.New(resource.Options{HaDir: dir, InitDir: dir + "/init.d", UnitDirs: []string{dir + "/units"}, SystemdDir: dir + "/systemd", Node: "node1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	p := New(r, nil)
	p.pressureFile = dir + "/pressure"
	return &bench{Prober: p, t: t, dir: dir}
}

// script writes a program and returns its path.
func (b *bench) script(name, text string) string {
	b.t.Helper()
	path := filepath.Join(b.dir, name)
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
		b.t.Fatal(err)
	}
	return path
}

func (b *bench) ask(c monitor.Check, limit time.Duration) Result {
	return b.askIn(NewTurn(), c, limit)
}

func (b *bench) askIn(turn Turn, c monitor.Check, limit time.Duration) Result {
	return b.Ask(context.Background(), Question{Resource: resource.ParseWord("Svc::a"), Check: c, Timeout: limit, Turn: turn})
}

// free waits until nothing of a check runs any more.
func (b *bench) free(turn Turn) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if !turn.Take(ctx) {
		b.t.Fatal("the check never ends")
	}
	turn.Give()
}

const (
	patience = 20 * time.Second
	ample    = 10 * time.Second // no check of these tests needs as long
	short    = 2 * time.Second  // for those that never answer: a busy machine shall not look like one that stands still
)

func (b *bench) want(name string, r Result, a monitor.Answer, reason string) {
	b.t.Helper()
	if r.Answer != a || reason == "" && r.Reason != "" || !strings.Contains(r.Reason, reason) {
		b.t.Errorf("%s: %v %q, want %v %q", name, r.Answer, r.Reason, a, reason)
	}
	if strings.Contains(r.Reason, "\n") {
		b.t.Errorf("%s: the reason has two lines: %q", name, r.Reason)
	}
}

func TestStatus(t *testing.T) {
	b := newBench(t, t.TempDir())
	for _, c := range []struct {
		script string
		answer monitor.Answer
		reason string
	}{
		{"echo Svc $1 $2 is running", monitor.Good, ""},
		{"echo OK; exit 1", monitor.Good, ""}, // as Heartbeat judges
		{"echo Svc is stopped", monitor.Bad, "Svc is stopped"},
		{"echo; echo Svc is not running; echo more; exit 3", monitor.Bad, "Svc is not running"},
		{"echo 'Svc dead but pid file exists'; exit 1", monitor.Bad, "Svc dead but pid file exists"},
		{"exit 3", monitor.Bad, "Svc status: exit code 3"},
		{"echo no such process >&2; exit 3", monitor.Bad, "no such process"},
		{"kill -9 $$", monitor.Bad, "Svc status was ended by signal 9 (killed)"},
		{"echo 'Usage: Svc {start|stop}' >&2; echo Usage; exit 3", monitor.Mute, "neither running nor stopped: Usage"},
		{"exit 0", monitor.Mute, "Svc status printed nothing, exit code 0"},
		{"echo cannot tell; exit 4", monitor.Mute, "neither running nor stopped: cannot tell"},
		{"[ \"$LC_ALL $2\" = 'C status' ] && echo running || echo stopped", monitor.Good, ""},
	} {
		b.script("resource.d/Svc", c.script)
		b.want(c.script, b.ask(monitor.Check{}, ample), c.answer, c.reason)
	}
	if err := os.Remove(b.dir + "/resource.d/Svc"); err != nil {
		t.Fatal(err)
	}
	b.want("no script", b.ask(monitor.Check{}, ample), monitor.Mute, "cannot locate resource script Svc")
}

func TestProgram(t *testing.T) {
	b := newBench(t, t.TempDir())
	run := func(path string, args ...string) Result {
		return b.ask(monitor.Check{Kind: monitor.Program, Target: path, Args: args}, ample)
	}
	b.want("good", run(b.script("tcp.monitor", `[ "$*" = "-p 389 a b" ]`), "-p", "389", "a b"), monitor.Good, "")
	b.want("Mon", run(b.script("tcp.monitor", "echo localhost; echo details; exit 3")), monitor.Bad, "localhost")
	b.want("Nagios, critical", run(b.script("check_ldap", "echo 'LDAP CRITICAL - Could not bind|time=1'; exit 2")), monitor.Bad, "LDAP CRITICAL - Could not bind")
	b.want("Nagios, unknown", run(b.script("check_ldap", "echo 'check_ldap: Could not parse arguments'; exit 3")), monitor.Mute, "Could not parse arguments")
	b.want("silent", run(b.script("silent", "exit 2")), monitor.Bad, "silent: exit code 2")
	b.want("long", run(b.script("long", "printf '%0999d' 7; exit 2")), monitor.Bad, strings.Repeat("0", 200)+"...")
	b.want("missing", run(b.dir+"/nothing"), monitor.Mute, "no such file or directory")
	if err := os.WriteFile(b.dir+"/text", []byte("exit 0\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	b.want("without #!", run(b.dir+"/text"), monitor.Good, "")
}

// A check that hangs is late, and all of its process group ends, also what does not care for TERM.
func TestHangingCheckIsKilled(t *testing.T) {
	b := newBench(t, t.TempDir())
	b.script("resource.d/Svc", `trap "" TERM; sleep 1000 & echo $! >`+b.dir+`/pids; echo $$ >>`+b.dir+`/pids; wait; sleep 1000`)
	turn := NewTurn()
	r := b.askIn(turn, monitor.Check{}, short)
	b.want("hangs", r, monitor.Late, "no answer within 2s")
	if r.Took < short || len(turn) == 0 {
		t.Errorf("answered after %v, want %v: the end of the check is not waited for", r.Took, short)
	}
	b.free(turn)
	b.gone(b.dir + "/pids")
}

// gone wants the processes of a file to have ended.
func (b *bench) gone(file string) {
	b.t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		b.t.Fatal(err)
	}
	pids := strings.Fields(string(text))
	if len(pids) == 0 {
		b.t.Fatal("the check started nothing")
	}
	for _, word := range pids {
		pid, _ := strconv.Atoi(word)
		if !testkit.Poll(testkit.Timeout, func() bool { return !lives(pid) }) {
			b.t.Fatalf("process %d of the check still runs", pid)
		}
	}
}

func lives(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err == nil && !strings.Contains(string(stat), ") Z ")
}

// What a check leaves in its group ends with it. A service has a session of its own, and stays.
func TestWhatACheckLeavesBehind(t *testing.T) {
	b := newBench(t, t.TempDir())
	b.script("resource.d/Svc", `sleep 1000 & echo $! >`+b.dir+`/left
setsid sleep 1000 & echo $! >`+b.dir+`/service; sleep 0.2; echo running`)
	before := descriptors(t)
	for range 5 {
		turn := NewTurn()
		b.want("forks", b.askIn(turn, monitor.Check{}, ample), monitor.Good, "")
		b.free(turn)
		b.gone(b.dir + "/left")
		text, _ := os.ReadFile(b.dir + "/service")
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil || !lives(pid) {
			t.Errorf("the service %q that the check started does not run", text)
			continue
		}
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	if after := descriptors(t); after > before+1 { // the runtime may have opened its poller
		t.Errorf("%d descriptors are open, %d before", after, before)
	}
}

func descriptors(t *testing.T) int {
	t.Helper()
	list, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(list)
}

func TestFloodIsCut(t *testing.T) {
	b := newBench(t, t.TempDir())
	path := b.script("flood", "echo first; head -c 300000000 /dev/zero | tr '\\0' x; exit 1")
	stop, most := make(chan struct{}), make(chan int64)
	go func() {
		var top int64
		for {
			select {
			case <-stop:
				most <- top
				return
			case <-time.After(time.Millisecond):
				top = max(top, captured())
			}
		}
	}()
	b.want("flood", b.ask(monitor.Check{Kind: monitor.Program, Target: path}, patience), monitor.Bad, "first")
	close(stop)
	top := <-most
	t.Logf("%d MiB at once", top>>20)
	if top == 0 || top > 200<<20 {
		t.Errorf("%d bytes of 300000000 were in memory at once", top)
	}
}

// captured is how much output this process keeps.
func captured() (n int64) {
	list, _ := os.ReadDir("/proc/self/fd")
	for _, e := range list {
		path := "/proc/self/fd/" + e.Name()
		if name, _ := os.Readlink(path); strings.Contains(name, "check-output") {
			if fi, err := os.Stat(path); err == nil {
				n += fi.Size()
			}
		}
	}
	return n
}

// The next check waits for one that does not end, and starts nothing beside it.
func TestOneCheckAtATime(t *testing.T) {
	b := newBench(t, t.TempDir())
	b.script("resource.d/Svc", "echo x >>"+b.dir+"/runs; echo running")
	turn := NewTurn()
	turn.Take(t.Context()) // as by a process that waits for a dead disk
	b.want("behind another", b.askIn(turn, monitor.Check{}, short), monitor.Late, "no answer within 2s")
	if _, err := os.Stat(b.dir + "/runs"); err == nil {
		t.Error("a check ran beside the one before")
	}
	turn.Give()
	b.want("alone", b.askIn(turn, monitor.Check{}, ample), monitor.Good, "")
}

func TestDroppedCheckEndsAtOnce(t *testing.T) {
	b := newBench(t, t.TempDir())
	b.script("resource.d/Svc", "echo $$ >"+b.dir+"/pids; exec sleep 1000")
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		testkit.Poll(testkit.Timeout, func() bool {
			text, _ := os.ReadFile(b.dir + "/pids")
			return len(text) > 0
		})
		cancel()
	}()
	turn := NewTurn()
	r := b.Ask(ctx, Question{Resource: resource.ParseWord("Svc"), Timeout: time.Hour, Turn: turn})
	if r.Took > patience {
		t.Errorf("it took %v", r.Took)
	}
	b.free(turn)
	b.gone(b.dir + "/pids")
}

// Where not even a trivial program ends, a late check says nothing of the service, whether the machine stands still or
// heartbeat itself stood still: here both happen. However many ask, that program is started once.
func TestStalledMachine(t *testing.T) {
	b := newBench(t, t.TempDir())
	b.script("resource.d/Svc", "exec sleep 1000")
	slow := b.script("slow", "echo x >>"+b.dir+"/beats; exec sleep 4")
	b.pulse.command = []string{slow}
	results := make(chan Result)
	for range 3 {
		go func() { results <- b.ask(monitor.Check{}, time.Second) }()
	}
	for range 3 {
		b.want("machine", <-results, monitor.Stalled, "the machine is stalled")
	}
	if text, _ := os.ReadFile(b.dir + "/beats"); string(text) != "x\n" {
		t.Errorf("the trivial program ran %d times, want once", strings.Count(string(text), "x"))
	}
	<-b.pulse.again() // it ends
}

// A disk that hangs keeps the start of a program waiting, and not the end of a check.
func TestStartHangs(t *testing.T) {
	b := newBench(t, t.TempDir())
	disk := make(chan struct{})
	begin := b.start
	b.start = func(cmd *exec.Cmd) error { <-disk; return begin(cmd) }
	b.pulse.start = b.start
	b.script("resource.d/Svc", "echo running")
	turn := NewTurn()
	answered := make(chan Result, 1)
	go func() { answered <- b.askIn(turn, monitor.Check{}, 200*time.Millisecond) }()
	select {
	case r := <-answered:
		b.want("disk", r, monitor.Stalled, "the machine is stalled")
	case <-time.After(patience):
		t.Error("the check has no end")
	}
	close(disk)
	b.free(turn)
	<-b.pulse.again()
}

// pausedHelper is a process of its own that is stopped in the middle of a check.
func pausedHelper(dir string) {
	r, err := resource.New(resource.Options{HaDir: dir, Node: "node1"})
	if err != nil {
		fmt.Println(err)
		return
	}
	res := New(r, nil).Ask(context.Background(), Question{Resource: resource.ParseWord("Svc"), Timeout: 2 * time.Second, Turn: NewTurn()})
	fmt.Printf("%v %s\n", res.Answer, res.Reason)
}

func TestPausedProcess(t *testing.T) {
	b := newBench(t, t.TempDir())
	b.script("resource.d/Svc", "echo x >"+b.dir+"/asked; exec sleep 5")
	var out strings.Builder
	cmd := exec.Command("/proc/self/exe")
	cmd.Env = append(os.Environ(), "PROBE_PAUSED="+b.dir)
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, "the helper runs the check", func() bool {
		_, err := os.Stat(b.dir + "/asked")
		return err == nil
	})
	_ = cmd.Process.Signal(syscall.SIGSTOP)
	time.Sleep(1200 * time.Millisecond)
	_ = cmd.Process.Signal(syscall.SIGCONT)
	if err := cmd.Wait(); err != nil || !strings.HasPrefix(out.String(), "stalled heartbeat itself was suspended for ") {
		t.Errorf("%v, %q, want a stalled answer", err, out.String())
	}
}

// A unit on its way is looked at again; one that never arrives is bad.
func TestUnit(t *testing.T) {
	b := newBench(t, t.TempDir())
	for _, d := range []string{"systemd", "units", "bin"} {
		if err := os.Mkdir(b.dir+"/"+d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", b.dir+"/bin:"+os.Getenv("PATH"))
	b.script("bin/systemctl", "echo x >>"+b.dir+"/looks; cat "+b.dir+"/state; [ ! -e "+b.dir+"/next ] || mv "+b.dir+"/next "+b.dir+"/state")
	b.script("units/Svc.service", "")
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(b.dir+"/"+name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	ask := func(limit time.Duration) Result {
		return b.Ask(t.Context(), Question{Resource: resource.ParseWord("Svc"), Timeout: limit, Turn: NewTurn()})
	}
	const moving = "Id=Svc.service\nActiveState=activating\nSubState=auto-restart\nResult=exit-code\n"
	write("state", "Id=Svc.service\nActiveState=active\n")
	b.want("runs", ask(ample), monitor.Good, "")
	write("state", "Id=Svc.service\nActiveState=failed\nResult=exit-code\n")
	b.want("failed", ask(ample), monitor.Bad, "Svc.service is failed, exit-code")
	write("state", moving)
	write("next", "Id=Svc.service\nActiveState=active\n")
	b.want("arrives", ask(ample), monitor.Good, "")
	write("state", moving)
	b.want("never arrives", ask(2*time.Second), monitor.Bad, "Svc.service is activating (auto-restart), exit-code")
	write("state", "")
	b.want("no answer of systemd", ask(ample), monitor.Mute, "is systemd running?")
}
