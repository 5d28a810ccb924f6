package proof

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"
)

const (
	// maxPorts is the number of a group's ports that the standby tests. The lowest ones count.
	maxPorts = 16
	// startTime is how long a service may take to open a port, and how long a path may lose all packets.
	startTime = 15 * time.Second
	// bindTime is how long a service may take between opening two sockets.
	bindTime = 5 * time.Second
	// acceptTime is how long a service may leave its waiting clients alone.
	acceptTime = 20 * time.Second
	// firstClientPort is where the kernel's ports for clients begin. A resolver has such a UDP socket, and serves nobody.
	firstClientPort = 32768
)

// Listener is a socket on which a group's service waits for clients.
type Listener struct {
	At      netip.AddrPort
	UDP     bool
	Queue   int  // This many connections wait to be accepted.
	Stopped bool // A signal has stopped each process that has the socket.
}

func (l Listener) serves(vip netip.Addr) bool {
	ip := l.At.Addr()
	return ip == vip || ip.IsUnspecified() && (ip.Is6() || vip.Is4()) && (!l.UDP || l.At.Port() < firstClientPort)
}

// Listeners is the Result for the sockets of a group.
type Listeners struct {
	List     []Listener
	Complete bool // The processes of all services are known, so the group has no other sockets.
	Error    string
	Own      netip.Addr // This is as in Firewall.
	Stamp    uint32     // It changes when a service opens its TCP ports again, as after a restart.
}

// Serve reports whether a client of a virtual IP finds any of the sockets.
func (l Listeners) Serve(vip netip.Addr) bool {
	return slices.ContainsFunc(l.List, func(s Listener) bool { return s.serves(vip) })
}

func (l Listeners) accept(at netip.AddrPort) bool {
	return slices.ContainsFunc(l.List, func(s Listener) bool { return !s.UDP && s.At.Port() == at.Port() && s.serves(at.Addr()) })
}

func (l Listeners) judge(t *Tracker, p *Probe) (f finding) {
	name := t.groups[p.Group].Label()
	if l.Error != "" {
		return finding{kind: KindMissing, text: fmt.Sprintf("the ports of group %s on %s cannot be listed: %s", name, t.node, l.Error), grace: startTime}
	}
	if p.sockets != 0 && p.sockets != l.Stamp {
		t.repeat(p.Group, OfCertificates, OfDatabases)
	}
	p.sockets = l.Stamp
	p.listening.observe(l, t.Exclude)
	queues := p.queues
	p.address, p.ports, p.queues = l.Own, nil, map[netip.AddrPort]int{}
	vips, atNode := t.Groups[p.Group].VIPs, t.Groups[p.Group].AtNode
	if atNode {
		if p.address = l.nodeAddress(); !p.address.IsValid() {
			return finding{kind: KindMissing, text: fmt.Sprintf("the ports of group %s cannot be tested, because %s has no address on a heartbeat link", name, t.node), grace: startTime}
		}
		vips = slices.DeleteFunc([]netip.Addr{p.address}, func(a netip.Addr) bool { return slices.Contains(t.Exclude, a.String()) })
	}
	for _, vip := range vips {
		if l.Complete && !l.Serve(vip) && atNode {
			f = l.onlyLocal(t, name, vip)
		} else if l.Complete && !l.Serve(vip) {
			f = l.elsewhere(name, vip)
		}
		for _, s := range l.List {
			at := netip.AddrPortFrom(vip, s.At.Port())
			if f.kind == "" && !s.UDP && t.served[at] && !t.excludes(at) && !l.accept(at) { // Another service of the group hides this one.
				f = finding{kind: KindNotListening, text: fmt.Sprintf("group %s no longer listens on %s, only on %s", name, at, s.At), grace: bindTime}
			}
			if s.UDP || !s.serves(vip) || t.excludes(at) || slices.Contains(p.ports, at) {
				continue
			}
			p.ports, p.queues[at] = append(p.ports, at), s.Queue
			// The kernel answers the standby for a service that hangs, but the queue of that service never gets shorter.
			if f.kind == "" && (s.Stopped || s.Queue > 0 && s.Queue >= queues[at]) {
				f = finding{kind: KindNotAccepting, text: fmt.Sprintf("group %s accepts no connections at %s: its service on %s hangs or is overloaded", name, at, t.node), grace: acceptTime}
			}
		}
	}
	// A standby with 0.6.0 would take its own status port for another program.
	if status := netip.AddrPortFrom(cmp.Or(t.Status.Addr(), p.address), t.Status.Port()); atNode && t.Current() && status.Port() != 0 && slices.Contains(vips, status.Addr()) && !t.excludes(status) {
		p.ports = append(p.ports, status)
	}
	slices.SortStableFunc(p.ports, func(a, b netip.AddrPort) int { return int(a.Port()) - int(b.Port()) })
	p.ports = p.ports[:min(len(p.ports), maxPorts)]
	return f
}

