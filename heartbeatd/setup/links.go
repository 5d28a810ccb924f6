package setup

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/design"
)

// medium returns the line for a heartbeat link.
func (a *Answers) medium(link string) string {
	return design.LinkLine(link, slices.Contains(a.Links6, link), a.HeartbeatPort())
}

// ManagementHosts returns the names or addresses of the fence devices and the witness.
func (a *Answers) ManagementHosts() (hosts []string) {
	for _, d := range a.Devices {
		for _, p := range d.Params {
			if name, value, _ := strings.Cut(p, "="); slices.Contains([]string{"ip", "ipaddr"}, name) {
				hosts = append(hosts, value)
			}
		}
	}
	if ext := a.ext(); ext.Quorum.Witness != "" {
		hosts = append(hosts, ext.Quorum.WitnessHost())
	}
	return hosts
}

// HeartbeatPort returns the UDP port of the heartbeats.
func (a *Answers) HeartbeatPort() int {
	ha, _ := config.ParseHA(config.HACfName, []byte(a.withLines("", false)), config.Env{})
	return ha.UDPPort
}
