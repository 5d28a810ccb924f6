package setup

import (
	"slices"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/design"
)

// medium returns the line for a heartbeat link.
func (a *Answers) medium(link string) string {
	return design.LinkLine(link, slices.Contains(a.Links6, link), a.HeartbeatPort())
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
