package replica

import (
	"math"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/sumcache"
	"example.org/classicha.git/drbdd/wire"
)

// media knows the bad blocks of a disk, and decides whether an error concerns a block or the whole disk.
type media struct {
	b    *backing
	bad  metadata.Differences // blocks that are unreadable or lost
	lost lostBlocks

	repairs []*repair // the first one is running
	counts  repairCounts

	finishing   bool // The first repair is calling its done function.
	turnHolders int  // that call, and the reads that it has started

	kernelWrote chunksum.Set // the chunks that a kernel has written since it became Primary

	readErrors  int // since windowStart
	windowStart time.Time
	writeErrors int // in a row
}

// A disk keeps failing if it exceeds one of these limits, or if none of probeBlocks blocks spread over it is readable.
const (
	readErrorsPerHour = 4096
	writeErrorsInARow = 8
	probeBlocks       = 5
)

// loadMedia reads the lost blocks, the counters and the state of the scrub from a disk that is being attached.
func (b *backing) loadMedia(checksums Checksums) {
	super := b.meta.Super()
	h := parseHealth(super.Health)
	b.media = media{b: b, lost: parseLost(super.Lost), counts: h.Counts}
	for _, x := range b.media.lost {
		b.media.markBad(x.block)
	}
	b.sums = sumcache.New(sumsDisk{b}, &b.v.r.sched, sumcache.Config{
		Known: checksums.Known, Sectors: super.LaSizeSect, History: historyAtAttach(b.v, &super, h.Synchronous),
	})
	b.sums.ForgetOutOfSync(b.meta.Bitmap())
	b.scrub = scrub{b: b, v: b.v, progress: h.Scrub}
	if b.v.r.scrubEvery > 0 && h.Scrub.Since == 0 {
		b.scrub.progress.Since = b.v.r.sched.Now().UnixNano()
	}
}

// resizeMedia forgets what is known about blocks beyond the end of a device with a new size.
func (b *backing) resizeMedia(sectors uint64) {
	if sectors == 0 {
		return
	}
	if changed := b.sums.Resize(sectors); !changed {
		return
	}
	b.media.lost.remove(sectors, math.MaxUint64)
	b.media.bad.Remove(metadata.Bits(sectors), math.MaxInt64)
	b.scrub.interrupt()
}

// blockRange returns the first sector and the size in bytes of n blocks, as far as they are on the device.
func (v *volume) blockRange(first, n uint64) (sector uint64, size uint32) {
	sector = first * 8
	return sector, uint32(min(n*8, max(v.sizing.sectors, sector)-sector) * 512)
}

func (m *media) isBad(first, n uint64) bool { return len(m.bad.Within(first, n)) > 0 }

func (m *media) markBad(block uint64) {
	m.bad.Add(metadata.Difference{First: block, N: 1})
	m.b.v.r.changes++
}

func (m *media) markGood(first, n uint64) {
	if m.bad.Remove(first, n) > 0 {
		m.b.v.r.changes++
	}
}

// isLastGood reports whether no other disk is known to have the data.
func (m *media) isLastGood() bool {
	s := m.b.v.st
	return s.Disk == wire.UpToDate && !s.PeerServes()
}

// watch sees every Disk action before it starts, and returns the user that gets its result.
func (m *media) watch(user diskUser, d *Disk) diskUser {
	if d.Op == Flush {
		return user
	}
	first, n := metadata.Covering(d.Sector, d.Size)
	if !d.Repair {
		m.noteHistory(d)
	}
	if d.Op != Read && !d.Repair {
		m.noteWrite(d)
	}
	if d.Op == Read && m.finishing {
		user = m.holdTurn(user)
	}
	if len(m.lost) == 0 && !m.isBad(first, n) {
		return user
	}
	b, sector, size, lost := m.b, d.Sector, d.Size, m.lost.overlaps(d.Sector, d.Size)
	if read := *d; d.Op == Read {
		return diskFunc(func(done DiskDone) {
			if lost && !b.gone() && !m.lost.overlaps(sector, size) {
				// The block was overwritten during the read. The data may be old, and an error would count against the disk.
				b.v.r.free(done.Buf)
				b.submitFor(user, read)
				return
			}
			done.OK = done.OK && !lost
			user.diskEnded(b, done)
		})
	}
	// The new data must be stable before the record of a lost block goes, and the record must be gone before the
	// write is acknowledged. Otherwise a power cut would bring back old data, or hide acknowledged data.
	d.FUA = d.FUA || lost
	return diskFunc(func(done DiskDone) {
		if done.OK {
			m.overwritten(sector, size)
		}
		if !done.OK || !lost {
			user.diskEnded(b, done)
			return
		}
		b.meta.SyncSuper(func() {
			done.OK = !b.gone()
			user.diskEnded(b, done)
		})
	})
}

