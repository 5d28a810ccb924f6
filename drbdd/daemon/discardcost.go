package daemon

import (
	"math/bits"
	"time"
)

// A discard is usually cheap, but two things make it read its whole range: a snapshot store must first copy the old data,
// and a disk that does not promise zeroes after a discard is read back. The Primary must know that of both nodes. It then
// refuses discards for which a store has no room, and has the kernel cut the others into pieces, so that none of them
// holds up the writes for long. This file measures the cost on this node; drbdd/replica/discardcost.go decides.

// reportDiscardCost passes a change in the cost of discards to the core. It runs after each batch of events, so the
// peer gets the room that a discard has left together with its acknowledgement.
func (r *resource) reportDiscardCost() {
	cost := r.discardCost
	if manager := r.snaps.Load(); manager != nil {
		room, snapshots := manager.DiscardRoom()
		cost.Store, cost.Snapshots = true, snapshots
		cost.RoomMiB = 1 << bits.Len64(uint64(room>>20)) >> 1 // a power of two, so that it seldom changes
	}
	if changes := r.loop.core.Changes(); changes != r.discardsSeen {
		r.discardsSeen = changes // A disk may have been attached or detached.
		cost.PieceMiB = r.discardPieceMiB(cost.Store)
	}
	if cost != r.discardCost {
		r.discardCost = cost
		r.loop.step(time.Now(), cost)
	}
}

// discardPieceMiB is replica.DiscardCost.PieceMiB. The kernel may cut a discard within a chunk of a thin volume, which
// then stays allocated. So a piece has at least 16 chunks.
func (r *resource) discardPieceMiB(hasStore bool) uint8 {
	const smallest, thinChunk = 2 << 20, 64 << 10
	r.mu.Lock()
	defer r.mu.Unlock()
	var piece int64
	for _, vol := range r.vols {
		if vol.disk == nil {
			continue
		}
		info, granularity := vol.disk.data.Info(), vol.disk.data.DiscardGranularity()
		readsBack := info.Discard && !info.DiscardZeroes && granularity < thinChunk // a thin volume reads its holes without I/O
		if hasStore || readsBack {
			piece = max(piece, smallest, 16*granularity)
		}
	}
	return uint8(min(piece, maxRange) >> 20)
}
