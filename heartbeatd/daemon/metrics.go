package daemon

import (
	"context"
	"net/netip"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/evidence"
	"example.org/classicha.git/heartbeatd/internal/status/overview"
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
	views := nextView{ask: func() cluster.View { return d.askView(d.loop.Context()) }}
	p := page.Page{Address: address, Server: httppage.Serve, Index: &page.Page{Text: d.status.Page(d.loop)},
		Text: func(ctx context.Context) string {
			v, err := d.freshView(ctx)
			if err != nil {
				return metrics.Down()
			}
			return metrics.Text(v, resource.AgentOf)
		},
		Active: func(group string) (string, bool) {
			answer := overview.ActiveHere(views.get(), group)
			return string(answer), answer == overview.Active
		},
		Log: func(warn bool, text string) {
			level := hlog.Info
			if warn {
				level = hlog.Warn
			}
			d.log.Log(level, text)
		}}
	if !strings.Contains(address, ":") {
		media, groups := d.conf.HA.Media, resourceGroups(d.conf)
		p.Host = func() netip.Addr { return evidence.ClusterAddress(media, groups) }
	}
	d.loop.Go(func() { p.Serve(d.loop.Context()) })
}

func resourceGroups(conf *config.Config) (groups []resource.Group) {
	if conf.Resources != nil {
		for _, g := range conf.Resources.Groups {
			groups = append(groups, resource.FromConfig(g))
		}
	}
	return groups
}

// viewEvery keeps the clients of the status port from occupying the loop.
const viewEvery = 20 * time.Millisecond

// nextView shares one View among all who were waiting when it was requested. An older one could make both nodes look active.
type nextView struct {
	ask func() cluster.View

	mu    sync.Mutex
	asked time.Time
	view  cluster.View
}

func (n *nextView) get() cluster.View {
	arrived := time.Now()
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.asked.After(arrived) {
		time.Sleep(viewEvery - time.Since(n.asked))
		n.asked = time.Now()
		n.view = n.ask()
	}
	return n.view
}
