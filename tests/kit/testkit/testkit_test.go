package testkit

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitNamesTheConditionAfterTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		err := Wait(time.Second, "the peer connects", func() bool { return false })
		if err == nil || !strings.Contains(err.Error(), "the peer connects") || time.Since(began) < time.Second {
			t.Errorf("got %v after %v, want an error that names the condition after 1s", err, time.Since(began))
		}
	})
}

func TestPollChecksAgainAfterAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := 0
		met := Poll(time.Second, func() bool {
			time.Sleep(time.Hour)
			checks++
			return checks == 2
		})
		if !met {
			t.Error("Poll gave up on the result of a check that began before the timeout")
		}
	})
}

func TestProgramIsBuiltOnceForAllPackages(t *testing.T) {
	t.Setenv(ProgramsEnv, "")
	t.Setenv("PATH", "")
	t.Chdir(t.TempDir())
	path := Program(t, "heartbeatd")
	if out, err := exec.Command(path, "--version").CombinedOutput(); err != nil || !strings.Contains(string(out), "heartbeatd") {
		t.Errorf("%s --version: %v: %s", path, err, out)
	}
	first, _ := os.Stat(path)
	again, err := build("heartbeatd") // Another package's process would do this.
	second, _ := os.Stat(again)
	if err != nil || !os.SameFile(first, second) {
		t.Errorf("the second build gave %s, %v; want the same file %s", again, err, path)
	}
}
