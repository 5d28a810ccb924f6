package addresses

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/resource"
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
	r := &groupRoutes{ips: Of(g)}
	for _, res := range g.Resources {
		if spec := res.Spec(); spec.Kind == catalog.Route {
			r.resources = append(r.resources, res)
			r.known = append(r.known, len(spec.Params) > 0) // A script with unknown arguments is the operator's, and may have no status.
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
func (r *groupRoutes) missing(ctx context.Context, runner Runner) (words []string) {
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
func (w *Watch) watchRoutes() {
	if !slices.ContainsFunc(w.o.Groups, func(g resource.Group) bool {
		return slices.ContainsFunc(g.Resources, func(r resource.Resource) bool { return r.Spec().Kind == catalog.Route })
	}) {
		return
	}
	changed := make(chan struct{}, 1)
	err := netaddr.RouteChanges(w.ctx, func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	})
	if err != nil {
		w.o.Warnf("%v: polling instead, so a lost route is detected within %v", err, addressPoll)
	}
	w.o.Spawn(func() {
		for pace.Sleep(w.ctx, routePause) {
			for i := range w.o.Groups {
				w.checkRoutes(w.ctx, i)
			}
			select {
			case <-changed:
			case <-time.After(addressPoll):
			case <-w.ctx.Done():
			}
		}
	})
}

// checkRoutes passes the missing routes of a group to the address watch.
func (w *Watch) checkRoutes(ctx context.Context, group int) {
	g := w.group(group)
	if g == nil || g.routes == nil {
		return
	}
	missing := g.routes.missing(ctx, w.o.Runner)
	w.mu.Lock()
	g.lostRoutes = missing
	w.mu.Unlock()
	w.changed()
}
