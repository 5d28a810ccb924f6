package daemon

import (
	"context"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/statusport"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/status/metrics"
)

// serveMetrics serves the metrics and the status page, if haext.cf has an address for them.
func (d *Daemon) serveMetrics() {
	d.onExit(exitBegin, "status port", d.leaveStatusPort)
	d.port.Start(func(ctx context.Context) string {
		v, err := d.freshView(ctx)
		if err != nil {
			return metrics.Down()
		}
		return metrics.Text(v, resource.AgentOf)
	}, d.status.Page(d.loop))
}

// leaveStatusPort keeps the port open during a restart in place, and while groups run on after a stop in maintenance mode.
// A reload that starts another program is left out: 0.6.0 would find its port taken.
func (d *Daemon) leaveStatusPort() {
	if d.ending == nil || d.ending.left == nil && (!d.restartsInPlace() || d.inUse.reloadAccepted() && !isOwnImage(executable())) {
		return
	}
	v := d.node.View()
	if !d.restartsInPlace() && !slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool { return g.Owner == v.Node }) {
		return
	}
	scripts := statusport.Scripts{ConfDir: d.paths.Conf, ControlSocket: d.paths.control(), Env: childEnv(d.conf, d.paths)}
	if err := d.port.Leave(v, scripts, d.launcher.Program); err != nil {
		d.log.Errorf("the status port is closed until heartbeat runs again: %v", err)
	}
}
