package carrier

import (
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file recognizes a flapping carrier on a cable that has the heartbeats or the replication too. A switchover cannot
// begin during such a loss, and no single loss lasts long enough for a failover.

// FlapMemory is how long carrier must stay before the next loss no longer adds to the earlier ones.
const FlapMemory = 2 * Settle

const (
	// unsteadyField is in each status of a node that is Unsteady. Field does not show that to a peer on the same cable,
	// because the statuses with the letter down are lost.
	unsteadyField = "hbd_unsteady"

	minLosses = 3 // An operator who reseats a cable or configures an interface may well cause two.
	freshTime = 2 * time.Second
)

// severe reports whether the losses before this one justify a failover.
func (l *loss) severe() bool {
	return l.flaps+1 >= minLosses && l.delay() > 0 && l.earlier >= l.delay()
}

// endedWithin returns the last loss of a group if it has ended less than d ago, or nil.
func (t *Tracker) endedWithin(g int, d time.Duration) *loss {
	if l := t.ended[g]; l != nil && t.cluster.Now().Sub(l.until) < d {
		return l
	}
	return nil
}

// justEnded returns the loss of a group whose carrier has returned so recently that only the first statuses have arrived.
func (t *Tracker) justEnded(g int) *loss { return t.endedWithin(g, max(freshTime, 2*t.keepalive)) }

// flapping returns the loss that has just ended, if it is severe. A switchover can then begin before the next one.
func (t *Tracker) flapping(g int) *loss {
	if l := t.justEnded(g); l != nil && l.severe() {
		return l
	}
	return nil
}

// spared reports whether a node has said, after the last loss of a group has ended here, that its own carrier has stayed.
func (t *Tracker) spared(node, g int) bool {
	at, _ := t.cluster.LastStatus(node)
	return at.After(t.ended[g].until) && !t.PeerUnsteady(node)
}

// FlapsWithReplication reports whether a group should move to the peer because its carrier flaps, but cannot be stopped,
// because its mirror uses the same cable. It is true from the start of a loss to its end: once the cable is back, a resync
// may be about to make the peer's disk inconsistent.
func (t *Tracker) FlapsWithReplication(g, peer int) bool {
	l := t.lost[g]
	return l != nil && l.unreplicated && l.severe() && t.spared(peer, g)
}

// MayFlap reports whether the cable of a group's clients and replication has only just returned, and the peer's has not
// been out. If this node outdated the peer now, the group could not leave a cable that keeps failing.
func (t *Tracker) MayFlap(g, peer int) bool {
	l := t.justEnded(g)
	return l != nil && l.unreplicated && !t.PeerUnsteady(peer)
}

// Unsteady reports whether this node has regained carrier within FlapMemory, or has lost it again within that time.
func (t *Tracker) Unsteady() bool {
	for _, l := range t.lost {
		if l.flaps > 0 {
			return true
		}
	}
	return t.cluster.Now().Before(t.regainedAt.Add(FlapMemory))
}

// PeerUnsteady reports whether a peer was Unsteady at its last status.
func (t *Tracker) PeerUnsteady(node int) bool { return t.nodes[node].unsteady }

// ReportFlaps adds unsteadyField to a status.
func (t *Tracker) ReportFlaps(status *message.Message) {
	if t.Unsteady() {
		status.Set(unsteadyField, "1")
	}
}

// ReceiveFlaps takes the newest status of a peer.
func (t *Tracker) ReceiveFlaps(node int, status *message.Message) {
	t.nodes[node].unsteady = status.Get(unsteadyField) != ""
}
