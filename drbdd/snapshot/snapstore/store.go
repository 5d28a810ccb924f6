// Package snapstore keeps copy-before-write snapshots of the volumes of one resource.
//
// Before a chunk of a disk is first overwritten after a snapshot, Preserve copies it into the
// store. The copy belongs to the newest snapshot. A snapshot reads a chunk from its own copies,
// else from those of the next snapshot that has one, else from the disk.
//
// The index is in memory, and its size is limited by the size of the store, not of the disks.
// Every change of the index is a record, which is applied only after it is durable in the log.
// Recovery applies the same records. docs/specs/snapshot-store.md describes the format.
//
// Offsets and sizes are in bytes. All methods are safe for concurrent use. The package has no
// background goroutine and never closes a File or a Disk.
package snapstore

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"
)

// File holds a store. It must accept reads and writes of any alignment.
type File interface {
	io.ReaderAt
	io.WriterAt
	Sync() error
}

// Disk is the disk of a volume. Reads are concurrent, are aligned to 4096 bytes on the disk and
// in memory, and end at such a boundary or at the end of the volume.
type Disk interface {
	io.ReaderAt
	Sync() error
}

// These are the errors on which callers decide.
var (
	ErrBlank    = errors.New("the snapshot store is not formatted")
	ErrForeign  = errors.New("the file is not a snapshot store that this release can use")
	ErrCorrupt  = errors.New("the snapshot store is corrupt")
	ErrInvalid  = errors.New("the snapshots are invalid")
	ErrFull     = errors.New("the snapshot store is full")
	ErrNotFound = errors.New("no such snapshot")
	ErrExists   = errors.New("the snapshot already exists")
	ErrPinned   = errors.New("the snapshot is in use")
	ErrDropped  = errors.New("the snapshot was dropped because the store was full")
	ErrClosed   = errors.New("the snapshot store is closed")

	// ErrUnreadable is also how a Disk reports a media error. Any other error of a Disk ends all snapshots.
	ErrUnreadable = errors.New("a block of the backing disk was unreadable")
	ErrSuspect    = errors.New("the data may be wrong, because the disks were found to differ")
)

// These are the limits of a store.
const (
	MinSize      = 4 << 20
	MaxSize      = maxSlots * maxChunk
	MaxSnapshots = 1024
	MaxSeal      = 16 << 10
)

// Options are the settings of Format and Open.
type Options struct {
	// ChunkSize is a power of two that only Format uses. Zero selects 64 KiB, or more for a
	// store above 64 GiB.
	ChunkSize int64
	// Dropped is called when a full store has dropped a snapshot. It must not change the store.
	Dropped func(Snapshot)
	// Damaged is called when a Reader of the named snapshot cannot get a chunk from the file.
	Damaged func(name string)
	// Repair is called when a Reader cannot read a range of a disk. The Reader tries once more when it has returned.
	Repair func(vol int, off, n int64)
	// NotCopied is called when unreadable blocks in a range are missing from a copy. It must not wait or use the store.
	NotCopied func(vol int, off, n int64)
	// DropFirst is the Reason of the snapshots that a full store drops before all others.
	DropFirst string
	// Expendable selects the snapshots that are dropped even before those, and in spite of SetHold. It may be nil.
	Expendable func(name, reason string) bool
}

// Store is an open snapshot store.
type Store struct {
	file    File
	geo     geometry
	options Options
	hold    atomic.Bool
	ending  sync.Once
	ended   atomic.Bool // Writes to the disks no longer have to wait for the store.
	queue   queue
	buffers sync.Pool // It holds *[]byte of one chunk, for readers.

	comparing *semaphore.Weighted // It counts the memory of PreserveChanges.

	// writer serializes changes and is held during their I/O. It is locked before mu.
	writer     sync.Mutex
	log        *journal
	batch      []byte
	unreviewed map[key]bool // These chunks wait for Review.

	// mu is never held during I/O. A change of index, disks or bad needs both locks, so either
	// lock is enough to read them.
	mu    sync.RWMutex
	index *index
	disks map[int]origin
	bad   map[int]BadBlocks
	err   error
}

// Format creates an empty store in the first size bytes of f, whatever f held before.
func Format(f File, size int64, o Options) (*Store, error) {
	geo, err := plan(size, o.ChunkSize)
	if err != nil {
		return nil, err
	}
	return format(f, geo, o)
}

