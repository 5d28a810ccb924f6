package cluster

import "time"

// hearsay is a death that another node has told people of, and that this one has not seen. If the node lives after all,
// who told it takes that back, or else this one.
type hearsay struct {
	by  *peer
	gen uint64
	at  time.Time
}

// orphaned tells that the run which told it is over.
func (h *hearsay) orphaned() bool {
	return h.by != nil && (h.by.Generation() != h.gen || h.by.shutDown() || h.by.declaredDead())
}

// hearOfNode takes the word of what p has told people.
func (n *Node) hearOfNode(p *peer, event AlertEvent, node string) {
	heard := n.alerts.changes.hearsay
	switch about := n.byName[node]; {
	case event == AlertSplit:
		clear(heard)
	case about == nil || about.ping:
	case event == AlertNodeDead:
		heard[about.index] = hearsay{p, p.Generation(), n.now}
	case event == AlertNodeBack:
		heard[about.index] = hearsay{}
	}
}
