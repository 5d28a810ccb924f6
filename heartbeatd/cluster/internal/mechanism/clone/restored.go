package clone

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file brings back a node whose generation has gone back, as it does when /var is restored from a backup.
//
// Its peers drop its messages as a replay, and they must: if they accepted a lower generation, they would also accept
// recordings of the higher ones. So the node moves instead. When it has answered a fresh challenge and no other machine
// with its name is sending, the next challenge names it and the generation that the peer knows. The node then restarts
// in place above that generation.

const (
	fieldBehind = "hbd_behind" // the claimantID of the restored machine
	fieldAbove  = "hbd_above"  // its last generation that the sender has accepted, in hexadecimal

	maxAbove = 1 << 48 // leaves room in the 15 digits of hb_generation
)

// behind is a peer's report that it ignores this incarnation.
type behind struct {
	peer  int
	above uint64
	at    time.Time
}

// vanished reports whether the incarnation of a peer that this node follows is lost and sends nothing.
func (d *Detector) vanished(node int) bool {
	p := d.cluster.Incarnation(node)
	if node == d.Self || !p.HasGeneration {
		return false
	}
	return !p.present() && !d.recent(p.HeardAt)
}

// restoredMachine returns the only machine that uses the name of a node, if its generation is too low, and otherwise nil.
func (d *Detector) restoredMachine(node int) *claimant {
	if len(d.names[node].list) == 0 || !d.vanished(node) {
		return nil
	}
	live := slices.DeleteFunc(slices.Clone(d.names[node].list), func(c *claimant) bool { return !d.recent(c.heardAt) || c.role == Withdrawn })
	if len(live) != 1 || live[0].gen > d.cluster.Generation(node) || live[0] == d.followed(node) {
		return nil
	}
	return live[0]
}

// addRestored adds the fields for a restored machine to a challenge.
func (d *Detector) addRestored(node int, m *message.Message) {
	if c := d.restoredMachine(node); c != nil && d.recent(c.answeredAt) {
		m.Set(fieldBehind, claimantID(c.host, c.gen))
		m.Set(fieldAbove, hex(d.cluster.Generation(node)))
	}
}

// catchUp handles those fields.
func (d *Detector) catchUp(node int, m *message.Message) {
	if m.Get(fieldBehind) != claimantID(d.cfg.Host, d.cfg.Generation) {
		return
	}
	if above, err := transport.HexField(m, fieldAbove); err == nil && above >= d.cfg.Generation && above <= maxAbove {
		d.behind = behind{peer: node, above: above, at: d.cluster.Now()}
		d.out.RestartAbove(above, node)
	}
}

// RestoredTroubles reports each node that is ignored because its generation has gone back.
func (d *Detector) RestoredTroubles() (list []problem.Trouble) {
	add := func(node, peer int, above uint64) {
		text := fmt.Sprintf("%s ignores %s, whose generation went back (restored backup?); stop heartbeat there, write %d into its /var/lib/heartbeat/hb_generation, and start it",
			d.Nodes[peer], d.Nodes[node], above)
		list = append(list, problem.Trouble{Kind: "generation_behind", Subject: d.Nodes[node], Text: text})
	}
	if d.recent(d.behind.at) {
		add(d.Self, d.behind.peer, d.behind.above)
	}
	for _, node := range d.Others {
		if c := d.restoredMachine(node); c != nil && (d.recent(c.answeredAt) || d.keepsSending(c)) {
			add(node, d.Self, d.cluster.Generation(node))
		}
	}
	return list
}
