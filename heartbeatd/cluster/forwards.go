package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/notify"
	"example.org/classicha.git/heartbeatd/message"
)

// These methods only forward to a package under internal/. "go fix -inline" replaces their calls.

const typeTold = notify.TypeTold

func (n *Node) deadNodes() []string { return n.alerts.DeadNodes() }

func (n *Node) tellWaiting() { n.alerts.Flush(n.alertSnapshot()) }

func (n *Node) forgetEarlierReturn(p *peer) { n.alerts.Restarted(n.now, p.index, p.Generation()) }

func (n *Node) noticeReturn(p *peer, m *message.Message) {
	n.alerts.Returned(n.alertSnapshot(), p.index, seqOf(m))
}

func (n *Node) toldElsewhere(p *peer, m *message.Message) {
	n.alerts.Told(n.alertSnapshot(), p.index, seqOf(m), m)
}
