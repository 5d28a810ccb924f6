package daemon

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/proc"
)

// This file repeats a command of drbdadm that has failed at the boot or before a resync, as after a typo in drbd.conf.
// Any command of the operator that configures something ends all retries. A connection is retried only until it has been
// configured, so a mirror that a split brain or a handler leaves StandAlone stays so.

// retryEvery is the pause between two attempts.
const retryEvery = 3 * time.Second

// retry is a command of drbdadm. The target is a resource, or "all".
type retry struct {
	command, target string
	file            string // the configuration, or "" for the default
	handler, minor  string // A dry run of this handler must work first, or each connection would end as the last one did.
}

func (r retry) String() string { return "drbdadm " + r.command + " " + r.target }

// retries is the queue of commands to repeat.
type retries struct {
	mu      sync.Mutex
	pending []retry
	running bool   // A goroutine works off pending.
	last    uint64 // the number of the last attempt
	valid   uint64 // the attempt whose requests are carried out, or 0; its command is pending[0]
}

// automaticCommands are also sent by cluster managers, timers and the boot, so they do not end the retries.
var automaticCommands = []string{
	control.CmdRetry, "await-disk", "outdate", "primary", "probe", "resume-io", "scrub", "secondary", "suspend-io", "verify", "save-changes",
}

// admit reports whether a request may change something. It refuses the rest of an attempt that the operator has overtaken.
func (s *Server) admit(q control.Request) bool {
	t := &s.retries
	t.mu.Lock()
	defer t.mu.Unlock()
	if q.Attempt != 0 {
		return q.Attempt == t.valid
	}
	if !slices.Contains(automaticCommands, q.Cmd) || q.Cmd == "primary" && len(q.Options) > 0 {
		for _, r := range t.pending {
			s.logf(replica.Info, "drbd", "%s is not repeated any more, because the operator has given a command", r)
		}
		t.pending, t.valid = nil, 0
	}
	return true
}

// retryRequest handles control.CmdRetry.
func (s *Server) retryRequest(q control.Request) control.Answer {
	var list []retry
	for pair := range slices.Chunk(q.Args, 2) {
		if len(pair) != 2 || pair[0] != control.RetryAdjust && pair[0] != control.RetryConnect {
			return control.Answer{Usage: fmt.Sprintf("cannot repeat %q", pair)}
		}
		if r := (retry{command: pair[0], target: pair[1], file: q.Options["config"]}); s.isUnfinished(r) {
			list = append(list, r)
		}
	}
	s.retries.mu.Lock()
	defer s.retries.mu.Unlock()
	if q.Attempt == 0 {
		s.queueRetries(list)
	} else {
		s.endAttempt(q.Attempt, list)
	}
	return control.Answer{}
}

// queueRetries needs retries.mu.
func (s *Server) queueRetries(list []retry) {
	t := &s.retries
	for _, r := range list {
		if s.set.Helper != "" && !slices.Contains(t.pending, r) {
			s.logf(replica.Warn, "drbd", "%s will be repeated every %v until it works, or until the operator gives a command", r, retryEvery)
			t.pending = append(t.pending, r)
		}
	}
	if len(t.pending) > 0 && !t.running {
		t.running = true
		go s.runRetries(s.ctx)
	}
}

// endAttempt replaces the command of an attempt with those that remain to be done. It needs retries.mu.
func (s *Server) endAttempt(number uint64, remaining []retry) {
	t := &s.retries
	if number != t.valid {
		return
	}
	r := t.pending[0]
	t.pending, t.valid = t.pending[1:], 0
	if slices.Contains(remaining, r) {
		t.pending = append(t.pending, r)
	} else {
		s.logf(replica.Info, "drbd", "%s needs no further attempt", r)
	}
	s.queueRetries(remaining)
}

func (s *Server) runRetries(ctx context.Context) {
	t := &s.retries
	for more := true; more && pace.Sleep(ctx, retryEvery); {
		t.mu.Lock()
		for n := len(t.pending); n > 0 && len(t.pending) > 0; n-- {
			t.last++
			r, number := t.pending[0], t.last
			t.valid = number
			t.mu.Unlock()
			remaining := s.attempt(ctx, r, number)
			t.mu.Lock()
			s.endAttempt(number, remaining)
		}
		more = len(t.pending) > 0
		t.running = more
		t.mu.Unlock()
	}
}

// attempt runs a command once, and returns it if it must be repeated.
func (s *Server) attempt(ctx context.Context, r retry, number uint64) (remaining []retry) {
	if !s.isUnfinished(r) {
		return nil
	}
	works := func(args ...string) bool {
		cmd := s.helperCommand(r.file, args...)
		cmd.Env = append(cmd.Env, control.AttemptVariable+"="+strconv.FormatUint(number, 10))
		return proc.Run(ctx, cmd).Failure() == nil
	}
	if (r.handler == "" || works("--dry-run", r.handler, r.minor)) && works(r.command, r.target) {
		return nil
	}
	return []retry{r}
}

// isUnfinished reports whether the command would only begin something. An adjust must never apply a file to a running
// mirror by itself, because the operator may still be editing it.
func (s *Server) isUnfinished(r retry) bool {
	for _, res := range s.describeAll() {
		hasDisk := slices.ContainsFunc(res.View.Volumes, func(v replica.VolumeView) bool { return v.HasDisk })
		if (r.target == "all" || r.target == res.View.Name) && (res.View.Net != nil || hasDisk && r.command == control.RetryAdjust) {
			return false
		}
	}
	return true
}

// finishUnrunHandler gives the core the result of a helper that could not run its handler. If the core drops the connection
// for it, the connection is retried: no handler has refused it.
func (r *resource) finishUnrunHandler(done replica.HandlerDone, handler, minor string) {
	r.loop.post(func(core *replica.Resource) {
		configured := core.View().Conn > wire.Disconnecting
		r.loop.step(time.Now(), done)
		if configured && core.View().Conn == wire.StandAlone {
			r.s.retries.mu.Lock()
			defer r.s.retries.mu.Unlock()
			r.s.queueRetries([]retry{{command: control.RetryConnect, target: r.name, handler: handler, minor: minor}})
		}
	})
}
