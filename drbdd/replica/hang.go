package replica

import (
	"time"

	"example.org/classicha.git/drbdd/replica/internal/sched"
)

// hangGrace is how long a disk that was given up may still take for its outstanding I/O, and again for its last
// metadata write. A working disk finishes in that time and records that it is outdated.
const hangGrace = 500 * time.Millisecond

// watchIO starts the disk-timeout for one data or metadata request. It returns nil if there is no timeout.
func (b *backing) watchIO() *sched.Timer {
	v := b.v
	if b.opts.DiskTimeout <= 0 {
		return nil
	}
	return v.r.sched.After(b.opts.DiskTimeout, func() {
		if b.grace == nil {
			v.logf(Error, "Local backing device failed to meet the disk-timeout")
			b.noteFault("has exceeded disk-timeout")
			v.forceDetach(b)
		}
	})
}

// forceDetach gives the disk up. Whatever still waits for it after hangGrace continues without it.
func (v *volume) forceDetach(b *backing) {
	if v.dsk != b {
		return
	}
	if b.grace == nil {
		b.startGrace()
	}
	if !b.failed {
		v.fail(b)
	}
}

func (b *backing) startGrace() {
	b.grace.Stop()
	b.grace = b.v.r.sched.After(hangGrace, b.abandonDisk)
}

// abandonDisk ends all outstanding I/O of a failed disk as if it had returned an error. Reads are then retried on the
// peer, and writes complete with the peer's acknowledgement.
func (b *backing) abandonDisk() {
	v, r := b.v, b.v.r
	var ids []uint64
	for _, id := range sortedKeys(r.disks) {
		if r.disks[id].b == b {
			ids = append(ids, id)
		}
	}
	meta := b.metaIO.writing
	if len(ids) == 0 && meta == 0 {
		return
	}
	v.logf(Error, "%s does not respond; continuing without it. It can be attached again when its outstanding I/O has ended.", b.name)
	r.do(AbandonDisk{Vol: v.nr})
	// A later metadata write could overtake the one that hangs.
	b.metaBad = b.metaBad || meta != 0
	for _, id := range ids {
		r.diskDone(DiskDone{ID: id})
	}
	r.metaDone(MetaDone{ID: meta})
}

// diskDone handles the end of a Disk action. One that was abandoned may end much later.
func (r *Resource) diskDone(e DiskDone) {
	io, ok := r.disks[e.ID]
	if !ok {
		r.free(e.Buf)
		return
	}
	delete(r.disks, e.ID)
	io.ended(e)
}

// metaDone handles the end of a Meta or Remember action.
func (r *Resource) metaDone(e MetaDone) {
	if f := r.metas[e.ID]; f != nil {
		delete(r.metas, e.ID)
		f(e.OK)
	}
}
