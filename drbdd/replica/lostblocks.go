package replica

import (
	"encoding/binary"
	"slices"

	"example.org/classicha.git/drbdd/metadata"
)

// lostBlocks are the blocks that a resync could not bring, because the source could not read them. This disk has old
// data there, so the core treats them as bad sectors until they are overwritten. The list is in ascending order.
type lostBlocks []lostBlock

type lostBlock struct {
	block   uint64
	sectors uint8 // a bit for each sector that has not been overwritten
}

// lostRoom is the size of Superblock.Lost. An overwrite never makes the record longer, so only add can lack room.
const lostRoom = 500

// encode returns, for each block, its distance from the previous one as a varint, and its sectors.
func (l lostBlocks) encode() string {
	var b []byte
	var next uint64
	for _, x := range l {
		b, next = append(binary.AppendUvarint(b, x.block-next), x.sectors), x.block+1
	}
	return string(b)
}

// parseLost reads a record whose checksum has been verified.
func parseLost(record string) (l lostBlocks) {
	for b, next := []byte(record), uint64(0); ; {
		gap, n := binary.Uvarint(b)
		if n <= 0 || n == len(b) || gap >= 1<<48 {
			return l
		}
		l = append(l, lostBlock{next + gap, b[n]})
		b, next = b[n+1:], next+gap+1
	}
}

// within returns the lost sectors of the block from sector first up to, but not including, end.
func (x lostBlock) within(first, end uint64) uint8 {
	start := x.block * 8
	if first, end = max(first, start), min(end, start+8); first >= end {
		return 0
	}
	return x.sectors & uint8(uint(1)<<(end-start)-uint(1)<<(first-start))
}

func (l lostBlocks) overlaps(sector uint64, size uint32) bool {
	return slices.ContainsFunc(l, func(x lostBlock) bool { return x.within(sector, sector+uint64(size/512)) != 0 })
}

// remove forgets the sectors from first up to, but not including, end.
func (l *lostBlocks) remove(first, end uint64) {
	for i, x := range *l {
		(*l)[i].sectors &^= x.within(first, end)
	}
	*l = slices.DeleteFunc(*l, func(x lostBlock) bool { return x.sectors == 0 })
}

// add records a block of size bytes, and reports whether there was room for it.
func (l *lostBlocks) add(block uint64, size uint32) bool {
	longer := slices.DeleteFunc(slices.Clone(*l), func(x lostBlock) bool { return x.block == block })
	i := 0
	for i < len(longer) && longer[i].block < block {
		i++
	}
	longer = slices.Insert(longer, i, lostBlock{block, uint8(uint(1)<<(size/512) - 1)})
	if len(longer.encode()) > lostRoom {
		return false
	}
	*l = longer
	return true
}

// reportUnreadable answers a resync request for a range with a bad sector. It uses the data socket, so that a later
// write to the range arrives after it. The target acknowledges a single block, and requests a larger range again.
func (x *syncRead) reportUnreadable() {
	if x.block.size > metadata.BlockSize {
		x.v.sourceOver(x.block)
	}
	x.v.sendMedia(mediaHead{Kind: mediaUnreadable, Sector: x.block.sector, Size: x.block.size}, nil)
}

// gotUnreadable handles reportUnreadable on the target.
func (v *volume) gotUnreadable(sector uint64, size uint32) {
	if size <= metadata.BlockSize {
		v.writeSynced(Disk{Op: opLose, Sector: sector, Size: size})
		return
	}
	t := v.target
	x := t.find(sector, size)
	if x == nil {
		return
	}
	t.remove(x)
	t.pace.Arrived(x.pages(), x.asked, v.r.sched.Now())
	t.singly.Add(metadata.Difference{First: sector / 8, N: x.pages()})
	v.peerOrder.Leave(x.span)
	if t.scope.active() {
		t.askOn()
		t.checkEnd() // The range waits for the next pass. Going back now would repeat the requests that are under way.
	}
}

// opLose takes the place of the write for a block that the source cannot read. It never leaves the core.
const opLose Op = 0

// lose records a block as lost, and calls done when that is on disk.
func (t *syncTarget) lose(sector uint64, size uint32, done func(DiskDone)) {
	v, b := t.v, t.disk
	switch {
	case !t.scope.active():
		done(DiskDone{})
	case !b.meta.Bitmap().Test(sector / 8): // an application has overwritten it since the request
		done(DiskDone{OK: true})
	case !b.media.lost.add(sector/8, size):
		v.logf(Error, "resync: the peer cannot read sector %d+%d, and the list of lost blocks is full; "+
			"this disk stays Inconsistent until the peer's bad blocks are overwritten", sector, size/512)
		done(DiskDone{})
	default:
		v.logf(Alert, "resync: the peer cannot read sector %d+%d; reading it fails on both nodes until it is overwritten", sector, size/512)
		b.media.markBad(sector / 8)
		b.meta.SyncSuper(func() { done(DiskDone{OK: !b.gone()}) })
	}
}
