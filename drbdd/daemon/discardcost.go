package daemon

import (
	"math/bits"
	"time"
)

// reportDiscardCost passes a change in the cost of discards to the core. It runs after each batch of events, so the
// peer gets the room that a discard has left together with its acknowledgement.
func (r *resource) reportDiscardCost() {
	c := r.discardCost
	if m := r.snaps.Load(); m != nil {
		room, snapshots := m.DiscardRoom()
		c.Store, c.Snapshots = true, snapshots
		c.RoomMiB = 1 << bits.Len64(uint64(room>>20)) >> 1 // a power of two, so that it seldom changes
	}
	if n := r.loop.core.Changes(); n != r.discardsSeen {
		r.discardsSeen = n
		c.PieceMiB = r.discardPieceMiB(c.Store)
	}
	if c != r.discardCost {
		r.discardCost = c
		r.loop.step(time.Now(), c)
	}
}

// discardPieceMiB is replica.DiscardCost.PieceMiB. The kernel may cut a discard within a chunk of a thin volume, which
// then stays allocated. So a piece has at least 16 chunks.
func (r *resource) discardPieceMiB(hasStore bool) uint8 {
	const smallest, thinChunk = 2 << 20, 64 << 10
	r.mu.Lock()
	defer r.mu.Unlock()
	var piece int64
	for _, v := range r.vols {
		if v.disk == nil {
			continue
		}
		info, unit := v.disk.data.Info(), v.disk.data.DiscardGranularity()
		readsBack := info.Discard && !info.DiscardZeroes && unit < thinChunk // a thin volume reads its holes without I/O
		if hasStore || readsBack {
			piece = max(piece, smallest, 16*unit)
		}
	}
	return uint8(min(piece, maxRange) >> 20)
}
