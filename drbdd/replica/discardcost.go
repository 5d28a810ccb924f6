package replica

import "example.org/classicha.git/drbdd/wire"

// A node with snapshots must copy the data that a discard destroys. A Secondary cannot leave a discard out, because the
// disks would then differ. So each node announces what discards cost it, and the Primary refuses those for which either
// store has no room.

// DiscardCost is an event that reports what discards cost on this node. The zero value means that they are cheap.
type DiscardCost struct {
	Store     bool   // the node has a snapshot store
	Snapshots bool   // that store holds a snapshot
	RoomMiB   uint32 // how much more of the store discards may use
	PieceMiB  uint8  // if not 0, a discard reads its range, and should come in pieces of this size
}

func (DiscardCost) event() {}

// discardCosts outlives the connection, because a resync brings the peer the discards that it has missed.
type discardCosts struct {
	own, peer DiscardCost
	missed    uint64 // bytes that were discarded without the peer since its last announcement
}

// A DiscardCost travels in the obsolete P_DELAY_PROBE (drbd-wire 9.2).
const (
	costStore     = 1 << 8
	costSnapshots = 1 << 9
)

func (r *Resource) setDiscardCost(c DiscardCost) {
	r.updateDiscardCost(&r.discardCosts.own, c)
	r.announceDiscardCost()
}

func (r *Resource) updateDiscardCost(old *DiscardCost, c DiscardCost) {
	if old.PieceMiB != c.PieceMiB {
		r.changes++
	}
	*old = c
}

// announceDiscardCost sends the cost if the peer does not have it yet. In a handshake, it must precede P_SIZES.
func (r *Resource) announceDiscardCost() {
	c := r.discardCosts.own
	if !r.peer.up || !r.peer.dialect.Ordered || c == r.peer.costSent {
		return
	}
	r.peer.costSent = c
	p := wire.DelayProbe{Seq: uint32(c.PieceMiB), OffsetMicros: c.RoomMiB}
	if c.Store {
		p.Seq |= costStore
	}
	if c.Snapshots {
		p.Seq |= costSnapshots
	}
	r.send(wire.DataSocket, 0, wire.CmdDelayProbe, p)
}

func (r *Resource) gotDiscardCost(p wire.DelayProbe) {
	if !r.peer.dialect.Ordered {
		p = wire.DelayProbe{}
	}
	r.peer.costKnown, r.discardCosts.missed = true, 0
	r.updateDiscardCost(&r.discardCosts.peer, DiscardCost{
		Store: p.Seq&costStore != 0, Snapshots: p.Seq&costSnapshots != 0, RoomMiB: p.OffsetMicros, PieceMiB: uint8(p.Seq),
	})
}

// takeDiscardLimits restores the support for discards, which drbdd 0.6.0 hides if it has a store. It also forgets the cost
// that the peer had on an earlier connection.
func (r *Resource) takeDiscardLimits(s wire.Sizes) wire.Sizes {
	if !r.peer.costKnown {
		r.gotDiscardCost(wire.DelayProbe{})
	}
	if r.discardCosts.peer.Store {
		s.Limits.Discard = s.Limits.DiscardZeroes
	}
	return s
}

// discardPiece is VolumeView.DiscardPiece.
func (c *discardCosts) discardPiece() uint32 {
	return uint32(max(c.own.PieceMiB, c.peer.PieceMiB)) << 20
}

// claimDiscardRoom returns why the stores have no room for a discard of that size, or nothing if they have.
func (v *volume) claimDiscardRoom(size uint32) string {
	const advice = " snapshot store is reserved for writes (delete snapshots, or use a larger store)"
	c := &v.r.discardCosts
	need := uint64(max(size, minThinChunk)) // a store copies whole chunks
	peerRoom := uint64(c.peer.RoomMiB) << 20
	switch {
	case c.own.Snapshots && need > uint64(c.own.RoomMiB)<<20:
		return "the rest of this node's" + advice
	case v.replicates():
		if c.peer.Snapshots && need > peerRoom {
			return "the rest of the peer's" + advice
		}
	case c.peer.Store: // it will take a snapshot before the resync
		if c.missed+need > peerRoom {
			return "the next resync could fill the peer's snapshot store (connect the peer first)"
		}
		c.missed += need
	}
	return ""
}

// needsPeerRoom reports whether q waits for the peer's disk under every protocol. Otherwise any number of discards could
// be on their way when the peer announces that it has no room.
func (q *appReq) needsPeerRoom() bool {
	return q.v.r.discardCosts.peer.Store && (q.Op == Discard || q.Hole)
}
