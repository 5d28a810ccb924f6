package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/wording"
)

// ErrPreview ends a verb that was only asked for its plan. A verb returns it unchanged, and hb exits with 0.
var ErrPreview = errors.New("only the plan was shown")

// Step is one line of a plan.
type Step struct {
	Text string // This is a sentence in the imperative.
	Run  func(context.Context) error
}

// After returns the step with a preparation that the plan does not show.
func (s Step) After(prepare func(context.Context) error) Step {
	return Step{s.Text, func(ctx context.Context) error {
		if err := prepare(ctx); err != nil {
			return err
		}
		return s.Run(ctx)
	}}
}

// Printf prints a line.
func (s *Session) Printf(format string, args ...any) {
	s.output.Lock()
	defer s.output.Unlock()
	_, _ = fmt.Fprintf(s.Out, format+"\n", args...)
	s.printed = time.Now()
}

// Progress prints a line if nothing was printed for some time.
func (s *Session) Progress(silence time.Duration, text string) {
	s.output.Lock()
	due := time.Since(s.printed) >= silence
	s.output.Unlock()
	if due {
		s.Printf("    %s", wording.OneLine(text))
	}
}

// Interactive reports whether an operator can be asked.
func (o Options) Interactive() bool { return o.Terminal || host.IsTerminal(o.In) }

// Announce is Do for a verb that has one step, and that a script may call without -y. The caller carries the step out.
func (s *Session) Announce(ctx context.Context, step string) error {
	if !s.Preview && !s.Interactive() {
		s.Record.NotePlan(Step{Text: step})
	} else if err := s.Propose(ctx, []Step{{Text: step}}); err != nil {
		return err
	}
	s.NoteBegun(ctx)
	s.Record.NoteStep(step)
	return nil
}

// Do shows the steps, asks, and carries them out.
func (s *Session) Do(ctx context.Context, steps []Step) error {
	if len(steps) == 0 {
		return nil
	}
	if err := s.Propose(ctx, steps); err != nil {
		return err
	}
	if s.steps == 0 {
		s.begin(ctx)
	}
	return s.Perform(ctx, steps)
}

// Propose shows the steps, and fails unless the operator agrees to them.
func (s *Session) Propose(ctx context.Context, steps []Step) error {
	s.Record.NotePlan(steps...)
	s.Printf("Plan:")
	for i, step := range steps {
		s.Printf("%3d. %s", s.steps+i+1, step.Text)
	}
	return s.confirm(ctx)
}

// Perform carries out steps that the operator has agreed to. Unlike Do, it leaves no note of an interruption.
func (s *Session) Perform(ctx context.Context, steps []Step) error {
	for _, step := range steps {
		s.NoteBegun(ctx)
		s.steps++
		s.Record.NoteStep(step.Text)
		s.Printf("[%d] %s", s.steps, step.Text)
		if err := s.perform(ctx, step); errors.Is(err, host.ErrCut) && !strings.Contains(err.Error(), "\n") {
			return fmt.Errorf("%w\nThe steps before step %d are done. Repeat the command when that host is back", err, s.steps)
		} else if err != nil {
			return err
		}
		s.Record.NoteDone()
	}
	return nil
}

func (s *Session) perform(ctx context.Context, step Step) error {
	done, start := make(chan error, 1), time.Now()
	go func() {
		err := errors.New("the step has ended without a result") // A test that fails inside a step ends its goroutine.
		defer func() { done <- err }()
		err = step.Run(ctx)
	}()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(time.Second):
			s.Progress(20*time.Second, "This step has been running for "+time.Since(start).Round(time.Second).String()+".")
		}
	}
}

func (s *Session) confirm(ctx context.Context) error {
	switch {
	case s.Preview:
		return ErrPreview
	case s.Yes:
		return nil
	case !s.Interactive():
		return errors.New("nothing was changed, because there is no terminal on which to ask; use -y to carry out the plan")
	}
	if s.Agrees(ctx, "Continue?") {
		return nil
	}
	return errors.New("the plan was not carried out")
}

// Await calls check until it names nothing more to wait for, or fails. It prints that text every ten seconds.
func (s *Session) Await(ctx context.Context, limit time.Duration, check func() (waiting string, err error)) error {
	for start := time.Now(); ; {
		waiting, err := check()
		waited := time.Since(start)
		switch {
		case err != nil || waiting == "":
			return err
		case waited > limit:
			return fmt.Errorf("gave up after %s: %s", limit, waiting)
		case waited > 3*time.Second:
			s.Progress(10*time.Second, "Waiting: "+waiting)
		}
		if !pace.Sleep(ctx, min(200*time.Millisecond+waited/20, 2*time.Second)) {
			return ctx.Err()
		}
	}
}

// silenceLimit is how long heartbeat may fail to answer during a wait, for example because it is restarted.
const silenceLimit = 3 * time.Minute

// IsPermanent reports whether a request to a node would fail in the same way if it were repeated.
func (s *Session) IsPermanent(node string, err error) bool {
	return errors.Is(err, host.ErrNoProgram) || node != "" && s.Unreachable(node) != nil
}

// AwaitView is Await with the status on a node. It also waits for a while if heartbeat does not answer there.
func (s *Session) AwaitView(ctx context.Context, node string, limit time.Duration, check func(cluster.View) (waiting string, err error)) error {
	answered := time.Now()
	return s.Await(ctx, limit, func() (string, error) {
		v, err := s.View(ctx, node)
		switch {
		case err == nil:
			answered = time.Now()
			return check(v)
		case s.IsPermanent(node, err) || time.Since(answered) > silenceLimit:
			return "", err
		}
		return err.Error(), nil
	})
}

// AwaitOK waits until the status is OK on all nodes that were reached, apart from expected and advisory problems.
// A resync that makes progress extends the limit.
func (s *Session) AwaitOK(ctx context.Context, limit time.Duration, expected ...string) error {
	for _, node := range s.Reached() {
		synced, end := 0.0, time.Now().Add(limit)
		err := s.Await(ctx, 7*24*time.Hour, func() (string, error) {
			v, err := s.View(ctx, node)
			if s.IsPermanent(node, err) {
				return "", err
			}
			if err == nil && !slices.ContainsFunc(v.Health.Problems, func(p cluster.Problem) bool {
				return !slices.Contains(expected, p.Kind) && !problem.Of(p.Kind).Is(problem.Advisory)
			}) {
				return "", nil
			} else if err == nil {
				err = errors.New(v.Health.Summary)
			}
			percent := 0.0
			for _, m := range v.Mirrors {
				percent += m.Percent
			}
			if percent != synced {
				synced, end = percent, time.Now().Add(limit)
			}
			if time.Now().After(end) {
				return "", fmt.Errorf("the status on %s has not become OK within %s: %w", node, limit, err)
			}
			return err.Error(), nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
