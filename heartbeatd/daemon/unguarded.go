package daemon

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/rt"
	"example.org/classicha.git/heartbeatd/daemon/watchdog"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/internal/status/problem"
	"example.org/classicha.git/heartbeatd/quorum"
	"example.org/classicha.git/internal/proc"
)

// startWatchdog prepares the watchdog for both the present and the next policy of no_quorum.
func (d *Daemon) startWatchdog() {
	ha := d.conf.HA
	if ha.Watchdog == "" {
		return
	}
	d.watchdogDrills = recall[[]cluster.WatchdogDrill](d, d.paths.watchdogDrills())
	d.watchdog = watchdog.Start(watchdog.Options{
		Path: ha.Watchdog, Deadtime: ha.Deadtime, Log: d.log, DeadlineFile: filepath.Join(d.paths.Run, "watchdog-deadline"), LoadSoftdog: loadSoftdog,
		Relied: d.conf.Ext.Quorum.Policy == quorum.Stop || d.quorum.Policy == quorum.Stop,
	})
	d.onExit(exitWatchdog, "watchdog", func() { d.watchdog.Close(d.restartsInPlace()) })
}

// loadSoftdog repeats what heartbeat.service does, because a reload can turn no_quorum stop on. The caller checks the effect.
func loadSoftdog() {
	proc.Run(context.Background(), proc.Command{Path: "/sbin/modprobe", Args: []string{"softdog"}, Timeout: time.Second, Start: rt.Starter{}.Start})
}

func (d *Daemon) logWatchdogWait() {
	if wait := d.watchdogWait(); wait > 0 {
		d.log.Warnf("the watchdog needs at least %s, which is added to the stop time of no_quorum", wait)
	}
}

// watchdogWait is the least that the core adds to the stop time which it announces.
func (d *Daemon) watchdogWait() time.Duration {
	if d.quorum.Policy != quorum.Stop {
		return 0
	}
	return arbiter.WatchdogWait(d.watchdog.Fixed(), d.quorum.Time)
}

// feedWatchdog carries out cluster.Alive.
func (d *Daemon) feedWatchdog(within time.Duration) {
	if within > 0 {
		within += d.watchdogWait()
	}
	d.watchdog.Feed(within)
}

// reportWatchdog tells the core when the watchdog ceases or begins to do what no_quorum stop needs: the other nodes take
// over in the belief that a node which hangs has been reset. It runs in the loop, between two steps of the core.
func (d *Daemon) reportWatchdog() {
	t := d.watchdogTrouble()
	if t.Text == d.unguarded || d.ending != nil {
		return
	}
	d.unguarded = t.Text
	report := cluster.HostTroubles{Source: "watchdog"}
	if t.Text != "" {
		d.log.Warnf("%s", t.Text)
		report.List = []cluster.Trouble{cluster.Trouble(t)}
	}
	d.step(report)
}

// watchdogTrouble has no text if there is no problem.
func (d *Daemon) watchdogTrouble() problem.Trouble {
	stalled := d.watchdog.Stalled()
	if d.quorum.Policy != quorum.Stop && !stalled {
		return problem.Trouble{}
	}
	node, effect := d.conf.HA.Node, "if that node hangs, its services may run twice"
	if stalled {
		return problem.Trouble{Kind: "watchdog_unguarded", Subject: node, Text: "writes to the watchdog fail or hang on " + node + ": it may reset that node, or miss a hang"}.
			Advise(problem.AfterSemicolon, "check the BMC and the kernel's log")
	}
	if reason := d.watchdog.Unguarded(d.conf.HA.Deadtime + d.quorum.Time); reason != "" {
		if d.watchdogWait() > 0 {
			effect = "a failover without fencing has to wait for that watchdog too"
		} else if d.watchdog.Fixed() > 0 && d.watchdog.Armed() {
			effect = "that node is reset if heartbeat stalls for so long"
		}
		text := fmt.Sprintf("no_quorum stop: %s on %s: %s", reason, node, effect)
		return problem.Trouble{Kind: "watchdog_unguarded", Subject: node, Text: text}.Advise(problem.AfterSemicolon, "run hb_check for the fix")
	}
	if info, err := d.watchdog.Info(); err == nil && !info.Backstop && d.lastWatchdogDrill(node).Failed() {
		return problem.Trouble{Kind: "watchdog_drill_failed", Subject: node, Text: "the watchdog of " + node + " has failed its drill and has no backstop: " + effect}
	}
	return problem.Trouble{}
}
