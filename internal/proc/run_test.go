package proc

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

func TestOnlyAnExitHasAnExitCode(t *testing.T) {
	empty := filepath.Join(t.TempDir(), "empty")
	if err := os.WriteFile(empty, nil, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		Command
		code   int
		output string
	}{
		{Command{Path: "sh", Args: []string{"-c", "echo 12345; echo e >&2; exit 3"}, MaxOutput: 4}, 3, "1234|e\n"},
		{Command{Path: "sh", Args: []string{"-c", "echo o; echo e >&2"}, MaxOutput: 4, Combined: true}, 0, "o\ne\n|"},
		{Command{Path: "sh", Args: []string{"-c", "kill $$"}}, -1, "|"},
		{Command{Path: "sleep", Args: []string{"100"}, Timeout: time.Millisecond}, -1, "|"},
		{Command{Path: empty + ".missing"}, -1, "|"},
		{Command{Path: empty}, -1, "|"},
		{Command{Path: empty, Script: true}, 0, "|"},
	} {
		res := Run(t.Context(), c.Command)
		code, err := res.ExitCode()
		if code != c.code || (err != nil) != (code < 0) || (res.Failure() == nil) != (code == 0) || res.Stdout+"|"+res.Stderr != c.output {
			t.Errorf("%+v: got %+v", c, res)
		}
	}
}

func TestWhatIsLeftOfTheGroup(t *testing.T) {
	const exits, waits = `trap "" TERM; sleep 100 &`, `trap "" TERM; sleep 100 & trap "exit 0" TERM; : >ready; wait`
	for name, c := range map[string]struct {
		Command
		script string
		cause  error
		left   bool
	}{
		"exit":                  {Command{}, exits, nil, true},
		"exit, KillLeftovers":   {Command{KillLeftovers: true}, exits, nil, false},
		"timeout":               {Command{Grace: 20 * time.Millisecond}, waits, ErrTimeout, false},
		"cancel":                {Command{}, waits, context.Canceled, false},
		"cancel with grace":     {Command{Grace: time.Minute}, waits, context.Canceled, true},
		"cancel, KillLeftovers": {Command{Grace: time.Minute, KillLeftovers: true}, waits, context.Canceled, false},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			c.Path, c.Args, c.Dir, c.AbandonAfter, c.WatchEvery = "sh", []string{"-c", c.script}, t.TempDir(), Never, time.Millisecond
			c.Watch = func(int) {
				if _, err := os.Stat(c.Dir + "/ready"); err == nil {
					cancel(c.cause)
				}
			}
			res := Run(ctx, c.Command)
			if c.KillLeftovers {
				GroupEnds(res.Group, testkit.Timeout)
			}
			left := GroupRuns(res.Group)
			if left {
				SignalGroup(res.Group, syscall.SIGKILL)
			}
			if !errors.Is(res.Failure(), c.cause) || left != c.left {
				t.Errorf("got %+v; a process is left: %t", res, left)
			}
		})
	}
}

// A program outside the signaled group stands in for one that hangs in the kernel.
func TestUnkillableProgramIsAbandonedAndReapedLater(t *testing.T) {
	res := Run(t.Context(), Command{Path: "sleep", Args: []string{"100"}, Timeout: time.Millisecond, AbandonAfter: time.Millisecond, Start: func(cmd *exec.Cmd) error {
		cmd.SysProcAttr.Setpgid = false
		return cmd.Start()
	}})
	if !errors.Is(res.Err, ErrUnkillable) || !errors.Is(res.Err, ErrTimeout) || res.Group == 0 {
		t.Fatalf("got %+v", res)
	}
	_ = syscall.Kill(res.Group, syscall.SIGKILL)
	testkit.Eventually(t, "no zombie", func() bool {
		state, _ := Stat(res.Group)
		return state == ""
	})
}

func TestNothingStartsAfterACancel(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if res := Run(ctx, Command{Path: "true"}); res.Group != 0 || !errors.Is(res.Err, context.Canceled) {
		t.Errorf("got %+v", res)
	}
}
