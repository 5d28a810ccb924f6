package sysenv

import (
	"os"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// This file builds the environment that scripts get from the daemon and in a standby drill.

// ScriptEnv is the environment of scripts and clients (heartbeat-behaviour 2.2): what
// we got ourselves, without what is meant for us alone, and ha.cf as HA_*. Later
// entries win.
func ScriptEnv(c *config.Config, confDir, controlSocket string) []string {
	var env []string
	for _, kv := range os.Environ() {
		name, _, _ := strings.Cut(kv, "=")
		switch {
		case name == "NOTIFY_SOCKET", strings.HasPrefix(name, "WATCHDOG_"), strings.HasPrefix(name, "LISTEN_"),
			strings.HasPrefix(name, "HEARTBEATD_"), name == "INVOCATION_ID", name == "JOURNAL_STREAM":
			continue
		}
		env = append(env, kv)
	}
	add := func(name, value string) { env = append(env, name+"="+value) }
	add("HA_DIR", confDir)
	add("HA_FUNCS", confDir+"/shellfuncs")
	add("HA_CURHOST", c.HA.Node)
	add("HA_DATEFMT", "%Y/%m/%d_%T\t")
	add("OCF_ROOT", "/usr/lib/ocf")
	add(ctl.ControlEnv, controlSocket)
	for name, directive := range map[string]string{"HA_LOGFILE": "logfile", "HA_DEBUGLOG": "debugfile", "HA_LOGFACILITY": "logfacility"} {
		if v, ok := c.HA.Param(directive); ok {
			add(name, v)
		}
	}
	logd := "no"
	if c.HA.Log.UseLogd {
		logd = "yes"
	}
	add("HA_LOGD", logd)
	add("HA_COMPRESSION", c.HA.Compression)
	for _, kv := range c.HA.Recorded {
		add("HA_"+kv.Name, kv.Value)
	}
	for _, kv := range c.HA.Env {
		add("HA_"+kv.Name, kv.Value)
	}
	return env
}
