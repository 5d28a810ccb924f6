package daemon

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/internal/sdnotify"
)

// This file lets systemd restart the daemon after a crash or a hang. heartbeat.service does that only if a marker file
// exists, and the daemon keeps that file only while a restart is safe. Without a restart, the peer takes over.

func (p Paths) restartMarker() string { return filepath.Join(p.Run, "may-restart") }

// minHangTimeout is the shortest time for which the loop may hang before systemd kills the daemon.
const minHangTimeout = 10 * time.Second

// autoRestart belongs to the loop.
type autoRestart struct {
	systemd sdnotify.Socket
	allowed bool // The marker exists.
	cutOff  bool // The stop limit of no_quorum is too near for another watchdog period.
	fedAt   time.Time
}

// superviseSelf is called in each turn of the loop, and so at least once in judgeEvery.
func (d *Daemon) superviseSelf() {
	a := &d.restarts
	if a.systemd == "" {
		return
	}
	switch safe := d.restartIsSafe(); {
	case safe && !a.allowed:
		a.allowed = os.WriteFile(d.paths.restartMarker(), nil, 0o600) == nil
	case !safe && a.allowed:
		a.allowed = false
		d.forbidRestart()
		a.systemd.Unwatch()
	}
	// A watchdog device handles a hang by itself. After a pause of the machine, a kill would only delay its reset.
	if a.allowed && !d.watchdog.Armed() && time.Since(a.fedAt) >= judgeEvery {
		a.fedAt = time.Now()
		a.systemd.Watch(max(minHangTimeout, 2*d.conf.HA.Deadtime))
	}
}

// restartIsSafe reports whether a new daemon may replace this one. It may not while the peer relies on the reset of this
// node, because the end of a process restarts the timer of its watchdog. And a Heartbeat 3.0.6 peer takes a node that is back
// within deadtime for one that runs nothing.
func (d *Daemon) restartIsSafe() bool {
	v := d.view.Load()
	if v == nil || d.ending != nil || d.stopTimer != nil || d.restarts.cutOff || d.groupsPaused() {
		return false
	}
	return !slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool {
		return n.Name != v.Node && n.Type == "normal" && !n.Ours && n.Status != cluster.StatusDead.String()
	})
}

// noteTimeLeft takes the time within which this node must have stopped. Zero means that there is no such limit.
func (d *Daemon) noteTimeLeft(left time.Duration) {
	d.restarts.cutOff = left > 0 && left < d.conf.HA.Deadtime+d.quorum.Time/2
}

func (d *Daemon) groupsPaused() bool {
	select {
	case <-d.resume:
		return false
	default:
		return d.resume != nil
	}
}

// forbidRestart may be called from any goroutine. If the marker cannot be removed, the unit cannot remove it either, and
// does not restart the daemon.
func (d *Daemon) forbidRestart() {
	if d.restarts.systemd != "" {
		_ = os.Remove(d.paths.restartMarker())
	}
}
