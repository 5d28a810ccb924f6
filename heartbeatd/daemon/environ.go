package daemon

import (
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/scriptenv"
)

// childEnv is the environment of scripts and clients.
func childEnv(c *config.Config, p Paths) []string {
	env := scriptenv.Of(c, p.Conf, p.control())
	if p.State != config.StateDir {
		env = append(env, "HA_FIFO="+p.fifo())
	}
	return env
}

// modeEnv is added for scripts that ask in which mode they run.
func modeEnv(c *config.Config, status string) []string {
	env := []string{"HA_OSTATUS=" + status}
	if c.HA.AutoFailback != config.FailbackLegacy {
		env = append(env, "HA_NICEFAILBACK=yes")
	}
	return env
}
