package host

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/screen"
)

// This file runs a job that ends with its group.

const (
	jobLook  = 500 * time.Millisecond
	jobGrace = 2 * time.Second // This is less than the time after which Filesystem sends SIGKILL.
)

// ErrGroupEnded says that a job was ended, or not begun, because this node no longer runs its group.
var ErrGroupEnded = errors.New("this node no longer runs the group")

// Job is a command for a group that runs here.
type Job struct {
	Command []string
	Mounts  []string
	Ended   func() bool // It is false while the daemon gives no answer, as during a reload.
}

// GroupJob returns the Job of a group.
func GroupJob(group string, command []string) (Job, error) {
	mounts, err := param(overview.MountsParam + group)
	return Job{Command: command, Mounts: strings.FieldsFunc(mounts, func(c rune) bool { return c == '\t' }), Ended: func() bool {
		answer, err := param(overview.ActiveParam + group)
		return err == nil && overview.Activity(answer) != overview.Active && overview.Activity(answer) != overview.Undecided
	}}, err
}

// Run returns the exit code of the command. The command and this process hold the group's file systems, so those cannot be
// unmounted before both have ended. Otherwise the command could write into the directories that the mounts had hidden.
func (j Job) Run(ctx context.Context) (int, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var mounts []*os.File
	for _, dir := range j.Mounts {
		held, err := os.OpenFile(dir, unix.O_PATH, 0) //nolint:gosec // The daemon has named it.
		if errors.Is(err, os.ErrPermission) {
			continue // Then the command cannot reach it either.
		} else if err != nil {
			return 0, err
		}
		defer func() { _ = held.Close() }()
		mounts = append(mounts, held)
	}
	if j.Ended() { // What is held may not have been mounted any more.
		return 0, ErrGroupEnded
	}
	r := proc.Run(ctx, proc.Command{
		Path: j.Command[0], Args: j.Command[1:], Stdout: os.Stdout, Stderr: os.Stderr, Grace: jobGrace, KillLeftovers: true, DieWithCaller: true,
		Start: func(cmd *exec.Cmd) error {
			if cmd.ExtraFiles = mounts; !screen.IsTerminal(os.Stdin) { // A read from a terminal would stop the job.
				cmd.Stdin = os.Stdin
			}
			return cmd.Start()
		},
		WatchEvery: jobLook, Watch: func(int) {
			if j.Ended() {
				cancel(ErrGroupEnded)
			}
		},
	})
	if r.Err != nil {
		return 0, fmt.Errorf("%s: %w", j.Command[0], r.Err)
	}
	if status, _ := r.State.Sys().(syscall.WaitStatus); status.Signaled() {
		return 128 + int(status.Signal()), nil
	}
	return r.State.ExitCode(), nil
}