// overwritten forgets the bad blocks that a write has replaced, and tests those that it has replaced in part.
func (m *media) overwritten(sector uint64, size uint32) {
	m.lost.remove(sector, sector+uint64(size/512))
	m.markGood(metadata.Inside(sector, size, m.b.v.sizing.sectors))
	first, n := metadata.Covering(sector, size)
	for _, edge := range [...]uint64{first, first + n - 1} {
		if m.isBad(edge, 1) {
			m.repairSoon(edge, 1)
		}
	}
}

// classify decides about a failed read. If local is true, only blocks are bad, and the disk stays in use. Otherwise
// the caller applies on-io-error.
func (m *media) classify(sector uint64, size uint32, then func(local bool)) {
	b, r := m.b, m.b.v.r
	known := m.isBad(metadata.Covering(sector, size))
	repairs := b.opts.RepairErrors || m.repairing(metadata.Covering(sector, size))
	if r.sched.Now().Sub(m.windowStart) > time.Hour {
		m.windowStart, m.readErrors = r.sched.Now(), 0
	}
	if !known {
		m.readErrors++
	}
	switch {
	case b.gone():
		then(false)
	case m.lost.overlaps(sector, size):
		then(true)
	case known, m.isLastGood() && b.opts.OnIOError != Panic, repairs && m.readErrors <= readErrorsPerHour:
		m.probe(0, then)
	default:
		then(false)
	}
}

// probe reports whether the disk can read one of its probe blocks, from the nth on.
func (m *media) probe(nth uint64, then func(works bool)) {
	b := m.b
	if b.gone() || nth == probeBlocks {
		then(false)
		return
	}
	sector, size := b.v.blockRange((b.meta.Bitmap().Bits()-1)*nth/(probeBlocks-1), 1)
	b.submit(Disk{Op: Read, Sector: sector, Size: size}, func(d DiskDone) {
		b.v.r.free(d.Buf)
		if d.OK {
			then(!b.gone())
		} else {
			m.probe(nth+1, then)
		}
	})
}

// readFailed starts the repair after a failed read, or applies on-io-error. It calls then without waiting for the repair.
func (m *media) readFailed(sector uint64, size uint32, then func()) {
	m.classify(sector, size, func(local bool) {
		switch first, n := metadata.Covering(sector, size); {
		case !local:
			m.b.v.diskFailed(m.b, "READ", sector, size)
		case n > 1 || !m.isBad(first, 1): // two nodes with the same bad block would otherwise ask each other forever
			m.repairSoon(first, n)
		}
		then()
	})
}

// survivesWriteError reports whether a failed write of a local application fails alone, because detaching the last
// good disk would make all other requests fail too. With suspend-io the operator wants the write to wait instead.
// Beside a second Primary the disk is given up, because no resync would remove the difference that the write leaves.
func (m *media) survivesWriteError(sector uint64, size uint32) bool {
	b, v := m.b, m.b.v
	m.writeErrors++
	if b.gone() || !b.opts.RepairErrors || !m.isLastGood() || v.st.Peer == wire.Primary || v.r.opts.SuspendOnNoData || m.writeErrors > writeErrorsInARow {
		return false
	}
	v.logf(Error, "local WRITE IO error sector %d+%d on %s", sector, size/512, b.name)
	if v.source != nil && v.peer.extended { // The target has the write, and would end the resync with a block that differs.
		v.send(wire.CmdOutOfSync, wire.BlockDesc{Sector: sector, Size: size})
	}
	// These two detach a disk that cannot write or read at all.
	b.meta.SyncSuperSoon()
	m.repairSoon(sector/8, 1)
	return true
}

func (m *media) view() *MediaView {
	if m.counts == (repairCounts{}) && len(m.bad.Runs()) == 0 {
		return nil
	}
	w := &MediaView{Rewritten: m.counts.Rewritten, Corrected: m.counts.Corrected, LastRepair: timeOf(m.counts.Last)}
	for _, d := range m.bad.Runs() {
		w.Unreadable = append(w.Unreadable, Run{d.First, d.N})
	}
	for _, x := range m.lost {
		w.Lost = append(w.Lost, Run{x.block, 1})
	}
	return w
}
