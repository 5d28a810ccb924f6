package ipaddr

import (
	"net/netip"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/addrword"
)

// Script is one of the address scripts.
type Script struct {
	Labels   bool // the address gets the next free label of its interface (eth0:0)
	Gateways bool // with a mask given, a route through a gateway names the interface, too
}

// Scripts are those that are known here, by name.
var Scripts = map[string]Script{
	"IPaddr":   {Labels: true, Gateways: true},
	"IPaddr2":  {},
	"IPv6addr": {},
}

// Word is ADDRESS[/MASK[/INTERFACE[:LABEL][/BROADCAST]]], taken apart. What was not given is zero.
type Word struct {
	Text      string // the address as it was written
	IP        netip.Addr
	Bits      int
	Interface string
	Label     string
	Broadcast netip.Addr
}

// maxLabel is what Linux allows.
const maxLabel = 15

// Parse reads the arguments of a script that stand before the operation. It is false for what
// the script would refuse, and for what is written so strangely that it should judge.
func Parse(script string, args []string) (Word, bool) {
	if script == "IPv6addr" && len(args) == 2 {
		args = []string{args[0] + "::" + args[1]} // haresources splits there
	}
	if len(args) != 1 {
		return Word{}, false
	}
	p, err := addrword.Parse(args[0])
	if err != nil || p.Oddity != "" || p.Addr.Is4In6() || p.Addr.IsLoopback() || p.Addr.IsUnspecified() {
		return Word{}, false
	}
	w := Word{IP: p.Addr, Bits: max(p.Prefix.Bits(), 0), Interface: p.NIC, Broadcast: p.Broadcast}
	w.Text, _, _ = strings.Cut(args[0], "/")
	if nic, _, ok := strings.Cut(p.NIC, ":"); ok {
		w.Label, w.Interface = p.NIC, nic
	}
	return w, len(w.Label) <= maxLabel
}

// LooksLikeIPv4 is the shell pattern [0-9]*.[0-9]*.[0-9]*.[0-9]*: a digit at the
// start and three dots, each followed by a digit, with anything between.
func LooksLikeIPv4(s string) bool {
	digit := func(i int) bool { return i < len(s) && s[i] >= '0' && s[i] <= '9' }
	if !digit(0) {
		return false
	}
	dots := 0
	for i := 1; i < len(s) && dots < 3; i++ {
		if s[i] == '.' && digit(i+1) {
			dots++
		}
	}
	return dots == 3
}
