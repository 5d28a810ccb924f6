package ipaddr

import (
	"encoding/binary"
	"net/netip"
	"strconv"
	"strings"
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
	part := strings.Split(args[0], "/")
	if len(part) > 4 {
		return Word{}, false
	}
	part = append(part, "", "", "")
	w := Word{Text: part[0], Interface: part[2]}
	var err error
	if w.IP, err = netip.ParseAddr(w.Text); err != nil || w.IP.Zone() != "" || w.IP.Is4In6() || w.IP.IsLoopback() || w.IP.IsUnspecified() {
		return Word{}, false
	}
	if part[1] != "" {
		if w.Bits = bits(part[1]); w.Bits < 1 || w.Bits > w.IP.BitLen() {
			return Word{}, false
		}
	}
	broadcast := part[3]
	if startsLikeIPv4(w.Interface) {
		broadcast, w.Interface = w.Interface, ""
	}
	if nic, _, ok := strings.Cut(w.Interface, ":"); ok {
		w.Label, w.Interface = w.Interface, nic
	}
	if broadcast != "" {
		if w.Broadcast, err = netip.ParseAddr(broadcast); err != nil || !w.Broadcast.Is4() {
			return Word{}, false
		}
	}
	return w, len(w.Label) <= maxLabel && (w.Label == "" || w.Interface != "")
}

// bits reads a mask, 24 or 255.255.255.0. 0: it is none.
func bits(text string) int {
	if !strings.Contains(text, ".") {
		n, err := strconv.ParseUint(text, 10, 8)
		if err != nil || text[0] == '0' || text[0] == '+' {
			return 0
		}
		return int(n)
	}
	a, err := netip.ParseAddr(text)
	if err != nil || !a.Is4() {
		return 0
	}
	v := binary.BigEndian.Uint32(a.AsSlice())
	for n := 1; n <= 32; n++ {
		if v == ^uint32(0)<<(32-n) {
			return n
		}
	}
	return 0
}

// startsLikeIPv4 is the shell pattern [0-9]*.*.*.*
func startsLikeIPv4(s string) bool {
	return s != "" && s[0] >= '0' && s[0] <= '9' && strings.Count(s, ".") >= 3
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
