// Package proofs runs the probes that package proof schedules, and reports their findings to the core. They show before a
// failover whether it would work.
package proofs

import (
	"context"
	"maps"
	"net/netip"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/drillwatch"
	"example.org/classicha.git/heartbeatd/daemon/internal/evidence"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/service/fsdamage"
	"example.org/classicha.git/heartbeatd/service/probe"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/pace"
)

// Deps are the dependencies of a Prober. Its functions are called only in the loop.
type Deps struct {
	Conf    *config.Config
	Loop    *loop.Loop
	Log     *hlog.Logger
	Files   *statefile.Store
	Step    func(cluster.Event)
	Ending  func() bool // The core takes no more events.
	Changed func()      // The status must be published again.

	StartScript func(*exec.Cmd) error // It may be called from any goroutine.

	ConfDir, StateDir, RunDir string
	VerbNoted                 func() bool
}

// Prober belongs to the main loop.
type Prober struct {
	Deps
	host        *evidence.Host // It is nil if the daemon manages no resources.
	statuses    *statusAsker
	tracker     proof.Tracker
	running     map[*proof.Probe]context.CancelFunc
	troubles    []problem.Trouble
	belowMounts []problem.Trouble
	containers  []problem.Trouble
	shutDown    []string            // This node has notes about the XFS on these mount points.
	strays      map[string][]string // This is what their file has.
}

// New returns a Prober that has nothing to probe until Start.
func New(deps Deps) *Prober {
	return &Prober{Deps: deps, running: map[*proof.Probe]context.CancelFunc{}}
}

// Start plans the probes. It returns their source of evidence, which the monitors use too.
func (s *Prober) Start(groups []resource.Group, monitored func(group, resource int) bool, runner *resource.Runner, start func(*exec.Cmd) error) *evidence.Host {
	ext := s.Conf.Ext
	plan := proof.Plan{Enabled: ext.Proofs, Exclude: ext.ProofsExclude, Gap: s.Conf.Gap(), Status: ext.StatusPort(), SyncWrites: ext.SyncWrites, Unchosen: s.Conf.UnchosenSyncDirs()}
	for g, group := range groups {
		var specs []catalog.Spec
		for _, r := range group.Resources {
			specs = append(specs, r.Spec())
		}
		plan.AddGroup(specs, func(r int) bool { return monitored(g, r) })
		if slices.ContainsFunc(group.Resources, func(r resource.Resource) bool { return slices.Contains(s.Conf.AtNode, r.Word) }) {
			plan.ReachAtNode(g)
		}
	}
	s.host, s.tracker = evidence.New(plan, groups, runner, start), proof.Tracker{Plan: plan}
	s.statuses = newStatusAsker(plan, groups, probe.New(runner, s.StartScript))
	s.tracker.Served = statefile.Load[[]netip.AddrPort](s.Files, s.portsFile())
	s.strays = statefile.Load[map[string][]string](s.Files, s.straysFile())
	for service, files := range s.strays {
		s.host.Strays.Set(service, files)
	}
	s.host.Settings = evidence.Settings{ConfDir: s.ConfDir, RunDir: s.RunDir, ShutdownNotes: filepath.Join(s.StateDir, fsdamage.NotesDir), URLs: map[int][]string{},
		Media: s.Conf.HA.Media, Spawn: func(f func(context.Context)) { s.Loop.Go(func() { f(s.Loop.Context()) }) }}
	for _, w := range slices.Concat(ext.Same, ext.PerNode) {
		s.host.Compared = append(s.host.Compared, w.Text)
	}
	for _, m := range s.Conf.Monitors {
		if u, err := url.Parse(m.Check.Target); err == nil && m.Check.Kind == monitor.HTTP { // The rest may have secrets.
			s.host.URLs[m.Group] = append(s.host.URLs[m.Group], u.Scheme+"://"+u.Host)
		}
	}
	for dir := range plan.Synced {
		if err := s.host.FollowNewFiles(s.Loop.Context(), dir, s.Loop.Go); err != nil {
			s.Log.Warnf("A new file beside a SQLite database in %s becomes durable only at the next storage test: %v", dir, err)
		}
	}
	if node := s.Conf.HA.Node; plan.Enabled {
		s.Loop.Go(func() { s.watchShutdowns(plan.Moving) })
		s.Loop.Go(func() { s.watchBonds(node, plan.Exclude) })
		s.Loop.Go(func() { s.watchSetup(groups) })
		s.Loop.Go(func() { s.watchBelowMounts(node, groups, plan.Exclude) })
		s.Loop.Go(func() { s.watchContainers(node, groups) })
	}
	return s.host
}

