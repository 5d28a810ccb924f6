package replica

import (
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/metastore"
)

// metaDevice is the metastore.Device of a disk. It turns the store's I/O into actions, and handles their timeouts and errors.
type metaDevice struct {
	b       *backing
	writing uint64    // This is the ID of the Meta action under way, or 0.
	since   time.Time // That action began at this time.
}

// takeMetadata gives the disk its store.
func (b *backing) takeMetadata(d *Attach) {
	v := b.v
	b.metaIO = metaDevice{b: b}
	b.meta = metastore.New(&b.metaIO, &v.r.sched, metastore.Config{
		Super: d.Super, Layout: d.Layout, Bitmap: d.Bitmap, DiskSectors: d.Backing,
		ChecksumToken: d.Checksums.Token, RetireAfter: v.r.retireAfter, Stats: &v.metaStats,
	})
}

// openActivityLog starts with an empty log. The room in the metadata limits al-extents, as it does in the kernel.
func (b *backing) openActivityLog() error {
	super := b.meta.Super()
	most := uint32(super.MaxExtents())
	if b.opts.ALExtents > most && metadata.Bits(b.usable) > uint64(most)*metadata.ExtentBits {
		b.v.logf(Warn, "al-extents is %d, but the metadata has room for only %d; see THE ACTIVITY LOG in drbdmeta(8)", b.opts.ALExtents, most)
	}
	b.opts.ALExtents = min(b.opts.ALExtents, uint32(super.Ring().MaxExtents()))
	return b.meta.Open(b.opts.ALExtents, b.opts.ALUpdates)
}

func (m *metaDevice) WriteMeta(writes []metastore.Write, sync metastore.Sync, done func()) {
	b, v, r := m.b, m.b.v, m.b.v.r
	action := Meta{Vol: v.nr, ID: r.id(), Writes: make([]MetaWrite, len(writes)), Sync: MetaFlush}
	for i, w := range writes {
		action.Writes[i] = MetaWrite(w)
	}
	if !b.opts.MDFlushes {
		action.Sync = MetaNoFlush
	} else if sync == metastore.ByFUA {
		action.Sync = MetaFUA
	}
	late := b.watchIO()
	b.pending++
	m.writing, m.since = action.ID, r.sched.Now()
	r.metas[action.ID] = func(ok bool) {
		late.Stop()
		b.pending--
		m.writing = 0
		if !ok {
			v.metaFailed(b)
		}
		v.record.metaEnded(ok)
		done()
		b.idle()
	}
	r.do(action)
}

func (m *metaDevice) FlushData(done func(ok bool)) { m.b.submitFor(flushUser(done), Disk{Op: Flush}) }

type flushUser func(ok bool)

// diskEnded detaches after an error, whatever on-io-error says: it is unknown which of the earlier writes the disk has.
func (done flushUser) diskEnded(b *backing, result DiskDone) {
	if !result.OK && !b.failed {
		b.v.logf(Error, "local disk FLUSH FAILED. Detaching...")
		b.v.fail(b)
	}
	done(result.OK)
}

// RememberSize ignores an error, which the shell reports. It matters only if the disk is resized while it is not in use.
func (m *metaDevice) RememberSize(sectors, also uint64, done func()) {
	b, r := m.b, m.b.v.r
	id := r.id()
	b.pending++
	r.metas[id] = func(bool) {
		b.pending--
		done()
		b.idle()
	}
	r.do(Remember{Vol: b.v.nr, ID: id, Sectors: sectors, Also: also})
}

func (m *metaDevice) FillRecords(s *metadata.Superblock) {
	s.Differences, _ = m.b.undecided.blocks.Encode()
	s.Lost, s.Health = m.b.media.lost.encode(), m.Health()
	m.b.v.record.writingSuper(s)
}

func (m *metaDevice) Health() string  { return m.b.health().encode() }
func (m *metaDevice) Sectors() uint64 { return m.b.v.sizing.sectors }
func (m *metaDevice) Volatile() bool  { return m.b.opts.Flushes || m.b.opts.MDFlushes }
func (m *metaDevice) Failed() bool    { return m.b.failed }

// unstableData reports whether the peer must wait for a flush. Only disk-flushes counts for that.
func (v *volume) unstableData() bool {
	return v.usable() && v.dsk.opts.Flushes && v.dsk.meta.HasCachedWrites()
}
