package metastore

import "example.org/classicha.git/drbdd/metadata"

// writtenFlags is what is known about the flags of the superblock on disk.
type writtenFlags struct {
	latest        metadata.Flags // These are in the last write that has begun.
	previous      metadata.Flags // The disk may still have these, because that write has not ended.
	primaryStable bool           // PRIMARY_IND is on disk, so the activity log counts.
}

// Super returns a copy of the superblock in memory.
func (s *Store) Super() metadata.Superblock { return s.super }

// Flags returns the flags in memory.
func (s *Store) Flags() metadata.Flags { return s.super.Flags }

// WrittenFlags returns the flags of the last write of the superblock that has begun.
func (s *Store) WrittenFlags() metadata.Flags { return s.written.latest }

// PossibleFlags returns each flag that a power cut could leave on disk now.
func (s *Store) PossibleFlags() metadata.Flags { return s.written.latest | s.written.previous }

// UUIDs returns the generation identifiers in memory.
func (s *Store) UUIDs() metadata.UUIDs { return s.super.UUIDs }

// Confirmations returns a copy of the record that shows a reverted disk.
func (s *Store) Confirmations() metadata.Confirmations { return s.super.Confirmations }

// The next methods change only memory. What they store is decided elsewhere: the flags by package currency, the UUIDs
// by package gi. A caller that relies on the change waits for SyncSuper.

// SetFlags replaces the flags that follow from the state. FULL_SYNC and AL_DISABLED describe the bitmap and the log, so
// only the Store changes them.
func (s *Store) SetFlags(flags metadata.Flags) {
	const own = metadata.FullSync | metadata.ALDisabled
	s.super.Flags = flags&^own | s.super.Flags&own
}

// SetUUIDs replaces the generation identifiers.
func (s *Store) SetUUIDs(u metadata.UUIDs) { s.super.UUIDs = u }

// SetPrimary records the role in the lowest bit of the current UUID.
func (s *Store) SetPrimary(primary bool) {
	s.super.UUIDs.Current &^= 1
	if primary {
		s.super.UUIDs.Current |= 1
	}
}

// SetConfirmations replaces the record that shows a reverted disk.
func (s *Store) SetConfirmations(c metadata.Confirmations) { s.super.Confirmations = c }

// NotePeerLimit remembers the size of the largest request that the peer takes, for a start without the peer.
func (s *Store) NotePeerLimit(bytes uint32) {
	if s.super.LaPeerMaxBioSize != bytes {
		s.super.LaPeerMaxBioSize = bytes
		s.SyncSuperSoon()
	}
}

// SyncSuperSoon writes the superblock after the current event, unless another write has taken the change along by then.
func (s *Store) SyncSuperSoon() {
	if s.superDue {
		return
	}
	s.superDue = true
	s.sched.Soon(func() {
		if s.superDue && !s.device.Failed() {
			s.SyncSuper(nil)
		}
	})
}

// SyncSuper writes the superblock after all that is queued, and calls done, which may be nil, when it is stable.
func (s *Store) SyncSuper(done func()) {
	if jobs := s.queue.jobs; len(jobs) > 0 {
		if last := jobs[len(jobs)-1]; last.kind == superblockJob && !last.begun {
			last.whenDone(done)
			return
		}
	}
	w := &superJob{store: s, loggedBits: s.loggedBits + 1}
	s.enqueue((&job{kind: superblockJob, stage: w.stage}).whenDone(done))
}

// superJob writes the superblock. If that removes PRIMARY_IND, the activity log stops counting. So the job first writes
// the bitmap, and does so again if more bits are set meanwhile.
type superJob struct {
	store      *Store
	bitmap     *bitmapWriter // This is the pass over the bitmap that is under way.
	loggedBits uint64        // Store.loggedBits had this value when the last pass began. At first it is a wrong one.
	begun      bool          // The write of the superblock has begun.
	primary    bool          // That write has PRIMARY_IND.
}

func (j *superJob) stage() bool {
	s := j.store
	if j.writeBitmap() {
		return true
	}
	if j.begun {
		s.written.primaryStable, s.written.previous = j.primary, 0
		return false
	}
	j.begun, j.primary = true, s.super.Flags.Has(metadata.PrimaryInd)
	s.written.previous, s.written.latest = s.written.latest, s.super.Flags
	s.writeCurrentSuper()
	return true
}

// writeBitmap ends a pass even if PRIMARY_IND has come back, because the blocks that it has taken count as written.
func (j *superJob) writeBitmap() bool {
	s := j.store
	endsLog := s.written.latest.Has(metadata.PrimaryInd) && !s.super.Flags.Has(metadata.PrimaryInd)
	for j.bitmap != nil || endsLog && j.loggedBits != s.loggedBits {
		if j.bitmap == nil {
			j.bitmap, j.loggedBits = &bitmapWriter{store: s}, s.loggedBits
		}
		if j.bitmap.stage() {
			return true
		}
		j.bitmap = nil
	}
	return false
}

// WriteLastSuper writes the superblock of a disk that has failed and is idle, outside the queue. PRIMARY_IND stays if
// it was written, because the bitmap that would replace the activity log was not.
func (s *Store) WriteLastSuper() {
	s.super.Flags |= s.written.latest & metadata.PrimaryInd
	s.writeCurrentSuper()
}

func (s *Store) writeCurrentSuper() {
	s.superDue = false
	flags := s.super.Flags
	if s.place.incomplete { // The disk has failed during a move.
		flags = flags.Unreliable()
	}
	s.writeSuper(flags)
}

// writeSuper starts a stage that writes the superblock with these flags, and its record block. The two need no order.
func (s *Store) writeSuper(flags metadata.Flags) {
	super, layout := s.super, &s.place.layout
	super.Flags, super.LaSizeSect = flags, min(super.LaSizeSect, s.size.bitmapCovers)
	s.device.FillRecords(&super)
	if s.place.incomplete {
		super.RecordTag = 0 // The record block is part of the log, so the superblock holds the records for now.
	}
	writes := []Write{{Off: layout.Super, Data: super.Append(make([]byte, 0, metadata.SuperSize))}}
	if super.RecordTag != 0 {
		writes = append(writes, Write{Off: layout.RecordBlockOffset(), Data: super.RecordBlock()})
	}
	s.write(writes...)
}
