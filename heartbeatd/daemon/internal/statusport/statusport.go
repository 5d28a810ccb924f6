// Package statusport serves the port of the metrics line, and watches the load balancer that checks it. A balancer sends
// no clients to a node whose port is closed, so a stand-in process keeps it open while the daemon is away.
package statusport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/evidence"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/packetloss"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/metrics/page"
)

// Deps are the dependencies of a Port.
type Deps struct {
	Conf          *config.Config
	Groups        []resource.Group
	StandInSocket string
	Loop          *loop.Loop
	Log           *hlog.Logger
	Loss          *packetloss.Meter
	Mirrors       func() config.Mirrors
	View          func() cluster.View // It returns the zero View if the loop does not answer.
	PathChanged   func()              // ClientAddress may have a new result.
}

// Port is safe for concurrent use after Start.
type Port struct {
	Deps
	balancer  balancer
	inherited *net.TCPListener // It is from the stand-in, until the first attempt to listen.
	listener  atomic.Pointer[net.TCPListener]
	checks    atomic.Int64
	last      atomic.Pointer[cluster.View] // It answers once the loop has ended.
}

// New opens nothing. The checkers are those of the previous incarnation.
func New(deps Deps, checkers []Checker) *Port {
	p := &Port{Deps: deps}
	p.balancer = balancer{every: deps.Conf.HA.Keepalive, counts: p.mayBeBalancer, probes: networkProbes, loss: deps.Loss,
		reached: func() { deps.Loop.Post(cluster.BalancerReached{}) }, found: deps.PathChanged, silent: p.reportSilence}
	for _, c := range checkers {
		p.balancer.checkers = append(p.balancer.checkers, &c)
	}
	return p
}

func (p *Port) reportSilence(last Checker) {
	report := cluster.HostTroubles{Source: "load balancer"}
	if node := p.Conf.HA.Node; last.From.IsValid() {
		text := fmt.Sprintf("the load balancer %s no longer checks %s, so clients may not reach that node", last.From.Addr(), node)
		report.List = []problem.Trouble{{Kind: "balancer_silent", Subject: node, Text: text}}
	}
	p.Loop.Post(report)
}

// Checkers returns what the next incarnation must know. It would need three checks to learn it, which can take a minute.
func (p *Port) Checkers() []Checker { return p.balancer.regular() }

// Start ends a stand-in, and serves the metrics and the status page if haext.cf has an address for them. It must precede
// the core's first step, because the stand-in knows nothing of a switchover.
func (p *Port) Start(metrics, index func(context.Context) string) {
	p.inherited = recall(p.StandInSocket)
	if p.Conf.Ext == nil || p.Conf.Ext.Metrics == "" {
		p.adopt("")
		return
	}
	views := nextView{ask: p.View}
	served := page.Page{Address: p.Conf.Ext.Metrics, Listen: p.listen, Text: metrics, Index: &page.Page{Text: index},
		Active: func(group string, from netip.AddrPort, to netip.Addr) (string, bool) {
			p.checks.Add(1)
			p.balancer.checked(from, to)
			v := views.get()
			if last := p.last.Load(); last != nil {
				v = *last
			}
			answer := overview.ActiveHere(v, group)
			return string(answer), answer == overview.Active
		},
		Log: func(warn bool, text string) {
			level := hlog.Info
			if warn {
				level = hlog.Warn
			}
			p.Log.Log(level, text)
		}}
	if len(p.Conf.AtNode) > 0 {
		p.Loop.Go(func() { p.balancer.run(p.Loop.Context()) })
	}
	p.Loop.Go(func() { served.Serve(p.Loop.Context()) })
}

// listen opens the port, and reports a failure as a problem if the clients depend on it.
func (p *Port) listen(ctx context.Context) (net.Listener, error) {
	l, err := p.open(ctx)
	if node := p.Conf.HA.Node; len(p.Conf.AtNode) > 0 {
		report := cluster.HostTroubles{Source: "status port"}
		if err != nil {
			report.List = []problem.Trouble{{Kind: "status_port_closed", Subject: node, Text: fmt.Sprintf("a load balancer cannot check %s: %v", node, err)}}
		}
		p.Loop.Post(report)
	}
	tcp, _ := l.(*net.TCPListener)
	p.listener.Store(tcp)
	return l, err
}

func (p *Port) open(ctx context.Context) (net.Listener, error) {
	address := p.Conf.Ext.Metrics
	if !strings.Contains(address, ":") {
		host := p.clusterAddress()
		if !host.IsValid() {
			p.adopt("")
			return nil, errors.New("the first heartbeat link has no address")
		}
		address = net.JoinHostPort(host.String(), address)
	}
	if l := p.adopt(address); l != nil {
		return l, nil
	}
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}

// adopt returns the stand-in's socket if that has the address, and otherwise closes it.
func (p *Port) adopt(address string) *net.TCPListener {
	l := p.inherited
	if p.inherited = nil; l == nil {
		return nil
	}
	want, err := net.ResolveTCPAddr("tcp", address)
	if has, ok := l.Addr().(*net.TCPAddr); ok && err == nil && has.Port == want.Port &&
		(has.IP.Equal(want.IP) || has.IP.IsUnspecified() && (want.IP == nil || want.IP.IsUnspecified())) {
		return l
	}
	_ = l.Close()
	return nil
}

// clusterAddress returns this node's address on the first heartbeat link. It never moves on to another link, which may be
// a public one.
func (p *Port) clusterAddress() netip.Addr {
	var media []config.MediaSpec
	for _, m := range p.Conf.HA.Media {
		if strings.Contains(m.Kind, "cast") && (media == nil || m.Link == media[0].Link) {
			media = append(media, m)
		}
	}
	return evidence.ClusterAddress(media, p.Groups)
}

// ClientAddress returns where a load balancer reaches this node, if that is known. A port that is open on all addresses
// does not show it: the first heartbeat link may be a direct cable, whose carrier is lost whenever the peer is off.
func (p *Port) ClientAddress() netip.Addr {
	if p.Conf.Ext == nil || p.Conf.Ext.Metrics == "" {
		return netip.Addr{}
	} else if !strings.Contains(p.Conf.Ext.Metrics, ":") {
		return p.clusterAddress()
	} else if at := p.Conf.Ext.StatusPort().Addr(); at.IsGlobalUnicast() {
		return at
	} else if checkers := p.balancer.regular(); len(checkers) > 0 {
		return checkers[0].To
	}
	return netip.Addr{}
}

// mayBeBalancer accepts the hosts that are no nodes, and have a private address or share a network with this node.
func (p *Port) mayBeBalancer(from netip.Addr) bool {
	here, _ := netaddr.List()
	near := from.IsPrivate() || slices.ContainsFunc(here, func(a netaddr.Address) bool { return a.Prefix.Contains(from) })
	own := from.IsLoopback() || slices.ContainsFunc(here, func(a netaddr.Address) bool { return a.IP() == from })
	return near && !own &&
		!slices.ContainsFunc(p.Conf.HA.Media, func(m config.MediaSpec) bool { return strings.HasPrefix(m.Kind, "ucast") && m.Addr == from }) &&
		!slices.ContainsFunc(p.Mirrors().List, func(m config.Mirror) bool { return m.Peer == from })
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
