package tools

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/internal/getopt"
)

var whoHasOptions = getopt.Table{{Letter: 'w', Value: "MS", Help: "milliseconds to wait for an answer (default 1000)"}, {Letter: 'h', Name: "help"}}

var whoHasUsage = `usage: hb_whohas [-w MS] ADDRESS[/BITS] [INTERFACE]

Checks whether another host on the network answers for an IP address, and prints
the address, the host's MAC address and the interface. No ARP cache is changed.
Exit code: 0 a host answers; 1 no host answers; 2 the check could not be made.

` + whoHasOptions.Help(10)

// Exit codes of hb_whohas.
const (
	whoHasFound  = 0
	whoHasNobody = 1
	whoHasFailed = 2
)

// HbWhohas is hb_whohas [-w MS] ADDRESS[/BITS] [INTERFACE]. Address scripts call it
// in the background when they have taken an address over.
func HbWhohas(args []string, stdout, stderr io.Writer) int {
	during := netaddr.ProbeTime
	p := whoHasOptions.Parse("hb_whohas", args)
	p.Stderr = stderr
	for o, ok := p.Next(); ok; o, ok = p.Next() {
		ms, err := strconv.Atoi(o.Arg)
		if o.Err != nil || o.Short == 'h' || err != nil || ms < 1 || ms > 60000 {
			io.WriteString(stderr, whoHasUsage)
			return whoHasFailed
		}
		during = time.Duration(ms) * time.Millisecond
	}
	words := p.Operands()
	if len(words) < 1 || len(words) > 2 {
		io.WriteString(stderr, whoHasUsage)
		return whoHasFailed
	}
	text, _, _ := strings.Cut(words[0], "/")
	ip, err := netip.ParseAddr(text)
	ip = ip.Unmap().WithZone("")
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "hb_whohas: %q is not a valid IP address\n", words[0])
		return whoHasFailed
	}
	nic := ""
	if len(words) > 1 {
		nic, _, _ = strings.Cut(words[1], ":")
	} else if at, err := netaddr.Find(netaddr.Query{IP: ip}); err == nil {
		nic = at.Interface
	} else {
		fmt.Fprintf(stderr, "hb_whohas: %v; name the interface\n", err)
		return whoHasFailed
	}
	found, err := netaddr.WhoHas(context.Background(), nic, []netip.Addr{ip}, during)
	if hw := found[ip]; hw != nil {
		fmt.Fprintf(stdout, "%s %s %s\n", ip, hw, nic)
		return whoHasFound
	}
	if err != nil {
		fmt.Fprintf(stderr, "hb_whohas: %v\n", err)
		return whoHasFailed
	}
	return whoHasNobody
}
