// Package drills keeps hb drill --standby out of the cluster's way: a drill must neither delay a failover nor be taken
// for a second copy of a service. It also runs package drillwatch, which schedules the drills.
package drills

import (
	"context"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/drillwatch"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/redact"
)

// abortDrillLimit is the most that a drill can delay a failover.
const abortDrillLimit = 2 * time.Second

// Deps are the dependencies of a Standby.
type Deps struct {
	Conf             *config.Config
	StateDir, RunDir string
	Runner           *resource.Runner
	Loop             *loop.Loop
	Log              *hlog.Logger
	Secrets          *redact.Set
	Env              func() []string
	Exec             func(*exec.Cmd) error
	Clean            func(output string) string
	View             func() *cluster.View // It returns nil at first.
}

// Standby is safe for concurrent use.
type Standby struct {
	Deps
	watch  atomic.Pointer[drillwatch.Watch] // nil on a single node
	files  atomic.Uint32                    // counts the changes of the compared files
	strays sync.Map                         // whether each resource, by its word, ran here when it was last asked without a drill
}

// New reads no file.
func New(deps Deps) *Standby { return &Standby{Deps: deps} }

// Schedule returns nil before Start.
func (s *Standby) Schedule() *drillwatch.Watch { return s.watch.Load() }

// FilesChanged records a change of the files that must be equal on all nodes.
func (s *Standby) FilesChanged() { s.files.Add(1) }

// Abort precedes every start and stop. A script that looks for its process by name would find the drill's.
func (s *Standby) Abort() {
	if found, err := drillstate.LockIn(s.RunDir).Abort(abortDrillLimit); err != nil {
		s.Log.Warnf("the standby drill is aborted, but has not ended: %v; continuing without waiting for it", err)
	} else if found {
		s.Log.Infof("the standby drill is aborted, because this node has to start or stop resources")
	}
}

// Status is Runner.Status for the search for strays. The host cannot see a drill's units, mounts and addresses,
// but it does see its processes. So a script that begins to report "running" during a drill is believed only afterwards.
func (s *Standby) Status(ctx context.Context, r resource.Resource) (running bool, out string, err error) {
	lock := drillstate.LockIn(s.RunDir)
	drilling := lock.Holder() != 0
	running, out, err = s.Runner.Status(ctx, r)
	if running && (drilling || lock.Holder() != 0) && s.maySeeDrill(ctx, r) {
		before, _ := s.strays.Load(r.Word)
		running, _ = before.(bool)
	}
	s.strays.Store(r.Word, running)
	return running, out, err
}

func (s *Standby) maySeeDrill(ctx context.Context, r resource.Resource) bool {
	if spec := r.Spec(); spec.Kind == catalog.VirtualIP || spec.Kind.IsStorage() || spec.NoDrill != "" {
		return false
	}
	q, err := s.Runner.Question(ctx, r)
	return err == nil && q.Unit == ""
}

// LoadResults copies the persisted results to the runtime directory.
func (s *Standby) LoadResults() {
	for _, g := range s.Conf.Resources.Groups {
		if err := drillstate.FileOf(s.StateDir, g).CopyTo(drillstate.FileOf(s.RunDir, g)); err != nil {
			s.Log.Warnf("the last standby drill of %s cannot be shown: %v", g.Label(), err)
		}
	}
}

// Start starts the schedule. verbRuns reports whether a verb of hb is running.
func (s *Standby) Start(verbRuns func() bool) {
	w := drillwatch.New(s.Conf, drillwatch.Node{
		RunDir: s.RunDir, StateDir: s.StateDir, Env: s.Env(), Start: s.Exec,
		View: s.View, Redact: s.Secrets.Text, Files: s.files.Load,
		VerbRuns: verbRuns,
		Log:      func(line string) { s.Log.Infof("hb drill: %s", s.Clean(line)) },
		Report:   func(list []problem.Trouble) { s.Loop.Post(cluster.HostTroubles{Source: "drill", List: list}) },
	})
	s.watch.Store(w)
	s.Loop.Go(func() { w.Run(s.Loop.Context()) })
}
