package probe

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// withUnits returns a bench whose systemctl prints the file that has the name of each unit.
func withUnits(t *testing.T) *bench {
	t.Helper()
	b := newBench(t, t.TempDir())
	for _, d := range []string{"systemd", "units", "bin"} {
		if err := os.Mkdir(b.dir+"/"+d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", b.dir+"/bin:"+os.Getenv("PATH"))
	b.script("bin/systemctl", "shift 5; for unit; do echo Id=$unit; cat "+b.dir+"/units/$unit; echo; done")
	return b
}

func about(c monitor.Check) Question {
	return Question{Resource: resource.ParseWord("Svc"), Check: c, Timeout: ample, Turn: NewTurn()}
}

func TestEndOfAnyMainProcessIsNoticed(t *testing.T) {
	b := withUnits(t)
	child := exec.CommandContext(t.Context(), "sleep", "60")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	b.script("units/Svc.service", "ActiveState=active\nSubState=exited\nWants=a.service b.service\nConsistsOf=a.service b.service")
	b.script("units/a.service", fmt.Sprint("ActiveState=active\nMainPID=", child.Process.Pid))
	b.script("units/b.service", fmt.Sprint("ActiveState=active\nMainPID=", os.Getpid()))
	r := b.Ask(t.Context(), about(monitor.Check{}))
	defer r.Process.Close()
	_ = child.Process.Kill()
	_ = child.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if !r.Process.Ended(ctx) {
		t.Errorf("the end was not noticed: %+v", r)
	}
}

func TestUnitExplainsAFailedCheck(t *testing.T) {
	b := withUnits(t)
	for state, want := range map[string]monitor.Answer{
		"active":                           monitor.Bad,
		"inactive":                         monitor.Bad,
		"failed":                           monitor.Crashed,
		"failed\nJob=7":                    monitor.InRestart,
		"deactivating":                     monitor.Bad,
		"deactivating\nJob=7\nNRestarts=2": monitor.InRestart,
		"activating\nJob=7\nNRestarts=0":   monitor.InRestart,
		"activating\nJob=7\nNRestarts=1":   monitor.Bad,
	} {
		b.script("units/Svc.service", "ActiveState="+state)
		if got := b.Explain(t.Context(), about(monitor.Check{}), bad("connection refused")); got != want {
			t.Errorf("%q: got %v, want %v", state, got, want)
		}
	}
}

func TestOnlyAStalePIDFileIsACrash(t *testing.T) {
	b := newBench(t, t.TempDir())
	q := about(monitor.Check{Kind: monitor.PID, Target: b.dir + "/pid"})
	for cleanup, want := range map[string]monitor.Answer{":": monitor.StalePID, "rm " + q.Check.Target: monitor.Bad} {
		if err := os.WriteFile(q.Check.Target, []byte("4194304\n"), 0o600); err != nil { // PIDs are below this number.
			t.Fatal(err)
		}
		b.script("resource.d/Svc", cleanup+"; echo stopped")
		if got := b.Explain(t.Context(), q, b.Ask(t.Context(), q)); got != want {
			t.Errorf("after %q: got %v, want %v", cleanup, got, want)
		}
	}
}

// Each check passes, because systemd restarts the service at once.
func TestRestartLoopIsAWarning(t *testing.T) {
	const gone = 4194304 // PIDs are below this number.
	b := withUnits(t)
	q := about(monitor.Check{Kind: monitor.Program, Target: "/bin/true"})
	for i, look := range []struct {
		restarts int
		started  time.Duration
		want     monitor.Answer
	}{
		{3, time.Hour, monitor.Good},                 // It is unknown when these have happened.
		{4, 2 * time.Hour, monitor.Good},             // A worker may end every hour.
		{0, 2*time.Hour + time.Second, monitor.Good}, // A command has restarted it.
		{1, 2*time.Hour + time.Minute, monitor.Degraded},
		{1, 2*time.Hour + time.Minute, monitor.Degraded}, // The warning lasts.
		{0, 2*time.Hour + 70*time.Second, monitor.Good},  // The operator has repaired and restarted it.
	} {
		b.script("units/Svc.service", fmt.Sprintf("LoadState=loaded\nActiveState=active\nMainPID=%d\nNRestarts=%d\nStateChangeTimestampMonotonic=%d",
			gone, look.restarts, look.started.Microseconds()))
		if r := b.Ask(t.Context(), q); r.Answer != look.want {
			t.Errorf("look %d: got %+v, want %v", i, r, look.want)
		}
	}
}

func TestRestartWarningEnds(t *testing.T) {
	var w restartWatch
	now := time.Now()
	for restarts := range 2 {
		w.see(now, systemd.ParseShow(fmt.Sprintf("Id=a.service\nActiveState=active\nMainPID=%d\nNRestarts=%d\n", os.Getpid(), restarts)))
	}
	if w.outdated() {
		t.Error("systemd would be asked although the main process lives")
	}
	if during, after := w.looping(now), w.looping(now.Add(steadyTime)); during != "a.service" || after != "" {
		t.Errorf("got %q and then %q", during, after)
	}
}
