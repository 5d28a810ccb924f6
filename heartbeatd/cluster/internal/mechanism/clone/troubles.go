package clone

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// KindDuplicate is the kind of the troubles about a name that two machines use. The subject is the name.
const KindDuplicate = "duplicate_node"

// Remedy ends the text of those troubles.
const Remedy = "; shut down the clone, or give it its own name"

func (c *claimant) place() string {
	if !c.shown.IsValid() {
		return ""
	}
	return " (" + c.shown.String() + ")"
}

// Troubles reports each name that is used by two machines.
func (d *Detector) Troubles() (list []problem.Trouble) {
	for node := range d.names {
		for _, c := range d.names[node].list {
			if t := d.trouble(node, c); t.Text != "" && !slices.Contains(list, t) {
				list = append(list, t)
			}
		}
	}
	return list
}

func (d *Detector) trouble(node int, c *claimant) problem.Trouble {
	t := problem.Trouble{Kind: KindDuplicate, Subject: d.Nodes[node]}
	second := "a second machine" + c.place() + " uses the node name " + t.Subject
	firstAlive := node == d.Self || d.cluster.Incarnation(node).Alive
	switch proved := d.recent(c.answeredAt); {
	case proved && c.role == Withdrawn:
		t.Text = second + " and has withdrawn from the cluster" + Remedy
	case d.follows(node, c) || !firstAlive || !d.overlaps(node, c):
	case proved:
		t.Text, t.Critical = second+" and may run the same groups"+Remedy, true
	case d.keepsSending(c):
		// An older release cannot answer, so it cannot be told from a recording.
		t.Text = second + ", or old packets are being replayed" + Remedy
	}
	return t
}
