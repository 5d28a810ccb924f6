package guard

import (
	"os"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/internal/sdnotify"
)

// minHangTimeout is the shortest time for which the loop may hang before systemd kills the daemon.
const minHangTimeout = 10 * time.Second

// notifyEvery is the least time between two signs of life for systemd.
const notifyEvery = time.Second

// AutoRestart keeps a marker file while a restart is safe. heartbeat.service restarts the daemon only if that file
// exists; otherwise the peer takes over. It belongs to the main loop.
type AutoRestart struct {
	systemd  sdnotify.Socket
	marker   string
	deadtime time.Duration
	armed    func() bool

	allowed bool // The marker exists.
	cutOff  bool // The stop limit of no_quorum is too near for another watchdog period.
	fedAt   time.Time
}

// NewAutoRestart takes the path of the marker, and a function that reports whether a watchdog device is armed.
func NewAutoRestart(systemd sdnotify.Socket, marker string, deadtime time.Duration, armed func() bool) *AutoRestart {
	return &AutoRestart{systemd: systemd, marker: marker, deadtime: deadtime, armed: armed}
}

// Supervised reports whether systemd has started the daemon.
func (a *AutoRestart) Supervised() bool { return a.systemd != "" }

// Update must be called in each turn of the loop. stopping means that the daemon is ending, or has paused its groups.
func (a *AutoRestart) Update(v *cluster.View, stopping bool) {
	if a.systemd == "" {
		return
	}
	switch safe := !stopping && a.isSafe(v); {
	case safe && !a.allowed:
		a.allowed = os.WriteFile(a.marker, nil, 0o600) == nil
	case !safe && a.allowed:
		a.allowed = false
		a.Forbid()
		a.systemd.Unwatch()
	}
	// A watchdog device handles a hang by itself. After a pause of the machine, a kill would only delay its reset.
	if a.allowed && !a.armed() && time.Since(a.fedAt) >= notifyEvery {
		a.fedAt = time.Now()
		a.systemd.Watch(max(minHangTimeout, 2*a.deadtime))
	}
}

// isSafe reports whether a new daemon may replace this one. It may not while the peer relies on the reset of this
// node, because the end of a process restarts the timer of its watchdog. And a Heartbeat 3.0.6 peer takes a node that is back
// within deadtime for one that runs nothing.
func (a *AutoRestart) isSafe(v *cluster.View) bool {
	if v == nil || a.cutOff {
		return false
	}
	return !slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool {
		return n.Name != v.Node && n.Type == "normal" && !n.Ours && n.Status != model.StatusDead.String()
	})
}

// SetTimeLeft takes the time within which this node must have stopped. Zero means that there is no such limit.
func (a *AutoRestart) SetTimeLeft(left, stopTime time.Duration) {
	a.cutOff = left > 0 && left < a.deadtime+stopTime/2
}

// Forbid may be called from any goroutine. If the marker cannot be removed, the unit cannot remove it either, and
// does not restart the daemon.
func (a *AutoRestart) Forbid() {
	if a.systemd != "" {
		_ = os.Remove(a.marker)
	}
}
