package check

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/tsigkey"
)

const trafficStays = "traffic would not follow a failover"

// announcements checks what the announce lines need on this node. It contacts no server: the daemon reads each target when
// it starts, and reports the result in its status.
func (k *checker) announcements() {
	for _, a := range k.c.Announcements {
		switch a.Method {
		case config.AnnounceProgram:
			k.program(a.Program[0], a.Pos, "announce", trafficStays)
		case config.AnnounceDNS:
			k.tsigKey(a)
			k.nodesWithoutAddress(a)
		}
		k.routedVirtualIPs(a)
	}
}

func (k *checker) tsigKey(a config.Announcement) {
	fail := func(text, remedy string) {
		k.add(config.Fail, a.Pos, fmt.Sprintf("announce: the key file %s %s: %s", a.KeyFile, text, trafficStays), remedy)
	}
	const create = "copy it from the name server, where tsig-keygen creates it"
	switch f := k.env.FileAt(a.KeyFile, config.Regular); {
	case f.Kind != config.Regular:
		fail("does not exist", create)
	case k.env.Stat == nil || k.env.ReadFile == nil:
	case f.Mode&0o077 != 0:
		fail("is accessible to other users, so it is not used", "chmod 600 "+a.KeyFile)
	default:
		data, err := k.env.ReadFile(a.KeyFile)
		if err != nil {
			k.add(config.Info, a.Pos, fmt.Sprintf("announce: the key file is not checked: %v", err), "")
		} else if _, err := tsigkey.Parse(data); err != nil {
			fail(fmt.Sprintf("is not valid (%v)", err), create)
		}
	}
}

// nodesWithoutAddress finds this node left out by lines that all name their nodes.
func (k *checker) nodesWithoutAddress(a config.Announcement) {
	node := k.c.HA.Node
	if node != "" && !slices.ContainsFunc(a.Targets, func(t config.AnnounceTarget) bool { return t.Node == "" || t.Node == node }) {
		k.add(config.Fail, a.Pos, fmt.Sprintf("announce: no line for %s has an address of %s: %s", a.Name, node, trafficStays), "add a line with node="+node)
	}
}

// routedVirtualIPs finds announced virtual IPs that lie in no local subnet and name no interface. They cannot be started.
func (k *checker) routedVirtualIPs(a config.Announcement) {
	if k.env.InterfaceOf == nil {
		return
	}
	for _, r := range k.c.Resources.Groups[a.GroupIndex].Resources {
		v := r.Spec().VIP
		if v.IP == a.Address && v.Interface == "" && !v.ByGateway && k.env.InterfaceOf(v.IP) == "" {
			k.warn(r.Pos, fmt.Sprintf("%s: %s is in no subnet of this node, so the resource cannot choose an interface", r.Raw, v.IP),
				fmt.Sprintf("name the interface, as in IPaddr2::%s/%d/eth0", v.IP, v.IP.BitLen()))
		}
	}
}
