package daemon

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/daemon/internal/evidence"
	"example.org/classicha.git/heartbeatd/internal/icmpecho"
	"example.org/classicha.git/heartbeatd/internal/status/overview"
	"example.org/classicha.git/heartbeatd/metrics"
	"example.org/classicha.git/heartbeatd/netaddr"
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
	checked := func(netip.Addr) {}
	p := page.Page{Address: address, Server: httppage.Serve, Index: &page.Page{Text: d.status.Page(d.loop)},
		Text: func(ctx context.Context) string {
			v, err := d.freshView(ctx)
			if err != nil {
				return metrics.Down()
			}
			return metrics.Text(v, resource.AgentOf)
		},
		Active: func(group string, from netip.Addr) (string, bool) {
			checked(from)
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
		p.Host = statusAddress(d.conf)
	}
	if len(d.conf.AtNode) > 0 {
		balancer := d.newBalancerWatch()
		p.Bound, checked = d.reportStatusPort, balancer.Checked
		d.loop.Go(func() { balancer.Run(d.loop.Context()) })
	}
	d.loop.Go(func() { p.Serve(d.loop.Context()) })
}

func (d *Daemon) reportStatusPort(err error) {
	report := cluster.HostTroubles{Source: "status port"}
	if node := d.conf.HA.Node; err != nil {
		report.List = []cluster.Trouble{{Kind: "status_port_closed", Subject: node, Text: fmt.Sprintf("a load balancer cannot check %s: %v", node, err)}}
	}
	d.loop.Post(report)
}

// newBalancerWatch counts the hosts that have a private address or share a network with this node.
func (d *Daemon) newBalancerWatch() *addresses.Balancer {
	ha := d.conf.HA
	var nodes []netip.Addr
	for _, m := range ha.Media {
		if strings.HasPrefix(m.Kind, "ucast") {
			nodes = append(nodes, m.Addr)
		}
	}
	for _, m := range sysenv.Mirrors(d.paths.Conf).List {
		nodes = append(nodes, m.Peer)
	}
	return &addresses.Balancer{Every: ha.Keepalive, Ping: icmpecho.Answers, Reached: func() { d.loop.Post(cluster.BalancerReached{}) },
		Counts: func(from netip.Addr) bool {
			here, _ := netaddr.Look()
			near := from.IsPrivate() || slices.ContainsFunc(here.Addresses, func(a netaddr.Address) bool { return a.Prefix.Contains(from) })
			own := from.IsLoopback() || slices.ContainsFunc(here.Addresses, func(a netaddr.Address) bool { return a.IP() == from })
			return near && !own && !slices.Contains(nodes, from)
		}}
}

// statusAddress returns the function that finds where a load balancer reaches this node: at the address of the metrics
// line, or else on the first heartbeat link. It never moves on to another link, which may be a public one.
func statusAddress(conf *config.Config) func() netip.Addr {
	if at, err := netip.ParseAddrPort(conf.Ext.Metrics); err == nil && at.Addr().IsGlobalUnicast() {
		return at.Addr
	}
	var media []config.MediaSpec
	for _, m := range conf.HA.Media {
		if strings.Contains(m.Kind, "cast") && (media == nil || m.Link == media[0].Link) {
			media = append(media, m)
		}
	}
	var groups []resource.Group
	if conf.Resources != nil {
		for _, g := range conf.Resources.Groups {
			groups = append(groups, resource.FromConfig(g))
		}
	}
	return func() netip.Addr { return evidence.ClusterAddress(media, groups) }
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
