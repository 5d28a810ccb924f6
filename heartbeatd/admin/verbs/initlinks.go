package verbs

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/linktrial"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
)

// This file tries the heartbeat links of a new cluster or a second node, while the services still run.

// trialPort is for a trial beside a running daemon. Linux does not assign it to other sockets by default.
const trialPort = 61694

// silence says that the heartbeats of one node do not arrive at another.
type silence struct {
	from, to string
	link     string // This is the local node's name of the interface.
	port     int
}

// tryLinks returns nothing if a node cannot take part. The start of the cluster then tests the links.
func (c *call) tryLinks(ctx context.Context, nodes []string, ha *config.HA) (silent []silence, err error) {
	ports := map[string]int{}
	for _, m := range ha.Media {
		if usesInterface(m.Kind) {
			ports[m.Link] = m.Port
		}
	}
	if len(nodes) < 2 || len(ports) == 0 {
		return nil, nil
	}
	var trials []host.LinkTrial
	names, token := map[string]linkNames{}, "hb-link-trial "+rand.Text()
	for _, node := range nodes {
		if software, err := c.On(node).Software(ctx); err != nil || software.Program != host.Heartbeatd {
			return nil, err
		}
		if names[node], _, err = c.linksOn(ctx, node, ha); err != nil {
			return nil, err
		}
		plan := linktrial.Plan{Token: token, Node: node, Expected: len(ports) * (len(nodes) - 1)}
		for _, m := range ha.Media {
			if m.Link = names[node][m.Link]; m.Link != "" {
				plan.Media = append(plan.Media, m)
			}
		}
		trials = append(trials, host.LinkTrial{On: c.On(node), Plan: plan})
	}
	results, err := c.Here.TryLinks(ctx, trials)
	if err != nil || slices.ContainsFunc(results, func(r linktrial.Result) bool { return r.InUse }) {
		return nil, err
	}
	for n, to := range nodes {
		for _, from := range nodes {
			for _, link := range slices.Sorted(maps.Keys(ports)) {
				if from != to && !slices.Contains(results[n].Arrivals, linktrial.Arrival{From: from, Link: names[to][link]}) {
					silent = append(silent, silence{from, to, link, ports[link]})
				}
			}
		}
	}
	return silent, nil
}

// chooseMedia uses unicast where broadcasts do not arrive, and leaves out a link that is useless and that the operator has
// not named. The preflight refuses any other link that does not work.
func (i *initializing) chooseMedia(ctx context.Context, a *setup.Answers) error {
	failing := func() ([]string, error) {
		ha, _ := config.ParseHA(config.HACfName, []byte(initFiles(a.Files()).set()[config.HACfName]), config.Env{})
		silent, err := i.tryLinks(ctx, i.Nodes, ha)
		return slices.DeleteFunc(slices.Clone(a.Links), func(link string) bool {
			return !slices.ContainsFunc(silent, func(s silence) bool { return s.link == link })
		}), err
	}
	changed, err := failing()
	if err != nil || len(changed) == 0 {
		return err
	}
	addresses, err := i.addressesOf(ctx, i.Nodes)
	if err != nil {
		return err
	}
	for _, link := range changed {
		list := namedAddresses(a.Nodes, addresses[0][link])
		if list == nil {
			list = neighbours(addresses, link)
		}
		a.UseUnicast(link, list)
	}
	dead, err := failing()
	if err != nil || len(dead) == len(a.Links) {
		return err
	}
	for _, link := range changed {
		switch {
		case !slices.Contains(dead, link):
			i.Printf("Note: broadcasts do not arrive on %s, so the heartbeats use ucast there.", link)
		case namedAddresses(a.Nodes, addresses[0][link]) == nil:
			i.Printf("Note: heartbeats do not use %s, because they do not arrive there.", link)
			a.Links = slices.DeleteFunc(a.Links, func(l string) bool { return l == link })
		}
	}
	return nil
}

