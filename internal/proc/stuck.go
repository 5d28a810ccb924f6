package proc

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// KillWait is how long a process gets to die after SIGKILL. One that is still there waits for a device (state D).
const KillWait = 2 * time.Second

// ErrUnkillable means that a process has outlived SIGKILL and is no longer waited for.
var ErrUnkillable = errors.New("the process cannot be killed")

// Wait is cmd.Wait for a command made by exec.CommandContext with ctx. It gives up KillWait after ctx has ended. After
// ErrUnkillable, the caller must not touch cmd or its output buffers.
func Wait(ctx context.Context, cmd *exec.Cmd) error {
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-ended:
		return err
	case <-time.After(KillWait + cmd.WaitDelay):
		return ErrUnkillable
	}
}

// GroupRuns reports whether a process group has a member that can still do something. A zombie cannot, unless one of its
// threads is left.
func GroupRuns(pgid int) bool {
	if errors.Is(syscall.Kill(-pgid, 0), syscall.ESRCH) {
		return false
	}
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range files {
		b, _ := os.ReadFile(file)
		const state, group, threads = 0, 2, 17 // fields after the command name, see proc(5)
		f := strings.Fields(string(b[bytes.LastIndexByte(b, ')')+1:]))
		if len(f) > threads && f[group] == strconv.Itoa(pgid) && (f[state] != "Z" || f[threads] != "1") {
			return true
		}
	}
	return false
}

// GroupEnds waits at most limit until GroupRuns is false.
func GroupEnds(pgid int, limit time.Duration) bool {
	for begin, pause := time.Now(), time.Millisecond; GroupRuns(pgid); pause = min(2*pause, longestPause) {
		left := limit - time.Since(begin)
		if left <= 0 {
			return false
		}
		time.Sleep(min(pause, left))
	}
	return true
}

// ReapInherited collects, whenever they end, the children that this process had before it executed itself again. Call it
// before starting any other child.
func ReapInherited() {
	lists, _ := filepath.Glob("/proc/self/task/*/children")
	for _, list := range lists {
		b, _ := os.ReadFile(list)
		for word := range strings.FieldsSeq(string(b)) {
			if pid, err := strconv.Atoi(word); err == nil {
				go reap(pid)
			}
		}
	}
}

func reap(pid int) {
	if p, err := os.FindProcess(pid); err == nil {
		_, _ = p.Wait()
	}
}