func format(f File, geo geometry, o Options) (*Store, error) {
	log, err := createJournal(f, geo)
	if err != nil {
		return nil, fmt.Errorf("format the snapshot store: %w", err)
	}
	return newStore(log, newIndex(geo), o), nil
}

// Open loads a store, and recovers it after a crash.
func Open(f File, o Options) (*Store, error) {
	log, x, err := recoverJournal(f)
	if err != nil {
		return nil, err
	}
	return newStore(log, x, o), nil
}

func newStore(log *journal, x *index, o Options) *Store {
	s := &Store{file: log.file, geo: x.geo, options: o, log: log, index: x, disks: map[int]origin{}, bad: map[int]BadBlocks{}, unreviewed: map[key]bool{}}
	s.comparing = semaphore.NewWeighted(compareMemory)
	s.queue.turn = make(chan struct{}, 1)
	s.buffers.New = func() any { return new(alignedBuffer(s.geo.chunk)) }
	return s
}

// Close waits for the change in progress and ends the use of the store. Readers fail afterwards.
func (s *Store) Close() error {
	s.writer.Lock()
	defer s.writer.Unlock()
	var err error
	s.end(ErrClosed, func() { err = s.file.Sync() })
	return err
}

// Err returns the reason why the store is no longer usable, or nil.
func (s *Store) Err() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.err
}

// Invalidate ends all snapshots, and tries to mark the file so that Open refuses it. A file that
// has failed may not take the mark, so the caller must also make sure that its seal stops matching.
func (s *Store) Invalidate(cause error) {
	s.end(fmt.Errorf("%w: %w", ErrInvalid, cause), func() { _ = setTombstone(s.file, true) })
}

// end fails the readers at once, but releases the writers only after lastIO. Otherwise a crash
// could leave an overwritten disk beside a store that looks valid.
func (s *Store) end(reason error, lastIO func()) {
	s.ending.Do(func() {
		s.mu.Lock()
		s.err = reason
		s.mu.Unlock()
		lastIO()
		s.ended.Store(true)
	})
}

func (s *Store) fail(cause error) error {
	s.Invalidate(cause)
	return s.Err()
}

// change runs f as the only writer of a usable store.
func (s *Store) change(f func() error) error {
	s.writer.Lock()
	defer s.writer.Unlock()
	if err := s.Err(); err != nil {
		return s.fail(err) // This waits for a tombstone that is being written.
	}
	return f()
}

// commit makes the records durable, together with the slots written for them, and applies them.
func (s *Store) commit(records ...record) error {
	if len(records) == 0 {
		return nil
	}
	err := s.log.append(s.index, records)
	if err == nil {
		s.mu.Lock()
		err = s.index.apply(records)
		s.mu.Unlock()
	}
	if err != nil {
		return s.fail(fmt.Errorf("write the index: %w", err))
	}
	return nil
}

// Seal returns the value of the last SetSeal. The store does not interpret it.
func (s *Store) Seal() []byte {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return bytes.Clone(s.index.seal)
}

// ReadSeal returns the seal of a store that is not open. It does not write to f.
func ReadSeal(f File) ([]byte, error) {
	_, x, err := readJournal(f)
	if err != nil {
		return nil, err
	}
	return x.seal, nil
}

// SetSeal replaces the seal atomically and durably.
func (s *Store) SetSeal(b []byte) error {
	if len(b) > MaxSeal {
		return fmt.Errorf("the seal has %d bytes; the limit is %d", len(b), MaxSeal)
	}
	return s.change(func() error { return s.commit(sealRecord(b)) })
}

// Usage describes the space of a store.
type Usage struct {
	Size      int64 // Size is the size that was given to Format.
	Capacity  int64 // Capacity is the part of Size that can hold chunks.
	Used      int64 // Used is the part of Capacity that does.
	ChunkSize int64
}

// Usage returns the current use of space. It never waits for I/O.
func (s *Store) Usage() Usage {
	s.mu.RLock()
	defer s.mu.RUnlock()
	g := s.geo
	return Usage{Size: g.size, Capacity: g.slots * g.chunk, Used: s.index.slots.count * g.chunk, ChunkSize: g.chunk}
}
