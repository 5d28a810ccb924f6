package design

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
)

// LinkLine returns the line of ha.cf for a heartbeat link. IPv6 has no broadcast. Its equivalent is the group of all
// nodes, which switches forward to every port even if they filter multicast.
func LinkLine(link string, ipv6 bool, port int) string {
	if ipv6 {
		return fmt.Sprintf("mcast6 %s ff02::1 %d 1 1", link, port)
	}
	return "bcast " + link
}

// UnicastLine returns the line of ha.cf that sends heartbeats to one node. That node ignores it.
func UnicastLine(link string, to netip.Addr) string {
	if to.Is6() {
		return "ucast6 " + link + " " + to.WithZone("").String()
	}
	return "ucast " + link + " " + to.String()
}

// PingLine returns the line of ha.cf for a gateway. It has an effect only together with IPFailLine.
func PingLine(gateway netip.Addr) string {
	line := "ping " + gateway.String()
	if gateway.Is6() {
		line = "ping6 " + gateway.String()
	}
	return fmt.Sprintf("%-27s # fail over if only the standby can reach the gateway", line)
}

// IPFailLine makes the groups follow the node that reaches more ping nodes.
const IPFailLine = "respawn hacluster " + config.BinDir + "/ipfail"

// Links returns the interfaces and serial ports that carry heartbeats. standard is false if a line differs from those
// of LinkLine, which means that the operator has chosen the links.
func Links(ha *config.HA) (links []string, standard bool) {
	standard = true
	for _, m := range ha.Media {
		if strings.HasPrefix(m.Kind, "ping") {
			continue
		}
		standard = standard && (m.Kind == "bcast" || m.Kind == "mcast6" && m.Addr.WithZone("").String() == "ff02::1")
		if !slices.Contains(links, m.Link) {
			links = append(links, m.Link)
		}
	}
	return links, standard
}

// ManagementHosts returns the names or addresses of the fence devices of all nodes, and of the witness.
func ManagementHosts(ha *config.HA, ext *config.Ext) (hosts []string) {
	for _, s := range ha.Statements {
		if s.Name != "stonith_host" {
			continue
		}
		for _, word := range fence.Words(strings.Join(s.Args, " ")) {
			if name, value, _ := strings.Cut(word.Text, "="); name == "ip" || name == "ipaddr" {
				hosts = append(hosts, value)
			}
		}
	}
	if ext.Quorum.Witness != "" {
		hosts = append(hosts, ext.Quorum.WitnessHost())
	}
	return hosts
}

// FenceLine returns the line of ha.cf for a device that fences the node target, or any node if target is empty.
func FenceLine(nodes []string, target, agent string, params []string) string {
	words := []string{"stonith_host", "*", agent}
	switch {
	case target == "":
	case len(nodes) == 2 && target == nodes[0]: // The line names the node that uses the device.
		words[1] = nodes[1]
	case len(nodes) == 2:
		words[1] = nodes[0]
	case fence.Agent(agent):
		words = append(words, "pcmk_host_list="+target)
	default:
		words = append(words, "hostname="+target)
	}
	return strings.Join(append(words, params...), " ")
}
