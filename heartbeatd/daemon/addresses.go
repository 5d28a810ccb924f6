package daemon

import (
	"cmp"
	"context"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/netaddr"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/pace"
)

// addressWatch looks after the service addresses of the groups that run here, and tells the core
// which of them the system has dropped. It knows no rules: what follows is the core's to say.
type addressWatch struct {
	look func() (netaddr.Machine, error) // netaddr.Look; tests have their own
	post func(cluster.Event)
	poke chan struct{}

	carriers   *carrierWatch  // set before run
	virtualIPs virtualIPWatch // set before run

	mu     sync.Mutex // guards these
	groups map[int]*watchedGroup
}

type watchedGroup struct {
	services   []*netaddr.Service
	routes     *groupRoutes // nil if it has no route resources
	lostRoutes []string     // the words of those that have stopped
	told       cluster.Addresses
	tell       bool // whatever it is
}

const (
	addressQuiet = 250 * time.Millisecond // a restart of the network changes many things at once
	addressPoll  = 30 * time.Second       // should a message of the kernel have been missed; the core is reminded then
	restoreLimit = 30 * time.Second       // for all addresses of a group: a takeover may wait behind it
)

func newAddressWatch(post func(cluster.Event)) *addressWatch {
	return &addressWatch{look: netaddr.Look, post: post, poke: make(chan struct{}, 1), groups: map[int]*watchedGroup{}}
}

// changed asks for a look soon. It does not wait.
func (w *addressWatch) changed() {
	select {
	case w.poke <- struct{}{}:
	default:
	}
}

// begin: a group runs here from now on.
func (w *addressWatch) begin(group int, routes *groupRoutes, services ...*netaddr.Service) {
	if len(services) == 0 && routes == nil {
		return
	}
	g := &watchedGroup{services: services, routes: routes, told: cluster.Addresses{Group: group}}
	w.mu.Lock()
	w.groups[group] = g
	w.mu.Unlock()
	w.changed()
}

// group returns nil for a group that is not watched.
func (w *addressWatch) group(i int) *watchedGroup {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.groups[i]
}

// end: it is being stopped.
func (w *addressWatch) end(group int) {
	w.mu.Lock()
	delete(w.groups, group)
	w.mu.Unlock()
}

// run looks whenever something has changed, until ctx ends.
func (w *addressWatch) run(ctx context.Context) {
	tick := time.NewTicker(addressPoll)
	defer tick.Stop()
	for {
		remind := false
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			remind = true
		case <-w.poke:
			if !pace.Sleep(ctx, addressQuiet) {
				return
			}
		}
		w.checkCarriers()
		w.virtualIPs.check(w.post)
		for _, ev := range w.check(remind) {
			w.post(ev)
		}
	}
}

func (w *addressWatch) checkCarriers() {
	m, err := w.look()
	if err != nil {
		return // The next tick looks again.
	}
	if ev, changed := w.carriers.check(m); changed {
		w.post(ev)
	}
}

// check compares what shall be here with what is, and returns what the core must hear.
func (w *addressWatch) check(remind bool) (news []cluster.Event) {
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
func (g *watchedGroup) see(m netaddr.Machine, all map[netip.Addr]bool) (missing []string, place cluster.Place) {
	place = cluster.PlaceDown
	for _, s := range g.services {
		sight := s.Sight(m, all)
		if sight == netaddr.Here || !s.Known() {
			continue
		}
		missing = append(missing, s.IP.String())
		place = min(place, map[netaddr.Sight]cluster.Place{
			netaddr.Ready: cluster.PlaceReady, netaddr.Bare: cluster.PlaceBare, netaddr.Down: cluster.PlaceDown}[sight])
	}
	if len(missing) == 0 {
		place = cluster.PlaceReady
	}
	return missing, place
}

// again: the core has tried to put addresses back, and hears what came of it.
func (w *addressWatch) again(groups []int) {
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
func (w *addressWatch) lost(group int) (ips []netip.Addr) {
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

// restore runs the starts of lost addresses again: a job of the core.
func (d *Daemon) restore(groups []int, env []string, done *cluster.JobDone) {
	ctx, cancel := context.WithTimeout(d.ctx, restoreLimit)
	defer cancel()
	defer d.addresses.again(groups)
	for _, i := range groups {
		lost := d.addresses.lost(i)
		var why []string
		for _, r := range d.groups[i].Resources {
			ip, _, ok := resource.Address(r)
			if !ok || !slices.Contains(lost, ip) {
				continue
			}
			if err := d.runner.StartAgain(ctx, r, resource.GroupOptions{Env: env}); err != nil {
				why = append(why, err.Error())
			}
		}
		if why = append(why, d.restoreRoutes(ctx, i, lost, env)...); len(why) > 0 {
			done.Failed, done.Reason = append(done.Failed, i), strings.Join(why, "; ")
		}
	}
}

// watchGroup begins with a group that runs here. An address that is not here already was lost
// before the first look, if its script says so; else it is one that the script puts elsewhere.
func (d *Daemon) watchGroup(i int, g resource.Group) {
	var list []*netaddr.Service
	for _, r := range g.Resources {
		ip, nic, ok := resource.Address(r)
		if !ok {
			continue
		}
		s := &netaddr.Service{IP: ip, Interface: nic}
		if here, err := netaddr.Held([]netip.Addr{ip}); err == nil && len(here) == 0 {
			running, _, err := d.runner.Status(d.ctx, r)
			s.Missing = !running && err == nil
		} else if err == nil { // It may be lost before the watch's first look.
			s.Missing, s.Interface = true, cmp.Or(nic, here[0].Interface)
		}
		list = append(list, s)
	}
	d.addresses.begin(i, newGroupRoutes(g), list...)
}

// watchAddresses begins with the groups that run here already, after a restart in place or a
// daemon that was killed. What they lost before, their scripts know.
func (d *Daemon) watchAddresses(running []string) {
	if err := netaddr.Changes(d.ctx, d.addresses.changed); err != nil {
		d.log.Warnf("%v: polling instead, so a lost virtual IP is detected within %v", err, addressPoll)
	}
	groups := slices.Clone(d.groups)
	d.watchRoutes()
	d.addresses.carriers, d.addresses.virtualIPs = d.newCarrierWatch(), d.newVirtualIPWatch()
	d.spawn(func() {
		d.addresses.checkCarriers()
		d.addresses.virtualIPs.check(d.post)
		for i, g := range groups {
			if slices.Contains(running, g.Key()) {
				d.watchGroup(i, g)
			}
		}
		d.addresses.run(d.ctx)
	})
}
