package sysenv

import (
	"net/netip"
	"os"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/internal/hlog"
)

// This file translates the media of ha.cf for package media, which does not know the configuration.

// MediaSpec translates one medium. log may be nil.
func MediaSpec(m config.MediaSpec, log func(hlog.Level, string)) media.Spec {
	host := func(name string, a netip.Addr) string {
		if a.IsValid() && !isHostName(name) {
			return a.String()
		}
		return name
	}
	s := media.Spec{Kind: m.Kind, Port: m.Port, TTL: m.TTL, Loop: m.Loop, Baud: m.Baud, PID: os.Getpid(), Log: log}
	switch m.Kind {
	case media.KindSerial:
		s.TTY = m.Link
	case media.KindPing, media.KindPing6:
		s.Hosts = []string{m.Link} // the name of the node, looked up again when the medium is opened
	case media.KindPingGroup:
		s.Name = m.Link
		for _, h := range m.Members {
			s.Hosts = append(s.Hosts, host(h.Host, h.Addr))
		}
	default:
		s.Interface, s.Address = m.Link, m.Host
		if m.Addr.IsValid() {
			s.Address = m.Addr.String()
		}
		if isHostName(m.Host) {
			s.HostName = m.Host
		}
	}
	return s
}

// isHostName is false for addresses, including short forms such as 10.1 that only the parser reads.
func isHostName(host string) bool {
	return strings.Trim(host, "0123456789.") != "" && !strings.Contains(host, ":")
}
