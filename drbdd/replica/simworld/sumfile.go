package simworld

import (
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica"
)

// sumFile is the checksum file of a disk, and what the shell does with it.
type sumFile struct {
	sumContent
	backup sumContent         // an earlier copy, which the operator may restore
	open   *replica.Checksums // of the attached disk
	busy   bool               // an action is under way
}

type sumContent struct {
	token uint64
	known []uint64
	pages map[uint64]*chunksum.Page // A page is never changed.
}

func (c sumContent) clone() sumContent {
	c.pages = maps.Clone(c.pages)
	return c
}

// openSums returns the checksums for an attach. The file may have been lost, or replaced by an earlier copy.
func (n *node) openSums(nr int, token uint64) replica.Checksums {
	w, f := n.w, &n.vols[nr].sums
	if w.media == nil {
		return replica.Checksums{}
	}
	switch w.Intn(8) {
	case 0:
		f.sumContent = sumContent{}
	case 1, 2:
		f.sumContent = f.backup.clone()
	case 3, 4, 5:
		f.backup = f.clone()
	}
	if f.pages == nil {
		f.pages = map[uint64]*chunksum.Page{}
	}
	f.open, f.busy = &replica.Checksums{Token: w.Uint64() | 1}, false
	if w.media.withoutFile != n.i {
		f.open.Known = &chunksum.Set{}
		if token != 0 && f.token == token {
			f.open.Known.Words = slices.Clone(f.known)
		}
	}
	return *f.open
}

// close saves the set of known chunks.
func (f *sumFile) close() {
	if f.open != nil && f.open.Known != nil {
		f.token, f.known = f.open.Token, slices.Clone(f.open.Known.Words)
	}
	f.open = nil
}

// accessSums carries out StoreSums, or LoadSums if page is nil.
func (n *node) accessSums(nr int, id, number uint64, page *chunksum.Page) {
	w, v := n.w, n.device(nr, "checksum")
	if v == nil {
		return
	}
	f := &v.sums
	if f.open == nil || f.open.Known == nil || f.busy {
		w.fail("contract", "%s vol %d: the checksum file is used although it is missing or busy", n, nr)
		return
	}
	f.busy = true
	open, boot, delay := f.open, n.boot, w.Between(w.p.diskMin, w.p.diskMax)
	if !w.calm && w.Chance(0.1) {
		delay = w.Between(0, 5*time.Second)
	}
	done := replica.SumsDone{Vol: nr, ID: id, OK: w.calm || w.Chance(0.9)}
	switch stored := f.pages[number]; {
	case page != nil && (done.OK || w.Chance(0.5)):
		copied := *page
		f.pages[number] = &copied
	case page == nil && done.OK && stored != nil:
		copied := *stored
		done.Sums = &copied
	default:
		done.OK = false
	}
	w.After(delay, func() {
		if n.boot == boot {
			f.busy = f.busy && f.open != open
			n.event(done)
		}
	})
}

// saveBlocks carries out SaveBlocks in a state directory that can be slow or full.
func (n *node) saveBlocks(a replica.SaveBlocks) {
	w, d, boot := n.w, n.vols[a.Vol].disk, n.boot
	n.bufs.use(a.Buf, "SaveBlocks")
	delay := w.Between(w.p.diskMin, w.p.diskMax)
	if !w.calm && w.Chance(0.1) {
		delay = w.Between(0, 5*time.Second)
	}
	w.After(delay, func() {
		if n.boot != boot {
			return
		}
		ok := w.calm || w.Chance(0.8)
		for b := a.Sector / perBlock; ok && b*perBlock < a.Sector+uint64(a.Size/512); b++ {
			d.defect(b).saved = true
		}
		n.event(replica.MetaDone{ID: a.ID, OK: ok})
	})
}
