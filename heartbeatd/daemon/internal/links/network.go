package links

import (
	"bytes"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// At a boot, the daemon may start before the network is up: systemd's network-online.target gives up after two minutes,
// and DHCP or a slow switch may take longer. A node that declared its peers dead then would start their groups a second time.

const (
	// networkWait is how long the network is waited for. After that its absence counts as
	// silence: the only other node, on the other end of a cable, may be off for good.
	networkWait = 5 * time.Minute
	networkLook = 500 * time.Millisecond
	// bootTime is how long after the boot of the machine interfaces may still appear.
	bootTime = 10 * time.Minute
)

// Booting reports whether systemd has started the daemon soon after the boot. At any other start, a missing interface
// is an error in ha.cf.
func Booting() bool {
	if os.Getenv("NOTIFY_SOCKET") == "" {
		return false
	}
	text, err := os.ReadFile("/proc/uptime")
	word, _, _ := bytes.Cut(text, []byte(" "))
	up, parseErr := strconv.ParseFloat(string(word), 64)
	return err == nil && parseErr == nil && up < bootTime.Seconds()
}

// hasNetwork tells whether messages can travel over one of the open media: a serial line, or
// an interface with an address of the right kind.
func hasNetwork(media []config.MediaSpec, iface func(string) (config.Interface, bool)) bool {
	return slices.ContainsFunc(media, func(m config.MediaSpec) bool {
		if m.Kind == "serial" {
			return true
		}
		i, ok := iface(m.Link)
		switch {
		case !ok || strings.HasPrefix(m.Kind, "ping"):
			return false
		case strings.HasSuffix(m.Kind, "6"):
			return slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Addr().Is6() })
		}
		return i.IPv4
	})
}

// AwaitNetwork posts cluster.NoNetwork for as long as no link has a network.
func (s *Set) AwaitNetwork(confDir string) {
	iface := sysenv.Env(confDir).Interface
	there := func() bool {
		var open []config.MediaSpec
		for _, m := range s.media {
			if m.Stats().Open {
				open = append(open, config.MediaSpec{Kind: m.Kind(), Link: m.Link()})
			}
		}
		return hasNetwork(open, iface)
	}
	if there() {
		return
	}
	s.Log.Warnf("no heartbeat link has a network yet: waiting for up to %s; initdead starts after that", networkWait)
	tick := time.NewTicker(networkLook)
	defer tick.Stop()
	for begin := time.Now(); time.Since(begin) < networkWait; {
		s.Loop.Post(cluster.NoNetwork{})
		select {
		case <-s.Loop.Done():
			return
		case <-tick.C:
		}
		if there() {
			s.Log.Infof("the network came up after %s", time.Since(begin).Round(time.Second))
			return
		}
	}
	s.Log.Warnf("still no network after %s: continuing without it", networkWait)
}
