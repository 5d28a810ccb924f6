package bringup

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
)

const observeAddresses = `ip -o addr show up | awk '{ print $2, $4 }' | facts address
`

// probePort succeeds if a host reports that its UDP port is closed. Most firewalls send another answer, or none.
const probePort = `bash -c 'exec 3<>/dev/udp/%s/%d && echo >&3 && read -r -t 2 <&3' 2>&1 | grep -q 'Connection refused'`

// CheckLink returns why the nodes cannot exchange heartbeats on an interface, or nil if they can.
// Reach must have succeeded, and heartbeat must not be running.
func (c *Cluster) CheckLink(ctx context.Context, link string, port int) error {
	var addresses []netip.Prefix
	for n, node := range c.Job.Nodes {
		out, err := c.run(ctx, n, observeFunctions+observeAddresses)
		if err != nil {
			return err
		}
		own := parseFacts(out, 0).Addresses[link]
		i := slices.IndexFunc(own, func(p netip.Prefix) bool { return p.Addr().Is4() })
		if i < 0 || n > 0 && (own[i].Masked() != addresses[0].Masked() || own[i] == addresses[0]) {
			return fmt.Errorf("%s has no %s in the same IPv4 network", node.Name, link)
		}
		addresses = append(addresses, own[i])
	}
	for from, node := range c.Job.Nodes {
		to := addresses[(from+1)%len(addresses)].Addr()
		if _, err := c.run(ctx, from, fmt.Sprintf(probePort, to, port)); err != nil {
			return fmt.Errorf("%s gets no answer from UDP port %d of %s", node.Name, port, to)
		}
	}
	return nil
}
