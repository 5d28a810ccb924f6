// Package announcements connects the reconcilers of the announce lines to the core and to their back ends. They are stepped
// in the main loop, after the core's timers, so a call starts only with a permission that is current. They keep nothing over
// a restart: the next incarnation reads each target again.
package announcements

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/network/announce"
	targets "example.org/classicha.git/heartbeatd/network/announce/backend"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/hlog"
)

// Deps are the dependencies of a Set.
type Deps struct {
	Conf   *config.Config
	Groups []resource.Group
	RunDir string
	Loop   *loop.Loop
	Log    *hlog.Logger
	Exec   func(*exec.Cmd) error
	Clean  func(output string) string

	// These are called only by the goroutine that owns the core.
	Serving  func(group int) cluster.Serving
	Step     func(cluster.Event)
	LogEvent func(cluster.Log)
}

// Set belongs to the main loop.
type Set struct {
	Deps
	list []*announcement
}

// announcement is one announce line, or all lines of one DNS name. It belongs to the loop.
type announcement struct {
	group      int
	reconciler *announce.Reconciler
	caller     *targets.Caller
	cancel     context.CancelFunc // ends the running call
	result     *announce.Result   // of the call that has just ended
	problem    problem.Trouble    // as the core has it
	answered   bool               // A call has ended.
}

// New returns a Set that is empty until Start.
func New(deps Deps) *Set { return &Set{Deps: deps} }

// Len returns the number of announcements.
func (s *Set) Len() int { return len(s.list) }

// routeMarker is a file that exists if a daemon has had a route line since the boot.
func (s *Set) routeMarker() string { return filepath.Join(s.RunDir, "announced-routes") }

// Start creates the reconcilers. If there are routes, Withdraw must be called at the daemon's end.
func (s *Set) Start(env []string) (hasRoutes bool) {
	var routes []targets.Route
	for _, a := range s.Conf.Announcements {
		target := s.target(a, env)
		route, perNode := target.(targets.Route)
		if perNode {
			routes = append(routes, route)
		}
		s.list = append(s.list, &announcement{
			group: a.GroupIndex, caller: &targets.Caller{Target: target, Timeout: a.Timeout},
			reconciler: announce.New(announce.Config{
				Node: s.Conf.HA.Node, Group: s.Groups[a.GroupIndex].Key(), Subject: a.Subject(), Method: a.Method, PerNode: perNode, Interval: a.Interval,
				GroupName: s.Conf.Resources.Groups[a.GroupIndex].Name,
			}),
		})
	}
	s.removeOldRoutes(routes)
	return len(routes) > 0
}

func (s *Set) target(a config.Announcement, env []string) targets.Target {
	node := s.Conf.HA.Node
	switch a.Method {
	case config.AnnounceRoute:
		return targets.Route{Address: a.Address, Table: a.Table, Metric: a.Metric}
	case config.AnnounceDNS:
		return &targets.DNS{Announcement: a, All: s.Conf.Announcements, Node: node, Peers: slices.DeleteFunc(slices.Clone(s.Conf.HA.Nodes), func(n string) bool { return n == node })}
	}
	return &targets.Program{Command: a.Program, Address: a.Address, Node: node, Env: env, Start: s.Exec}
}

// removeOldRoutes removes the routes of lines that were changed or deleted. Nothing would withdraw them at the next
// failover. The routing tables of a node that has never had such a line are not even read.
func (s *Set) removeOldRoutes(configured []targets.Route) {
	if _, err := os.Stat(s.routeMarker()); err != nil && len(configured) == 0 {
		return
	}
	if err := os.WriteFile(s.routeMarker(), nil, 0o600); err != nil {
		s.Log.Warnf("%v: if you delete an announce line, delete its route by hand", err)
	}
	removed, err := targets.RemoveOtherRoutes(configured)
	for _, r := range removed {
		s.Log.Infof("announce %s: the route is removed from %v, because haext.cf no longer has it", r.Address, r)
	}
	if err != nil {
		s.Log.Errorf("announce: the routes of deleted lines may still exist: %v", err)
	}
}

// Withdraw runs when the loop and all calls have ended. The route of a group that keeps running stays.
func (s *Set) Withdraw() {
	for _, a := range s.list {
		if a.reconciler.Step(time.Now(), s.Serving(a.group), nil); !a.reconciler.MustWithdraw() {
			continue
		}
		if result := a.caller.Call(context.Background(), announce.Withdraw); result.Err != "" {
			s.Log.Errorf("announce %s: this node may still attract traffic: %s", a.reconciler.View().Subject, result.Err)
		}
	}
}

// Reconcile runs in the loop, between two steps of the core.
func (s *Set) Reconcile() {
	if len(s.list) == 0 {
		return
	}
	now, changed := time.Now(), false
	for _, a := range s.list {
		actions := a.reconciler.Step(now, s.Serving(a.group), a.result)
		if a.result != nil && !a.answered {
			a.answered, changed = true, true
		}
		a.result = nil
		for _, action := range actions {
			switch action := action.(type) {
			case announce.Call:
				s.startCall(a, action.Op)
			case announce.Cancel:
				a.cancel()
			case announce.Log:
				s.LogEvent(cluster.Log{Level: action.Level, Text: action.Text})
			}
		}
		if problem := a.reconciler.Problem(); problem != a.problem {
			a.problem, changed = problem, true
		}
	}
	if !changed {
		return
	}
	report := cluster.HostTroubles{Source: "announce"}
	for _, a := range s.list {
		if a.problem.Kind != "" {
			report.List = append(report.List, a.problem)
		}
	}
	s.Step(report)
	if !slices.ContainsFunc(s.list, func(a *announcement) bool { return !a.answered }) {
		s.Step(cluster.AnnouncementsRead{})
	}
}

func (s *Set) startCall(a *announcement, op announce.Op) {
	ctx, cancel := context.WithCancel(s.Loop.Context())
	a.cancel = cancel
	s.Loop.Go(func() {
		defer cancel()
		result := a.caller.Call(ctx, op)
		result.Err, result.Target = s.Clean(result.Err), s.Clean(result.Target)
		s.Loop.Call(func() { a.result = &result })
	})
}

// LimitWait shortens the loop's wait to the time at which a reconciler is due.
func (s *Set) LimitWait(now time.Time, wait time.Duration) time.Duration {
	for _, a := range s.list {
		if next := a.reconciler.Next(); !next.IsZero() {
			wait = min(wait, next.Sub(now))
		}
	}
	return wait
}

// Show adds the announcements to a View.
func (s *Set) Show(v *cluster.View) {
	for _, a := range s.list {
		v.Announcements = append(v.Announcements, a.reconciler.View())
	}
}
