package snapstore

import (
	"fmt"
	"math"
	"unsafe"
)

const (
	maxVolumes    = 1024
	maxVolumeSize = 1 << 59 // Its chunk numbers fit into a key.
)

// Volume is a volume as a snapshot has it.
type Volume struct {
	Number int
	Size   int64
}

func (v Volume) check() error {
	if !within(int64(v.Number), 0, math.MaxUint16) || !within(v.Size, 0, maxVolumeSize) {
		return fmt.Errorf("volume %d with %d bytes is out of range for snapshots", v.Number, v.Size)
	}
	return nil
}

// origin is the disk of a volume with its current size. The zero value is a missing disk.
type origin struct {
	disk Disk
	size int64
}

// Attach gives the store the disk of a volume. Snapshots cover its first size bytes. If the
// volume has lost data that a snapshot needs, the store becomes invalid.
func (s *Store) Attach(vol int, d Disk, size int64) error {
	if err := (Volume{vol, size}).check(); err != nil {
		return err
	}
	return s.change(func() error {
		if s.disks[vol].disk == nil && len(s.disks) >= maxVolumes {
			return fmt.Errorf("a snapshot store serves at most %d volumes", maxVolumes)
		}
		if _, lost := s.index.firstNeeded(vol, size, maxVolumeSize); lost {
			return s.fail(fmt.Errorf("volume %d shrank to %d bytes while the store was not in use", vol, size))
		}
		s.setOrigin(vol, origin{d, size})
		return nil
	})
}

// Resize changes the size of a volume. Call it before the volume shrinks: it preserves the part
// that is cut off, and then fails as Preserve does.
func (s *Store) Resize(vol int, size int64) error {
	if err := (Volume{vol, size}).check(); err != nil {
		return err
	}
	return s.change(func() error {
		o := s.disks[vol]
		if o.disk == nil {
			return notAttached(vol)
		}
		for tail := (&request{vol: vol, off: size, end: o.size}); tail.off < tail.end; {
			if err := s.copyChunks(s.collect(nil, tail)); err != nil {
				return err
			}
		}
		s.setOrigin(vol, origin{o.disk, size})
		return nil
	})
}

func (s *Store) setOrigin(vol int, o origin) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disks[vol] = o
}

func notAttached(vol int) error { return fmt.Errorf("the disk of volume %d is not attached", vol) }

// read fills b, with zeros where it reaches beyond the end of the volume.
func (o origin) read(vol int, b []byte, off int64) error {
	if o.disk == nil {
		return notAttached(vol)
	}
	want := int(max(0, min(int64(len(b)), o.size-off)))
	clear(b[want:])
	if n, err := o.disk.ReadAt(b[:want], off); n < want {
		return fmt.Errorf("read volume %d at byte %d: %w", vol, off, err)
	}
	return nil
}

// alignedBuffer returns memory that is suitable for direct I/O.
func alignedBuffer(n int64) []byte {
	b := make([]byte, n+page)
	skip := -uintptr(unsafe.Pointer(&b[0])) % page
	return b[skip:][:n:n]
}
