// Package vip recognizes the words of haresources that set up a virtual IP, or a route that depends on one.
package vip

import (
	"net/netip"
	"strings"
)

// VIP is a virtual IP as haresources names it.
type VIP struct {
	IP        netip.Addr
	Interface string // without a label; "" if the routing table decides
	// ByGateway is true if any route, even the default route, may decide the interface.
	ByGateway bool
}

// Parse recognizes IPaddr, IPaddr2 and IPv6addr, as scripts or as OCF agents, and a bare address.
func Parse(word string) (v VIP, ok bool) {
	script, args, hasArgs := strings.Cut(word, "::")
	if !hasArgs {
		script, args = "IPaddr", word
	}
	var address, nic string
	switch agent := agentOf(word); {
	case agent != "ipaddr" && agent != "ipaddr2" && agent != "ipv6addr" && hasArgs:
		return v, false
	case script == "OCF":
		address, nic = parameter(args, "ip")+parameter(args, "ipv6addr"), parameter(args, "nic")
	default:
		parts := strings.Split(args, "/")
		address, v.ByGateway = parts[0], len(parts) > 1 && strings.EqualFold(script, "IPaddr")
		if len(parts) > 2 {
			nic = parts[2]
		}
	}
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return VIP{}, false
	}
	if _, err := netip.ParseAddr(nic); err != nil { // else it is the broadcast address
		v.Interface, _, _ = strings.Cut(nic, ":")
	}
	v.IP = ip.Unmap()
	return v, true
}

// IsRoute reports whether a word is IPsrcaddr or Route, as a script or as an OCF agent.
func IsRoute(word string) bool {
	agent := agentOf(word)
	return agent == "ipsrcaddr" || agent == "route"
}

// agentOf returns the name of a word's script, or of the OCF agent behind it, in lower case.
func agentOf(word string) string {
	name, rest, _ := strings.Cut(word, "::")
	if name == "OCF" {
		name, _, _ = strings.Cut(rest, "::")
		name = name[strings.LastIndexByte(name, ':')+1:]
	}
	return strings.ToLower(name)
}

// parameter returns the value of NAME=VALUE among arguments that are separated by "::".
func parameter(args, name string) string {
	for arg := range strings.SplitSeq(args, "::") {
		if value, ok := strings.CutPrefix(arg, name+"="); ok {
			return value
		}
	}
	return ""
}
