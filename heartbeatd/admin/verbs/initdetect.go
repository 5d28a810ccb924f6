package verbs

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
)

// This file chooses the defaults of hb init from what this machine has.

const defaultGatewayNote = "Note: the default gateway %s is used as the ping node (see --gateway)."

// detect completes the answers with new secrets and with what this machine knows.
func (i *initializing) detect(ctx context.Context, a *setup.Answers) error {
	const digits = 40 // A secret that is longer than a digest of sha1 signs no better.
	a.Keys, a.Secret = []byte("auth 1\n1 sha1 "+newSecret()[:digits]+"\n"), newSecret()[:digits]
	a.NoMailer = i.usual() && !i.site.Mailer // With -d the files may be for other machines.
	if i.usual() {
		a.Peers, a.ConfDir = setup.AssumedPeers, i.Dir
	} else if !a.NoEncrypt {
		a.Encrypt = true
	}
	if a.Disk != "" && !a.Encrypt && !a.NoEncrypt {
		supports, err := i.Here.Drbdd(ctx)
		if err != nil {
			return err
		}
		a.Encrypt = supports.TLS
	}
	if virtual := i.Here.Env().Virtual; virtual != nil && len(a.Devices) > 0 && i.usual() {
		a.Virtual = virtual()
	}
	i.detectLinks(a)
	if err := i.detectPausable(ctx, a); err != nil {
		return err
	}
	reached := (i.apply || i.offers() && i.Here.IsRoot() && i.site.Systemd) && i.Local == a.Nodes[0].Name && i.reach(ctx, a.Job()) == nil // The preflight reports a failed login.
	if reached && a.Disk != "" {
		if err := i.nameDisks(ctx, a); err != nil {
			return err
		}
	}
	if reached {
		var err error
		if a.Peers, err = reachedPeers(ctx, i.Session); err != nil {
			return err
		}
	}
	if i.apply { // Otherwise the same options must give the same files on every node and in every run.
		if gateway := i.gatewayOf(a); gateway.IsValid() && !a.Gateway.IsValid() && !a.NoGateway && i.Here.AnswersPing(gateway) {
			a.Gateway = gateway
			i.Printf(defaultGatewayNote, gateway)
		}
		if err := i.addManagementLinks(ctx, a); err != nil {
			return err
		}
	}
	if !reached || a.HasMedia() {
		return nil
	}
	return i.chooseMedia(ctx, a)
}

// detectLinks uses unicast where a broadcast cannot reach the peer.
func (i *initializing) detectLinks(a *setup.Answers) {
	for _, link := range heartbeatLinks(i.site.Interfaces, a.Nodes) {
		addLink(a, link.Name, link.Addresses[0].Addr())
		if named := namedAddresses(a.Nodes, link.Addresses); routed(named, link.Addresses) {
			a.UseUnicast(link.Name, named)
		}
	}
	for _, link := range i.site.Tunnels {
		if named := namedAddresses(a.Nodes, link.Addresses); named != nil {
			addLink(a, link.Name, named[0])
			a.UseUnicast(link.Name, named)
		}
	}
	if len(a.Links) > 0 || a.HasMedia() {
		return
	}
	first, directive := a.Nodes[0].Addr, "bcast"
	if addLink(a, "eth0", first); first.Is6() {
		directive = "mcast6"
	}
	if named := namedAddresses(a.Nodes, []netip.Prefix{netip.PrefixFrom(first, first.BitLen())}); routed(named, nil) {
		a.UseUnicast("eth0", named)
		directive = "ucast"
	}
	i.Printf("Note: this machine has none of the nodes' addresses, so eth0 is a guess. Check the %s line in ha.cf.", directive)
}

func (i *initializing) detectPausable(ctx context.Context, a *setup.Answers) (err error) {
	if a.Witness == "" || !i.usual() { // With -d the files may be for other machines.
		return nil
	}
	if conf, found := initFiles(a.Files()).load(a.Nodes[0].Name); !found.Refused() {
		a.Pausable, err = i.pausableOn(ctx, conf, []string{i.Local})
	}
	return err
}

// addLink takes an interface and an address on its network.
func addLink(a *setup.Answers, name string, address netip.Addr) {
	a.Links = append(a.Links, name)
	if address.Is6() {
		a.Links6 = append(a.Links6, name)
	}
}

// heartbeatLinks returns the interfaces with this machine's addresses, and without a replication address also the others.
// Each has only its storage.LinkAddresses. It returns none if this machine is not one of the nodes.
func heartbeatLinks(all []host.Interface, nodes []setup.Node) (links []host.Interface) {
	named := func(p netip.Prefix) bool {
		return slices.ContainsFunc(nodes, func(n setup.Node) bool { return n.Addr == p.Addr() || n.Replication == p.Addr() })
	}
	var others []host.Interface
	for _, link := range all {
		usable := host.Interface{Name: link.Name, Addresses: storage.LinkAddresses(link.Addresses)}
		switch {
		case len(usable.Addresses) == 0:
		case slices.ContainsFunc(link.Addresses, named):
			links = append(links, usable)
		case usable.Addresses[0].Addr().Is4() || nodes[0].Addr.Is6(): // An interface may get an IPv6 address without being in use.
			others = append(others, usable)
		}
	}
	if len(links) != 1 && (len(links) == 0 || nodes[0].Replication.IsValid()) {
		return links
	}
	return append(links, others...)
}

