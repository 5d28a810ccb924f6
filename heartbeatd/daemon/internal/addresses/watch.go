// Package addresses watches the network for the core. It reports lost virtual IPs and routes of the running groups,
// interfaces without carrier, the virtual IPs on this host, and those for which another machine answers too. The core
// decides what follows.
package addresses

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/pace"
)

// Runner runs the scripts of resources.
type Runner interface {
	Status(ctx context.Context, r resource.Resource) (running bool, output string, err error)
	StartAgain(ctx context.Context, r resource.Resource, o resource.GroupOptions) error
}

// Options is what a Watch needs.
type Options struct {
	Node           string
	Groups         []resource.Group
	Announcements  []config.Announcement
	RunsEverywhere []string          // These words of haresources may be active on all nodes.
	Links          []string          // These are the interfaces of the heartbeat links.
	AtNode         []string          // Clients reach the groups of these words at OwnAddress, through a load balancer.
	OwnAddress     func() netip.Addr // It is not valid while the node lacks that address.
	Unmanaged      bool              // The daemon starts no groups, so their carrier does not matter.

	Runner   Runner
	Mirrors  func() config.Mirrors // It reads drbd.conf.
	Serves   func(group int) bool  // It reports that the group runs on this node, outside of maintenance mode.
	SetLocal func([]netip.Addr)    // It receives the virtual IPs on this host when they change.
	Post     func(cluster.Event)
	Spawn    func(func())
	Warnf    func(format string, args ...any)
}

// Watch watches the addresses of one daemon. Its methods may be called concurrently for different groups.
type Watch struct {
	o    Options
	ctx  context.Context
	look func() (netaddr.Machine, error) // Tests replace netaddr.Look.
	poke chan struct{}

	clients map[int]context.CancelFunc // These end the watches for the clients of each group.

	mu     sync.Mutex
	groups map[int]*watchedGroup
}

type watchedGroup struct {
	started resource.Group
	routes  *groupRoutes // It is nil if the group has no route resources.

	// Watch.mu guards the other fields.
	services   []*netaddr.Service
	lostRoutes []string // These are the words of the route resources that have stopped.
	told       cluster.Addresses
	tell       bool // The next report is sent even if it is unchanged.
}

const (
	addressQuiet = 250 * time.Millisecond // a restart of the network changes many things at once
	addressPoll  = 30 * time.Second       // should a message of the kernel have been missed; the core is reminded then
	restoreLimit = 30 * time.Second       // for all addresses of a group: a takeover may wait behind it
)

// New returns a Watch that works from Start until ctx ends.
func New(ctx context.Context, o Options) *Watch {
	return &Watch{o: o, ctx: ctx, look: netaddr.Look, poke: make(chan struct{}, 1), groups: map[int]*watchedGroup{}, clients: map[int]context.CancelFunc{}}
}

// Of returns the virtual IPs of a group.
func Of(g resource.Group) (ips []netip.Addr) {
	for _, r := range g.Resources {
		if ip := r.Spec().VIP.IP; ip.IsValid() {
			ips = append(ips, ip)
		}
	}
	return ips
}

// Start begins all watches, and waits for no script. running has the groups that an earlier daemon has left running.
func (w *Watch) Start(running map[int]resource.Group) {
	if err := netaddr.Changes(w.ctx, w.changed); err != nil {
		w.o.Warnf("%v: polling instead, so a lost virtual IP is detected within %v", err, addressPoll)
	}
	var inherited []*watchedGroup
	for i, g := range running {
		inherited = append(inherited, w.register(i, g)) // In the goroutine, this could undo a later End.
	}
	w.o.Spawn(func() {
		for _, g := range inherited {
			w.locate(g)
		}
	})
	w.o.Spawn(w.run)
	w.o.Spawn(w.watchContested)
	w.watchRoutes()
}

// changed asks for a look soon. It does not wait.
func (w *Watch) changed() {
	select {
	case w.poke <- struct{}{}:
	default:
	}
}

// Begin watches the resources of g, which are those of the group that have been started. It may run status scripts.
func (w *Watch) Begin(group int, g resource.Group) { w.locate(w.register(group, g)) }

func (w *Watch) register(group int, started resource.Group) *watchedGroup {
	g := &watchedGroup{started: started, routes: newGroupRoutes(started), told: cluster.Addresses{Group: group}}
	w.mu.Lock()
	defer w.mu.Unlock()
	if old := w.groups[group]; old != nil {
		g.told = old.told
	}
	w.groups[group] = g
	return g
}

// locate finds the virtual IPs of a group. One that is not on this host has been lost if its script says that it is
// stopped. Otherwise the script has put it somewhere else.
func (w *Watch) locate(g *watchedGroup) {
	var list []*netaddr.Service
	for _, r := range g.started.Resources {
		v := r.Spec().VIP
		if !v.IP.IsValid() {
			continue
		}
		s := &netaddr.Service{IP: v.IP, Interface: v.Interface}
		if here, err := netaddr.Held([]netip.Addr{v.IP}); err == nil && len(here) == 0 {
			running, _, err := w.o.Runner.Status(w.ctx, r)
			s.Missing = !running && err == nil
		} else if err == nil { // It may be lost before the watch's first look.
			s.Missing, s.Interface = true, cmp.Or(v.Interface, here[0].Interface)
		}
		list = append(list, s)
	}
	w.mu.Lock()
	g.services = list
	w.mu.Unlock()
	w.changed()
}

