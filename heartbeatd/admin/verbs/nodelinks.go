package verbs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
)

// This file finds out what another node calls the interfaces that the local files name. Servers of two models usually differ.

// linkNames has a node's name for each heartbeat link of the local node. It is empty for a link that the node lacks.
type linkNames map[string]string

func usesInterface(kind string) bool { return strings.Contains(kind, "cast") }

// linksOn takes the interface that is on the same network. Only a broadcast needs one, so the other links may be routed.
func (c *call) linksOn(ctx context.Context, node string, ha *config.HA) (names linkNames, theirs map[string][]netip.Prefix, err error) {
	ours, err := c.Here.Addresses(ctx)
	if err != nil {
		return nil, nil, err
	}
	if theirs, err = c.On(node).Addresses(ctx); err != nil {
		return nil, nil, err
	}
	names = linkNames{}
	for _, m := range ha.Media {
		if !usesInterface(m.Kind) || names[m.Link] != "" {
			continue
		}
		networks := storage.LinkAddresses(slices.DeleteFunc(slices.Clone(ours[m.Link]), func(p netip.Prefix) bool { return p.Addr().Is6() != strings.HasSuffix(m.Kind, "6") }))
		name := cmp.Or(linkWithTarget(ha, m.Link, theirs), linkInto(networks, theirs, m.Link))
		switch {
		case name != "" || m.Kind == "bcast":
		case len(theirs[m.Link]) > 0:
			name = m.Link
		case len(networks) > 0:
			name, err = c.On(node).LinkTo(ctx, networks[0].Addr().String())
		}
		if err != nil {
			return nil, nil, err
		}
		names[m.Link] = name
	}
	return names, theirs, nil
}

// onlyNetwork returns NODE=ADDRESS for each node if the heartbeats have a single link, and otherwise nothing.
func (c *call) onlyNetwork(ctx context.Context, ha *config.HA) (pairs []string, _ error) {
	links, _ := design.Links(ha)
	for _, node := range c.Nodes {
		names, addresses, err := c.linksOn(ctx, node, ha)
		if err != nil || len(links) != 1 {
			return nil, err
		}
		own := storage.LinkAddresses(addresses[names[links[0]]])
		listed := slices.IndexFunc(own, func(p netip.Prefix) bool {
			return slices.ContainsFunc(ha.Media, func(m config.MediaSpec) bool { return m.Addr == p.Addr() })
		})
		if listed < 0 && len(own) != 1 { // One of them may be a virtual IP.
			return nil, nil
		}
		pairs = append(pairs, node+"="+own[max(listed, 0)].Addr().String())
	}
	return pairs, nil
}

// linkWithTarget returns the interface that has the address of a ucast line of a link, or "".
func linkWithTarget(ha *config.HA, link string, addresses map[string][]netip.Prefix) string {
	for _, m := range ha.Media {
		for _, name := range slices.Sorted(maps.Keys(addresses)) {
			if m.Link == link && slices.ContainsFunc(addresses[name], func(p netip.Prefix) bool { return p.Addr() == m.Addr }) {
				return name
			}
		}
	}
	return ""
}

// linkInto returns an interface that has an address in one of the networks, or "".
func linkInto(networks []netip.Prefix, addresses map[string][]netip.Prefix, preferred string) string {
	for _, name := range append([]string{preferred}, slices.Sorted(maps.Keys(addresses))...) {
		if slices.ContainsFunc(addresses[name], func(p netip.Prefix) bool { return slices.ContainsFunc(networks, p.Overlaps) }) {
			return name
		}
	}
	return ""
}

// server describes a node with the local names of the heartbeat links.
func (c *call) server(ctx context.Context, node string, ha *config.HA) (server, error) {
	names, addresses, err := c.linksOn(ctx, node, ha)
	if err != nil {
		return server{}, err
	}
	facts, err := c.setupCluster(&storage.Job{Nodes: []storage.Node{{Name: node}}}).Examine(ctx)
	if err != nil {
		return server{}, err
	}
	s := server{name: facts.Facts[0].Hostname, addresses: map[string][]netip.Prefix{}}
	for ours, theirs := range names {
		s.addresses[ours] = addresses[theirs]
	}
	for _, theirs := range names {
		delete(addresses, theirs)
	}
	s.addresses[""] = slices.Concat(slices.Collect(maps.Values(addresses))...) // A mirror may replicate over any other link.
	return s, nil
}

// sharesLinkWith reports whether an address is on the network of one of the server's heartbeat links.
func (s server) sharesLinkWith(address netip.Addr) bool {
	for link, networks := range s.addresses {
		if link != "" && slices.ContainsFunc(storage.LinkAddresses(networks), func(p netip.Prefix) bool { return p.Contains(address) && p.Addr() != address }) {
			return true
		}
	}
	return false
}

// filesFor returns the local files as a blank node needs them, and why it cannot use them.
func (c *call) filesFor(ctx context.Context, node string, set files.Set) (files.Set, []storage.Refusal, error) {
	conf, err := set.Config(c.Env())
	if err != nil {
		return nil, nil, err
	}
	names, addresses, err := c.linksOn(ctx, node, conf.HA)
	if err != nil {
		return nil, nil, err
	}
	var refusals []storage.Refusal
	for _, link := range slices.Sorted(maps.Keys(names)) {
		if names[link] == "" {
			refusals = append(refusals, storage.Refusal{Problem: fmt.Sprintf("%s: %s sends heartbeats on %s, but this node has no interface in the same network", node, c.Local, link),
				Remedy: "connect it to that network and configure its address permanently, or remove the link from ha.cf; hb init takes links as in --set=\"bcast eth0\""})
		}
	}
	for _, g := range conf.Resources.Groups {
		for _, r := range g.Resources {
			if link := r.Spec().VIP.Interface; link != "" && len(addresses[link]) == 0 {
				refusals = append(refusals, storage.Refusal{Problem: fmt.Sprintf("%s: haresources has %s, but this node has no %s", node, r.Raw, link),
					Remedy: "remove the interface from that resource, so that each node chooses its own"})
			}
		}
	}
	if len(refusals) > 0 {
		return set, refusals, nil
	}
	e := set.Edit(c.Env())
	e.Rewrite(config.HACfName, func(words []string) []string {
		words = slices.Clone(words)
		for i := 1; i < len(words) && usesInterface(words[0]) && (i == 1 || words[0] == "bcast"); i++ {
			if name := names[words[i]]; name != "" {
				words[i] = name
			}
		}
		return words
	})
	set, err = e.Done()
	return set, nil, err
}
