package daemon

import (
	"context"

	"example.org/classicha.git/heartbeatd/metrics"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/metrics/httppage"
	"example.org/classicha.git/internal/metrics/page"
)

// serveMetrics serves the metrics and the status page, if haext.cf has an address for them.
func (d *Daemon) serveMetrics() {
	address := extOf(d.conf).Metrics
	if address == "" {
		return
	}
	p := page.Page{Address: address, Server: httppage.Serve, Index: &page.Page{Text: d.status.Page(d.loop)},
		Text: func(ctx context.Context) string {
			v, err := d.freshView(ctx)
			if err != nil {
				return metrics.Down()
			}
			return metrics.Text(v, resource.AgentOf)
		},
		Log: func(warn bool, text string) {
			level := hlog.Info
			if warn {
				level = hlog.Warn
			}
			d.log.Log(level, text)
		}}
	d.loop.Go(func() { p.Serve(d.loop.Context()) })
}
