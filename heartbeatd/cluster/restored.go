package cluster

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// This file brings back a node whose generation has gone back, as it does when /var is restored from a backup.
//
// Its peers drop its messages as a replay, and they must: if they accepted a lower generation, they would also accept
// recordings of the higher ones. So the node moves instead. When it has answered a fresh challenge (clones.go) and no
// other machine with its name is sending, the next challenge names it and the generation that the peer knows. The
// node then restarts in place above that generation.

const (
	fieldBehind = "hbd_behind" // the claimantID of the restored machine
	fieldAbove  = "hbd_above"  // its last generation that the sender has accepted, in hexadecimal

	maxAbove = 1 << 48 // leaves room in the 15 digits of hb_generation
)

// behind is a peer's report that it ignores this incarnation.
type behind struct {
	peer  string
	above uint64
	at    time.Time
}

// vanished reports whether the incarnation of p that this node follows is lost and sends nothing.
func (n *Node) vanished(p *peer) bool {
	return p != n.self && p.HasGeneration() && (!p.alive() || p.shutDown()) && !n.recent(p.heardAt)
}

// keepsSending reports whether the sequence numbers of c have grown for longer than any packet is delayed.
func (n *Node) keepsSending(c *claimant) bool {
	return n.recent(c.grewAt) && c.grewAt.Sub(c.since) > n.cfg.Deadtime
}

// restoredMachine returns the only machine that uses the name of p, if its generation is too low. Otherwise it returns nil.
func (n *Node) restoredMachine(p *peer) *claimant {
	if len(p.claimants.list) == 0 || !n.vanished(p) {
		return nil
	}
	live := slices.DeleteFunc(slices.Clone(p.claimants.list), func(c *claimant) bool {
		return !n.recent(c.heardAt) || c.role == roleWithdrawn
	})
	if len(live) != 1 || live[0].gen > p.Generation() || p.follows(live[0]) && live[0].gen == p.Generation() {
		return nil
	}
	return live[0]
}

// tellRestored adds the fields for a restored machine to a challenge.
func (n *Node) tellRestored(p *peer, m *message.Message) {
	if c := n.restoredMachine(p); c != nil && n.recent(c.answeredAt) {
		m.Set(fieldBehind, claimantID(c.host, c.gen))
		m.Set(fieldAbove, hex(p.Generation()))
	}
}

// catchUp handles those fields. A node that runs groups only reports the problem: the operator decides when they stop.
func (n *Node) catchUp(p *peer, m *message.Message) {
	above, err := hexField(m, fieldAbove)
	named := m.Get(fieldBehind) == claimantID(n.cfg.Host, n.cfg.Generation)
	if !named || err != nil || above < n.cfg.Generation || above > maxAbove {
		return
	}
	n.behind = behind{peer: p.name, above: above, at: n.now}
	busy := n.runsSomething() || !n.jobs.idle() || n.shutdown.phase != running
	if busy || n.stopping || n.withdrawn != "" {
		return
	}
	n.log(Warn, "%s has seen generation %d of this node, which now has %d, as after a restore from a backup: heartbeat restarts with a higher one",
		p.name, above, n.cfg.Generation)
	n.stopping = true
	n.do(DisarmWatchdog{})
	n.do(StopClients{})
	n.log(Info, "Performing heartbeat restart exec.")
	n.do(Reexec{Saved: Saved{Services: n.savedServices(), Maintenance: n.maint, UsedGeneration: above}})
}

func (n *Node) restoredTroubles() (list []Trouble) {
	add := func(node, peer string, above uint64) {
		text := fmt.Sprintf("%s ignores %s, whose generation went back (restored backup?); stop heartbeat there, write %d into its /var/lib/heartbeat/hb_generation, and start it",
			peer, node, above)
		list = append(list, Trouble{Kind: "generation_behind", Subject: node, Text: text})
	}
	if n.recent(n.behind.at) {
		add(n.cfg.Node, n.behind.peer, n.behind.above)
	}
	for _, p := range n.others {
		if c := n.restoredMachine(p); c != nil && (n.recent(c.answeredAt) || n.keepsSending(c)) {
			add(p.name, n.cfg.Node, p.Generation())
		}
	}
	return list
}
