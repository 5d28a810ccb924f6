package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
)

// currentReports returns the problems that p has reported and that may still exist. A node that has stopped cannot
// withdraw its last report, and it counts as alive until deadtime has passed. A mirror that is connected has no split
// brain, whatever was true when p sent its report.
func (n *Node) currentReports(p *peer) []Trouble {
	if p.shutDown() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.picture.ails), func(t Trouble) bool {
		return t.Kind == KindMirrorSplitBrain &&
			slices.ContainsFunc(n.mirrors, func(m mirror.MirrorView) bool { return m.Name == t.Subject && m.Connected() })
	})
}
