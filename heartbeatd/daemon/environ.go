package daemon

import (
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// childEnv is the environment of scripts and clients.
func childEnv(c *config.Config, p Paths) []string {
	env := sysenv.ScriptEnv(c, p.Conf, p.control())
	if p.State != config.StateDir {
		env = append(env, "HA_FIFO="+p.fifo())
	}
	return env
}