// group returns nil for a group that is not watched.
func (w *Watch) group(i int) *watchedGroup {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.groups[i]
}

// End stops watching a group, before its addresses are removed on purpose.
func (w *Watch) End(group int) {
	w.mu.Lock()
	delete(w.groups, group)
	w.mu.Unlock()
}

// run looks at the network at once, and then whenever it has changed.
func (w *Watch) run() {
	carriers, virtualIPs := newCarrierWatch(w.o), newVirtualIPWatch(w.o)
	tick := time.NewTicker(addressPoll)
	defer tick.Stop()
	for remind := false; w.ctx.Err() == nil; {
		if m, err := w.look(); err == nil { // After an error, the next tick looks again.
			if ev, changed := carriers.check(m); changed {
				w.o.Post(ev)
			}
			virtualIPs.check(m)
		}
		for _, ev := range w.check(remind) {
			w.o.Post(ev)
		}
		remind = false
		var soon <-chan time.Time
		if carriers.rerouting {
			soon = time.After(routePause)
		}
		select {
		case <-soon:
		case <-w.ctx.Done():
		case <-tick.C:
			remind = true
		case <-w.poke:
			pace.Sleep(w.ctx, addressQuiet)
		}
	}
}

// check compares what shall be here with what is, and returns what the core must hear.
func (w *Watch) check(remind bool) (news []cluster.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.groups) == 0 {
		return nil
	}
	m, err := w.look()
	if err != nil {
		return nil // asked again at the next tick
	}
	all := map[netip.Addr]bool{}
	order := make([]int, 0, len(w.groups))
	for i, g := range w.groups {
		order = append(order, i)
		for _, s := range g.services {
			all[s.IP] = true
		}
	}
	slices.Sort(order)
	for _, i := range order {
		g := w.groups[i]
		missing, place := g.see(m, all)
		ev := cluster.Addresses{Group: i, Missing: missing, Place: place, Routes: g.lostRoutes}
		again := remind && len(missing)+len(ev.Routes) > 0
		if reflect.DeepEqual(ev, g.told) && !again && !g.tell {
			continue
		}
		g.told, g.tell = ev, false
		news = append(news, ev)
	}
	return news
}

// see lists the missing addresses of a group. The place is the best of them: there something can
// be done. An address that was never here is its script's business.
func (g *watchedGroup) see(m netaddr.Machine, all map[netip.Addr]bool) (missing []string, place model.Place) {
	place = model.PlaceDown
	for _, s := range g.services {
		sight := s.Sight(m, all)
		if sight == netaddr.Here || !s.Known() {
			continue
		}
		missing = append(missing, s.IP.String())
		place = min(place, map[netaddr.Sight]model.Place{
			netaddr.Ready: model.PlaceReady, netaddr.Bare: model.PlaceBare, netaddr.Down: model.PlaceDown}[sight])
	}
	if len(missing) == 0 {
		place = model.PlaceReady
	}
	return missing, place
}

// Again makes the Watch report the addresses of the groups even if nothing has changed.
func (w *Watch) Again(groups []int) {
	w.mu.Lock()
	for _, i := range groups {
		if g := w.groups[i]; g != nil {
			g.tell = true
		}
	}
	w.mu.Unlock()
	w.changed()
}

// lost is the addresses of a group that can be put back now.
func (w *Watch) lost(group int) (ips []netip.Addr) {
	w.mu.Lock()
	defer w.mu.Unlock()
	g := w.groups[group]
	m, err := w.look()
	if g == nil || err != nil {
		return nil
	}
	for _, s := range g.services {
		if sight := s.Sight(m, nil); s.Known() && (sight == netaddr.Ready || sight == netaddr.Bare) {
			ips = append(ips, s.IP)
		}
	}
	return ips
}

// Restore starts the lost virtual IPs and routes of a group again, and then reports their state to the core.
func (w *Watch) Restore(ctx context.Context, group int, env []string) error {
	g := w.group(group)
	if g == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, restoreLimit)
	defer cancel()
	defer w.Again([]int{group})
	var failures []string
	start := func(missing func(resource.Resource) bool) {
		for _, r := range g.started.Resources {
			if !missing(r) || w.group(group) != g { // A pause of the groups does not wait for this job.
				continue
			}
			if err := w.o.Runner.StartAgain(ctx, r, resource.GroupOptions{Env: env, Held: true}); err != nil {
				failures = append(failures, err.Error())
			}
		}
	}
	lost := w.lost(group)
	start(func(r resource.Resource) bool { return slices.Contains(lost, r.Spec().VIP.IP) })
	if g.routes != nil {
		for _, err := range g.routes.restoreSources(lost) {
			w.o.Warnf("%v", err) // If a resource needs the route, its start fails below.
		}
		words := g.routes.missing(ctx, w.o.Runner)
		start(func(r resource.Resource) bool { return slices.Contains(words, r.Word) })
		w.checkRoutes(ctx, group)
	}
	if len(failures) > 0 {
		return errors.New(strings.Join(failures, "; "))
	}
	return nil
}
