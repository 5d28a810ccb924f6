package tools

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/internal/getopt"
)

var wakeOptions = getopt.Table{
	{Letter: 'i', Value: "INTERFACE", Help: "send only on this interface"},
	{Letter: 'n', Value: "COUNT", Help: "send COUNT packets, 0.1 s apart (default 3)"},
	{Letter: 'h', Name: "help"},
}

var wakeUsage = `usage: hb_wake [-i INTERFACE] [-n COUNT] HARDWARE...

Broadcasts a Wake-on-LAN packet for each hardware (MAC) address on all Ethernet
interfaces that are up. Wake-on-LAN must be enabled on the target's network
card: ethtool -s INTERFACE wol g.
Exit code: 0 sent; 1 not sent; 2 usage error.

` + wakeOptions.Help(17)

// HbWake is hb_wake [-i INTERFACE] [-n COUNT] HARDWARE...; the script WakeOnLan
// calls it.
func HbWake(args []string, stderr io.Writer) int {
	usage := func() int {
		io.WriteString(stderr, wakeUsage)
		return 2
	}
	nic, times := "", 3
	p := wakeOptions.Parse("hb_wake", args)
	p.Stderr = stderr
	for o, ok := p.Next(); ok; o, ok = p.Next() {
		switch {
		case o.Err == nil && o.Short == 'i':
			nic = o.Arg
		case o.Err == nil && o.Short == 'n':
			n, err := strconv.Atoi(o.Arg)
			if err != nil || n < 1 || n > 100 {
				return usage()
			}
			times = n
		default:
			return usage()
		}
	}
	var cards []net.HardwareAddr
	for _, w := range p.Operands() {
		hw, err := wakeAddress(w)
		if err != nil {
			fmt.Fprintf(stderr, "hb_wake: %v\n", err)
			return 2
		}
		cards = append(cards, hw)
	}
	if len(cards) == 0 {
		return usage()
	}
	nics := []string{nic}
	if nic == "" {
		var err error
		if nics, err = netaddr.Ethernets(); err != nil || len(nics) == 0 {
			fmt.Fprintf(stderr, "hb_wake: no Ethernet interface is up (%v)\n", err)
			return 1
		}
	}
	sent := false
	for n := range times {
		if n > 0 {
			time.Sleep(100 * time.Millisecond)
		}
		for _, nic := range nics {
			for _, hw := range cards {
				err := netaddr.Wake(nic, hw)
				if err != nil && n == 0 {
					fmt.Fprintf(stderr, "hb_wake: %v\n", err)
				}
				sent = sent || err == nil
			}
		}
	}
	if !sent {
		return 1
	}
	return 0
}

// wakeAddress reads a hardware address: six bytes with colons or dashes, or
// nothing, between them.
func wakeAddress(s string) (net.HardwareAddr, error) {
	hw, err := net.ParseMAC(s)
	if err != nil {
		hw, err = parseHW(s)
	}
	if err != nil || len(hw) != 6 {
		return nil, fmt.Errorf("%q is not a valid MAC address; use six bytes, as in 00:11:22:33:44:55", s)
	}
	return hw, nil
}
