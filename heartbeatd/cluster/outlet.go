package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/notify"
	"example.org/classicha.git/heartbeatd/message"
)

// outlet is everything that the packages under internal/ can make the node do. Each of them declares the few methods
// that it needs.
type outlet struct{ n *Node }

func (o outlet) Send(m *message.Message) { o.n.send(m) }

func (o outlet) Alert(a notify.Alert) {
	if o.n.mutated(leaveToFirst) && o.n.self.index > 0 && a.To != o.n.cfg.Node {
		return
	}
	o.n.do(Alert{Event: a.Event, Node: a.Node, Group: a.Group, Resource: a.Resource, From: a.From, To: a.To, Reason: a.Reason})
}
