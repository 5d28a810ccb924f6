// Package monitors runs the checks that the core requests, outside the main loop: those of the monitor lines, and the
// search for resources that run on the wrong node. It tells a failed service from one whose storage is at fault, because a
// restart helps only the first.
package monitors

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/evidence"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/node/drbd"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/service/probe"
	"example.org/classicha.git/internal/hlog"
)

const (
	// dropLimit is how long a job, or the end of the daemon, waits for checks that were dropped. What
	// still runs then cannot be ended: it waits for a disk or a file server that does not answer.
	dropLimit = 5 * time.Second
	// EndPause is the least time between an answer and the report that the process has ended. Without it,
	// a process that always exits would be checked continuously.
	EndPause = 250 * time.Millisecond
)

// Deps are the dependencies of a Set.
type Deps struct {
	Conf    *config.Config
	ConfDir string
	Groups  []resource.Group
	Runner  *resource.Runner
	Mirrors *drbd.Watch
	Loop    *loop.Loop
	Log     *hlog.Logger
	Exec    func(*exec.Cmd) error
	Status  func(context.Context, resource.Resource) (running bool, out string, err error) // for the search for strays
	View    func() *cluster.View                                                           // It returns nil at first.
}

// Set belongs to the main loop, except for KillAfter, KillJobsAfter and Obstacles.
type Set struct {
	Deps
	prober   *probe.Prober
	evidence *evidence.Host                     // It is nil if the daemon manages no resources.
	watched  []*watched                         // as the core numbers them
	stopped  map[model.ResourceAt]stoppedResult // It belongs to the running Probe.
}

// watched is a monitor of the core with its check.
type watched struct {
	model.Monitor
	check   monitor.Check
	turn    probe.Turn
	id      uint64             // of the newest check
	stop    context.CancelFunc // ends it; nil: there was none yet
	dropped bool

	killAfter     atomic.Int64 // The running job kills the resource after this time.Duration, unless it is 0.
	killJobsAfter atomic.Int64 // This is the same for the jobs of the group's timers, sockets and path units.
	jobBegan      atomic.Pointer[time.Time]
}

// New returns a Set without monitors.
func New(deps Deps) *Set {
	return &Set{Deps: deps, prober: probe.New(deps.Runner, deps.Exec), stopped: map[model.ResourceAt]stoppedResult{}}
}

// Add takes the next monitor of the core. It must precede the first check.
func (s *Set) Add(m model.Monitor, check monitor.Check) {
	s.watched = append(s.watched, &watched{Monitor: m, check: check, turn: probe.NewTurn()})
}

// UseEvidence lets the checks consider the state of the host. It must precede the first check.
func (s *Set) UseEvidence(host *evidence.Host) { s.evidence = host }

// Has reports whether a resource has a monitor.
func (s *Set) Has(group, resource int) bool {
	return slices.ContainsFunc(s.watched, func(w *watched) bool { return w.Group == group && w.Resource == resource })
}

// Check begins a check.
func (s *Set) Check(a cluster.Ask) {
	w := s.watched[a.Monitor]
	if w.stop != nil {
		w.stop()
	}
	ctx, stop := context.WithCancel(s.Loop.Context())
	w.id, w.stop, w.dropped = a.ID, stop, false
	q := probe.Question{Resource: s.Groups[w.Group].Resources[w.Resource], Check: w.check, Timeout: w.Timeout, Turn: w.turn,
		Interval: w.Interval, Codes: w.Codes}
	mirrored := len(drbd.Uses(s.Groups[w.Group])) > 0
	s.Loop.Go(func() {
		defer stop()
		s.runCheck(ctx, a, q, mirrored)
	})
}

// runCheck posts the result of a check. It then watches the process of a pid file or unit until the next check, and
// reports its end at once, in an answer without an ID.
func (s *Set) runCheck(ctx context.Context, a cluster.Ask, q probe.Question, mirrored bool) {
	r := s.prober.Ask(ctx, q)
	defer r.Process.Close()
	if mirrored && (r.Answer == monitor.Bad || r.Answer == monitor.Late) {
		s.Mirrors.Refresh(ctx) // a pause of the mirror excuses the failure, and may have begun since the last look
	}
	if r.Answer == monitor.Late && q.Check.Kind == monitor.Status && s.seenRunning(q.Resource) {
		r.Answer, r.Reason = monitor.Stalled, r.Reason+", but the resource is running"
	}
	if stopped := s.answeredByAnother(ctx, s.watched[a.Monitor], q, r.Answer); stopped != "" {
		r.Answer, r.Reason = monitor.Bad, stopped+", so another program answers its check"
	}
	if r.Answer = s.prober.Explain(ctx, q, r); ctx.Err() != nil {
		return
	}
	remount := s.blameStorage(ctx, s.watched[a.Monitor].Group, q, &r)
	if s.Log.DebugLevel() > 0 {
		s.Log.Debugf(1, "%s", strings.TrimSuffix(fmt.Sprintf("check of %s: %s after %v: %s", q.Resource.Word, r.Answer, r.Took.Round(time.Millisecond), r.Reason), ": "))
	}
	s.Loop.Post(cluster.Answered{Monitor: a.Monitor, ID: a.ID, Answer: r.Answer, Reason: r.Reason, Remount: remount})
	if r.Process == nil {
		return
	}
	answered := time.Now()
	if !r.Process.Ended(ctx) {
		return
	}
	select {
	case <-time.After(EndPause - time.Since(answered)):
		s.Loop.Post(cluster.Answered{Monitor: a.Monitor, Answer: monitor.Bad, Reason: r.Process.String() + " has ended"})
	case <-ctx.Done():
	}
}

