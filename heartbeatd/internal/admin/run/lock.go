package run

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/pace"
)

// RunDir holds the locks and the temporary files of hb on each node.
const RunDir = "/run/hb"

const (
	verbLock = RunDir + "/lock"
	stepLock = RunDir + "/step.lock"
)

// Lock makes sure that no other verb changes the cluster. Each verb locks a file on its own node and then tests that file on
// the others, so of two verbs at least one sees the other. The lock ends with the process, and never needs to be broken.
func (s *Session) Lock(ctx context.Context) (err error) {
	if err := os.MkdirAll(RunDir, 0o700); err != nil {
		return err
	}
	if s.lock, err = os.OpenFile(verbLock, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	for try := 0; unix.Flock(int(s.lock.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil; try++ { // A peer's test holds it for a moment.
		if try == 5 || !pace.Sleep(ctx, 100*time.Millisecond) {
			holder, _ := os.ReadFile(verbLock)
			return busy(s.Local, string(holder))
		}
	}
	_ = s.lock.Truncate(0)
	_, _ = fmt.Fprintf(s.lock, "%q, PID %d, started by %s at %s", s.Title, os.Getpid(), cmp.Or(os.Getenv("SUDO_USER"), "root"), time.Now().Format(time.TimeOnly))
	for _, node := range s.Reached()[1:] {
		wait := "0"
		if s.Local < node { // If two verbs start together, this one waits for the other to give up.
			wait = "2"
		}
		holder, err := s.Run(ctx, node, fmt.Sprintf("[ ! -e %s ] || flock -s -w %s %[1]s true || { cat %[1]s; echo ' '; }", verbLock, wait))
		if err != nil || holder != "" {
			return cmp.Or(err, busy(node, holder))
		}
	}
	for _, node := range s.Reached() {
		if err := s.AwaitScripts(ctx, node); err != nil {
			return err
		}
	}
	return nil
}

// Unlock lets a verb on another node take the place of this one.
func (s *Session) Unlock() {
	if s.lock != nil {
		_ = s.lock.Close()
	}
}

// AwaitScripts waits for the scripts that an interrupted verb has left running on a host. Lock does that for all nodes.
func (s *Session) AwaitScripts(ctx context.Context, node string) error {
	return s.Await(ctx, time.Hour, func() (string, error) {
		running, err := s.Run(ctx, node, fmt.Sprintf("[ ! -e %s ] || flock -w 1 %[1]s true || echo yes", stepLock))
		if running != "" {
			running = "a step of an interrupted hb command is still running on " + node + " (it holds " + stepLock + ")"
		}
		return running, err
	})
}

func busy(node, holder string) error {
	return fmt.Errorf("another hb command is running on %s (%s); nothing was changed, so repeat your command when it has ended", node, strings.TrimSpace(holder))
}
