package daemon

import (
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/daemon/alert"
)

// startAlerts makes what tells people of changes, if somebody is to be told.
func (d *Daemon) startAlerts(env []string) {
	d.alerts = alert.New(alert.Options{
		Lines: extOf(d.conf).Alerts, Node: d.conf.HA.Node, Env: env, Log: d.log, Start: d.startScript,
		Mail: config.MailProgram(sysenv.Executable),
	})
}
