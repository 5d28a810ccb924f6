package ipaddr

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"
)

// Address is one that the machine has.
type Address struct {
	IP        netip.Addr
	Bits      int
	Interface string
	Label     string
	Secondary bool // another one of its network came before it
	Peer      bool // of a point-to-point link
	NoARP     bool // its interface does not answer for it: a dummy interface or a tunnel
}

// Route is one of the main table that leads to the address.
type Route struct {
	Bits      int // length of the network
	Interface string
	Gateway   bool
}

// Where finds the address on the interface of the word, or on any but the loopback one.
func (w Word) Where(have []Address) (Address, bool) {
	a, ok := w.Anywhere(have)
	if w.Interface != "" && a.Interface != w.Interface {
		return Address{}, false
	}
	return a, ok
}

// Anywhere finds the address on the interface of the word, or else on another one: it may have
// been moved to a bridge, for example. A copy on the loopback interface never counts. If the word
// names an interface, neither does a copy on a dummy interface or a tunnel, as real servers
// behind a load balancer have it, nor the same link-local address on another link.
func (w Word) Anywhere(have []Address) (found Address, ok bool) {
	for _, a := range have {
		switch {
		case a.IP != w.IP:
		case a.Interface == w.Interface:
			return a, true
		case ok, a.Interface == "lo":
		case w.Interface == "" || !a.NoARP && !w.IP.IsLinkLocalUnicast():
			found, ok = a, true
		}
	}
	return found, ok
}

// Routed tells whether the word leaves something to the routing table.
func (w Word) Routed() bool { return w.Interface == "" || w.Bits == 0 }

// Place fills in interface and mask from the most specific directly connected network that
// holds the address. It is false when there is none.
func (w Word) Place(s Script, routes []Route) (Word, bool) {
	best := Route{Bits: -1}
	for _, r := range routes {
		switch {
		case w.Interface != "" && r.Interface != w.Interface, r.Interface == "lo" && w.Interface != "lo":
		case (r.Gateway || r.Bits == 0) && (!s.Gateways || w.Bits == 0):
		case r.Bits > best.Bits && r.Bits < w.IP.BitLen():
			best = r
		}
	}
	switch {
	case best.Bits >= 0:
		w.Interface = cmp.Or(w.Interface, best.Interface)
		w.Bits = cmp.Or(w.Bits, best.Bits)
	case w.Interface == "":
		return w, false
	case w.Bits == 0:
		w.Bits = w.IP.BitLen()
	}
	return w, w.Bits > 0
}

// maxLabels is how many labels of an interface are tried.
const maxLabels = 512

// NextLabel gives an IPv4 address without a label the next free one of its interface. What
// would be too long is left out.
func (w Word) NextLabel(have []Address) Word {
	if w.Label != "" || !w.IP.Is4() {
		return w
	}
	taken := map[string]bool{}
	for _, a := range have {
		if a.Interface == w.Interface {
			taken[a.Label] = true
		}
	}
	n := 0
	for n < maxLabels && taken[w.Interface+":"+strconv.Itoa(n)] {
		n++
	}
	if w.Label = w.Interface + ":" + strconv.Itoa(n); len(w.Label) > maxLabel {
		w.Label = ""
	}
	return w
}

// Lines are what a start has to say about a new address. bin and tmp are HA_BIN and HA_RSCTMP.
func (w Word) Lines(bin, tmp string) []string {
	cidr := w.CIDR()
	if w.IP.Is6() {
		return []string{
			"INFO: Adding inet6 address " + cidr + " to device " + w.Interface + w.labelled(),
			"INFO: " + strings.Join([]string{bin + "/send_ua -i 200 -c 5", w.Text, strconv.Itoa(w.Bits), w.Interface}, " "),
		}
	}
	return []string{
		"INFO: Adding inet address " + cidr + " to device " + w.Interface + w.labelled(),
		"INFO: " + strings.Join([]string{bin + "/send_arp -i 200 -r 5 -p", tmp + "/send_arp-" + w.Text, w.Interface, w.Text, "auto not_used not_used"}, " "),
	}
}

func (w Word) labelled() string {
	if w.Label == "" {
		return ""
	}
	return " (" + w.Label + ")"
}

// CIDR is the address with its mask.
func (w Word) CIDR() string { return w.Text + "/" + strconv.Itoa(w.Bits) }

// Contested is said when another machine answers for the address as well.
func (w Word) Contested(hardware string) string {
	return "WARN: " + w.Text + " is also in use on another machine, MAC address " + hardware + " on " + w.Interface + ": clients may reach either. Remove the address from that machine (ip addr del " +
		w.CIDR() + " dev INTERFACE), or power that machine off"
}

// Removed is said when a stop has taken the address away.
func (a Address) Removed() string {
	return "INFO: IP status = ok, IP " + a.IP.String() + "/" + strconv.Itoa(a.Bits) + " removed from " + a.Interface
}
