package run

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/storage"
)

// Link is an interface on which all nodes can exchange heartbeats.
type Link struct {
	Name      string
	Addresses []netip.Addr // There is one for each node.
}

// ManagementLinks returns the interfaces that lead to the fence devices or the witness, apart from those in use.
// With heartbeats there, a failed data switch is not taken for a dead peer. It leaves out a link that does not work.
func (s *Session) ManagementLinks(ctx context.Context, nodes, targets, inUse []string, port int) (links []Link, err error) {
	seen := append([]string{""}, inUse...)
	for _, target := range targets {
		name, err := s.On(nodes[0]).LinkTo(ctx, target)
		if err != nil {
			return nil, err
		}
		if slices.Contains(seen, name) {
			continue
		}
		seen = append(seen, name)
		link, obstacle, err := s.checkLink(ctx, nodes, name, port)
		switch {
		case err != nil:
			return nil, err
		case obstacle != "":
			s.Printf("Note: heartbeats do not use the management network on %s, because %s.", name, obstacle)
		default:
			s.Printf("Note: heartbeats also use the management network on %s.", name)
			links = append(links, link)
		}
	}
	return links, nil
}

func (s *Session) checkLink(ctx context.Context, nodes []string, name string, port int) (link Link, obstacle string, err error) {
	link.Name = name
	var network netip.Prefix
	for i, node := range nodes {
		all, err := s.On(node).Addresses(ctx)
		if err != nil {
			return link, "", err
		}
		own := storage.LinkAddresses(all[name])
		if i == 0 && len(own) > 0 {
			network = own[0]
		}
		if len(own) == 0 || own[0].Masked() != network.Masked() || slices.Contains(link.Addresses, own[0].Addr()) {
			return link, fmt.Sprintf("%s has no %s in the same network", node, name), nil
		}
		link.Addresses = append(link.Addresses, own[0].Addr())
	}
	for i, node := range nodes {
		to := link.Addresses[(i+1)%len(nodes)]
		closed, err := s.On(node).PortIsClosed(ctx, netip.AddrPortFrom(to, uint16(port)))
		if err != nil || !closed {
			return link, fmt.Sprintf("%s gets no answer from UDP port %d of %s", node, port, to), err
		}
	}
	return link, "", nil
}
