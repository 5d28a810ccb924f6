package tools

import (
	"context"
	"errors"
	"io"

	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/status/metrics"
)

// hbmonMetrics prints what the page for Prometheus has, for the textfile collector of node_exporter. That heartbeat does not
// run is a number, too: nothing else tells it there.
func hbmonMetrics(o hbmonOptions, stdout, stderr io.Writer) int {
	v, err := ctl.View(context.Background(), o.socket)
	if err != nil {
		if errors.Is(err, ctl.ErrNotRunning) && !hbmonOriginal(o) {
			_, _ = io.WriteString(stdout, metrics.Down())
		}
		return hbmonFail(o, err, stderr)
	}
	if _, err := io.WriteString(stdout, metrics.Text(v, resource.AgentOf)); err != nil {
		return hbmonNotRunning
	}
	return hbmonFine
}
