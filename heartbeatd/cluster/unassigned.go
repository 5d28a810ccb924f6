package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
)

// This file covers the mirrors that no group names. They are in the status and can keep a group from moving, but they take no
// part in the arbitration.

// judgeUnassigned assumes that group g uses m if both can be active on one node. A group that names a mirror of its own
// probably does not, so it may still fail over.
func (n *Node) judgeUnassigned(p *peer, g int, m mirror.MirrorView) (grade, string) {
	if m.Primary == (p == n.self) {
		return fit, ""
	}
	result, why := n.judgeMirror(p, g, m)
	if slices.ContainsFunc(n.mirrors, func(own mirror.MirrorView) bool { return own.Group == n.cfg.Groups[g].Key }) {
		result = min(result, doubtful)
	}
	return result, why + " (no group names this mirror, so any group may use it)"
}

// unreportedUnassigned returns the Secondaries about which no peer reports, as when it runs Heartbeat 3.0.6.
func (n *Node) unreportedUnassigned() mirror.List {
	return slices.DeleteFunc(slices.Clone(n.unassigned), func(m mirror.MirrorView) bool {
		return m.Primary || slices.ContainsFunc(n.others, func(p *peer) bool {
			return p.alive() && slices.ContainsFunc(n.currentReports(p), func(t Trouble) bool { return t.Subject == m.Name })
		})
	})
}
