package simworld

import (
	"io"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
)

// RunLargeDisk is RunStats with a disk that is several times larger than its activity log, and a log that is large
// enough for all of its rules: extents leave it with and without a flush, become hot ahead of a sequential writer, and
// are written while a transaction is under way. A quarter of the runs have two Primaries.
func RunLargeDisk(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	return newWorld(seed, f, verbose, (*world).enlarge).result()
}

var rings = []metadata.Ring{metadata.DefaultRing, {Stripes: 3, Stripe4k: 3}, {Stripes: 1, Stripe4k: 128}}

func (w *world) enlarge() {
	p := &w.p
	if w.Chance(0.25) {
		w.allowTwoPrimaries()
	}
	w.ring, w.streams = rings[w.Intn(len(rings))], true
	w.sizes.grow = w.sizes.grow && w.Chance(0.5)
	p.extents, p.usedExtents = 36+w.Intn(30), 0.5 // more than one block of bitmap
	p.disk.ALExtents, p.disk.ALUpdates = uint32(10+w.Intn(20)), true
	p.depth, p.burst, p.think = max(p.depth, 4), 0.8, 300*time.Millisecond
	p.reads, p.flushes, p.overlap = 10, min(p.flushes, 3), w.Chance(0.5)
	p.chaos = 20 * time.Second
	// Resyncs would otherwise take most of the time.
	p.equal, p.skipSync, p.maxBio, p.verify = true, true, [2]uint32{1 << 20, 1 << 20}, 0
	p.disk.ResyncRate, p.disk.PlanAhead, p.disk.MaxRate, p.disk.RSDiscard, p.net.CsumsAlg = 400000, 0, 409600, 0, ""
}

// nextBlock returns the block at which a request begins. With streams, a third of the requests go to the same few
// blocks, and a third are those of a sequential writer at the borders between extents.
func (a *app) nextBlock(v *volume) uint64 {
	w := a.n.w
	if w.streams {
		switch w.Intn(3) {
		case 0:
			return v.hotspots[w.Intn(min(4, len(v.hotspots)))]
		case 1:
			if w.Chance(0.7) {
				v.stream = v.stream%uint64(w.p.extents-1) + 1
			}
			return max(1, v.stream)*metadata.ExtentBits - uint64(w.Intn(2))
		}
	}
	return v.hotspots[w.Intn(len(v.hotspots))]
}

// checkSync checks that a Meta action asks for the durability that the simulated device gives it.
func (m *metaDev) checkSync(a replica.Meta) {
	w := m.n.w
	if (a.Sync == replica.MetaNoFlush) == w.p.disk.MDFlushes || a.Sync == replica.MetaFUA && len(a.Writes) != 1 {
		w.fail("contract", "%s: a Meta action of %d writes has Sync %d, with md-flushes %v", m.n, len(a.Writes), a.Sync, w.p.disk.MDFlushes)
	}
}
