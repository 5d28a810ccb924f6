// Package drillwatch gathers what package drillstate needs for its decisions, and runs the standby drills that are due.
// It reads the results from their files, so the drill of an operator or a verb counts like its own.
package drillwatch

import (
	"context"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/internal/pace"
)

const (
	readEvery  = 2 * time.Second
	stampEvery = 20 * time.Second
	// yieldTime is how long another caller may take to get the lock of the drills.
	yieldTime = 30 * time.Second
)

// Node is what a Watch needs from the daemon.
type Node struct {
	RunDir, StateDir string
	Env              []string
	Start            func(*exec.Cmd) error
	View             func() *cluster.View // It returns nil at first.
	Files            func() uint32        // This is the stamp of the compared files.
	VerbRuns         func() bool
	Redact           func(string) string
	Log              func(line string)
	Report           func([]problem.Trouble)
}

// Watch follows the drills of all groups on this node.
type Watch struct {
	node     Node
	requests chan func()
	host     atomic.Pointer[drillstate.HostStamp]

	// These belong to Run.
	trackers []*drillstate.Tracker
	reported []problem.Trouble
	running  *process
	resume   time.Time // No drill begins before this time.

	mu       sync.Mutex // It is never held during I/O.
	views    []cluster.DrillView
	verbRuns bool
	owners   []ownerFacts
}

type ownerFacts struct {
	settings uint32
	verbRuns bool
}

// New returns the Watch for the groups of a configuration.
func New(c *config.Config, node Node) *Watch {
	w := &Watch{node: node, requests: make(chan func())}
	if c.Resources != nil {
		for i, g := range c.Resources.Groups {
			w.trackers = append(w.trackers, &drillstate.Tracker{Group: g, Drill: c.DrillOf(i)})
		}
	}
	w.owners = make([]ownerFacts, len(w.trackers))
	w.host.Store(&drillstate.HostStamp{})
	return w
}

// Exchange takes what the owner of each group has reported, and returns what this node has to show and to report.
func (w *Watch) Exchange(owner func(group int) (settings uint32, verbRuns bool)) (_ []cluster.DrillView, verbRuns bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for g := range w.owners {
		w.owners[g].settings, w.owners[g].verbRuns = owner(g)
	}
	return w.views, w.verbRuns
}

// Run returns when ctx has ended.
func (w *Watch) Run(ctx context.Context) {
	for w.node.View() == nil && ctx.Err() == nil {
		pace.Sleep(ctx, 20*time.Millisecond)
	}
	if slices.ContainsFunc(w.trackers, func(t *drillstate.Tracker) bool { return t.Drill.Scheduled() }) {
		go w.watchHost(ctx) // Nobody waits for a disk that hangs.
	}
	for ctx.Err() == nil {
		w.read()
		now := time.Now()
		if t := drillstate.MostDue(now, w.trackers); t != nil && w.running == nil && now.After(w.resume) && drillstate.LockIn(w.node.RunDir).Holder() == 0 {
			w.running = w.node.start(ctx, t, t.Begin(now))
		}
		select {
		case result := <-w.running.done():
			w.finish(result)
		case request := <-w.requests:
			request()
		case <-time.After(readEvery):
		case <-ctx.Done():
		}
	}
	if w.running != nil {
		<-w.running.done()
	}
}

func (w *Watch) finish(r drillstate.Result) {
	w.read() // A new result would erase the attempt.
	w.running.tracker.Attempted(r)
	w.running = nil
}

func (w *Watch) watchHost(ctx context.Context) {
	for ; ctx.Err() == nil; pace.Sleep(ctx, stampEvery) {
		host, _ := drillstate.AskHostStamp(ctx, w.node.Start) // The zero value is unknown.
		w.host.Store(&host)
	}
}

func (w *Watch) read() {
	v, host, verbRuns := w.node.View(), w.host.Load(), w.node.VerbRuns()
	w.mu.Lock()
	owners := slices.Clone(w.owners)
	w.mu.Unlock()
	var views []cluster.DrillView
	var troubles []problem.Trouble
	for i, t := range w.trackers {
		in := drillstate.Inputs{Stamps: [4]uint32{host.Sum, w.node.Files(), owners[i].settings, drillstate.StampSockets(v, i)}}
		if host.Installing {
			in.Busy = "a package manager is running"
		} else if verbRuns || owners[i].verbRuns {
			in.Busy = "an hb command is running"
		}
		last, err := drillstate.FileOf(w.node.RunDir, t.Group).Load()
		now := time.Now()
		t.Observe(now, v, in, last, err)
		if t.Refuted() && i < len(v.Groups) && v.Groups[i].Owner == v.Node { // The next daemon would not know of the real start.
			_ = drillstate.FileOf(w.node.RunDir, t.Group).Forget()
			go func() { _ = drillstate.FileOf(w.node.StateDir, t.Group).Forget() }()
		}
		troubles = append(troubles, t.Troubles(now, v.Node)...)
		if view, ok := t.View(now); ok {
			views = append(views, view)
		}
	}
	w.mu.Lock()
	w.views, w.verbRuns = views, verbRuns
	w.mu.Unlock()
	if !slices.Equal(troubles, w.reported) {
		w.reported = troubles
		w.node.Report(troubles)
	}
}

// do runs f in the goroutine of Run. w may be nil.
func (w *Watch) do(ctx context.Context, f func()) {
	if w == nil {
		return
	}
	done := make(chan struct{})
	select {
	case w.requests <- func() { f(); close(done) }:
		<-done
	case <-ctx.Done():
	}
}

// Refresh returns when the stored results have been reported.
func (w *Watch) Refresh(ctx context.Context) { w.do(ctx, func() { w.read() }) }

// Yield makes way for the drill of the process pid. The caller cannot know when an automatic drill runs.
func (w *Watch) Yield(ctx context.Context, pid int) {
	w.do(ctx, func() {
		p := w.running
		if p != nil && (p.pid == pid || !p.tracker.Drill.Auto) {
			return
		}
		if w.resume = time.Now().Add(yieldTime); p != nil {
			p.cancel()
			_, _ = drillstate.LockIn(w.node.RunDir).Abort(2 * time.Second)
			w.finish(<-p.done())
		}
	})
}
