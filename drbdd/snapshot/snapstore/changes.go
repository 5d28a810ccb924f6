package snapstore

import (
	"bytes"
	"context"
	"sync"
)

const (
	// compareBytes is how much PreserveChanges reads at a time, unless a chunk is larger.
	compareBytes = 1 << 20
	// compareMemory limits the buffers of all its callers together.
	compareMemory = 16 << 20
)

var compareBuffers = sync.Pool{New: func() any { return new(alignedBuffer(compareBytes)) }}

// PreserveChanges is like Preserve, but leaves out the chunks that a write of data will not change.
// A nil data stands for zeroes. The caller must write exactly that, and no overlapping write may be
// in flight. Each chunk is read once, and other callers do not wait for that read.
func (s *Store) PreserveChanges(vol int, off, n int64, data []byte) error {
	w := newContent{vol, off, off + n, data}
	for from := off; ; {
		s.mu.RLock()
		k, needed := s.index.firstNeeded(vol, from, w.end)
		s.mu.RUnlock()
		if !needed || s.ended.Load() {
			return s.Err()
		}
		from = k.chunk() * s.geo.chunk
		to := roundUp(min(from+compareBytes, w.end), s.geo.chunk)
		if err := s.preserveChanged(w, from, to); err != nil {
			return err
		}
		from = to
	}
}

// newContent is what a range is about to hold.
type newContent struct {
	vol      int
	off, end int64
	data     []byte // nil for zeroes
}

// changes reports whether w differs from the chunk old, which begins at the given offset.
func (w newContent) changes(old []byte, at int64) bool {
	from, to := max(w.off, at), min(w.end, at+int64(len(old)))
	old = old[from-at : to-at]
	if w.data == nil {
		return !isZero(old)
	}
	return !bytes.Equal(old, w.data[from-w.off:to-w.off])
}

// preserveChanged handles the whole chunks between from and to. It reads them without a lock. If another
// write changes one of them meanwhile, that write has preserved it first, and this copy is not used.
func (s *Store) preserveChanged(w newContent, from, to int64) error {
	pool, size := &compareBuffers, int64(compareBytes)
	if to-from == s.geo.chunk {
		pool, size = &s.buffers, s.geo.chunk
	}
	_ = s.comparing.Acquire(context.Background(), size) // Only the context can make it fail.
	defer s.comparing.Release(size)
	buf := pool.Get().(*[]byte)
	defer pool.Put(buf)

	s.mu.RLock()
	disk, lost := s.disks[w.vol], s.bad[w.vol].Lost.Overlaps(from, to-from)
	s.mu.RUnlock()
	if lost || disk.read(w.vol, (*buf)[:to-from], from) != nil {
		return s.Preserve(w.vol, from, to-from) // It records the damage.
	}
	r := &request{}
	for at := from; at < to; at += s.geo.chunk {
		c := oldChunk{key: keyOf(w.vol, at/s.geo.chunk), data: (*buf)[at-from:][:s.geo.chunk]}
		if w.changes(c.data, at) {
			r.read = append(r.read, c)
		}
	}
	if len(r.read) == 0 {
		return nil
	}
	return s.await(r)
}

// DiscardRoom returns how many bytes of the first half of the store are free, and whether there is a snapshot.
// The second half is reserved for writes, which cannot be refused. It never waits for I/O.
func (s *Store) DiscardRoom() (room int64, snapshots bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.index.zeroGroups <= s.geo.zeroGroups/2 {
		room = max(0, s.geo.slots/2-s.index.slots.count) * s.geo.chunk
	}
	return room, len(s.index.layers) > 0
}
