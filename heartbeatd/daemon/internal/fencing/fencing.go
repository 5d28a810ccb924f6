// Package fencing runs the fence agents for the core and for hb drill --fence, outside the main loop. The core decides
// when to fence, and package fencer with which device.
package fencing

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/fencing/fencer"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/hlog"
)

// Deps are the dependencies of Agents.
type Deps struct {
	Conf     *config.Config
	StateDir string
	Runner   *resource.Runner
	Loop     *loop.Loop
	Log      *hlog.Logger
	View     func() *cluster.View // It returns nil at first.
	Step     func(cluster.Event)  // It is called only in the loop.
}

// Agents tracks the running fence agents. Only the main loop may call Fence, Probe and Abort.
type Agents struct {
	Deps
	fencer     *fencer.Fencer
	fenceCalls map[string]fenceCalls // by node
}

// New reads what is known about the fence devices.
func New(deps Deps) *Agents {
	f := &Agents{Deps: deps, fenceCalls: map[string]fenceCalls{}}
	f.fencer = fencer.New(f.Conf, f.Runner, f.Log, filepath.Join(f.StateDir, fencer.FileName), f.Report)
	f.fencer.Observe(f.View)
	return f
}

// Devices returns the state of the fence devices.
func (f *Agents) Devices() *fencer.Fencer { return f.fencer }

// Show adds the devices and their drills to a View.
func (f *Agents) Show(v *cluster.View) {
	v.ShowFencing(f.fencer.View())
	v.FenceDrills = f.fencer.Drills()
}

// Report shows the state of the fence devices on all nodes. The list is made in the loop, so an older list cannot
// overtake a newer one.
func (f *Agents) Report() {
	f.Loop.Call(func() {
		f.Step(cluster.HostTroubles{Source: "fencing", List: f.fencer.Troubles()})
		for _, node := range f.Conf.HA.Nodes {
			f.Step(cluster.FenceTime{Node: node, Took: f.fencer.OffTime(node)})
		}
	})
}

// Watch checks the devices until the daemon ends.
func (f *Agents) Watch() {
	f.Report()
	if len(f.fencer.Devices()) > 0 {
		f.fencer.Watch(f.Loop.Context())
	}
}

// fenceCalls is the context of all running agents against one node.
type fenceCalls struct {
	ctx   context.Context
	abort context.CancelFunc
}

func (f *Agents) fenceContext(node string) context.Context {
	calls, ok := f.fenceCalls[node]
	if !ok {
		calls.ctx, calls.abort = context.WithCancel(f.Loop.Context())
		f.fenceCalls[node] = calls
	}
	return calls.ctx
}

// Abort ends the agents that run against a node.
func (f *Agents) Abort(node string) {
	if calls, ok := f.fenceCalls[node]; ok {
		f.Log.Infof("node %s is alive again: its fence agent is ended", node)
		calls.abort()
		delete(f.fenceCalls, node)
	}
}

// Fence fences a node in the background.
func (f *Agents) Fence(node string, id uint64) {
	ctx := f.fenceContext(node)
	f.Loop.Go(func() {
		f.fencer.Fence(ctx, f.Loop.Context(), node, func(ok bool, result string) {
			f.Loop.Post(cluster.FenceDone{Node: node, ID: id, OK: ok, Result: result})
		})
	})
}

// Probe carries out cluster.ProbeFence.
func (f *Agents) Probe(node string, id uint64) {
	ctx := f.fenceContext(node)
	f.Loop.Go(func() {
		reached, off := f.fencer.Probe(ctx, node)
		f.Loop.Post(cluster.FenceDone{Node: node, ID: id, OK: reached, Off: off})
	})
}

// PowerOn carries out cluster.PowerOn.
func (f *Agents) PowerOn(node string, id uint64) {
	f.Loop.Go(func() {
		f.Loop.Post(cluster.FenceDone{Node: node, ID: id, OK: f.fencer.PowerOn(f.Loop.Context(), node)})
	})
}

// NoteReturned records the nodes that are back although no agent has powered them on.
func (f *Agents) NoteReturned(v *cluster.View) {
	for _, t := range v.Troubles {
		back := func(n cluster.NodeView) bool { return n.Name == t.Subject && n.Status == model.StatusActive.String() }
		if (t.Kind == fencer.PowerOnFailed || t.Kind == fencer.NodeLeftOff) && t.Node == v.Node && slices.ContainsFunc(v.Nodes, back) {
			f.Loop.Go(func() { f.fencer.Returned(t.Subject) })
		}
	}
}

// HandleDrill answers the requests of hb drill --fence.
func (f *Agents) HandleDrill(ctx context.Context, args []string) (any, error) {
	usage := errors.New("usage: fence-drill devices|fence|passed|failed NODE")
	if len(args) != 2 || !slices.Contains(f.Conf.HA.Nodes, args[1]) {
		return nil, usage
	}
	switch action, node := args[0], args[1]; action {
	case "devices":
		return append([]fencer.DrillDevice{}, f.fencer.DrillDevices(ctx, node)...), nil
	case "fence":
		return f.fenceForDrill(ctx, node)
	case "passed", "failed":
		f.fencer.NoteDrill(node, action == "passed")
		return nil, nil
	}
	return nil, usage
}

// fenceForDrill returns before the power-on, which does not depend on the caller.
func (f *Agents) fenceForDrill(ctx context.Context, node string) ([]string, error) {
	var used []string
	result := make(chan error, 1)
	done := func(devices []string, err error) {
		used = devices
		result <- err
	}
	f.Loop.Call(func() { f.Loop.Go(func() { f.fencer.Drill(f.Loop.Context(), node, done) }) })
	select {
	case err := <-result:
		return used, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
