// Package notify decides which alerts this node sends. It finds changes by comparing a Snapshot of the cluster with what
// the operator has been told, and it cannot reach the cluster's state.
//
// A change that only one node can notice, such as a failed service, is sent at once. For a change that several nodes
// notice, the nodes take turns: the node that has taken a group comes first, and then all nodes in the order of ha.cf.
// The sender informs the others with an hbd_told message. The next node sends the alert if that message does not
// arrive, because the first one may have died or may not have noticed the change.
//
// So an alert is sent exactly once while no message is lost and no daemon restarts, and otherwise at least once. Do not
// add a rule that only avoids a duplicate after such a fault.
package notify

import (
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Alert notifies the operator of a change.
type Alert struct {
	Event    model.AlertEvent
	Node     string // the node that it is about
	Group    string // the group's key
	Resource string // a resource's word in haresources, or a link
	From, To string // the nodes between which a group has moved
	Reason   string // a sentence that can stand alone
}

// shared lists the events that several nodes notice. The value is the event whose condition is over with it.
var shared = map[model.AlertEvent]model.AlertEvent{
	model.AlertNodeDead: model.AlertNodeBack, model.AlertNodeBack: model.AlertNodeDead, model.AlertSplit: model.AlertNodeDead, model.AlertMoved: model.AlertMoved,
	model.AlertLinkFaulty: model.AlertLinkWell, model.AlertLinkWell: model.AlertLinkFaulty, model.AlertDrift: "",
	model.AlertWitnessLost: model.AlertWitnessBack, model.AlertWitnessBack: model.AlertWitnessLost,
}

// key names event e about the subject of a. It is the same on all nodes, and is sent in hbd_told.
func (n *Notifier) key(e model.AlertEvent, a Alert) string {
	pair := func() string { return min(n.Node(), a.Node) + " " + max(n.Node(), a.Node) }
	switch e {
	case model.AlertLinkFaulty, model.AlertLinkWell: // The interface may have another name on the peer.
		return string(e) + " " + pair() + " " + strconv.Itoa(slices.Index(n.links, a.Resource))
	case model.AlertDrift:
		return string(e) + " " + pair()
	case model.AlertSplit: // All nodes on one side notice all nodes on the other.
		return string(e)
	case model.AlertMoved:
		return string(e) + " " + a.Group + " " + a.To
	}
	return string(e) + " " + a.Node
}

// outdatedBy returns a test for the keys of the alerts that a makes outdated.
func (n *Notifier) outdatedBy(a Alert) func(key string) bool {
	key, over := n.key(a.Event, a), n.key(shared[a.Event], a)
	if a.Event == model.AlertMoved {
		return func(k string) bool { return k != key && strings.HasPrefix(k, string(model.AlertMoved)+" "+a.Group+" ") }
	}
	return func(k string) bool { return k == over && k != key }
}
