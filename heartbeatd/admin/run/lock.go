package run

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/internal/pace"
)

// Lock makes sure that no other verb changes the cluster. Each verb locks a file on its own node and then tests that file on
// the others, so of two verbs at least one sees the other. The lock ends with the process, and never needs to be broken.
func (s *Session) Lock(ctx context.Context) error {
	title := s.Title
	if s.Resumes { // The daemon must not take it for the operator's verb, during which a stopped service is no problem.
		title = host.ResumeUnit + ": " + title
	}
	err := s.requireFree(ctx, s.Local, func() (holder string, err error) {
		if s.release, holder, err = s.Here.Lock(ctx, title); s.release == nil {
			holder = cmp.Or(holder, "it has just started")
		}
		return holder, err
	})
	if err != nil {
		return err
	}
	for _, node := range s.Reached()[1:] {
		var wait time.Duration
		if s.Local < node { // If two verbs start together, this one waits for the other to give up.
			wait = 2 * time.Second
		}
		if err := s.requireFree(ctx, node, func() (string, error) { return s.On(node).LockHolder(ctx, wait) }); err != nil {
			return err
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

// requireFree fails if ask names another holder of a node's lock. It waits for an attempt of hb-resume.service that has
// nothing to finish, because that may have begun just before the previous verb ended.
func (s *Session) requireFree(ctx context.Context, node string, ask func() (string, error)) error {
	for end := time.Now().Add(10 * time.Second); ; {
		holder, err := ask()
		if err != nil || holder == "" {
			return err
		}
		if s.Resumes || !isResume(holder) || time.Now().After(end) {
			return busy(node, holder)
		}
		unit, err := s.On(node).ReadText(ctx, host.UnitDir+"/"+host.ResumeUnit)
		if err != nil || unit != "" || !pace.Sleep(ctx, 200*time.Millisecond) {
			return cmp.Or(err, busy(node, holder))
		}
	}
}

func isResume(holder string) bool { return strings.HasPrefix(holder, `"`+host.ResumeUnit) }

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
	if isResume(holder) { // A second hb undo would go back further.
		advice = `let it finish the interrupted command, and then see "hb status"`
	}
	return fmt.Errorf("another hb command is running on %s (%s); nothing was changed, so %s", node, strings.TrimSpace(holder), advice)
}
