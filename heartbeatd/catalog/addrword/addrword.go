// Package addrword parses the argument of IPaddr, IPaddr2 and IPv6addr. hb_check and the daemon both use it. It refuses
// what ip_parse in resource.d/hafuncs or ip(8) refuses, and tests/scripts compares the verdicts.
package addrword

import (
	"fmt"
	"math/bits"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// Word is ADDRESS[/MASK[/INTERFACE[:LABEL]][/BROADCAST]]. The fields are read by position.
type Word struct {
	Addr      netip.Addr
	Prefix    netip.Prefix // It is invalid if no mask is given.
	NIC       string       // This is the interface with its label.
	Broadcast netip.Addr
	// Oddity describes a probable mistake that does not prevent the start. Clusters run with such words.
	Oddity string
}

// broadcastLike is the pattern by which the scripts find a broadcast address in the place of the interface.
var broadcastLike = regexp.MustCompile(`^[0-9].*\..*\..*\.`)

// Parse is stricter than the scripts in one case: ip(8) reads 192.0.2.050 as octal, and would add another address.
func Parse(text string) (w Word, err error) {
	fields := append(strings.SplitN(text, "/", 5), "", "", "", "")
	address, mask, nic, broadcast, extra := fields[0], fields[1], fields[2], fields[3], fields[4]
	if w.Addr, err = netip.ParseAddr(address); err != nil || w.Addr.Zone() != "" {
		return w, fmt.Errorf("%q is not an IP address", address)
	}
	if broadcastLike.MatchString(nic) {
		nic, broadcast, extra = "", nic, broadcast+extra
	}
	w.NIC = nic
	if extra != "" {
		w.Oddity = fmt.Sprintf("%q is an unexpected extra field, and is ignored", extra)
	}
	if strings.HasPrefix(nic, ":") {
		w.Oddity = fmt.Sprintf("the label %q does not begin with an interface", nic)
	}
	if mask != "" {
		err = w.setMask(mask)
	}
	if err == nil && broadcast != "" {
		err = w.setBroadcast(broadcast)
	}
	return w, err
}

func (w *Word) setMask(text string) error {
	value, count := octets(text)
	length := int(value >> 24)
	switch {
	case strings.Trim(text, "0123456789.") != "":
		return fmt.Errorf("%q is not a valid prefix length, which must follow the address", text)
	case strings.Contains(text, "."):
		length = bits.LeadingZeros32(^value)
		if count != 4 || bits.OnesCount32(value) != length {
			return fmt.Errorf("%q is not a valid netmask; write a prefix length", text)
		}
	default:
		if decimal, _ := strconv.Atoi(text); count != 1 || decimal > w.Addr.BitLen() {
			return fmt.Errorf("%s is not a valid prefix length for %s", text, w.Addr)
		}
	}
	if text[0] == '0' || count == 4 && w.Addr.Is6() {
		w.Oddity = fmt.Sprintf("%q gives the prefix length %d", text, length)
	}
	w.Prefix = netip.PrefixFrom(w.Addr, length)
	return nil
}

func (w *Word) setBroadcast(text string) error {
	if address, err := netip.ParseAddr(text); err == nil && address.Is4() {
		w.Broadcast = address
		return nil
	}
	ignored := w.Addr.Is6() || w.Prefix.Bits() >= 31
	if _, count := octets(text); count == 0 && text != "+" && text != "-" && !ignored {
		return fmt.Errorf("%q is not a broadcast address", text)
	}
	w.Oddity = fmt.Sprintf("%q is not a complete IPv4 broadcast address", text)
	return nil
}

// octets reads up to four numbers with dots between them as ip(8) does, where a leading 0 means octal.
// count is 0 for any other text.
func octets(text string) (value uint32, count int) {
	for part := range strings.SplitSeq(text, ".") {
		n, err := strconv.ParseUint(strings.TrimPrefix(part, "+"), 0, 8)
		if err != nil || count == 4 || strings.ContainsAny(part, "_oO") {
			return 0, 0
		}
		value |= uint32(n) << (24 - 8*count)
		count++
	}
	return value, count
}
