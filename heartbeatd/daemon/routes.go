package daemon

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/internal/vip"
	"example.org/classicha.git/heartbeatd/netaddr"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/pace"
)

// routePause lies between a change of the routes and the next look at them. It keeps a busy
// routing daemon from making us run status scripts all the time.
const routePause = time.Second

// groupRoutes watches the IPsrcaddr and Route resources of a running group. The kernel drops
// their routes with the virtual IP, and a network manager may overwrite them at any time.
type groupRoutes struct {
	resources []resource.Resource
	ips       []netip.Addr

	mu      sync.Mutex // guards the fields below; it is held while status scripts run
	known   []bool     // by resource: its status can say that it runs
	sources []netaddr.SourceRoutes
}

// newGroupRoutes returns nil for a group without such resources.
func newGroupRoutes(g resource.Group) *groupRoutes {
	r := &groupRoutes{ips: addresses(g)}
	for _, res := range g.Resources {
		if vip.IsRoute(res.Word) {
			r.resources = append(r.resources, res)
			r.known = append(r.known, strings.EqualFold(res.Script, "IPsrcaddr") || res.Script == "OCF")
		}
	}
	if len(r.resources) == 0 {
		return nil
	}
	r.sources = make([]netaddr.SourceRoutes, len(r.ips))
	r.remember()
	return r
}

func (r *groupRoutes) remember() {
	for i, ip := range r.ips {
		r.sources[i].Update(ip)
	}
}

// missing returns the resources that have stopped. While none has, it remembers the routes.
func (r *groupRoutes) missing(ctx context.Context, runner *resource.Runner) (words []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, res := range r.resources {
		running, _, err := runner.Status(ctx, res)
		if r.known[i] = r.known[i] || running; r.known[i] && !running && err == nil {
			words = append(words, res.Word)
		}
	}
	if len(words) == 0 {
		r.remember()
	}
	return words
}

// restoreSources adds the routes again that the kernel deleted with the lost addresses. IPsrcaddr
// cannot do that itself: it only changes a default route that exists.
func (r *groupRoutes) restoreSources(lost []netip.Addr) (errs []error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, ip := range r.ips {
		if !slices.Contains(lost, ip) {
			continue
		}
		if err := r.sources[i].Restore(); err != nil {
			errs = append(errs, err)
		}
	}
	return errs
}

// watchRoutes looks at the route resources of the running groups after each change of the network.
func (d *Daemon) watchRoutes() {
	if !slices.ContainsFunc(d.groups, func(g resource.Group) bool {
		return slices.ContainsFunc(g.Resources, func(r resource.Resource) bool { return vip.IsRoute(r.Word) })
	}) {
		return
	}
	changed := make(chan struct{}, 1)
	err := netaddr.RouteChanges(d.ctx, func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	})
	if err != nil {
		d.log.Warnf("%v: polling instead, so a lost route is detected within %v", err, addressPoll)
	}
	groups := len(d.groups)
	d.spawn(func() {
		for pace.Sleep(d.ctx, routePause) {
			for i := range groups {
				d.checkRoutes(d.ctx, i)
			}
			select {
			case <-changed:
			case <-time.After(addressPoll):
			case <-d.ctx.Done():
			}
		}
	})
}

// checkRoutes passes the missing routes of a group to the address watch.
func (d *Daemon) checkRoutes(ctx context.Context, group int) {
	g := d.addresses.group(group)
	if g == nil || g.routes == nil {
		return
	}
	missing := g.routes.missing(ctx, d.runner)
	d.addresses.mu.Lock()
	g.lostRoutes = missing
	d.addresses.mu.Unlock()
	d.addresses.changed()
}

// restoreRoutes follows the restoration of a group's lost addresses, and returns what has failed.
func (d *Daemon) restoreRoutes(ctx context.Context, group int, lost []netip.Addr, env []string) (why []string) {
	g := d.addresses.group(group)
	if g == nil || g.routes == nil {
		return nil
	}
	for _, err := range g.routes.restoreSources(lost) {
		d.log.Warnf("%v", err) // If a resource needs the route, its start fails below.
	}
	missing := g.routes.missing(ctx, d.runner)
	for _, r := range g.routes.resources {
		if !slices.Contains(missing, r.Word) {
			continue
		}
		if err := d.runner.StartAgain(ctx, r, resource.GroupOptions{Env: env}); err != nil {
			why = append(why, err.Error())
		}
	}
	d.checkRoutes(ctx, group)
	return why
}
