package check

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
)

// alerts looks at who would be told, and how.
func (k *checker) alerts() {
	mail := false
	for _, l := range k.c.Ext.Alerts {
		if l.SMTP != "" {
			continue
		}
		if l.Address != "" {
			if !mail && k.env.Stat != nil && config.MailProgram(func(path string) bool { return k.env.Stat(path).Executable() }) == "" {
				k.warn(l.Pos, "alert: this node has no "+strings.Join(config.MailPrograms, ", ")+", so no email can be sent", "install a mail server such as postfix, add smtp=HOST, or name an alert program instead of the address")
			}
			mail = true
			continue
		}
		k.program(l.Program, l.Pos, "alert", "no alert would be delivered")
	}
}

// backups checks the programs of the backup lines.
func (k *checker) backups() {
	for _, l := range k.c.Ext.Backups {
		k.program(l.Program[0], l.Name.Pos, "backup", "every backup on this node would fail")
	}
}

// monitors looks at what a monitor cannot do in this cluster, and at the programs that it runs.
func (k *checker) monitors() {
	for _, l := range k.c.Ext.Monitors {
		if l.Check.Kind == monitor.Program {
			k.program(l.Check.Target, l.CheckPos, "monitor", "the health of the resource would be unknown")
		}
	}
	moves := slices.IndexFunc(k.c.Monitors, func(m config.Monitor) bool { return m.Rule.Action == monitor.Failover })
	if moves < 0 {
		return
	}
	at := k.c.Monitors[moves].Pos
	switch {
	case k.c.Ext.Emergency == "exit":
		k.warn(at, "monitor: with emergency exit, a failed monitor causes no failover, because a resource that fails to stop would run on two nodes",
			"set emergency reboot, or use action=restart for this monitor")
		return
	case k.c.HA.AutoFailback == config.FailbackLegacy:
		k.warn(at, "monitor: with auto_failback legacy, a failed monitor causes no failover, because that protocol has no switchover", "write auto_failback on or off in ha.cf, the same on all nodes")
		return
	case len(k.c.HA.Nodes) != 2 || k.c.Ext.PerGroup:
		return
	}
	said := map[string]bool{}
	for _, m := range k.c.Monitors {
		home := k.c.Resources.Groups[m.Group].Home
		lines := 0
		for _, g := range k.c.Resources.Groups {
			if g.Home == home {
				lines++
			}
		}
		if m.Rule.Action == monitor.Failover && lines > 1 && !said[home] {
			said[home] = true
			k.add(config.Info, m.Pos, fmt.Sprintf("monitor: the %d groups of %s fail over together when one of them fails: with \"failover per-group\" in haext.cf, only the failed group would move", lines, home), "")
		}
	}
}

// placement warns about what has no effect.
func (k *checker) placement() {
	if k.c.HA.AutoFailback == config.FailbackOn || k.c.Ext.FailbackDelay == 0 {
		return
	}
	for _, s := range k.c.Ext.Statements {
		if s.Name == "failback_delay" {
			k.warn(s.Pos, fmt.Sprintf("failback_delay has no effect with auto_failback %s, because there is no automatic failback", k.c.HA.AutoFailback), "remove the line, or write auto_failback on in ha.cf")
		}
	}
}

// perGroup warns if "failover per-group" cannot be enforced.
func (k *checker) perGroup() {
	if !k.c.Ext.PerGroup || len(k.c.HA.Nodes) != 2 || k.c.HA.AutoFailback != config.FailbackLegacy {
		return
	}
	for _, s := range k.c.Ext.Statements {
		if s.Name == "failover" {
			k.warn(s.Pos, "failover per-group is not enforced with auto_failback legacy", "write auto_failback on or off in ha.cf, the same on both nodes")
		}
	}
}

// quorum is what only --check says: what must be there for stop to keep its promise, and whether the witness answers.
func (k *checker) quorum() {
	q, ha := &k.c.Ext.Quorum, k.c.HA
	if q.Policy == quorum.Stop {
		switch {
		case ha.Watchdog == "":
			k.add(config.Fail, q.Pos, "no_quorum stop: ha.cf has no watchdog: a node that hangs would keep its services", "add watchdog /dev/watchdog to ha.cf")
		case k.env.FileAt(ha.Watchdog, config.CharDevice).Kind != config.CharDevice:
			k.add(config.Fail, q.Pos, fmt.Sprintf("no_quorum stop: the watchdog device %s does not exist: a node that hangs would keep its services", ha.Watchdog), "load the watchdog's driver or the softdog module")
		default:
			k.watchdogTimeout()
		}
		if k.c.Ext.Emergency != "reboot" {
			k.add(config.Fail, q.Pos, "no_quorum stop: emergency is "+k.c.Ext.Emergency+": a resource that does not stop in time would run on two nodes", "write emergency reboot")
		}
	}
	if why := k.c.WitnessOnNode(k.env.Env); why != "" {
		k.warn(q.WitnessPos, "witness: "+why, `name a third host with "hb witness HOST"`)
	}
	switch {
	case q.Policy == quorum.Ignore || q.Witness == "":
	case q.HasBucket():
		k.bucket()
	case k.env.Witness != nil:
		k.witnessHost(k.env.Witness(k.c))
	}
}

func (k *checker) witnessHost(state WitnessState) {
	q := &k.c.Ext.Quorum
	if !state.Answers && q.Port != config.WitnessPort {
		k.warn(q.WitnessPos, fmt.Sprintf("witness: %q does not answer on UDP port %d", q.Witness, q.Port),
			fmt.Sprintf(`start its container, or run "./heartbeatd --witness --dir=. %d" in its directory; if the key is lost, run "hb witness %s"`, q.Port, q.WitnessAddr()))
	} else if !state.Answers {
		k.warn(q.WitnessPos, fmt.Sprintf("witness: %q does not answer (no heartbeatd --witness on port %d?)", q.Witness, q.Port),
			fmt.Sprintf(`run "systemctl start heartbeat-witness" on that host; if it lacks the key, run "hb witness %s"`, q.Witness))
	}
	if state.Disk != "" {
		k.warn(q.WitnessPos, fmt.Sprintf("witness: %q still votes, but its disk needs repair: %s", q.Witness, state.Disk), "repair /var/lib/heartbeat on the witness")
	}
	if state.HasClusterKeys {
		k.warn(q.WitnessPos, fmt.Sprintf("witness: %q has the cluster's own key, with which it could command the nodes and decrypt their messages", q.Witness),
			`run "hb rekey" once both nodes have 0.7.0 or later; the witness then gets a key that can only vote`)
	}
}

func (k *checker) bucket() {
	q := &k.c.Ext.Quorum
	if strings.HasPrefix(q.Bucket.Endpoint, "http:") {
		k.warn(q.WitnessPos, "witness: without TLS, a host on the way to the store could give the vote to both nodes", "use an endpoint with https://")
	}
	if k.env.Bucket == nil || k.c.Keys == nil {
		return
	}
	if err := k.env.Bucket(k.c); err != nil {
		k.warn(q.WitnessPos, fmt.Sprintf("witness: %s cannot be used: %v", q.Witness, err), "fix that; until then there is no failover")
	} else {
		k.add(config.Info, q.WitnessPos, fmt.Sprintf("witness: %s accepts the credentials, and enforces the conditions of a write", q.Witness), "")
	}
}
