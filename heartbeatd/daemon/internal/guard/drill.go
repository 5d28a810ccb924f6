package guard

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/fencing/watchdog"
)

func (w *Watchdog) drillFile() string { return filepath.Join(w.StateDir, "hb_watchdog_drills") }

// HandleDrill answers the requests of hb drill --watchdog.
func (w *Watchdog) HandleDrill(ctx context.Context, args []string) (any, error) {
	switch {
	case slices.Equal(args, []string{"state"}):
		return w.withState(ctx, func(cluster.WatchdogDrill) error { return nil })
	case slices.Equal(args, []string{"begin"}):
		return w.beginDrill(ctx)
	case len(args) == 2 && args[0] == "record":
		return nil, w.recordDrill(ctx, args[1])
	}
	return nil, errors.New("usage: watchdog-drill state|begin|record RESULT")
}

// withState runs f in the loop, and returns what it has passed to f.
func (w *Watchdog) withState(ctx context.Context, f func(cluster.WatchdogDrill) error) (any, error) {
	var state cluster.WatchdogDrill
	err := w.Loop.Do(ctx, func() error {
		info, err := w.feeder.Info()
		if err != nil {
			return err
		}
		state = w.describe(info)
		return f(state)
	})
	if err != nil {
		return nil, err
	}
	return state, nil
}

func (w *Watchdog) describe(info watchdog.Info) cluster.WatchdogDrill {
	state := cluster.WatchdogDrill{
		Node: w.Conf.HA.Node, Result: cluster.WatchdogUntested, Device: info.Path, Driver: info.Driver, Backstop: info.Backstop, TimeoutMS: info.Timeout.Milliseconds(),
	}
	if w.Quorum().Policy == quorum.Stop {
		state.TakeoverMS = quorum.Waits(w.Conf.HA.Deadtime + w.Quorum().Time + w.extraWait()).Milliseconds()
	}
	switch info.Drill {
	case watchdog.DrillRunning:
		state.Result = cluster.WatchdogUnfed
	case watchdog.DrillSurvived:
		state.Result = cluster.WatchdogNoReset
	}
	return state
}

// beginDrill answers just after the last feed, because the verb measures from that answer.
func (w *Watchdog) beginDrill(ctx context.Context) (any, error) {
	var awaitFeed func() bool
	state, err := w.withState(ctx, func(state cluster.WatchdogDrill) error {
		v := w.CoreView()
		if w.Busy() || v.Maintenance || slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool { return g.Owner == v.Node && !g.Disabled }) {
			return errors.New(v.Node + " runs groups, or is in maintenance mode")
		}
		awaitFeed = w.feeder.BeginDrill(state.Limit())
		return nil
	})
	if err == nil && !awaitFeed() {
		w.Loop.Call(func() { w.feeder.EndDrill() })
		return nil, errors.New("the watchdog does not accept a write")
	}
	return state, err
}

func (w *Watchdog) recordDrill(ctx context.Context, encoded string) error {
	var result cluster.WatchdogDrill
	if err := json.NewDecoder(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(encoded))).Decode(&result); err != nil {
		return err
	}
	if !slices.Contains(w.Conf.HA.Nodes, result.Node) {
		return errors.New("the result is not for a node in ha.cf")
	}
	result.Ended = time.Now().Truncate(time.Second)
	return w.Loop.Do(ctx, func() error {
		if result.Result == cluster.WatchdogUnfed && w.lastDrill(result.Node).Failed() {
			return nil // A failure stays until another drill has a result.
		}
		w.drills = append(slices.DeleteFunc(w.drills, func(old cluster.WatchdogDrill) bool { return old.Node == result.Node }), result)
		w.Files.SaveJSON(w.drillFile(), "the results of the watchdog drills", w.drills)
		w.Changed()
		return nil
	})
}

// lastDrill ignores a result for another device than the present one. The driver is known only for this node.
func (w *Watchdog) lastDrill(node string) cluster.WatchdogDrill {
	for _, result := range w.drills {
		if result.Node != node || result.Device != w.Conf.HA.Watchdog && node == w.Conf.HA.Node {
			continue
		}
		if info, err := w.feeder.Info(); node != w.Conf.HA.Node || err != nil || info.Driver == result.Driver {
			return result
		}
	}
	return cluster.WatchdogDrill{Node: node, Result: cluster.WatchdogUntested}
}

// Show adds the results of the drills to a View.
func (w *Watchdog) Show(v *cluster.View) {
	if w.feeder != nil && len(w.Conf.HA.Nodes) == 2 {
		v.WatchdogDrills = []cluster.WatchdogDrill{w.lastDrill(w.Conf.HA.Nodes[0]), w.lastDrill(w.Conf.HA.Nodes[1])}
	}
}