// seenRunning reports whether the daemon can see without a script that a virtual IP is there, or a mirror is Primary.
func (s *Set) seenRunning(res resource.Resource) bool {
	if ip, _, ok := resource.Address(res); ok {
		local, _ := net.InterfaceAddrs()
		return slices.ContainsFunc(local, func(a net.Addr) bool { return strings.HasPrefix(a.String(), ip.String()+"/") })
	}
	return s.Mirrors.IsPrimary(res)
}

// blameStorage changes the result of a failed check that a full or frozen file system explains. It returns the value of
// cluster.Answered.Remount.
func (s *Set) blameStorage(ctx context.Context, group int, q probe.Question, r *probe.Result) (remount int) {
	failed := r.Answer == monitor.Bad || r.Answer == monitor.Late || r.Answer == monitor.Crashed || r.Answer == monitor.StalePID
	kind := q.Resource.Spec().Kind
	if !failed || s.evidence == nil || kind != catalog.Service && kind != catalog.Mount {
		return 0
	}
	// The look is needed for a mount too: it notes the shutdown of an XFS before the restart ends it.
	fault, dir := s.evidence.StorageFault(ctx, group)
	if fault == evidence.ShutDown {
		return 1 + slices.IndexFunc(s.Groups[group].Resources, func(r resource.Resource) bool { return path.Clean(r.Spec().FS.Dir) == dir })
	}
	if fault != evidence.NoFault && kind == catalog.Service {
		r.Answer, r.Reason = monitor.Blocked, fmt.Sprintf("the file system %s is %s: %s", dir, fault, r.Reason)
		if fault == evidence.Full && s.prober.Vanished(ctx, q) {
			r.Answer = monitor.Vanished
		}
	}
	return 0
}

// answeredByAnother describes a unit that does not run although its check has passed, or returns "". A monitor line
// with a check replaces "monitor all", so nothing else may be asking for the status of that unit.
func (s *Set) answeredByAnother(ctx context.Context, w *watched, q probe.Question, a monitor.Answer) string {
	asksStatus := func(o *watched) bool {
		return o.Group == w.Group && o.Resource == w.Resource && o.check.Kind == monitor.Status
	}
	if a != monitor.Good || s.evidence == nil || !s.Conf.Ext.Proofs || slices.ContainsFunc(s.watched, asksStatus) {
		return ""
	}
	if v := s.View(); v == nil || v.Groups[w.Group].Owner != v.Node { // A standby may run the check too.
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return s.evidence.Stopped(ctx, q.Resource)
}

// KillAfter implements resource.Options.KillAfter.
func (s *Set) KillAfter(res resource.Resource) time.Duration {
	for _, w := range s.watched {
		if limit := w.killAfter.Load(); limit > 0 && s.Groups[w.Group].Resources[w.Resource].Word == res.Word {
			return time.Duration(limit)
		}
	}
	return 0
}

// KillJobsAfter implements resource.Options.KillJobsAfter. A job may be waiting for the service that has failed, so all jobs
// of a group together get the shortest time after which one of its services would be killed.
func (s *Set) KillJobsAfter(res resource.Resource) (left time.Duration) {
	const atLeast = 500 * time.Millisecond
	for _, w := range s.watched {
		inGroup := slices.ContainsFunc(s.Groups[w.Group].Resources, func(r resource.Resource) bool { return r.Word == res.Word })
		if limit := time.Duration(w.killJobsAfter.Load()); limit > 0 && inGroup {
			if own := max(limit-time.Since(*w.jobBegan.Load()), atLeast); left == 0 || own < left {
				left = own
			}
		}
	}
	return left
}

// Cancel ends a check.
func (s *Set) Cancel(id uint64) {
	for _, w := range s.watched {
		if w.id == id && w.stop != nil {
			w.stop()
			w.dropped = true
		}
	}
}

// BeginJob takes the kill times of a job. The job must call wait before its scripts, so that none runs beside a canceled check.
func (s *Set) BeginJob(a cluster.Run) (wait func()) {
	var canceled []probe.Turn
	for i, w := range s.watched {
		if !slices.Contains(a.Groups, w.Group) {
			continue
		}
		w.jobBegan.Store(new(time.Now()))
		limit := a.KillAfter[i]
		w.killAfter.Store(int64(limit))
		if slices.Contains(a.KillJobs, i) {
			limit = w.Kill
		}
		w.killJobsAfter.Store(int64(limit))
		if w.dropped {
			canceled = append(canceled, w.turn)
		}
	}
	return func() { awaitChecks(canceled) }
}

// awaitChecks waits until nothing of dropped checks runs any more, but not for ever.
func awaitChecks(turns []probe.Turn) {
	ctx, cancel := context.WithTimeout(context.Background(), dropLimit)
	defer cancel()
	for _, t := range turns {
		if t.Take(ctx) {
			t.Give()
		}
	}
}

// Close waits for the checks, after the loop has stopped.
func (s *Set) Close() {
	var turns []probe.Turn
	for _, w := range s.watched {
		turns = append(turns, w.turn)
	}
	awaitChecks(turns)
}
