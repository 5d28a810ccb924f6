package check

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

// dependencies reports groups that need each other although each fails over on its own.
func (k *checker) dependencies() {
	if !k.c.GroupsMoveAlone() {
		return
	}
	setting := "failover per-group"
	if len(k.c.HA.Nodes) > 2 {
		setting = "three or more nodes"
	}
	failed := map[config.Pos]bool{}
	for _, f := range k.found {
		failed[f.Pos] = failed[f.Pos] || f.Level == config.Fail
	}
	for _, d := range k.c.Dependencies() {
		level := config.Fail
		if d.Guessed() { // A wrong guess must not prevent a reload.
			level = config.Warn
		}
		if !failed[d.Pos] {
			k.add(level, d.Pos, fmt.Sprintf("%s, but with %s this group and the group in line %d may run on different nodes",
				d.Reason, setting, k.c.Resources.Groups[d.Other].Pos.Line), "merge the two groups into one line")
		}
	}
}

// peerSections reports a DRBD resource that is defined for this node, but for no other node of ha.cf.
func (s *storage) peerSections() {
	const remedy = `the names after "on" must match the node names of ha.cf`
	primaries, file := s.primariesHere()
	peers := s.peers()
	for _, p := range primaries {
		hasSection := func(node string) bool {
			return slices.ContainsFunc(p.Hosts, func(host string) bool { return strings.EqualFold(host, node) })
		}
		// With nodeinfo or floating peers, the two files call even this node by different names.
		if len(peers) == 0 || p.Floating || p.Stacked || !hasSection(s.c.HA.Node) || slices.ContainsFunc(peers, hasSection) {
			continue
		}
		if !slices.ContainsFunc(s.found, func(f config.Finding) bool { return f.Pos == p.by.Pos && f.Remedy == remedy }) {
			s.warn(p.by.Pos, fmt.Sprintf("%s: in %s the resource %s is defined for %s, but not for %s: the group cannot fail over",
				p.by.Raw, file, p.Name, strings.Join(p.Hosts, " and "), strings.Join(peers, " or ")), remedy)
		}
	}
}
