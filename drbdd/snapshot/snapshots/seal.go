package snapshots

import (
	"crypto/rand"
	"errors"
	"maps"
	"slices"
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

// sealer keeps the seal in the super block or the record block, which the core also writes.
type sealer struct {
	dev Device
	// marker is the seal that the core believes the disk to have. It identifies that block among the core's writes.
	marker   metadata.Seal
	detached atomic.Bool // drbdmeta may be using the metadata
	erased   atomic.Bool // it is durable that the disk has no seal

	mu     sync.Mutex // held during I/O
	seal   metadata.Seal
	blocks map[int64][]byte // with the marker, by offset; there are two while the metadata moves
}

func newSealer(dev Device, at *replica.Attach) *sealer {
	s := &sealer{dev: dev, marker: newSeal(), seal: at.Super.Seal, blocks: map[int64][]byte{}}
	if at.Super.Seal = s.marker; at.Super.RecordTag == 0 {
		s.blocks[at.Layout.Super] = at.Super.Append(nil)
	} else {
		s.blocks[at.Layout.RecordBlockOffset()] = at.Super.RecordBlock()
	}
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
	for off, block := range s.blocks {
		if off+metadata.SuperSize > s.dev.Info().Size {
			continue // the disk has shrunk
		}
		if _, err := s.dev.WriteAt(metadata.ReplaceSeal(block, s.marker, seal), off); err != nil {
			return err
		}
	}
	return s.dev.Sync()
}

// stamp puts the seal into the blocks of ws that have the marker, and calls write.
func (s *sealer) stamp(ws []replica.MetaWrite, write func([]replica.MetaWrite) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range ws {
		maps.DeleteFunc(s.blocks, func(off int64, _ []byte) bool { return w.Off <= off && off < w.Off+int64(len(w.Data)) })
		if sealed := metadata.ReplaceSeal(w.Data, s.marker, s.seal); sealed != nil {
			s.blocks[w.Off] = slices.Clone(w.Data)
			copy(w.Data, sealed)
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
