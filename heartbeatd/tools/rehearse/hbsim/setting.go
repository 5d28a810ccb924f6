package hbsim

import (
	"context"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/heartbeatd/fencing/watchdog"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/status/timeline"
	"example.org/classicha.git/heartbeatd/tools/rehearse"
)

// setting adds what this host knows to the daemon's own configuration of the core.
func setting(c *config.Config, dir string, past []*timeline.Episode) rehearse.Setting {
	s := rehearse.Setting{
		Config: daemon.CoreConfig(c), Took: took(past, c.Secrets()), InterfaceOf: sysenv.InterfaceOf, Resources: c.Resources,
		Mirrors: sysenv.Mirrors(dir).List, LinkOf: func(m config.Mirror) string { return replicationLink(c.HA, m) },
	}
	if c.HA.Watchdog != "" {
		s.Watchdog = time.Duration(watchdog.Timeout(watchdog.Deadtime(c))) * time.Second
	}
	if s.Config.PauseWithoutQuorum {
		s.Pausable = resource.PausableGroups(context.Background(), c, dir)
	}
	return s
}

func replicationLink(ha *config.HA, m config.Mirror) string {
	if !m.Peer.IsValid() {
		return ""
	}
	for _, medium := range ha.Media {
		if medium.Addr == m.Peer {
			return medium.Link
		}
	}
	return sysenv.InterfaceOf(m.Local)
}
