package check

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/addrword"
	"example.org/classicha.git/heartbeatd/config"
)

// maxLabel is the longest name of an interface, with its label.
const maxLabel = 15

const addressForm = "write ADDRESS/BITS/INTERFACE, as in 192.0.2.10/24/eth0"

// served is a service address with the word of haresources that names it.
type served struct {
	r     config.Resource
	group int
}

// addresses looks at the addresses of all groups.
func (k *checker) addresses() {
	seen := map[netip.Addr]served{}
	var asks []AddressAsk
	for g, group := range k.c.Resources.Groups {
		for _, r := range group.Resources {
			ip, is, err := r.Address()
			if err == nil {
				k.spelling(r)
			}
			if !is {
				continue
			}
			if err != nil {
				k.add(config.Fail, r.Pos, fmt.Sprintf("%s: %v", r.Raw, err), addressRemedy(r))
				continue
			}
			nic, _, _ := strings.Cut(ip.NIC, ":")
			k.address(r, ip, nic)
			if other, again := seen[ip.Addr]; again {
				level, text := config.Fail, fmt.Sprintf("virtual IP %s is also in the group in line %d: two nodes could hold it at the same time", ip.Addr, other.r.Pos.Line)
				if other.group == g {
					level, text = config.Warn, fmt.Sprintf("virtual IP %s occurs twice in this group", ip.Addr)
				}
				k.add(level, r.Pos, text, "remove one of them")
				continue
			}
			seen[ip.Addr] = served{r, g}
			asks = append(asks, AddressAsk{Addr: ip.Addr, NIC: nic})
		}
	}
	if k.env.Answering != nil && len(asks) > 0 {
		for _, a := range k.env.Answering(asks, k.peers()) {
			k.taken(seen[a.Addr].r, a)
		}
	}
}

// spelling reports the mistakes in the arguments of an address script that Resource.Address accepts.
func (k *checker) spelling(r config.Resource) {
	if s := r.Spec(); s.Kind != catalog.VirtualIP || s.IsOCF() {
		return
	}
	if len(r.Args) != 1 {
		k.add(config.Fail, r.Pos, fmt.Sprintf("%s: %s needs exactly one argument", r.Raw, r.Script), addressForm)
	} else if w, _ := addrword.Parse(r.Args[0]); w.Oddity != "" {
		k.warn(r.Pos, r.Raw+": "+w.Oddity, addressForm)
	}
}

// address looks at one of them: can it be given to an interface of this machine?
func (k *checker) address(r config.Resource, ip config.IPAddress, nic string) {
	if _, ok := k.env.NIC(nic); nic != "" && !ok {
		k.add(config.Fail, r.Pos, fmt.Sprintf("%s: there is no interface %q on this node", r.Raw, nic),
			k.env.NameInterface(nic, "correct the name, or omit it so that the interface is chosen by its network"))
	}
	if len(ip.NIC) > maxLabel {
		k.add(config.Fail, r.Pos, fmt.Sprintf("%s: the label %s has %d characters, and Linux allows %d: the start would fail", r.Raw, ip.NIC, len(ip.NIC), maxLabel),
			fmt.Sprintf("write %s without a label, or use a shorter label", strings.Replace(r.Raw, ip.NIC, nic, 1)))
	}
	if host := k.hostWith(ip.Addr); host != "" {
		k.add(config.Fail, r.Pos, fmt.Sprintf("%s: %s is the address of %s", r.Raw, ip.Addr, host), "use an unused address in your network")
	}
	if a := ip.Addr; a.IsUnspecified() || a.IsLoopback() || a.IsMulticast() || a == ip.Broadcast {
		k.add(config.Fail, r.Pos, fmt.Sprintf("%s: %s cannot be used as a virtual IP", r.Raw, a), "use an unused address in your network")
	}
}

// hostWith returns the host to which the configuration gives an address, or "".
func (k *checker) hostWith(addr netip.Addr) string {
	for _, m := range k.c.HA.Media {
		if m.Addr == addr {
			return "a host in a " + m.Kind + " line of ha.cf"
		}
	}
	if k.c.Ext.Quorum.Witness == addr.String() {
		return "the witness"
	}
	return ""
}

// taken tells of an address that another machine answers for.
func (k *checker) taken(r config.Resource, a AddressAnswer) {
	text := fmt.Sprintf("%s: %s is in use on %s by another host, %s", r.Raw, a.Addr, a.NIC, a.MAC)
	const free = "remove the address from that host, or choose another virtual IP"
	switch {
	case a.Node != "":
		k.add(config.Info, r.Pos, fmt.Sprintf("%s: %s is in use on %s by %s (%s), which currently runs the group", r.Raw, a.Addr, a.NIC, a.Node, a.MAC), "")
	case a.Foreign:
		k.add(config.Fail, r.Pos, text+", which is not a node of this cluster", free)
	default:
		k.warn(r.Pos, text, "unless that host is the peer, "+free)
	}
}

// peers are the other nodes.
func (k *checker) peers() []string {
	if k.c.HA == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(k.c.HA.Nodes), func(n string) bool { return n == k.c.HA.Node })
}

// addressRemedy says how to write the address of a resource that has none.
func addressRemedy(r config.Resource) string {
	fixed := strings.NewReplacer(",", ".", "\\", "/").Replace(strings.TrimLeft(r.Args[0], ":"))
	addr, rest, _ := strings.Cut(fixed, "/")
	parts := strings.Split(addr, ".")
	for i, part := range parts {
		parts[i] = strings.TrimLeft(part[:max(0, len(part)-1)], "0") + part[max(0, len(part)-1):] // 050 is 50
	}
	fixed = strings.TrimRight(strings.Join(parts, ".")+"/"+rest, "/")
	if _, err := config.ParseIPAddress(fixed); err == nil {
		return fmt.Sprintf("write %s::%s", r.Script, fixed)
	}
	if w, err := addrword.Parse(strings.Replace(fixed, "/", "//", 1)); err == nil && w.NIC != "" && unicode.IsLetter(rune(w.NIC[0])) {
		usual := "/24/"
		if w.Addr.Is6() {
			usual = "/64/"
		}
		return fmt.Sprintf("write %s::%s, with the prefix length of your network", r.Script, strings.Replace(fixed, "/", usual, 1))
	}
	return addressForm
}
