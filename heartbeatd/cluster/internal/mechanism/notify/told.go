package notify

import (
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file handles the alerts that other nodes have sent.

// TypeTold is the message by which a node announces an alert that it has sent.
const TypeTold = "hbd_told"

const (
	fieldEvent      = "hbd_event" // the key of the alert
	fieldGeneration = "hbd_gen"   // for NodeBack: the generation of the node that is back; only older releases read it
)

// moment is a position in the messages of one node.
type moment struct{ generation, seq uint64 }

// Told handles a TypeTold message with the sequence number seq.
func (n *Notifier) Told(s *Snapshot, from int, seq uint64, m *message.Message) {
	key := m.Get(fieldEvent)
	if n.isStale(s, from, key, seq) {
		return
	}
	n.dropWaiting(func(k string) bool { return k == key })
	maps.DeleteFunc(n.told, func(_ string, until time.Time) bool { return model.Due(s.Now, until) })
	name, about, _ := strings.Cut(key, " ")
	event := model.AlertEvent(name)
	if over := shared[event]; over != event { // The condition that has ended may return, and is news then.
		delete(n.told, string(over)+" "+about)
	}
	n.toldOfNode(s, from, event, about)
	if group, toSender := strings.CutSuffix(about, " "+n.Nodes[from]); toSender && event == model.AlertMoved {
		if disputed := n.toldOfMove(s, from, group, seq); disputed {
			return
		}
	}
	if len(n.told) < maxTold {
		n.told[key] = s.Now.Add(toldFor)
	}
}

// isStale reports whether a message that a partition has delayed may be about an earlier change with the same key: the
// previous partition, or a move after which this node has taken the group. A duplicate is better than a missing alert.
func (n *Notifier) isStale(s *Snapshot, from int, key string, seq uint64) bool {
	if p := &s.Nodes[from]; key == string(model.AlertSplit) {
		overtaken := n.nodes[from].returned.generation == p.Generation && seq < p.StatusSeq
		return p.DeclaredDead || seq < p.FormerSeq || overtaken
	}
	movedAgain := func(w waiting) bool { return w.key == key && w.Event == model.AlertMoved && w.From == n.Node() }
	return n.sentInPartition(s, from, seq) && slices.ContainsFunc(n.waiting, movedAgain)
}

// sentInPartition reports whether a node sent a message before the end of its last partition from this node.
func (n *Notifier) sentInPartition(s *Snapshot, from int, seq uint64) bool {
	p, end := &s.Nodes[from], n.nodes[from].returned
	return p.DeclaredDead || (end.generation == p.Generation && seq < end.seq)
}

// toldOfNode remembers a death that another node has reported. If the node is alive after all and the sender is gone,
// this node has to correct the alert.
func (n *Notifier) toldOfNode(s *Snapshot, from int, event model.AlertEvent, name string) {
	switch node := slices.Index(n.Nodes, name); {
	case event == model.AlertSplit:
		for i := range n.nodes {
			n.nodes[i].reportedDead = nil
		}
	case node < 0:
	case event == model.AlertNodeDead:
		n.nodes[node].reportedDead = &deathReport{from, s.Nodes[from].Generation, s.Now}
	case event == model.AlertNodeBack:
		n.nodes[node].reportedDead = nil
	}
}

// toldOfMove notes that the operator believes a group to run on the sender. If it runs elsewhere too, or by now, this node
// has to correct that, because the sender may die first. The result says whether our own alert may have been the later one.
func (n *Notifier) toldOfMove(s *Snapshot, from int, key string, seq uint64) (disputed bool) {
	n.nodes[from].movedSeq = max(n.nodes[from].movedSeq, seq)
	g := n.GroupIndex(key)
	if g < 0 {
		return false
	}
	b, runsHere := &n.groups[g], s.Groups[g].States[n.Self] == Running
	disputed = (runsHere || b.on == n.Self) && n.sentInPartition(s, from, seq)
	if n.stillRuns(s, from, g) || runsHere {
		b.on, b.disputed = from, disputed
		outdated := n.outdatedBy(Alert{Event: model.AlertMoved, Group: key, To: n.Nodes[from]})
		n.forgetTold(outdated)
		n.dropWaiting(outdated)
	}
	return disputed
}

// Restarted is called when a node begins a new incarnation. An alert that it is back counts as one about the previous
// incarnation. If its message has overtaken the new incarnation's status, the operator gets the alert twice.
func (n *Notifier) Restarted(node int) {
	n.nodes[node].movedSeq = 0
	delete(n.told, n.key(model.AlertNodeBack, Alert{Node: n.Nodes[node]}))
}

// Knowledge says what this node knows of the alerts of other nodes. The simulation uses it to judge which node has to
// correct an alert.
type Knowledge struct{ n *Notifier }

// Knowledge returns a read-only view of the Notifier.
func (n *Notifier) Knowledge() Knowledge { return Knowledge{n} }

// SawToldDeath reports whether this node has seen the death of a node, for which another node has sent the alert.
func (k Knowledge) SawToldDeath(node int) bool {
	return k.n.nodes[node].dead && !k.n.told[k.n.key(model.AlertNodeDead, Alert{Node: k.n.Nodes[node]})].IsZero()
}

// OnlyToldDeath reports whether another node has sent the alert for a death that this node has not seen.
func (k Knowledge) OnlyToldDeath(node int) bool { return k.n.nodes[node].reportedDead != nil }

// WaitsWithDeath reports whether the alert for the death of a node waits for this node's turn.
func (k Knowledge) WaitsWithDeath(node int) bool {
	return slices.ContainsFunc(k.n.waiting, func(w waiting) bool { return w.Event == model.AlertNodeDead && w.Node == k.n.Nodes[node] })
}

// ToldMove reports whether another node has sent the alert that a group has moved to a node.
func (k Knowledge) ToldMove(group, to string) bool {
	return len(k.n.told) > 0 && !k.n.told[k.n.key(model.AlertMoved, Alert{Group: group, To: to})].IsZero()
}
