package cluster

import "example.org/classicha.git/heartbeatd/quorum"

// This file compares the node's state with what it has last sent, at the end of each Step. Code that changes the state
// therefore sends nothing. It sends a report or a status itself only as a question, an answer or a repetition.

// statusNews is the part of a status that cannot wait for the next heartbeat. tellPicture compares the remaining fields
// then, because they cost too much to derive in every Step.
type statusNews struct {
	maintenance bool
	quorum      quorum.Mind
	fencing     int // This many nodes are being fenced by this one.
}

func (n *Node) statusNews() statusNews {
	news := statusNews{maintenance: n.maint.On(), quorum: n.witness.State()}
	for _, p := range n.others {
		if p.ours && n.fence.fencerOf(p) == n.self {
			news.fencing++
		}
	}
	return news
}

func (n *Node) publish() {
	if n.stopping || n.withdrawn != "" {
		return
	}
	if n.statusNews() != n.picture.news || n.copies != nil && n.copies.HasNews() {
		n.sendStatus()
	}
	if k, ok := n.policy.(*many); ok && k.hasNews() {
		k.report("")
	}
	n.drainLoop()
}

// groupReport is all that a report of the many policy says about one group.
type groupReport struct {
	held, took, away, failed, claimed bool
	offered                           *peer
}

func (k *many) groupReport(i int) groupReport {
	g := &k.groups[i]
	return groupReport{held: g.held, took: g.held && g.took, away: g.away, failed: k.cannotStart(i), claimed: g.claim != 0, offered: g.offered}
}

// hasNews reports whether the last report is out of date. A shutdown reports for itself, because it must not release a
// group that has failed to stop.
func (k *many) hasNews() bool {
	if k.state == resInit || k.state == resShutdown || !k.reportAt.IsZero() {
		return false
	}
	for i := range k.groups {
		if k.groups[i].sent != k.groupReport(i) {
			return true
		}
	}
	return k.sentState != k.state || k.sentFences != k.fenceReport()
}
