package setup

import (
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/config"
)

// UseUnicast makes a link send to the addresses of the nodes, instead of to its whole network. It ignores an empty list.
func (a *Answers) UseUnicast(link string, addresses []netip.Addr) {
	if a.unicast == nil {
		a.unicast = map[string][]netip.Addr{}
	}
	a.unicast[link] = addresses
}

// media returns the lines for the heartbeat links.
func (a *Answers) media() (lines []string) {
	for _, link := range a.Links {
		if len(a.unicast[link]) == 0 || a.HasMedia() { // withLines replaces this line by the operator's.
			lines = append(lines, design.LinkLine(link, slices.Contains(a.Links6, link), a.HeartbeatPort()))
			continue
		}
		for _, address := range a.unicast[link] {
			lines = append(lines, design.UnicastLine(link, address))
		}
	}
	return lines
}

// OneNetwork returns what a cluster with a single heartbeat link does not survive, or "".
func (a *Answers) OneNetwork() string {
	switch {
	case len(a.Nodes) != 2 || a.linkCount() != 1:
		return ""
	case a.arbitrated() || a.sets("stonith_host", ""):
		return "the nodes have only one network. The cluster survives the loss of a node, but not a failure of that whole network."
	}
	return `the nodes have only one network. If a node loses it, both run the services, until you add a tie-breaker with "hb witness". ` +
		"Even then, the cluster does not survive a failure of that whole network."
}

// ManagementHosts returns the names or addresses of the fence devices and the witness.
func (a *Answers) ManagementHosts() []string { return design.ManagementHosts(a.ha(), a.ext()) }

// HeartbeatPort returns the UDP port of the heartbeats.
func (a *Answers) HeartbeatPort() int { return a.ownHA().UDPPort }

// ownHA parses only the lines of --set.
func (a *Answers) ownHA() *config.HA {
	ha, _ := config.ParseHA(config.HACfName, []byte(a.withLines("", false)), config.Env{})
	return ha
}
