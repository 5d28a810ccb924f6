package drbdadm

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/proc"
)

// termGrace is the time that a backup program gets after SIGTERM, for example to unlock its repository.
const termGrace = 10 * time.Second

// runTree runs a command and returns its exit code. If ctx ends first, it stops the command and all its descendants.
// The command gets no process group of its own, because it could then not ask for a password on the terminal.
func runTree(ctx context.Context, cmd *exec.Cmd) (int, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	// Orphans must stay our descendants: the shell dies at once, before the programs that it has started.
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return 0, fmt.Errorf("prctl: %w", err)
	}
	// A script that ends with "exec drbdadm" leaves us its children, which are not ours to stop.
	inherited := descendants(nil)
	runtime.LockOSThread() // Pdeathsig follows the thread that has started the child
	defer runtime.UnlockOSThread()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait() // the exit status is the result
	}()
	for ctx.Err() == nil {
		select {
		case <-ended:
			if ctx.Err() == nil {
				return proc.ExitStatus(cmd.ProcessState), nil
			}
		case <-ctx.Done():
		case <-time.After(time.Second):
			reapOrphans(cmd.Process.Pid)
		}
	}
	signalTree(inherited, syscall.SIGTERM, termGrace)
	signalTree(inherited, syscall.SIGKILL, proc.KillWait)
	return 0, ctx.Err()
}

// reapOrphans collects the adopted children that have ended. A program that stops a daemon may wait for its PID to go.
func reapOrphans(shell int) {
	for pid, state := range descendants(nil) {
		if state == "Z" && pid != shell {
			_, _ = syscall.Wait4(pid, nil, syscall.WNOHANG, nil) // it fails for the child of another process
		}
	}
}

// signalTree signals the descendants, and waits at most limit for their end. Only SIGKILL is repeated, so that the
// programs that a signal handler starts can do their work.
func signalTree(except map[int]string, s syscall.Signal, limit time.Duration) {
	for end := time.Now().Add(limit); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		running := 0
		for pid, state := range descendants(except) {
			if state != "Z" && syscall.Kill(pid, s) == nil {
				running++
			}
		}
		if running == 0 {
			return
		}
		if s != syscall.SIGKILL {
			s = 0
		}
	}
}

// descendants returns the states of this process's descendants by PID, without the subtrees of those in except.
func descendants(except map[int]string) map[int]string {
	states, children := map[int]string{}, map[int][]int{}
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		if pid, err := strconv.Atoi(e.Name()); err == nil && except[pid] == "" && pid != os.Getpid() {
			state, parent := proc.Stat(pid)
			states[pid], children[parent] = state, append(children[parent], pid)
		}
	}
	found := map[int]string{}
	for todo := children[os.Getpid()]; len(todo) > 0; todo = append(todo[1:], children[todo[0]]...) {
		found[todo[0]] = states[todo[0]]
	}
	return found
}
