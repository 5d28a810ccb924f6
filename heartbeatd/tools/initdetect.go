package tools

import (
	"crypto/rand"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/setup"
	"example.org/classicha.git/internal/proc"
)

// This file finds the defaults of hb_init on this machine.

// detect completes the answers with new secrets and with what this machine knows.
func (i *initializing) detect(a *setup.Answers) {
	a.Keys = newKeys(1)
	secret := make([]byte, secretBytes)
	_, _ = rand.Read(secret)
	a.Secret = hex.EncodeToString(secret)
	a.NoMailer = i.usual() && !hasMailer() // With -d the files may be for other machines.
	if a.Disk != "" && !a.Encrypt && !a.NoEncrypt && i.usual() {
		supports, _ := i.session.Here.Drbdd(i.ctx)
		a.Encrypt = supports.TLS
	}
	if a.Links = linksOf(a.Nodes); len(a.Links) == 0 && !a.HasMedia() {
		a.Links = []string{"eth0"}
		i.say("Note: this machine has none of the nodes' addresses, so eth0 is a guess. Check the bcast line in ha.cf.")
	}
	// Without --apply, the same options must give the same files on every node and in every run.
	if gw := gatewayOf(a); i.apply && gw.IsValid() && !a.Gateway.IsValid() && !a.NoGateway && i.session.Here.AnswersPing(gw) {
		a.Gateway = gw
		i.say("Note: the default gateway %s is used as the ping node (see --gateway).", gw)
	}
	if i.apply {
		i.addManagementLinks(a)
	}
}

// warnOfGaps names the protection that the cluster will lack.
func (i *initializing) warnOfGaps(a *setup.Answers) {
	if targets := a.Undeliverable(); len(targets) > 0 {
		i.say("Warning: alerts CANNOT be mailed to %s, because this machine has neither sendmail nor mail. The line is commented out in haext.cf;\n"+
			"enable it after installing a mail transfer agent on all nodes.", strings.Join(targets, " and "))
	}
	if a.Disk != "" && a.Encrypt && !i.apply {
		i.say("Note: replication is encrypted, so the peer needs a drbdd that supports tls yes. DRBD 8.4 in the kernel does not (see --encrypt).")
	}
	if a.Disk != "" && len(a.Nodes) == 1 && !a.Nodes[0].Replication.IsValid() {
		i.say("Note: the mirror will replicate over the clients' network. For a separate link, give --replication now.")
	}
	for _, text := range a.Unknowns() {
		i.say("Warning: %s", text)
	}
	if a.Disk != "" && len(a.Nodes) > 1 && !a.Job().Fenced && a.Witness == "" {
		i.say("Warning: with neither a fence device nor a witness, both nodes write to their disks if all links between them fail (split brain).")
	}
}

func hasMailer() bool { return slices.ContainsFunc(config.MailPrograms, sysenv.Executable) }

// ownNetworks returns this machine's IPv4 addresses, starting with the one on the network of the default gateway.
func ownNetworks() (nets []netip.Prefix) {
	gw := defaultGateway()
	for _, link := range usableLinks() {
		for _, p := range link.Nets {
			switch {
			case !p.Addr().Is4():
			case p.Contains(gw) && (len(nets) == 0 || !nets[0].Contains(gw)):
				nets = slices.Insert(nets, 0, p)
			default:
				nets = append(nets, p)
			}
		}
	}
	return nets
}

func defaultGateway() netip.Addr {
	routes, _ := netlink.RouteList(nil, netlink.FAMILY_V4)
	for _, r := range routes {
		if gw, ok := netip.AddrFromSlice(r.Gw.To4()); ok && (r.Dst == nil || r.Dst.IP.IsUnspecified()) {
			return gw
		}
	}
	return netip.Addr{}
}

// gatewayOf returns the default gateway if it can be the ping node: it is on the network of this node's address.
func gatewayOf(a *setup.Answers) netip.Addr {
	gw, trial := defaultGateway(), *a
	for _, p := range ownNetworks() {
		isNode := slices.ContainsFunc(a.Nodes, func(n setup.Node) bool { return n.Addr == p.Addr() })
		if isNode && p.Contains(gw) && len(a.Nodes) == 2 && trial.SetGateway(gw.String()) == nil {
			return gw
		}
	}
	return netip.Addr{}
}

// blankDisks lists the block devices that have no signature, no partition and no mount, each with its size.
func (i *initializing) blankDisks() (disks []string) {
	out, _ := proc.Output(i.ctx, time.Minute, "lsblk", "-nrpo", "NAME,SIZE,TYPE,RO,FSTYPE,MOUNTPOINT")
	parents, _ := proc.Output(i.ctx, time.Minute, "lsblk", "-nrpo", "PKNAME")
	for line := range strings.Lines(out) {
		f := strings.Fields(line)
		if len(f) == 4 && f[1] != "0B" && f[2] != "rom" && f[2] != "loop" && f[3] == "0" && !slices.Contains(strings.Fields(parents), f[0]) {
			disks = append(disks, f[0]+" ("+f[1]+")")
		}
	}
	return disks
}