// noteServed forgets a port that the files exclude, or whose virtual IP they no longer have.
func (t *Tracker) noteServed(at netip.AddrPort) {
	if !t.served[at] && !t.excludes(at) && slices.ContainsFunc(t.Groups, func(g Group) bool { return g.AtNode || slices.Contains(g.VIPs, at.Addr()) }) {
		t.served[at] = true
	}
}

// ServedPorts returns the value of Served for the next incarnation. It leaves out the ports that the kernel chooses,
// which differ at each start of a service.
func (t *Tracker) ServedPorts() []netip.AddrPort {
	if t.served == nil {
		return t.Served
	}
	list := slices.SortedFunc(maps.Keys(t.served), netip.AddrPort.Compare)
	return slices.DeleteFunc(list, func(at netip.AddrPort) bool { return at.Port() >= firstClientPort })
}

// nodeAddress returns Own, unless the services listen only on another address that a client can use.
func (l Listeners) nodeAddress() netip.Addr {
	if n := slices.IndexFunc(l.List, func(s Listener) bool { return s.At.Addr().IsGlobalUnicast() }); n >= 0 && !l.Serve(l.Own) {
		return l.List[n].At.Addr()
	}
	return l.Own
}

// onlyLocal is elsewhere for a group without a virtual IP. Such a group may well have no socket at all.
func (l Listeners) onlyLocal(t *Tracker, group string, own netip.Addr) finding {
	var others []netip.AddrPort
	for _, s := range l.List {
		if !s.UDP && !slices.Contains(others, s.At) && !t.excludes(netip.AddrPortFrom(own, s.At.Port())) {
			others = append(others, s.At)
		}
	}
	if len(others) == 0 {
		return finding{}
	}
	return finding{kind: KindNotListening, grace: bindTime, text: fmt.Sprintf("no service of group %s listens on the address %s of %s, only on %s", group, own, t.node, addresses(others))}
}

func (l Listeners) elsewhere(group string, vip netip.Addr) finding {
	var others []netip.AddrPort
	for _, s := range l.List {
		if !s.UDP && !slices.Contains(others, s.At) {
			others = append(others, s.At)
		}
	}
	text := fmt.Sprintf("no service of group %s listens on its virtual IP %s", group, vip)
	if len(others) == 0 {
		return finding{kind: KindNotListening, text: text, grace: startTime}
	}
	return finding{kind: KindNotListening, text: text + ", only on " + addresses(others), grace: bindTime}
}

func addresses(list []netip.AddrPort) string {
	const most = 3
	var words []string
	for _, at := range list[:min(len(list), most)] {
		words = append(words, at.String())
	}
	if len(list) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(words, ", "), len(list)-most)
	}
	return strings.Join(words, ", ")
}

// Reach is the Result for a port that the standby has tried.
type Reach struct {
	Error string
	Taken bool // Another program listens on that port of the standby.
}

func (r Reach) judge(t *Tracker, p *Probe) finding {
	isStatus := t.Groups[p.Group].AtNode && p.Port.Port() == t.Status.Port()
	if r.Error != "" && isStatus {
		return finding{kind: KindUnreachable, text: fmt.Sprintf("%s cannot reach the status port %s, which the load balancer needs: %s", t.node, p.Port, r.Error), grace: startTime}
	}
	if r.Error == "" && r.Taken && !isStatus {
		return finding{kind: KindTakenOnStandby, text: fmt.Sprintf("group %s would not start on %s: another program listens on port %d there", t.groups[p.Group].Label(), t.node, p.Port.Port())}
	}
	if r.Error == "" {
		return finding{}
	}
	return finding{kind: KindUnreachable, text: fmt.Sprintf("%s cannot reach group %s at %s: %s", t.node, t.groups[p.Group].Label(), p.Port, r.Error), grace: startTime}
}
