package setup

import (
	"slices"
	"strings"
)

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
	return a.ha().UDPPort
}
