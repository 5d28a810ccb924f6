package check

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
)

// media looks for redundancy: a cluster with one link splits when it breaks.
func (k *checker) media() {
	var links []string
	for _, m := range k.c.HA.Media {
		if strings.HasPrefix(m.Kind, "ping") {
			continue
		}
		if !slices.Contains(links, m.Link) {
			links = append(links, m.Link)
		}
		if m.Kind == "serial" {
			if k.env.FileAt(m.Link, config.CharDevice).Memory {
				k.add(config.Fail, m.Pos, fmt.Sprintf("serial: %s is not a serial line, so heartbeatd would not start", m.Link), "name a serial line such as /dev/ttyS0")
			}
			continue
		}
		if i, ok := k.env.NIC(m.Link); ok && !i.Up {
			k.warn(m.Pos, fmt.Sprintf("interface %s is down", m.Link), "bring the interface up before heartbeatd starts")
		}
	}
	if q := k.c.Ext.Quorum; len(links) == 1 && q.Witness != "" && q.Policy == quorum.Stop {
		k.add(config.Info, config.Pos{}, "there is only one heartbeat link ("+links[0]+"): if it fails, only a node that reaches the witness continues",
			"for more, add a second link, such as a direct cable or a serial line")
	} else if len(links) == 1 && len(k.c.HA.Nodes) > 1 {
		k.warn(config.Pos{}, "there is only one heartbeat link ("+links[0]+"): if it fails, each node declares the other dead, which risks a split brain",
			"add a second link, such as a direct cable or a serial line")
	}
	if len(k.c.HA.Nodes) == 1 {
		k.warn(config.Pos{}, "the cluster has only one node", `for failover, add a second node with "hb node add HOST"`)
	}
}

// strangers looks for nodes that are words of a remark without a #: in a cluster of more
// than two, those without an address where others have one.
func (k *checker) strangers() {
	if len(k.c.HA.Nodes) < 3 || k.env.Resolve == nil {
		return
	}
	var known, unknown []string
	for _, n := range k.c.HA.Nodes {
		if _, err := k.env.Resolve("ip4", n); err == nil {
			known = append(known, n)
		} else {
			unknown = append(unknown, n)
		}
	}
	if len(known) < 2 {
		return
	}
	for _, s := range k.c.HA.Statements {
		for _, a := range s.Args {
			if s.Name == "node" && slices.Contains(unknown, strings.ToLower(a)) {
				k.warn(s.Pos, fmt.Sprintf("the node name %s cannot be resolved, although %s can", a, strings.Join(known, ", ")),
					"add the name to /etc/hosts; if this is part of a comment, start the comment with #")
			}
		}
	}
}

// times looks at relations that the original does not check.
func (k *checker) times() {
	ha := k.c.HA
	switch {
	case ha.Warntime >= ha.Deadtime && ha.Warntime > 0:
		k.warn(config.Pos{}, fmt.Sprintf("warntime %s is not shorter than deadtime %s: a slow node is declared dead without any earlier warning", ha.Warntime, ha.Deadtime), "set warntime to half of deadtime")
	case ha.Warntime < ha.Keepalive && ha.Warntime > 0:
		k.warn(config.Pos{}, fmt.Sprintf("warntime %s is shorter than keepalive %s: every heartbeat would be logged as late", ha.Warntime, ha.Keepalive), "set warntime to half of deadtime")
	}
	if ha.Deadtime > 2*ha.Keepalive && ha.Deadtime < 3*ha.Keepalive {
		k.warn(config.Pos{}, fmt.Sprintf("deadtime %s tolerates only two lost heartbeats (keepalive %s)", ha.Deadtime, ha.Keepalive), "set deadtime to at least four times keepalive")
	}
}

func (k *checker) fencing() {
	ha := k.c.HA
	tried := slices.ContainsFunc(ha.Statements, func(s config.Statement) bool { return strings.HasPrefix(s.Name, "stonith") }) // or refused, which is said
	selfFencing := k.c.Ext.Quorum.Policy == quorum.Stop && (k.c.Ext.Quorum.Witness != "" || len(ha.Nodes) > 2)                 // quorum checks the watchdog.
	if len(ha.Stonith) == 0 && !tried && len(ha.Nodes) > 1 && !selfFencing && !k.c.Ext.ManualFailover {
		k.warn(config.Pos{}, "no fence device (STONITH) is configured, so shared or mirrored data is not protected against a split brain", "add a stonith_host line, unless the nodes share no data")
	}
	if ha.Watchdog != "" && k.c.Ext.Quorum.Policy != quorum.Stop && k.env.FileAt(ha.Watchdog, config.CharDevice).Kind != config.CharDevice { // else quorum tells it
		k.warn(config.Pos{}, fmt.Sprintf("the watchdog device %s does not exist, so the daemon would run without a watchdog", ha.Watchdog), "load the watchdog's driver or the softdog module")
	}
	if ha.Watchdog == "" || k.env.ReadFile == nil {
		return
	}
	if b, err := k.env.ReadFile("/sys/" + config.NoWayOutFile(ha.Watchdog)); err == nil && strings.TrimSpace(string(b)) == "1" {
		k.warn(config.Pos{}, fmt.Sprintf("the driver of %s has nowayout: the watchdog cannot be disarmed, and reboots this node some time after heartbeat is stopped", ha.Watchdog),
			"load the driver with nowayout=0, or always restart heartbeat soon after a stop")
	}
}

// helpers looks at ping nodes and the helper that acts on them.
func (k *checker) helpers() {
	ha := k.c.HA
	pings := slices.ContainsFunc(ha.Media, func(m config.MediaSpec) bool { return strings.HasPrefix(m.Kind, "ping") })
	i := slices.IndexFunc(ha.Respawn, func(r config.RespawnSpec) bool { return r.Builtin == "ipfail" })
	switch {
	case pings && i < 0:
		k.warn(config.Pos{}, "there are ping nodes but no ipfail, so losing them causes no failover", "add respawn hacluster "+config.BinDir+"/ipfail")
	case !pings && i >= 0:
		k.warn(ha.Respawn[i].Pos, "ipfail has no ping node to monitor", "add a line ping ADDRESS")
	case i >= 0 && ha.AutoFailback == config.FailbackLegacy:
		k.warn(ha.Respawn[i].Pos, "ipfail does not work with auto_failback legacy", "write auto_failback on or off")
	}
}

func (k *checker) logs() {
	log := k.c.HA.Log
	for _, file := range []string{log.LogFile, log.DebugFile} {
		if dir, _, ok := strings.CutLast(file, "/"); ok && dir != "" && k.env.FileAt(dir, config.Directory).Kind != config.Directory {
			k.warn(config.Pos{}, fmt.Sprintf("the directory of %s does not exist", file), "mkdir -p "+dir)
		}
	}
}
