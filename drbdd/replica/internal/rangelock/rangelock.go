// Package rangelock orders I/O that touches the same sectors. A lock is granted when no earlier one that conflicts with
// it is in the queue, whether that one is held or still waits. Two readers do not conflict.
//
// This is finer than the kernel's DRBD, which locks resync extents of 16 MiB, and gives the same guarantees: a resync
// never sends data older than what was replicated, and overlapping writes reach both disks in the same order.
package rangelock

import "slices"

// Queue has the locks in the order of their arrival. Its zero value is empty.
type Queue struct{ locks []*Lock }

// Lock is a range of sectors. It enters a queue at most once.
type Lock struct {
	first, last uint64 // sectors, inclusive
	access      access
	held        bool
	granted     func()
}

type access uint8

const (
	write access = iota
	peerWrite
	read
)

func newLock(sector uint64, size uint32, a access) *Lock {
	return &Lock{first: sector, last: sector + uint64(size+511)/512 - 1, access: a}
}

// Read returns a lock for reading size bytes from a sector on.
func Read(sector uint64, size uint32) *Lock { return newLock(sector, size, read) }

// Write returns a lock for writing size bytes from a sector on.
func Write(sector uint64, size uint32) *Lock { return newLock(sector, size, write) }

// PeerWrite is Write for the peer's application.
func PeerWrite(sector uint64, size uint32) *Lock { return newLock(sector, size, peerWrite) }

// Conflicts reports whether the locks overlap, and at least one of them writes.
func (l *Lock) Conflicts(other *Lock) bool {
	return l.first <= other.last && other.first <= l.last && (l.access != read || other.access != read)
}

// Covers reports whether l has all sectors of other.
func (l *Lock) Covers(other *Lock) bool { return l.first <= other.first && other.last <= l.last }

// Granted reports whether the lock has had its turn.
func (l *Lock) Granted() bool { return l.held }

// Enter adds a lock, and calls granted when it is its turn, which may be at once.
func (q *Queue) Enter(l *Lock, granted func()) {
	if q.EnterNow(l) {
		granted()
	} else {
		l.WhenGranted(granted)
	}
}

// EnterNow adds a lock, and reports whether it was granted at once. If not, the caller must call WhenGranted. Unlike
// Enter, this needs no closure for a write that does not wait.
func (q *Queue) EnterNow(l *Lock) bool {
	q.locks = append(q.locks, l)
	l.held = q.isFree(len(q.locks) - 1)
	return l.held
}

// WhenGranted sets the function that is called when a waiting lock has its turn.
func (l *Lock) WhenGranted(granted func()) { l.granted = granted }

func (q *Queue) isFree(i int) bool { return !slices.ContainsFunc(q.locks[:i], q.locks[i].Conflicts) }

// Leave removes a lock, even one that still waits, and grants those that were waiting only for it.
func (q *Queue) Leave(l *Lock) {
	if i := slices.Index(q.locks, l); i >= 0 {
		q.locks = slices.Delete(q.locks, i, i+1)
	}
	var ready []*Lock // The callbacks can change the queue, so they run afterwards.
	for i, other := range q.locks {
		if !other.held && other.Conflicts(l) && q.isFree(i) {
			other.held = true
			ready = append(ready, other)
		}
	}
	for _, other := range ready {
		other.granted()
	}
}

// Blocks reports whether a read lock is held while a write waits for it.
func (q *Queue) Blocks(reader *Lock) bool {
	return reader.held && slices.ContainsFunc(q.locks, reader.Conflicts)
}

// HasPeerWrite reports whether the queue has a write of the peer's application that overlaps l.
func (q *Queue) HasPeerWrite(l *Lock) bool {
	return slices.ContainsFunc(q.locks, func(other *Lock) bool { return other.access == peerWrite && other.Conflicts(l) })
}
