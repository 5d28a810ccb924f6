package daemon

import (
	"context"
	"os/exec"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/hostwatch"
	"example.org/classicha.git/internal/sdnotify"
)

// DHCP clients and configuration management change the host name at any time. A running daemon keeps its name. A new one
// never guesses which node it is, because a copy of a node could then join the cluster.

func isUnknownHost(c *config.Config) bool {
	return c != nil && c.HA != nil && len(c.HA.Nodes) > 0 && !slices.Contains(c.HA.Nodes, c.HA.Node)
}

// startedByBoot is false if an operator has started the unit, who must get the error at once.
func startedByBoot() bool {
	if sdnotify.FromEnv() == "" {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	state, _ := exec.CommandContext(ctx, "systemctl", "is-system-running").Output()
	return string(state) == "starting\n"
}

// awaitHostName returns when ha.cf names this host. It lets the boot continue, because a later unit may set the name.
func awaitHostName(dir string) {
	systemd := sdnotify.FromEnv()
	systemd.Send("READY=1\nSTATUS=Waiting for a host name that is in ha.cf")
	defer systemd.Send("STATUS=")
	for {
		time.Sleep(hostwatch.HostNameEvery)
		if l, _ := loadFor(dir, options{}); !isUnknownHost(l.Config) {
			return
		}
	}
}
