package daemon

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
	"example.org/classicha.git/heartbeatd/daemon/watchdog"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file answers the requests of hb drill --watchdog, and keeps its results.

func (p Paths) watchdogDrills() string { return filepath.Join(p.State, "hb_watchdog_drills") }

func (d *Daemon) watchdogDrill(ctx context.Context, args []string) (any, error) {
	switch {
	case slices.Equal(args, []string{"state"}):
		return d.withWatchdog(ctx, func(cluster.WatchdogDrill) error { return nil })
	case slices.Equal(args, []string{"begin"}):
		return d.beginWatchdogDrill(ctx)
	case len(args) == 2 && args[0] == "record":
		return nil, d.recordWatchdogDrill(ctx, args[1])
	}
	return nil, errors.New("usage: watchdog-drill state|begin|record RESULT")
}

// withWatchdog runs f in the loop, and returns what it has passed to f.
func (d *Daemon) withWatchdog(ctx context.Context, f func(cluster.WatchdogDrill) error) (any, error) {
	var state cluster.WatchdogDrill
	err := d.command(ctx, func() error {
		info, err := d.watchdog.Info()
		if err != nil {
			return err
		}
		state = d.describeWatchdog(info)
		return f(state)
	})
	if err != nil {
		return nil, err
	}
	return state, nil
}

func (d *Daemon) describeWatchdog(info watchdog.Info) cluster.WatchdogDrill {
	state := cluster.WatchdogDrill{
		Node: d.conf.HA.Node, Result: cluster.WatchdogUntested, Device: info.Path, Driver: info.Driver, Backstop: info.Backstop, TimeoutMS: info.Timeout.Milliseconds(),
	}
	if d.quorum.Policy == quorum.Stop {
		state.TakeoverMS = quorum.Waits(d.conf.HA.Deadtime + d.quorum.Time + d.watchdogWait()).Milliseconds()
	}
	switch info.Drill {
	case watchdog.DrillRunning:
		state.Result = cluster.WatchdogUnfed
	case watchdog.DrillSurvived:
		state.Result = cluster.WatchdogNoReset
	}
	return state
}

// beginWatchdogDrill answers just after the last feed, because the verb measures from that answer.
func (d *Daemon) beginWatchdogDrill(ctx context.Context) (any, error) {
	var awaitFeed func() bool
	state, err := d.withWatchdog(ctx, func(state cluster.WatchdogDrill) error {
		v := d.node.View()
		if d.ledger.Busy() || v.Maintenance || slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool { return g.Owner == v.Node && !g.Disabled }) {
			return errors.New(v.Node + " runs groups, or is in maintenance mode")
		}
		awaitFeed = d.watchdog.BeginDrill(state.Limit())
		return nil
	})
	if err == nil && !awaitFeed() {
		d.call(func() { d.watchdog.EndDrill() })
		return nil, errors.New("the watchdog does not accept a write")
	}
	return state, err
}

func (d *Daemon) recordWatchdogDrill(ctx context.Context, encoded string) error {
	var result cluster.WatchdogDrill
	if err := json.NewDecoder(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(encoded))).Decode(&result); err != nil {
		return err
	}
	if !slices.Contains(d.conf.HA.Nodes, result.Node) {
		return errors.New("the result is not for a node in ha.cf")
	}
	result.Ended = time.Now().Truncate(time.Second)
	return d.command(ctx, func() error {
		if result.Result == cluster.WatchdogUnfed && d.lastWatchdogDrill(result.Node).Failed() {
			return nil // A failure stays until another drill has a result.
		}
		d.watchdogDrills = append(slices.DeleteFunc(d.watchdogDrills, func(old cluster.WatchdogDrill) bool { return old.Node == result.Node }), result)
		d.keep(d.paths.watchdogDrills(), "the results of the watchdog drills", d.watchdogDrills)
		d.dirty = true
		return nil
	})
}

// lastWatchdogDrill ignores a result for another device than the present one. The driver is known only for this node.
func (d *Daemon) lastWatchdogDrill(node string) cluster.WatchdogDrill {
	for _, result := range d.watchdogDrills {
		if result.Node != node || result.Device != d.conf.HA.Watchdog && node == d.conf.HA.Node {
			continue
		}
		if info, err := d.watchdog.Info(); node != d.conf.HA.Node || err != nil || info.Driver == result.Driver {
			return result
		}
	}
	return cluster.WatchdogDrill{Node: node, Result: cluster.WatchdogUntested}
}

func (d *Daemon) viewWatchdogDrills(v *cluster.View) {
	if d.watchdog != nil && len(d.conf.HA.Nodes) == 2 {
		v.WatchdogDrills = []cluster.WatchdogDrill{d.lastWatchdogDrill(d.conf.HA.Nodes[0]), d.lastWatchdogDrill(d.conf.HA.Nodes[1])}
	}
}
