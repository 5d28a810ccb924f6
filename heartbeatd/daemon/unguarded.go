package daemon

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/status/problem"
	"example.org/classicha.git/heartbeatd/quorum"
)

// reportWatchdog tells the core when the watchdog ceases or begins to do what no_quorum stop needs: the other nodes take
// over in the belief that a node which hangs has been reset. It runs in the loop, between two steps of the core.
func (d *Daemon) reportWatchdog() {
	reason, limit := "", time.Duration(0)
	if d.quorum.Policy == quorum.Stop {
		limit = d.conf.HA.Deadtime + d.quorum.Time
		reason = d.watchdog.Unguarded(limit)
	}
	if reason == d.unguarded || d.ending != nil {
		return
	}
	d.unguarded = reason
	report := cluster.HostTroubles{Source: "watchdog"}
	if reason != "" {
		node, effect := d.conf.HA.Node, "if that node hangs, its services may run twice"
		if d.watchdog.Fixed() > limit { // The core has added that timeout to the time that it announces.
			effect = "a failover without fencing has to wait for that watchdog too"
		}
		text := fmt.Sprintf("no_quorum stop: %s on %s: %s", reason, node, effect)
		d.log.Warnf("%s", text)
		t := problem.Trouble{Kind: "watchdog_unguarded", Subject: node, Text: text}.Advise(problem.AfterSemicolon, "run hb_check for the fix")
		report.List = []cluster.Trouble{cluster.Trouble(t)}
	}
	d.step(report)
}
