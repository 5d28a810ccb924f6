package host

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestAJobHoldsItsMountsAndPassesItsExitCodeOn(t *testing.T) {
	dir := t.TempDir()
	job := Job{Command: []string{"sh", "-c", `[ "$(readlink /proc/$$/fd/3)" = "$0" ] && exit 7`, dir}, Mounts: []string{dir}, Ended: func() bool { return false }}
	if code, err := job.Run(t.Context()); code != 7 || err != nil {
		t.Errorf("got %d, %v", code, err)
	}
}

func TestAJobEndsWithItsGroup(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	child := func() int {
		text, _ := os.ReadFile(filepath.Clean(file))
		pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
		return pid
	}
	job := Job{Command: []string{"sh", "-c", `(trap '' TERM; exec sleep 60) & echo $! >"$0"; wait`, file}, Ended: func() bool { return child() != 0 }}
	if _, err := job.Run(t.Context()); !errors.Is(err, ErrGroupEnded) {
		t.Errorf("got %v", err)
	}
	if err := testkit.Wait(10*time.Second, "the end of the child", func() bool { state, _ := proc.Stat(child()); return state == "" || state == "Z" }); err != nil {
		t.Error(err)
	}
}
