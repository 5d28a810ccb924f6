package config

import (
	"net/netip"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/addrword"
)

// Resource is one word of a group.
type Resource struct {
	// Script is the name of the script to run, in the letter case in which it exists.
	Script string
	Args   []string
	// Raw is the word as a file of the original would have it: what stands in
	// logs and, for the first of a group, the group's key on the wire.
	Raw string
	Pos Pos

	spec *catalog.Spec // ParseHaresources sets it.
}

// Spec returns what the resource is, whichever way it is spelled.
func (r Resource) Spec() catalog.Spec {
	if r.spec != nil {
		return *r.spec
	}
	return catalog.Describe(r.Script, r.Args, nil)
}

// ParseResource parses one word of haresources as the daemon would, which also corrects its letter case.
func ParseResource(word string, env Env) Resource {
	h, _ := ParseHaresources(HaresourcesName, []byte("node "+word+"\n"), []string{"node"}, env)
	if len(h.Groups) == 0 || len(h.Groups[0].Resources) == 0 {
		return Resource{Raw: word}
	}
	return h.Groups[0].Resources[0]
}

func takesAddress(script string) bool {
	return catalog.Describe(script, nil, nil).Has(catalog.TakesAddress)
}

// splitResource takes a word apart. The original cuts at every "::", so that an
// IPv6 address falls into pieces; sixes are the addresses that we kept whole.
//
// An address is recognised where an argument begins, as the longest run up to a
// "::" or the end of the word that netip can read, if one of these speaks for it:
//   - the script takes an address and this is its first argument;
//   - it has a single colon between groups (2001:db8::1), which two arguments
//     hardly ever have;
//   - it carries a prefix length (fd00::5/64).
//
// So "LabRsc::a::b" remains two arguments although a::b is an address, and
// forms with an IPv4 tail (a::10.0.0.1) never count. In brackets nothing is cut
// ("[2001:db8::1]:/export").
func splitResource(word string) (script string, args, sixes []string) {
	script, rest, more := strings.Cut(word, "::")
	for first := true; more; first = false {
		n := addressLen(rest, first && takesAddress(script))
		if n > 0 {
			sixes = append(sixes, rest[:n])
		} else if n = strings.Index(rest, "::"); n < 0 {
			n = len(rest)
		} else if open := strings.IndexByte(rest, '['); open >= 0 && open < n {
			if end := strings.IndexByte(rest[open:], ']'); end >= 0 {
				if next := strings.Index(rest[open+end:], "::"); next >= 0 {
					n = open + end + next
				} else {
					n = len(rest)
				}
			}
		}
		if n > 0 {
			args = append(args, rest[:n])
		}
		if more = n < len(rest); more {
			rest = rest[n+2:]
		}
	}
	return script, args, sixes
}

// addressLen is the length of the IPv6 address with "::" in it at the beginning
// of s, with what follows a slash; 0 if there is none. sure says that an address
// is expected here.
func addressLen(s string, sure bool) int {
	for end := len(s); end > 0; end = strings.LastIndex(s[:end], "::") {
		cand := s[:end]
		addr, tail, hasTail := strings.Cut(cand, "/")
		if !strings.Contains(addr, "::") || strings.Contains(addr, ".") || strings.Contains(tail, "::") {
			continue
		}
		if a, err := netip.ParseAddr(addr); err != nil || !a.Is6() {
			continue
		}
		digits := scanDigits(tail)
		bits, _ := atoi(tail)
		prefix := hasTail && digits > 0 && bits <= 128 && (digits == len(tail) || tail[digits] == '/')
		single := strings.Contains(strings.ReplaceAll(addr, "::", "#"), ":")
		if sure || single || prefix {
			return end
		}
	}
	return 0
}

// IPAddress is the argument of IPaddr and its relatives.
type IPAddress struct {
	Prefix    netip.Prefix // bits -1 (invalid) where none are given
	Addr      netip.Addr
	NIC       string // interface with label (eth0:0), may be empty
	Broadcast netip.Addr
}

// ParseIPAddress reads ADDRESS[/BITS[/NIC[:LABEL]][/BROADCAST]] (heartbeat-config 5).
func ParseIPAddress(arg string) (IPAddress, error) {
	w, err := addrword.Parse(arg)
	return IPAddress{Prefix: w.Prefix, Addr: w.Addr, NIC: w.NIC, Broadcast: w.Broadcast}, err
}

// Address is the address that a resource serves, if its script is one of those
// that serve one.
func (r Resource) Address() (IPAddress, bool, error) {
	s := r.Spec()
	if s.IsOCF() {
		return IPAddress{Addr: s.VIP.IP, NIC: s.VIP.Interface}, s.VIP.IP.IsValid(), nil
	}
	if s.Kind != catalog.VirtualIP || len(r.Args) == 0 {
		return IPAddress{}, false, nil
	}
	ip, err := ParseIPAddress(r.Args[0])
	return ip, true, err
}
