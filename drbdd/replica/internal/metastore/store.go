package metastore

import (
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/actlog"
	"example.org/classicha.git/drbdd/replica/internal/sched"
)

// Device is the disk. Each done function is called exactly once, never before the method returns, and even after an
// error. After an error of WriteMeta or FlushData, Failed is true by then.
type Device interface {
	// WriteMeta writes metadata in any order, and makes it stable.
	WriteMeta(writes []Write, sync Sync, done func())
	// FlushData makes the data writes stable that have completed.
	FlushData(done func(ok bool))
	// RememberSize stores elsewhere for which size of the disk the metadata was placed. If also is not 0, the place for
	// that size can have valid metadata too.
	RememberSize(sectors, also uint64, done func())
	// FillRecords adds the differences, the lost blocks and the health to a superblock that is about to be written.
	FillRecords(*metadata.Superblock)
	// Health returns the current value for Superblock.Health.
	Health() string
	// Sectors returns the size of the mirrored device.
	Sectors() uint64
	// Volatile reports whether a power cut can lose completed writes.
	Volatile() bool
	// Failed reports whether the disk takes no more I/O. That is final.
	Failed() bool
}

// Write is a run of whole 4 KiB blocks at a byte offset of the metadata device.
type Write struct {
	Off  int64
	Data []byte
}

// Sync is how metadata writes become stable.
type Sync uint8

// These are the values of Sync.
const (
	ByFlush Sync = iota // The metadata device is flushed after the writes.
	ByFUA               // There is one write, and it has FUA.
)

// Stats counts the blocks that were written. The caller provides it, because the counts outlive a disk.
type Stats struct{ LogWrites, BitmapWrites uint64 }

// Config is what an attach has read from the disk, and what a Store needs besides.
type Config struct {
	Super         metadata.Superblock
	Layout        metadata.Layout
	Bitmap        *metadata.Bitmap // The Store takes it over.
	DiskSectors   uint64           // This is the size of the disk for which Layout was made.
	ChecksumToken uint64           // It replaces the one in Super.
	RetireAfter   time.Duration    // An extent that is idle for so long leaves the log; 0 means never.
	Stats         *Stats
}

// Store is the metadata of one disk. The done functions of its methods also run if the disk fails first, so a caller
// must check for that before it relies on the write.
type Store struct {
	device Device
	sched  *sched.Scheduler
	stats  *Stats
	queue  queue
	data   dataCache

	super    metadata.Superblock // It is in memory, and can be ahead of the disk.
	superDue bool                // SyncSuperSoon was called after the last write of the superblock began.
	written  writtenFlags
	size     sizeChanges

	bitmap     *metadata.Bitmap
	filling    *bitmapWriter // It belongs to the latest SetAll, until it has passed over the whole bitmap.
	loggedBits uint64        // This counts the calls of MarkWrite under PRIMARY_IND.

	log         actlog.Log
	logEnabled  bool
	retireAfter time.Duration
	aging       *sched.Timer // It is nil while the log is empty.

	place place
}

// New takes over the metadata of a disk. Open must follow before anything is written.
func New(device Device, scheduler *sched.Scheduler, c Config) *Store {
	s := &Store{
		device: device, sched: scheduler, stats: c.Stats, super: c.Super, bitmap: c.Bitmap, retireAfter: c.RetireAfter,
		data:    dataCache{completed: 1}, // The disk's previous user may have left writes in its cache.
		written: writtenFlags{latest: c.Super.Flags, primaryStable: c.Super.Flags.Has(metadata.PrimaryInd)},
		size:    sizeChanges{bitmapCovers: c.Super.LaSizeSect},
		place:   place{layout: c.Layout, diskSectors: c.DiskSectors},
	}
	s.super.ChecksumToken = c.ChecksumToken
	return s
}

// Open starts an empty activity log, and marks the superblock in memory as in use. If logEnabled is false, no write is logged.
func (s *Store) Open(extents uint32, logEnabled bool) (err error) {
	if s.log, err = actlog.New(&s.super, int(extents), s.queueTransaction); err != nil {
		return err
	}
	s.logEnabled = logEnabled
	s.super.Magic, s.super.ALExtents = metadata.MagicUnclean, extents
	s.super.Flags &^= metadata.ALDisabled
	if !logEnabled {
		s.super.Flags |= metadata.ALDisabled
	}
	return nil
}