func (i *initializing) addManagementLinks(ctx context.Context, a *setup.Answers) error {
	job := a.Job()
	if a.HasMedia() || i.Local != job.Nodes[0].Name || len(a.ManagementHosts()) == 0 {
		return nil
	}
	if err := i.reach(ctx, job); err != nil {
		i.saveReplies(ctx)
		return fmt.Errorf("%w\n%s", err, nothingWritten)
	}
	links, err := i.ManagementLinks(ctx, a.Names(), a.ManagementHosts(), a.Links, a.HeartbeatPort())
	for _, link := range links {
		addLink(a, link.Name, link.Addresses[0])
	}
	return err
}

// ownNetworks returns this machine's addresses: those on the network of a default gateway, and then the others.
func (i *initializing) ownNetworks() []netip.Prefix {
	var all []netip.Prefix
	for _, link := range i.site.Interfaces {
		all = append(all, slices.DeleteFunc(slices.Clone(link.Addresses), func(p netip.Prefix) bool { return p.Addr().Is6() && p.Addr().IsLinkLocalUnicast() })...)
	}
	rank := func(p netip.Prefix) int { // IPv4 comes first.
		if slices.ContainsFunc(i.site.Gateways, p.Contains) {
			return p.Addr().BitLen()
		}
		return p.Addr().BitLen() + 1
	}
	slices.SortStableFunc(all, func(a, b netip.Prefix) int { return rank(a) - rank(b) })
	return all
}

// gatewayOf returns the default gateway if it can be the ping node: it is on the network of this node's address.
func (i *initializing) gatewayOf(a *setup.Answers) netip.Addr {
	for _, p := range i.ownNetworks() {
		isNode := slices.ContainsFunc(a.Nodes, func(n setup.Node) bool { return n.Addr == p.Addr() })
		n, trial := slices.IndexFunc(i.site.Gateways, p.Contains), *a
		if isNode && n >= 0 && len(a.Nodes) == 2 && trial.SetGateway(i.site.Gateways[n].String()) == nil {
			return trial.Gateway
		}
	}
	return netip.Addr{}
}

// otherAddress returns this machine's address on a second network. It returns addr if there is none, or if addr is not ours.
func (i *initializing) otherAddress(addr netip.Addr) netip.Addr {
	own := i.ownNetworks()
	other := slices.IndexFunc(own, func(p netip.Prefix) bool { return p.Addr().Is4() == addr.Is4() && !p.Contains(addr) })
	if other < 0 || !slices.ContainsFunc(own, func(p netip.Prefix) bool { return p.Addr() == addr }) {
		return addr
	}
	return own[other].Addr()
}

// refuseNodeAsWitness resolves names only where the files are for this machine.
func (i *initializing) refuseNodeAsWitness(a *setup.Answers, list initFiles) error {
	var env config.Env
	if i.usual() {
		env = i.Here.Env()
	}
	var nodes []netip.Addr
	for _, n := range a.Nodes {
		nodes = append(nodes, n.Addr, n.Replication)
	}
	conf, _ := list.load(a.Nodes[0].Name)
	if why := conf.WitnessOnNode(env, nodes...); why != "" {
		return usageError("--witness: %s; name a third host", why)
	}
	return nil
}

// warnOfGaps names the protection that the cluster will lack.
func (i *initializing) warnOfGaps(a *setup.Answers) {
	if targets := a.Undeliverable(); len(targets) > 0 {
		i.Printf("Warning: alerts CANNOT be mailed to %s, because this machine has neither sendmail nor mail. The line is commented out in haext.cf;\n"+
			"enable it after installing a mail transfer agent on all nodes.", strings.Join(targets, " and "))
	}
	if a.Disk != "" && a.Encrypt && !i.apply {
		i.Printf("Note: replication is encrypted, so the peer needs drbdd. For DRBD 8.4 in the kernel, use --encrypt=no.")
	}
	if a.Disk != "" && len(a.Nodes) == 1 && !a.Nodes[0].Replication.IsValid() {
		i.Printf("Note: the mirror will replicate over the clients' network. For a separate link, give --replication now.")
	}
	if text := a.OneNetwork(); text != "" && (i.apply || i.offers()) {
		i.Printf("Note: %s", text)
	}
	for _, line := range a.Found(func(string) string { return "" }) {
		i.Printf("%s", redact.Text(line))
	}
	for _, text := range a.Unknowns() {
		i.Printf("Warning: %s", text)
	}
	if a.Disk != "" && len(a.Nodes) > 1 && !a.Job().Fenced && a.Witness == "" {
		conf, _ := initFiles(a.Files()).load(a.Nodes[0].Name)
		i.Printf("%s", setup.WithoutProof(conf.Gap()))
	}
}