// chooseMedia gives a cluster that gets its second node unicast wherever broadcasts are not seen to arrive. The running
// daemon has the heartbeat port, so the trial uses another one. A firewall may block only that, but unicast then works too.
func (n *newcomer) chooseMedia(ctx context.Context, ha *config.HA) error {
	if len(ha.Nodes) > 1 {
		return nil
	}
	nodes, trial := []string{n.peer, n.name}, config.HA{}
	for _, m := range ha.Media {
		if m.Kind == "bcast" || m.Kind == "mcast6" {
			m.Port = trialPort
			trial.Media = append(trial.Media, m)
		}
	}
	silent, err := n.tryLinks(ctx, nodes, &trial)
	if err != nil || len(silent) == 0 {
		return err
	}
	addresses, err := n.addressesOf(ctx, nodes)
	if err != nil {
		return err
	}
	e := n.joined.Edit(n.Env())
	for _, m := range trial.Media {
		line, list := strings.Fields(design.LinkLine(m.Link, m.Kind == "mcast6", ha.UDPPort)), neighbours(addresses, m.Link)
		isLine := func(words []string) bool { return slices.Equal(words, line) } // Any other line is the operator's choice.
		if list == nil || !slices.ContainsFunc(silent, func(s silence) bool { return s.link == m.Link }) || !slices.ContainsFunc(e.Find(config.HACfName), isLine) {
			continue
		}
		n.Printf("Note: a test broadcast has not arrived on %s, so the heartbeats use ucast there.", m.Link)
		for _, address := range list {
			e.Add(config.HACfName, design.UnicastLine(m.Link, address))
		}
		e.Remove(config.HACfName, line...)
	}
	n.joined, err = e.Done()
	return err
}

// addressesOf returns the addresses of each node by interface.
func (c *call) addressesOf(ctx context.Context, nodes []string) (addresses []map[string][]netip.Prefix, _ error) {
	for _, node := range nodes {
		own, err := c.On(node).Addresses(ctx)
		if err != nil {
			return nil, err
		}
		addresses = append(addresses, own)
	}
	return addresses, nil
}

// namedAddresses returns the addresses of --node, or else those of --replication, if one of them is among own.
func namedAddresses(nodes []setup.Node, own []netip.Prefix) []netip.Addr {
	var plain, replication []netip.Addr
	for _, n := range nodes {
		plain, replication = append(plain, n.Addr), append(replication, n.Replication)
	}
	for _, list := range [][]netip.Addr{plain, replication} {
		if slices.ContainsFunc(own, func(p netip.Prefix) bool { return slices.Contains(list, p.Addr()) }) {
			return list
		}
	}
	return nil
}

// neighbours returns each node's address in the network of a link of the first node, or nil if one has none.
func neighbours(addresses []map[string][]netip.Prefix, link string) (list []netip.Addr) {
	networks := storage.LinkAddresses(addresses[0][link])
	for _, own := range addresses {
		there := own[linkInto(networks, own, link)]
		n := slices.IndexFunc(there, func(p netip.Prefix) bool { return slices.ContainsFunc(networks, p.Overlaps) })
		if n < 0 || slices.Contains(list, there[n].Addr()) {
			return nil
		}
		list = append(list, there[n].Addr())
	}
	return list
}

// routed reports whether a router lies between the addresses. own has the networks of this machine, if they are known.
func routed(addresses []netip.Addr, own []netip.Prefix) bool {
	if len(addresses) == 0 {
		return false
	}
	if own == nil { // The usual size of a network.
		own = []netip.Prefix{netip.PrefixFrom(addresses[0], max(24, addresses[0].BitLen()/2))}
	}
	return slices.ContainsFunc(addresses, func(a netip.Addr) bool {
		return a.Is4() == addresses[0].Is4() && !slices.ContainsFunc(own, func(p netip.Prefix) bool { return p.Contains(a.WithZone("")) })
	})
}

// linkRefusals leaves out a port that the facts have already shown to be blocked.
func (i *initializing) linkRefusals(ctx context.Context, s *storage.State, ha *config.HA) (list []storage.Refusal, _ error) {
	silent, err := i.tryLinks(ctx, i.Nodes, ha)
	for _, lost := range silent {
		port, firewall := storage.Port{Number: lost.port, Protocol: "udp"}, s.Facts[slices.Index(i.Nodes, lost.to)].Firewall
		if problem, _ := firewall.Obstacle(port); problem != "" {
			continue
		}
		remedy := fmt.Sprintf("allow UDP port %d from %s, in the firewalls of both nodes and in any of the network or the provider", lost.port, lost.from)
		if slices.ContainsFunc(ha.Media, func(m config.MediaSpec) bool { return m.Link == lost.link && !strings.HasPrefix(m.Kind, "ucast") }) {
			remedy += `. If the network drops broadcasts, use one line "ucast ` + lost.link + ` ADDRESS" for each node`
		}
		list = append(list, storage.Refusal{Remedy: remedy,
			Problem: fmt.Sprintf("%s: the heartbeats that %s sends on %s do not arrive%s", lost.to, lost.from, lost.link, firewall.Suspect(port))})
	}
	return list, err
}
