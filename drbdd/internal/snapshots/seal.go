package snapshots

import (
	"crypto/rand"
	"errors"
	"maps"
	"sync"
	"sync/atomic"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
)

// A seal is a random number that is both in a disk's super block and in the store. It promises that every write to the
// disk went through that store. Any other DRBD erases it when it attaches the disk, and so does this package before it
// lets a write pass whose old data it could not save.

func newSeal() (s metadata.Seal) {
	_, _ = rand.Read(s[:]) // it never fails
	return s
}

var errDetached = errors.New("the disk is detached")

// sealer keeps the seal in the super block, which the core also writes.
type sealer struct {
	dev Device
	// marker is the seal that the core believes the disk to have. It identifies super blocks among the core's writes.
	marker   metadata.Seal
	detached atomic.Bool // drbdmeta may be using the metadata
	erased   atomic.Bool // it is durable that the disk has no seal

	mu     sync.Mutex // held during I/O
	seal   metadata.Seal
	supers map[int64]metadata.Superblock // by offset; there are two while the metadata moves
}

func newSealer(dev Device, at *replica.Attach) *sealer {
	s := &sealer{dev: dev, marker: newSeal(), seal: at.Super.Seal, supers: map[int64]metadata.Superblock{at.Layout.Super: at.Super}}
	at.Super.Seal = s.marker
	return s
}

func (s *sealer) get() metadata.Seal {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seal
}

func (s *sealer) erase() error { return s.set(metadata.Seal{}) }

// set makes a seal durable.
func (s *sealer) set(seal metadata.Seal) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	erasing := seal == metadata.Seal{}
	if erasing && s.erased.Load() {
		return nil
	}
	s.erased.Store(false)
	defer func() { s.erased.Store(erasing && err == nil) }()
	if s.detached.Load() {
		return errDetached
	}
	s.seal = seal
	for off, super := range s.supers {
		if off+metadata.SuperSize > s.dev.Info().Size {
			continue // the disk has shrunk
		}
		super.Seal = seal
		if _, err := s.dev.WriteAt(super.Append(nil), off); err != nil {
			return err
		}
	}
	return s.dev.Sync()
}

// stamp puts the seal into the super blocks among ws, and calls write.
func (s *sealer) stamp(ws []replica.MetaWrite, write func([]replica.MetaWrite) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range ws {
		maps.DeleteFunc(s.supers, func(off int64, _ metadata.Superblock) bool { return w.Off <= off && off < w.Off+int64(len(w.Data)) })
		if super, err := metadata.ParseSuperblock(w.Data); err == nil && super.Seal == s.marker {
			super.Seal = s.seal
			s.supers[w.Off] = super
			copy(w.Data, super.Append(nil))
		}
	}
	return write(ws)
}

// Unseal invalidates the snapshots of a disk that is about to be attached without a store. It reports whether the disk
// had a seal.
func Unseal(meta Device, at *replica.Attach) (bool, error) {
	if at.Super.Seal == (metadata.Seal{}) {
		return false, nil
	}
	err := newSealer(meta, at).erase()
	at.Super.Seal = metadata.Seal{}
	return true, err
}
