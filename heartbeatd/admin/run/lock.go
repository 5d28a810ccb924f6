package run

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
)

// Lock makes sure that no other verb changes the cluster. Each verb locks a file on its own node and then tests that file on
// the others, so of two verbs at least one sees the other. The lock ends with the process, and never needs to be broken.
func (s *Session) Lock(ctx context.Context) error {
	title := s.Title
	if s.Resumes { // The daemon must not take it for the operator's verb, during which a stopped service is no problem.
		title = host.ResumeUnit + ": " + title
	}
	release, holder, err := s.Here.Lock(ctx, title)
	if release == nil {
		return cmp.Or(err, busy(s.Local, holder))
	}
	s.release = release
	for _, node := range s.Reached()[1:] {
		var wait time.Duration
		if s.Local < node { // If two verbs start together, this one waits for the other to give up.
			wait = 2 * time.Second
		}
		holder, err := s.On(node).LockHolder(ctx, wait)
		if err != nil || holder != "" {
			return cmp.Or(err, busy(node, holder))
		}
	}
	for _, node := range s.Reached() {
		if err := s.AwaitScripts(ctx, node); err != nil {
			return err
		}
	}
	s.shareStopNote(ctx)
	return nil
}

// Unlock lets a verb on another node take the place of this one.
func (s *Session) Unlock() {
	if s.release != nil {
		s.release()
	}
}

// AwaitScripts waits for the scripts that an interrupted verb has left running on a host. Lock does that for all nodes.
func (s *Session) AwaitScripts(ctx context.Context, node string) error {
	return s.Await(ctx, time.Hour, func() (string, error) {
		running, err := s.On(node).StepRunning(ctx)
		if !running {
			return "", err
		}
		return "a step of an interrupted hb command is still running on " + node + " (it holds " + host.RunDir + "/step.lock)", nil
	})
}

func busy(node, holder string) error {
	advice := "repeat your command when it has ended"
	if strings.HasPrefix(holder, `"`+host.ResumeUnit) { // A second hb undo would go back further.
		advice = `let it finish the interrupted command, and then see "hb status"`
	}
	return fmt.Errorf("another hb command is running on %s (%s); nothing was changed, so %s", node, strings.TrimSpace(holder), advice)
}
