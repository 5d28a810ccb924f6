// Package guard decides what happens when the daemon itself hangs or crashes. Watchdog has the node reset before its
// peer takes over. AutoRestart lets systemd replace the daemon, but only while the peer does not rely on that reset.
package guard

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/fencing/watchdog"
	"example.org/classicha.git/heartbeatd/node/rt"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
)

// Deps are the dependencies of a Watchdog.
type Deps struct {
	Conf             *config.Config
	StateDir, RunDir string
	Loop             *loop.Loop
	Files            *statefile.Store
	Log              *hlog.Logger

	// These are called only in the loop.
	Quorum   func() config.QuorumLines // the settings in force
	CoreView func() cluster.View
	Busy     func() bool // A job is running.
	Changed  func()      // The status must be published again.
}

// Watchdog belongs to the main loop, except for HandleDrill.
type Watchdog struct {
	Deps
	feeder   *watchdog.Feeder // It is nil without a device.
	reported string           // the last result of Check
	drills   []cluster.WatchdogDrill
}

// NewWatchdog does not open the device.
func NewWatchdog(deps Deps) *Watchdog { return &Watchdog{Deps: deps} }

// Device returns the feeder of the device. Its methods also work if there is none.
func (w *Watchdog) Device() *watchdog.Feeder { return w.feeder }

// Start prepares the watchdog for both the present and the next policy of no_quorum.
func (w *Watchdog) Start() {
	ha := w.Conf.HA
	w.drills = statefile.Load[[]cluster.WatchdogDrill](w.Files, w.drillFile())
	w.feeder = watchdog.Start(watchdog.Options{
		Path: ha.Watchdog, Deadtime: watchdog.Deadtime(w.Conf), Log: w.Log, DeadlineFile: filepath.Join(w.RunDir, "watchdog-deadline"), LoadSoftdog: loadSoftdog,
		Keepalive: ha.Keepalive, Relied: w.Conf.Ext.Quorum.Policy == quorum.Stop || w.Quorum().Policy == quorum.Stop,
	})
}

// loadSoftdog repeats what heartbeat.service does, because a reload can turn no_quorum stop on. The caller checks the effect.
func loadSoftdog() {
	proc.Run(context.Background(), proc.Command{Path: "/sbin/modprobe", Args: []string{"softdog"}, Timeout: time.Second, Start: rt.Starter{}.Start})
}

// LogExtraWait warns if the device prolongs the stop time.
func (w *Watchdog) LogExtraWait() {
	if wait := w.extraWait(); wait > 0 {
		w.Log.Warnf("the watchdog needs at least %s, which is added to the stop time of no_quorum", wait)
	}
}

// extraWait is the least that the core adds to the stop time which it announces.
func (w *Watchdog) extraWait() time.Duration {
	if w.Quorum().Policy != quorum.Stop {
		return 0
	}
	return arbiter.WatchdogWait(w.feeder.Fixed(), w.Quorum().Time)
}

// Feed carries out cluster.Alive.
func (w *Watchdog) Feed(within time.Duration) {
	if within > 0 {
		within += w.extraWait()
	}
	w.feeder.Feed(within)
}

// Check returns a report when the watchdog ceases or begins to do what no_quorum stop needs: the peers take over on the
// assumption that a node which hangs has been reset.
func (w *Watchdog) Check() (report cluster.HostTroubles, changed bool) {
	t := w.trouble()
	if t.Text == w.reported {
		return report, false
	}
	w.reported = t.Text
	report = cluster.HostTroubles{Source: "watchdog"}
	if t.Text != "" {
		w.Log.Warnf("%s", t.Text)
		report.List = []problem.Trouble{t}
	}
	return report, true
}

// trouble has no text if there is no problem.
func (w *Watchdog) trouble() problem.Trouble {
	stalled := w.feeder.Stalled()
	if w.Quorum().Policy != quorum.Stop && !stalled {
		return problem.Trouble{}
	}
	node, effect := w.Conf.HA.Node, "if that node hangs, its services may run twice"
	if stalled {
		return problem.Trouble{Kind: "watchdog_unguarded", Subject: node, Text: "writes to the watchdog fail or hang on " + node + ": it may reset that node, or miss a hang"}.
			Advise(problem.AfterSemicolon, "check the BMC and the kernel's log")
	}
	if reason := w.feeder.Unguarded(w.Conf.HA.Deadtime + w.Quorum().Time); reason != "" {
		if w.extraWait() > 0 {
			effect = "a failover without fencing has to wait for that watchdog too"
		} else if w.feeder.Fixed() > 0 && w.feeder.Armed() {
			effect = "that node is reset if heartbeat stalls for so long"
		}
		text := fmt.Sprintf("no_quorum stop: %s on %s: %s", reason, node, effect)
		return problem.Trouble{Kind: "watchdog_unguarded", Subject: node, Text: text}.Advise(problem.AfterSemicolon, "run hb check for the fix")
	}
	if info, err := w.feeder.Info(); err == nil && !info.Backstop && w.lastDrill(node).Failed() {
		return problem.Trouble{Kind: "watchdog_drill_failed", Subject: node, Text: "the watchdog of " + node + " has failed its drill and has no backstop: " + effect}
	}
	return problem.Trouble{}
}