// Show starts the probes that are due, and puts the proofs into a View.
func (s *Prober) Show(v *cluster.View, core proof.Core) {
	now := time.Now()
	s.tracker.VerbNoted = s.VerbNoted()
	start, drop := s.tracker.Step(now, v, core)
	for _, p := range drop {
		if cancel := s.running[p]; cancel != nil {
			cancel()
		}
	}
	for _, p := range start {
		ctx, cancel := context.WithCancel(s.Loop.Context())
		s.running[p] = cancel
		target := p.Target
		target.AllCurrent = s.tracker.Current()
		s.Loop.Go(func() {
			defer cancel()
			result := s.examine(ctx, target)
			s.Loop.Call(func() {
				delete(s.running, p)
				if s.tracker.Done(time.Now(), p, result) {
					s.Changed()
				}
				s.reportFindings()
			})
		})
	}
	s.tracker.Show(now, v)
}

func (s *Prober) examine(ctx context.Context, t proof.Target) proof.Result {
	if t.Aspect == proof.OfStatuses {
		return s.statuses.ask(ctx, t.Group)
	}
	return s.host.Probe(ctx, t)
}

// ShowDrills adds the standby drills to a View. The proofs carry what a drill must know about the active node.
func (s *Prober) ShowDrills(v *cluster.View, w *drillwatch.Watch) {
	if w != nil {
		v.Drills, s.tracker.VerbRuns = w.Exchange(func(g int) (uint32, bool) { return s.tracker.OwnerFacts(time.Now(), g) })
	}
}

// Report gives the core what the peers have to know.
func (s *Prober) Report(now time.Time) {
	if s.host == nil {
		return
	}
	s.reportFindings()
	if report, due := s.tracker.Report(now, s.Conf.HA.Keepalive); due && !s.Ending() {
		s.Step(report)
		s.savePorts()
		s.saveStrays()
	}
}

func (s *Prober) straysFile() string { return filepath.Join(s.StateDir, "hb_local_files") }

func (s *Prober) saveStrays() {
	if strays := s.host.Strays.All(); !maps.EqualFunc(strays, s.strays, slices.Equal) {
		s.strays = strays
		s.Files.SaveJSON(s.straysFile(), "the files outside the mirrors", strays)
	}
}

func (s *Prober) portsFile() string { return filepath.Join(s.StateDir, "hb_ports") }

// savePorts keeps a reload or a reboot from taking a port that has left its virtual IP for one that is meant to be local.
func (s *Prober) savePorts() {
	if ports := s.tracker.ServedPorts(); !slices.Equal(ports, s.tracker.Served) {
		s.tracker.Served = ports
		s.Files.SaveJSON(s.portsFile(), "the ports of the groups", ports)
	}
}

func (s *Prober) reportFindings() {
	list := s.tracker.Troubles()
	if s.tracker.Current() {
		list = slices.Concat(list, s.belowMounts, s.containers)
	}
	for _, dir := range s.shutDown {
		if t, shown := s.tracker.ShutDown(dir, fsdamage.NoteFile(s.host.ShutdownNotes, dir)); shown {
			list = append(list, t)
		}
	}
	if slices.Equal(list, s.troubles) || s.Ending() {
		return
	}
	for _, t := range list {
		if !slices.ContainsFunc(s.troubles, func(old problem.Trouble) bool { return old.Kind == t.Kind && old.Subject == t.Subject }) {
			s.Log.Warnf("%s", t.Text)
		}
	}
	s.troubles = list
	s.Step(cluster.HostTroubles{Source: "proofs", List: list})
}

// watchShutdowns follows the notes about the file systems on dirs, wherever their groups run.
func (s *Prober) watchShutdowns(dirs []string) {
	const interval = 3 * time.Second
	var reported []string
	for watches := len(dirs) > 0; watches; watches = pace.Sleep(s.Loop.Context(), pace.Aligned(interval)) {
		noted := slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return !fsdamage.Noted(s.host.ShutdownNotes, dir) })
		if !slices.Equal(noted, reported) {
			reported = noted
			s.Loop.Call(func() { s.shutDown = noted })
		}
	}
}
