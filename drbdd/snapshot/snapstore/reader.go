package snapstore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
)

// Reader reads one volume of a snapshot, and pins the snapshot until Close.
type Reader struct {
	// AcceptSuspect returns data that may be wrong instead of ErrSuspect. Set it before the first read.
	AcceptSuspect bool

	store  *Store
	layer  *layer
	vol    int
	closed bool // Store.mu guards it.
}

// OpenReader opens a volume of a snapshot.
func (s *Store) OpenReader(name string, vol int) (*Reader, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return nil, s.err
	}
	i, err := s.index.byName(name)
	if err != nil {
		return nil, err
	}
	l := s.index.layers[i]
	if l.deleting || l.size(vol) == 0 {
		return nil, fmt.Errorf("%q of volume %d: %w", name, vol, ErrNotFound)
	}
	l.pins++
	return &Reader{store: s, layer: l, vol: vol}, nil
}

// Close releases the snapshot. A second call does nothing.
func (r *Reader) Close() error {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()
	if !r.closed {
		r.closed = true
		r.layer.pins--
	}
	return nil
}

// Size returns the size that the volume had when the snapshot was taken.
func (r *Reader) Size() int64 { return r.layer.size(r.vol) }

// Snapshot describes the snapshot.
func (r *Reader) Snapshot() Snapshot {
	r.store.mu.RLock()
	defer r.store.mu.RUnlock()
	return r.store.describe(r.layer)
}

// ReadAt implements io.ReaderAt for any alignment. It never delays a write to the disk.
// Damage fails with ErrCorrupt, ErrUnreadable or ErrSuspect; the rest remains readable.
func (r *Reader) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 {
		return 0, fmt.Errorf("read snapshot %q: negative offset", r.layer.name)
	}
	s := r.store
	buf := s.buffers.Get().(*[]byte)
	defer s.buffers.Put(buf)
	for done := 0; done < len(p); {
		if off >= r.Size() {
			return done, io.EOF
		}
		start := off % s.geo.chunk
		n := min(int64(len(p)-done), s.geo.chunk-start, r.Size()-off)
		if err := r.readChunk(keyOf(r.vol, off/s.geo.chunk), *buf, start, start+n); err != nil {
			return done, fmt.Errorf("read snapshot %q at byte %d: %w", r.layer.name, off, err)
		}
		done += copy(p[done:], (*buf)[start:start+n])
		off += n
	}
	return len(p), nil
}

// place says where a snapshot's version of a chunk is.
type place int

const (
	onDisk place = iota
	inSlot
	allZero
)

type location struct {
	place  place
	ref    slotRef
	origin origin
	damage error
}

// readChunk fills at least buf[start:end]. It reads without a lock and then looks the chunk up
// again: a chunk is in the index before it is overwritten, so an unchanged place proves the read.
// A chunk leaves the disk only once, and is repaired only once, so there are at most three rounds.
func (r *Reader) readChunk(k key, buf []byte, start, end int64) error {
	s := r.store
	off, repair := k.chunk()*s.geo.chunk+start, s.options.Repair
	at, err := r.locate(k, off, end-start)
	for err == nil && at.damage == nil {
		var readErr error
		switch at.place {
		case allZero:
			clear(buf[start:end])
		case inSlot:
			readErr = s.geo.readSlot(s.file, at.ref, buf)
		case onDisk:
			from := start / page * page
			readErr = at.origin.read(r.vol, buf[from:roundUp(end, page)], k.chunk()*s.geo.chunk+from)
			if errors.Is(readErr, ErrUnreadable) && repair != nil {
				repair(r.vol, off, end-start)
				repair = nil
				continue
			}
		}
		before := at.place
		if at, err = r.locate(k, off, end-start); err == nil && at.place == before {
			if readErr != nil && before == inSlot && s.options.Damaged != nil {
				s.options.Damaged(r.layer.name)
			}
			return cmp.Or(at.damage, readErr)
		}
	}
	return cmp.Or(err, at.damage)
}

// locate finds a chunk, and the damage of a range in it.
func (r *Reader) locate(k key, off, n int64) (location, error) {
	r.store.mu.RLock()
	defer r.store.mu.RUnlock()
	layers, err := r.layers()
	if err != nil {
		return location{}, err
	}
	for _, l := range layers {
		if !l.preserved.has(k) {
			continue
		}
		if ref, ok := l.data[k]; ok {
			return location{place: inSlot, ref: ref, damage: r.knownDamage(l, off, n)}, nil
		}
		return location{place: allZero, damage: r.knownDamage(l, off, n)}, nil
	}
	return location{place: onDisk, origin: r.store.disks[r.vol], damage: r.knownDamage(nil, off, n)}, nil
}

// layers returns the snapshot and all newer ones. The caller holds Store.mu.
func (r *Reader) layers() ([]*layer, error) {
	s := r.store
	i := slices.Index(s.index.layers, r.layer)
	switch {
	case s.err != nil:
		return nil, s.err
	case r.closed:
		return nil, ErrClosed
	case i < 0:
		return nil, ErrDropped
	}
	return s.index.layers[i:], nil
}
