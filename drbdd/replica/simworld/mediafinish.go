package simworld

import (
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica"
)

// finishMedia checks S5 when the nodes are in sync at the end of a run, and leaves both disks without damage.
func (w *world) finishMedia() {
	if w.media == nil && !w.reportedUnreadable {
		return
	}
	w.calmMedia()
	scrubs := w.media != nil && !w.mainline
	for _, v := range w.vols {
		if w.Chance(0.5) { // Otherwise the scrub has to find the bad sectors.
			v.accessBlocks(replica.Read, slices.DeleteFunc(v.damagedBlocks(), func(b uint64) bool { return !within(b, v.usable()) }))
		}
		if scrubs && w.p.disk.RepairErrors {
			v.scrub()
			v.checkReadable()
		}
		v.overwriteDamaged()
		if scrubs {
			v.scrub()
			v.checkColdDamage()
			v.overwriteDamaged()
		}
	}
}

func (v *volume) disks() [2]*disk {
	return [2]*disk{v.w.nodes[0].vols[v.nr].disk, v.w.nodes[1].vols[v.nr].disk}
}

// awaitScrub waits until no scrub runs, and nothing else is under way.
func (v *volume) awaitScrub() {
	w := v.w
	view := func(i int) (s replica.ScrubView) {
		if x := w.nodes[i].vol(v.nr); x != nil {
			s = x.Scrub
		}
		return s
	}
	idle := func(i int) bool { return !view(i).Running && !w.nodes[i].vols[v.nr].sums.busy }
	if !w.until(w.Now()+10*time.Minute, func() bool { return idle(0) && idle(1) && w.quiet() && w.good() }) && len(w.bad) == 0 {
		w.fail("S5", "vol %d: the scrub does not end: %s %+v; %s %+v", v.nr, w.nodes[0].status(), view(0), w.nodes[1].status(), view(1))
	}
}

// scrub runs a whole scrub.
func (v *volume) scrub() {
	w := v.w
	v.awaitScrub()
	w.note("vol %d: a final scrub starts", v.nr)
	w.nodes[w.Intn(2)].order(replica.ScrubCmd{Vol: v.nr, Limit: raisedLimit}, func(r replica.Reply) {
		if !ok(r) {
			w.fail("S5", "vol %d: a scrub is refused: %+v", v.nr, r)
		}
	})
	v.awaitScrub()
}

// checkReadable checks that no block is bad on only one disk.
func (v *volume) checkReadable() {
	for _, d := range v.disks() {
		for _, b := range slices.Sorted(maps.Keys(d.defects)) {
			if within(b, v.usable()) && d.defects[b].bad() && !d.other().defects[b].bad() {
				v.w.fail("S5", "%s vol %d: block %d is unreadable after a scrub, although the peer can read it", d.n, v.nr, b)
			}
		}
	}
}

// checkColdDamage damages blocks whose checksums are known, and checks that one scrub repairs them. In one more block a
// write is lost, so that the wrong copy matches the old checksum.
func (v *volume) checkColdDamage() {
	w := v.w
	blocks := slices.DeleteFunc(slices.Clone(v.g.used), func(b uint64) bool { return !within(b, v.usable()) })
	written := blocks[w.Intn(len(blocks))]
	v.disks()[w.Intn(2)].losesWrites = 1
	v.accessBlocks(replica.Write, []uint64{written})
	var cold []uint64
	for range 6 {
		b, d := blocks[w.Intn(len(blocks))], v.disks()[w.Intn(2)]
		if b/chunksum.Blocks == written/chunksum.Blocks || slices.Contains(cold, b) {
			continue
		}
		if cold = append(cold, b); w.p.disk.RepairErrors && w.Chance(0.3) {
			d.breakBlock(b, false)
		} else {
			d.rot(b)
		}
	}
	v.scrub()
	for _, d := range v.disks() {
		for _, b := range cold {
			corrupt := d.at(d.g.add(b)).damage != nil
			if d.defects[b].bad() || corrupt && !w.except(noOwnChecksum, w.media.withoutFile == d.n.i) {
				w.fail("S5", "%s vol %d: a scrub has not repaired block %d, whose chunk was not written since the scrub before", d.n, v.nr, b)
			}
		}
	}
}

// overwriteDamaged lets the application write each block that has had a fault. After that all reads must succeed.
func (v *volume) overwriteDamaged() { v.accessBlocks(replica.Write, v.damagedBlocks()) }

func (v *volume) damagedBlocks() []uint64 {
	blocks := maps.Clone(v.disks()[0].defects)
	maps.Copy(blocks, v.disks()[1].defects)
	return slices.Sorted(maps.Keys(blocks))
}

func (v *volume) accessBlocks(op replica.Op, blocks []uint64) {
	w := v.w
	for _, b := range blocks {
		if a := w.primary().app; a != nil && b*perBlock < v.usable() {
			w.lastID++
			a.begin(&request{id: w.lastID, op: op, vol: v.nr, sector: b * perBlock, sectors: uint32(min(perBlock, v.usable()-b*perBlock))})
		}
	}
	v.awaitScrub()
}
