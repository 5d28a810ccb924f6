package audit

import (
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

var (
	networkFile   = regexp.MustCompile(`(?m)^NETWORK_FILE=(/.*)`)
	awaitedLink   = regexp.MustCompile(`(?m)^REQUIRED_FOR_ONLINE=yes`)
	staticAddress = regexp.MustCompile(`(?m)^\s*Address\s*=\s*([0-9a-fA-F.:]+)`)
	routedLink    = regexp.MustCompile(`(?m)^\s*Gateway\s*=`)
)

// checkCables finds a replication link for which systemd-networkd waits at boot. Whether it is a direct cable is unknown.
func (a *audit) checkCables() {
	if !a.loaded("systemd-networkd-wait-online.service").enabled() {
		return
	}
	links, _ := a.glob("/run/systemd/netif/links/*")
	for _, link := range links {
		state, _ := a.read(link)
		file := networkFile.FindStringSubmatch(state)
		if file == nil || !awaitedLink.MatchString(state) {
			continue
		}
		if settings, _ := a.read(file[1]); !routedLink.MatchString(settings) && a.replicatesOver(settings) {
			remedy := "set RequiredForOnline=no in the section [Link] of " + file[1]
			if strings.Contains(path.Base(file[1]), "netplan") {
				remedy = `give that link "optional: true" in /etc/netplan`
			}
			a.add(config.Info, config.Pos{File: file[1]}, remedy,
				"if the replication link of %s is a direct cable, it delays network-online.target by two minutes while the peer is off", a.Name)
		}
	}
}

func (a *audit) replicatesOver(settings string) bool {
	return slices.ContainsFunc(staticAddress.FindAllStringSubmatch(settings, -1), func(match []string) bool {
		ip, err := netip.ParseAddr(match[1])
		return err == nil && slices.ContainsFunc(a.mirrors, func(m mirror) bool { return m.Local == ip })
	})
}
