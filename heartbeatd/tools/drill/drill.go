// Package drill is hb_drill --standby. It starts a group on the standby, in a sandbox and on views of the group's mirrors.
//
//	hb_drill           Run: prints the progress, enforces the timeout, compares what the group used with the host
//	  warden           first process of a PID namespace; holds the lock (see drillstate.Lock)
//	    drbdadm view   one for each mirror; drbdd removes the view when this process ends
//	    init           first process of the sandbox; becomes systemd if the host has it
//	      agent        checks the file systems, starts the resources and runs their monitors
//
// Each stage reads the job from its standard input and writes events to its standard output. The warden dies with hb_drill,
// and everything else dies with the warden, so there is no cleanup that a kill -9 could prevent.
package drill

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/tools/sandbox"
	"example.org/classicha.git/internal/pace"
)

const (
	// guardEvery is how often a running drill asks whether it may continue.
	guardEvery = 500 * time.Millisecond
	// endLimit is how long Run waits for processes that it has killed.
	endLimit = 10 * time.Second
)

var (
	errTimeout = errors.New("timeout")
	errKilled  = errors.New("the drill was killed; heartbeat does that before it starts or stops a resource")
)

// Run performs a drill, and passes each line of its progress to show. obstacle returns why the drill must not begin or
// continue, or "". When ctx ends, the drill is aborted.
func Run(ctx context.Context, job Job, obstacle func(context.Context) string, show func(line string)) drillstate.Result {
	began := time.Now()
	if job.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, job.Timeout, errTimeout)
		defer cancel()
	}
	s := session{job: job, obstacle: obstacle, show: show, doing: "the preparation"}
	if err := s.run(ctx); err != nil {
		s.interrupt(ctx, drillstate.NotRun, err.Error())
	}
	s.result.Ended, s.result.TookMS = time.Now(), time.Since(began).Milliseconds()
	return s.result
}

type session struct {
	job      Job
	obstacle func(context.Context) string
	show     func(string)

	doing   string
	skipped []string
	result  drillstate.Result
}

// conclude keeps the first outcome; what follows is only the cleanup.
func (s *session) conclude(outcome drillstate.Outcome, reason string) {
	s.result = cmp.Or(s.result, drillstate.Result{Outcome: outcome, Reason: reason})
}

// interrupt concludes a drill that cannot continue. Every call fails after the timeout, so the timeout takes precedence.
func (s *session) interrupt(ctx context.Context, outcome drillstate.Outcome, reason string) {
	if timedOut(ctx) {
		outcome, reason = drillstate.Failed, fmt.Sprintf("%s did not finish within the drill's timeout of %v", s.doing, s.job.Timeout)
		s.result = cmp.Or(s.result, drillstate.Result{Outcome: outcome, Reason: reason, Fault: drillstate.Timeout})
	}
	s.conclude(outcome, reason)
}

// timedOut reports whether the timeout has ended ctx. In a process that was suspended, a socket can notice the deadline
// before the timer of ctx has fired.
func timedOut(ctx context.Context) bool {
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		<-ctx.Done()
	}
	return errors.Is(context.Cause(ctx), errTimeout)
}

func (s *session) run(ctx context.Context) error {
	runtime.LockOSThread() // Pdeathsig is sent when the thread ends.
	defer runtime.UnlockOSThread()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	warden := stage(ctx, "warden", string(s.job.Lock))
	warden.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Cloneflags: syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL}
	input, err := warden.StdinPipe()
	if err != nil {
		return err
	}
	output, write, err := os.Pipe()
	if err != nil {
		return err
	}
	defer func() { _ = output.Close() }()
	warden.Stdout, warden.Stderr = write, write
	if err := errors.Join(warden.Start(), write.Close()); err != nil {
		return fmt.Errorf("cannot create a PID namespace: %w", err)
	}
	defer context.AfterFunc(ctx, func() { _ = output.SetReadDeadline(time.Now()) })()

	for e := range events(output) {
		if e.Kind == finished && !s.compareWithHost(ctx, e.Claims) {
			break
		}
		if e.Kind != locked {
			s.note(e)
			continue
		}
		if err := s.release(ctx, warden.Process.Pid, input); err != nil {
			s.interrupt(ctx, drillstate.NotRun, err.Error())
			break
		}
		go s.guard(ctx, abort)
	}
	s.interrupt(ctx, drillstate.Aborted, cmp.Or(context.Cause(ctx), errKilled).Error())
	abort(nil)
	ended := make(chan struct{})
	go func() {
		_ = warden.Wait() // The drill's result is known already.
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(endLimit):
		s.note(event{Kind: noted, Subject: "cleanup", Text: fmt.Sprintf("some processes below PID %d hang in the kernel", warden.Process.Pid)})
	}
	return nil
}

// release lets the warden begin. The obstacle is checked after the lock is taken, so a failover either finds the lock
// or is seen here.
func (s *session) release(ctx context.Context, warden int, input io.Writer) (err error) {
	if why := s.obstacle(ctx); why != "" {
		s.interrupt(ctx, drillstate.Aborted, why)
		return errors.New(why)
	}
	if s.job.Sandbox.Network, err = sandbox.HostNetwork(); err != nil {
		return err
	}
	s.job.findImages(ctx)
	s.job.Sandbox.Named = append(s.job.Sandbox.Named, s.job.HaDir)
	// The sandbox lacks shared storage and the mirrors of other groups, so a service would seem to write there locally.
	s.job.Exclude = slices.Concat(s.job.Exclude, s.job.Sandbox.Hidden, writes.NonLocal())
	if sandbox.HostHasSystemd() {
		if s.job.Sandbox.Cgroup, err = sandbox.Delegate(ctx, warden, "hb-drill"); err != nil {
			return err
		}
	}
	return json.NewEncoder(input).Encode(s.job)
}

func (s *session) guard(ctx context.Context, abort context.CancelCauseFunc) {
	for pace.Sleep(ctx, guardEvery) {
		if why := s.obstacle(ctx); why != "" && !timedOut(ctx) {
			abort(errors.New(why))
		}
	}
}

func (s *session) note(e event) {
	text := strings.Trim(e.Subject+": "+e.Text, ": ")
	switch e.Kind {
	case begun:
		s.doing = text
		return
	case printed:
		s.show("      | " + e.Text)
		return
	case broken:
		s.conclude(drillstate.NotRun, text)
		return
	case finished:
		if len(s.skipped) > 0 {
			s.conclude(drillstate.Incomplete, "skipped "+strings.Join(s.skipped, ", "))
		}
		s.conclude(drillstate.Passed, "")
		return
	case failed:
		s.result = cmp.Or(s.result, drillstate.Result{Outcome: drillstate.Failed, Reason: text, Fault: e.Fault})
	case skipped:
		s.skipped = append(s.skipped, e.Subject)
	default:
	}
	s.show(fmt.Sprintf("%-5s %s", e.Kind, text))
	for _, line := range e.Output {
		s.show("        " + line)
	}
}
