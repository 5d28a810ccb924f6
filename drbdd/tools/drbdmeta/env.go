package drbdmeta

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"example.org/classicha.git/internal/proc"
)

// Env is what surrounds a run; tests replace it.
type Env struct {
	LockDir  string // lock files shared with drbdsetup (drbd-cli 11)
	StateDir string // last known sizes, drbd-minor-N.lkbd
	// DState asks whether the minor is attached: the first bytes that
	// "drbdsetup MINOR dstate" prints, and its exit code.
	DState func(minor int) (answer []byte, code int, err error)
	// PVSize asks LVM for the size of a physical volume: what pvs prints on its
	// two streams.
	PVSize   func(args []string) (stdout, stderr string)
	Now      func() time.Time
	Resource string // whom drbdadm calls us for; empty: somebody else does
	Hostname func() (string, error)

	privateLockDir string // in which only root can create files
}

// DefaultEnv is the machine that we run on.
func DefaultEnv() Env {
	return Env{
		LockDir: "/var/lock", StateDir: "/var/lib/drbd", privateLockDir: "/run/drbd",
		DState: dstate, PVSize: pvSize, Now: time.Now, Hostname: os.Hostname, Resource: os.Getenv("DRBD_RESOURCE"),
	}
}

const (
	answerSize  = 40 // bytes that the original reads (drbd-cli 2.3)
	notFound    = 20 // exit code that counts as "not attached"
	toolTimeout = 60 * time.Second
)

// dstate runs drbdsetup, found through PATH. The original reads once and gets half
// an answer when it was written in two pieces; this waits for the end of the
// output, so that only the first answerSize bytes count and not how they arrived.
func dstate(minor int) ([]byte, int, error) {
	path, err := exec.LookPath("drbdsetup")
	if err != nil {
		return nil, notFound, nil // the original's child cannot exec it and exits so
	}
	ctx, cancel := context.WithTimeout(context.Background(), toolTimeout)
	defer cancel()
	out := proc.Head{Limit: answerSize}
	cmd := exec.CommandContext(ctx, path, fmt.Sprint(minor), "dstate")
	cmd.Args[0] = "drbdsetup"
	cmd.Stdout = &out
	cmd.WaitDelay = time.Second
	err = cmd.Run()
	if ctx.Err() != nil {
		return nil, 0, fmt.Errorf("drbdsetup %d dstate did not finish within %s", minor, toolTimeout)
	}
	if x := (*exec.ExitError)(nil); errors.As(err, &x) {
		return out.Bytes, x.ExitCode(), nil // -1 after a signal: its output decides
	}
	return out.Bytes, 0, err
}

// pvSize runs pvs with the arguments.
func pvSize(args []string) (string, string) {
	ctx, cancel := context.WithTimeout(context.Background(), toolTimeout)
	defer cancel()
	var o, e bytes.Buffer
	cmd := exec.CommandContext(ctx, "pvs", args...)
	cmd.Stdout, cmd.Stderr = &o, &e
	cmd.WaitDelay = time.Second
	if err := cmd.Run(); errors.Is(err, exec.ErrNotFound) {
		fmt.Fprintf(&e, "pvs: not found\n")
	}
	return o.String(), e.String()
}
