package tools

import (
	"context"
	"strconv"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// This file has the checks that hb check shares with the verbs that set a node up.

// examineWatchdog returns nothing if the device cannot be examined. The daemon then reports whether it has opened it.
func examineWatchdog(c *config.Config, dir string) (w storage.Watchdog) {
	if c.HA != nil && c.HA.Watchdog != "" && sysenv.IsForThisHost(dir) {
		network := host.Open(dir, false)
		defer network.Close()
		w, _ = network.Local().Watchdog(context.Background(), c.HA.Watchdog)
	}
	return w
}

func firewallFindings(c *config.Config, dir string) config.Findings {
	ports := storage.HeartbeatPorts(c.HA)
	if mirrors := mirrorsIn(dir); mirrors != nil {
		for _, r := range mirrors.Resources {
			if r.Me != nil && r.Me.Address != nil && r.Peer != nil {
				number, _ := strconv.Atoi(r.Me.Address.Port)
				ports = append(ports, storage.Port{Number: number, Protocol: "tcp"})
			}
		}
	}
	network := host.Open(dir, false)
	defer network.Close()
	firewall, _ := network.Local().Firewall(context.Background()) // The status still shows a link that is blocked.
	if firewall.Name != "" {
		v, _ := network.Local().View(context.Background()) // Only a running daemon knows the ports of the services.
		ports = append(ports, storage.ServicePorts(v.Groups)...)
	}
	if problem, remedy := firewall.Obstacle(ports...); problem != "" {
		return pairFinding(config.Warn, "firewall", "on "+c.HA.Node+", "+problem, remedy)
	}
	return nil
}
