package config

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/internal/metrics"
)

// metricsPort is that of ha_cluster_exporter.
const metricsPort = 9664

func parseMetrics(e *Ext, word, rest token, at func(token) Pos) ([]string, Findings) {
	value := strings.ToLower(rest.text)
	if value == "" {
		rest = word
	}
	address, wrong, write := metrics.Address(value, metricsPort)
	if port, err := strconv.ParseUint(value, 10, 16); err == nil && port > 0 { // The daemon chooses the address.
		address, wrong = strconv.FormatUint(port, 10), ""
	}
	if wrong != "" {
		return nil, Findings{{Level: Fail, Refuse: true, Stage: StageExt, Pos: at(rest), Text: "metrics: " + wrong, Remedy: "write metrics " + write}}
	}
	e.Metrics = address
	return []string{address}, nil
}

// StatusPort returns the port of the metrics line, with its address unless the port is open at the node's own address
// anyway. It is the zero value if the line is missing or has a host name.
func (e *Ext) StatusPort() netip.AddrPort {
	if port, err := strconv.ParseUint(strings.TrimPrefix(e.Metrics, ":"), 10, 16); err == nil {
		return netip.AddrPortFrom(netip.Addr{}, uint16(port))
	}
	at, _ := netip.ParseAddrPort(e.Metrics)
	if at.Addr().IsUnspecified() {
		return netip.AddrPortFrom(netip.Addr{}, at.Port())
	}
	return at
}

// Shared are the lines that shall be the same on all nodes, in an order that does not depend on the file's.
func (e *Ext) Shared() (lines []string) {
	for _, s := range e.Statements {
		if d := find(ExtDirectives, s.Name); d != nil && !d.Own {
			args := s.Args
			if s.Name == "prefer" || s.Name == "stopped" || s.Name == "backup" { // The nodes may have different names for one group.
				args = append([]string{e.keyOf(args[0])}, args[1:]...)
			}
			lines = append(lines, s.Name+" "+strings.Join(args, " "))
		}
	}
	lines = append(lines, e.sharedAnnounces()...)
	slices.Sort(lines)
	return lines
}
