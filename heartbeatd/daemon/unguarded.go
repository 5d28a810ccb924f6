package daemon

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/internal/status/problem"
	"example.org/classicha.git/heartbeatd/quorum"
)

// measureWatchdog returns the watchdog's shortest timeout if the present or the next policy relies on it, and otherwise 0.
func (d *Daemon) measureWatchdog() time.Duration {
	if d.quorum.Policy == quorum.Stop || d.conf.Ext.Quorum.Policy == quorum.Stop {
		d.watchdog.Measure()
	}
	if wait := d.watchdogWait(); wait > 0 {
		d.log.Warnf("the watchdog needs at least %s, which is added to the stop time of no_quorum", wait)
	}
	return d.watchdog.Fixed()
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
	d.watchdog.PetWithin(within)
}

// reportWatchdog tells the core when the watchdog ceases or begins to do what no_quorum stop needs: the other nodes take
// over in the belief that a node which hangs has been reset. It runs in the loop, between two steps of the core.
func (d *Daemon) reportWatchdog() {
	reason := ""
	if d.quorum.Policy == quorum.Stop {
		reason = d.watchdog.Unguarded(d.conf.HA.Deadtime + d.quorum.Time)
	}
	if reason == d.unguarded || d.ending != nil {
		return
	}
	d.unguarded = reason
	report := cluster.HostTroubles{Source: "watchdog"}
	if reason != "" {
		node, effect := d.conf.HA.Node, "if that node hangs, its services may run twice"
		if d.watchdogWait() > 0 {
			effect = "a failover without fencing has to wait for that watchdog too"
		} else if d.watchdog.Fixed() > 0 && d.watchdog.Armed() {
			effect = "that node is reset if heartbeat stalls for so long"
		}
		text := fmt.Sprintf("no_quorum stop: %s on %s: %s", reason, node, effect)
		d.log.Warnf("%s", text)
		t := problem.Trouble{Kind: "watchdog_unguarded", Subject: node, Text: text}.Advise(problem.AfterSemicolon, "run hb_check for the fix")
		report.List = []cluster.Trouble{cluster.Trouble(t)}
	}
	d.step(report)
}
