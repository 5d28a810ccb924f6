package simworld

import (
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// This file checks S1 to S4, and S6.

// checkRepair is S1 and S6 for a repair that is about to give a block the content after, with the damage next.
func (d *disk) checkRepair(slot int, after block, next *damage) {
	w, s, b, br := d.n.w, d.at(slot), d.g.used[slot], d.v.lin[d.n.i].br
	w.stats.Repairs++
	x := d.defects[b]
	if s.damage == nil && next != nil && !w.except(onlyCopyCorrupt, x.bad() || x != nil && x.failedRead) {
		w.fail("S1", "%s vol %d: a repair replaces the good block %d by a damaged copy", d.n, d.v.nr, b)
	}
	if x == nil || !x.saved && !x.failedRead && !x.bad() && x.ended == 0 {
		w.fail("S6", "%s vol %d: a repair replaces the readable block %d, which has not been saved", d.n, d.v.nr, b)
	}
	if br == nil || !within(b, d.v.sectors) {
		return
	}
	for i, cs := range br.at(slot) {
		if sector := b*perBlock + uint64(i); has(cs, s.cur[i]) && !has(cs, after[i]) && !d.v.underWay(br, sector, after[i]) {
			if w.except(unseenWrite, d.v.undoesUnseen(sector, s.cur[i], after[i])) || w.except(restoredWrite, d.restores(sector, s.cur[i], after[i])) ||
				w.except(droppedWrite, next.at(i) == flaw{corrupt, s.cur[i]}) {
				br.at(slot)[i] = known(cs, after[i], 0)
				d.v.mayReadAgain(br, sector, after[i])
				continue
			}
			w.fail("S1", "%s vol %d: a repair replaces %s in block %d by %s", d.n, d.v.nr, w.name(s.cur[i], sector), b, w.name(after[i], sector))
			return
		}
	}
}

// undoesUnseen reports whether a sector has the value of a write that ended without an acknowledgement, has not been read
// since, and gets the last acknowledged value or a newer one.
func (v *volume) undoesUnseen(sector, before, after uint64) bool {
	x, next := v.writeOf(sector, before), v.writeOf(sector, after)
	unseen := x != nil && !x.acked && x.ended > 0 && v.lastRead[sector/perBlock] < x.ended
	return unseen && (has(x.alternatives[sector], after) || next != nil && next.ended > x.ended)
}

// noteAlternatives records what the sectors of an unacknowledged write may contain without it. A promotion removes these
// values from the history.
func (v *volume) noteAlternatives(r *request) {
	r.w.alternatives = map[uint64][]cand{}
	v.sectorsOf(r.sector, r.sectors, func(s uint64, slot, i int) {
		r.w.alternatives[s] = slices.Clone(r.br.at(slot)[i])
	})
}

// restores reports whether a sector gets back a later, acknowledged write, and has not been read since this disk lost power.
func (d *disk) restores(sector, before, after uint64) bool {
	old, next := d.v.writeOf(sector, before), d.v.writeOf(sector, after)
	later := next != nil && next.acked && (old == nil || old.ended > 0 && old.ended < next.issued)
	return later && next.ended <= d.n.powerCutAt && d.v.lastRead[sector/perBlock] <= d.n.powerCutAt
}

// writeOf returns the write that gave a sector a value, or nil.
func (v *volume) writeOf(sector, val uint64) *write {
	for _, x := range slices.Backward(v.w.writes) {
		if x != nil && !x.garbage && x.vol == v.nr && x.sector <= sector && sector < x.sector+uint64(x.sectors) && x.val(sector) == val {
			return x
		}
	}
	return nil
}

// missedBlock is a block that the source of a resync could not read, with its intended content.
type missedBlock struct {
	nr      uint64
	content block
}

// missedBy returns the single block that a P_MEDIA with this payload reports as unreadable, or nil.
func (d *disk) missedBy(payload []byte) *missedBlock {
	const unreadable = 1
	var head struct {
		Kind       uint8
		ID, Sector uint64
		Size       uint32
	}
	if _, err := binary.Decode(payload, binary.BigEndian, &head); err != nil || head.Kind != unreadable || head.Size > metadata.BlockSize {
		return nil
	}
	b := head.Sector / perBlock
	if d.defects[b] == nil {
		d.n.w.fail("S4", "%s vol %d: block %d is reported as unreadable, although it has had no fault", d.n, d.v.nr, b)
	}
	d.n.w.reportedUnreadable = true
	return &missedBlock{b, d.at(d.g.add(b)).cur}
}

// followLost gives a block that the status newly lists as lost the content that the resync should have copied. What the
// disk really has is stale from then on, whatever the core remembers.
func (d *disk) followLost() {
	w, view := d.n.w, d.n.vol(d.v.nr)
	if view == nil || view.Disk < wire.Inconsistent {
		return
	}
	lost := map[uint64]bool{}
	if view.Media != nil {
		for _, run := range view.Media.Lost {
			for b := run.First; b < run.First+run.N; b++ {
				lost[b] = true
			}
		}
	}
	for b, x := range d.defects {
		if x.lost && !lost[b] {
			x.lost, x.missed, x.ended = false, nil, w.Now()
		}
	}
	for _, b := range slices.Sorted(maps.Keys(lost)) {
		if d.defects[b] == nil {
			w.fail("S4", "%s vol %d: block %d is lost, although it has had no fault", d.n, d.v.nr, b)
			return
		}
		x := d.defects[b]
		if x.missed != nil && isTarget(view.Conn) {
			w.note("%s vol %d: block %d is lost", d.n, d.v.nr, b)
			w.stats.LostBlocks++
			d.at(d.g.add(b)).keepOld(*x.missed, stale)
			d.put(d.g.add(b), *x.missed, true)
		}
		x.lost, x.missed = true, nil
	}
}

// checkNotStale is S2 for the data of a read.
func (v *volume) checkNotStale(n *node, r *request, got payload) {
	for _, c := range got.flaws {
		if c.kind == stale && !v.w.except(forcedPromotion, v.forcedInconsistent) {
			s := r.sector + uint64(c.off)
			v.w.fail("S2", "%s vol %d: a read of the lost block %d returned %s", n, v.nr, s/perBlock, v.w.name(c.val, s))
			return
		}
	}
}

// noteCommand records a command that may take a disk out of use.
func (n *node) noteCommand(do replica.Verb) {
	switch do.(type) {
	case replica.DetachCmd, replica.DownCmd, replica.Invalidate:
		for _, v := range n.vols {
			v.disk.otherFault = n.w.Now()
		}
	}
}

// checkKept is S3 for a change of the state.
func (d *disk) checkKept(old, now seen) {
	w := d.n.w
	if old.disk == wire.Inconsistent && now.disk == wire.UpToDate && !isTarget(old.conn) && w.stats.LostBlocks > 0 {
		d.v.forcedInconsistent = d.v.forcedInconsistent || d.n.forcing > 0
	}
	if !old.mirrored() || !now.mirrored() {
		d.n.vols[d.v.nr].lastAlone = w.Now()
	}
	if w.media == nil || old.disk != wire.UpToDate || now.disk > wire.Inconsistent || isTarget(now.conn) || d.otherFault >= d.attachedAt {
		return
	}
	if old.pdsk != wire.UpToDate {
		w.fail("S3", "%s vol %d: the last good disk becomes %s, although it has only bad sectors", d.n, d.v.nr, now.disk)
	} else if w.p.disk.RepairErrors && !d.worn {
		w.fail("S3", "%s vol %d: the disk becomes %s, although a write would cure its bad sectors", d.n, d.v.nr, now.disk)
	} else if d.lastErr < d.attachedAt {
		w.fail("S3", "%s vol %d: the disk becomes %s, although it has returned no error", d.n, d.v.nr, now.disk)
	}
}

// mirrored reports whether the node can read from its peer.
func (s seen) mirrored() bool { return s.conn >= wire.Connected && s.pdsk == wire.UpToDate }

// checkFailedRead is S4. It reports whether the local disk had a bad block in the range of r. If not, D5 applies.
func (n *node) checkFailedRead(r *request) (damaged bool) {
	w, own, peer := n.w, n.vols[r.vol], n.peer().vols[r.vol]
	if len(own.disk.defects) == 0 || r.op != replica.Read {
		return false
	}
	x := n.vol(r.vol)
	alone := !seen{conn: x.Conn, pdsk: x.Pdsk}.mirrored() || max(own.lastAlone, peer.lastAlone, peer.lastBad) >= r.at
	if y := n.peer().vol(r.vol); y == nil || y.Disk != wire.UpToDate || y.Conn < wire.Connected {
		alone = true
	}
	first, count := metadata.Covering(r.sector, r.sectors*512)
	for b := first; b < first+count; b++ {
		if !own.disk.defects[b].badSince(r.at) {
			continue
		}
		if damaged = true; w.except(noReadableCopy, alone || peer.disk.defects[b].badSince(r.at)) {
			return true
		}
	}
	if damaged && w.except(kernelMayBeWriting, w.mainline && n.kernelWrote(r) && peer.disk.hasBadBlock(first, count, r.at)) {
		return true
	}
	if damaged && !w.except(failedDisk, max(own.disk.lastErr, peer.disk.lastErr) >= r.at) && !w.except(diskWasAway, x.Disk != wire.UpToDate || own.lastBad >= r.at) {
		w.fail("S4", "%s vol %d: READ %d+%d failed, although each block has a readable copy", n, r.vol, r.sector, r.sectors*512)
	}
	return damaged
}

// hasBadBlock reports whether one of count blocks was bad at some time since t.
func (d *disk) hasBadBlock(first, count uint64, t time.Duration) bool {
	for b := first; b < first+count; b++ {
		if d.defects[b].badSince(t) {
			return true
		}
	}
	return false
}

// kernelWrote reports whether the peer is Primary, and an application has written to a chunk that r reads.
func (n *node) kernelWrote(r *request) bool {
	const perChunk = chunksum.Blocks * perBlock
	return n.vol(r.vol).Peer == wire.Primary && slices.ContainsFunc(n.w.writes, func(x *write) bool {
		if x == nil {
			return false
		}
		first, last := x.sector/perChunk, (x.sector+uint64(x.sectors)-1)/perChunk
		return x.vol == r.vol && x.sectors > 0 && first <= (r.sector+uint64(r.sectors)-1)/perChunk && r.sector/perChunk <= last
	})
}
