package snapstore

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
)

const (
	// batchBytes and batchChunks limit what one flush covers.
	batchBytes  = 8 << 20
	batchChunks = 128
	// readDepth limits the reads of old content that are in flight.
	readDepth = 16
)

// NeedsCopy reports whether a write or discard of the range must wait for Preserve. It does not
// allocate and never waits for I/O. It is false once the store has failed or is closed.
func (s *Store) NeedsCopy(vol int, off, n int64) bool {
	s.mu.RLock()
	_, needed := s.index.firstNeeded(vol, off, off+n)
	s.mu.RUnlock()
	return needed && !s.ended.Load()
}

// SetHold selects what a full store does: fail with ErrFull, or drop its oldest snapshots, which
// is the default. An open Reader does not prevent a drop.
func (s *Store) SetHold(hold bool) { s.hold.Store(hold) }

// request is the part of a Preserve call that no batch has covered yet.
type request struct {
	vol      int
	off, end int64
	read     []oldChunk // PreserveChanges passes these instead of a range.
	done     chan error
}

// queue has at most one request for each blocked caller. The callers take turns to serve it.
type queue struct {
	turn    chan struct{}
	mu      sync.Mutex
	waiting []*request
}

func (q *queue) add(requests ...*request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, requests...)
}

func (q *queue) next() *request {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		return nil
	}
	r := q.waiting[0]
	q.waiting = q.waiting[1:]
	return r
}

// Preserve returns when the old content of the range is durable in the store. Concurrent calls
// share their flushes. After ErrFull the caller must not write the range. Any other error has
// ended all snapshots, so the caller may write.
func (s *Store) Preserve(vol int, off, n int64) error {
	if !s.NeedsCopy(vol, off, n) {
		return s.Err()
	}
	return s.await(&request{vol: vol, off: off, end: off + n})
}

// await queues a request, and serves batches until it is done.
func (s *Store) await(r *request) error {
	r.done = make(chan error, 1)
	s.queue.add(r)
	for {
		select {
		case err := <-r.done:
			return err
		case s.queue.turn <- struct{}{}:
			if len(r.done) == 0 {
				s.serveBatch()
			}
			<-s.queue.turn
		}
	}
}

// serveBatch copies one batch. A request that is larger goes to the back of the queue, so that
// a long discard does not hold up small writes.
func (s *Store) serveBatch() {
	s.writer.Lock()
	defer s.writer.Unlock()
	var served []*request
	var chunks []oldChunk
	for len(chunks) < s.batchLimit() {
		r := s.queue.next()
		if r == nil {
			break
		}
		served, chunks = append(served, r), s.collect(chunks, r)
	}
	err := s.copyChunks(chunks)
	for _, r := range served {
		if err == nil && (r.off < r.end || len(r.read) > 0) {
			s.queue.add(r)
		} else {
			r.done <- err
		}
	}
}

func (s *Store) batchLimit() int { return int(min(batchBytes/s.geo.chunk, batchChunks, s.geo.slots)) }

// collect moves the chunks that need a copy from r to the batch, until the batch is full.
func (s *Store) collect(batch []oldChunk, r *request) []oldChunk {
	for len(batch) < s.batchLimit() {
		var c oldChunk
		if len(r.read) > 0 {
			c, r.read = r.read[0], r.read[1:]
		} else if k, needed := s.index.firstNeeded(r.vol, r.off, r.end); needed {
			c.key, r.off = k, (k.chunk()+1)*s.geo.chunk
		} else {
			r.off = r.end
			break
		}
		if !slices.ContainsFunc(batch, func(o oldChunk) bool { return o.key == c.key }) {
			batch = append(batch, c)
		}
	}
	return batch
}

// oldChunk is the content of a chunk before its first overwrite.
type oldChunk struct {
	key     key
	data    []byte
	missing Ranges // These blocks were unreadable, and are zero in data.
}

func (s *Store) copyChunks(chunks []oldChunk) error {
	if err := s.Err(); err != nil {
		return s.fail(err)
	}
	if err := s.readChunks(chunks); err != nil {
		return s.fail(err)
	}
	for {
		data, zero := s.classify(chunks)
		if len(data)+len(zero) == 0 {
			return nil
		}
		if s.hasRoom(data, zero) {
			return s.writeChunks(data, zero, s.marksOfCopies(chunks))
		}
		if s.hold.Load() && !slices.ContainsFunc(s.index.layers, s.expendable) {
			return ErrFull
		}
		if err := s.dropOldest(); err != nil {
			return err
		}
	}
}

// readChunks reads the chunks that have no data yet.
func (s *Store) readChunks(chunks []oldChunk) error {
	if s.batch == nil {
		s.batch = alignedBuffer(int64(s.batchLimit()) * s.geo.chunk)
	}
	var reads errgroup.Group
	reads.SetLimit(readDepth)
	for i, c := range chunks {
		if c.data != nil {
			continue
		}
		k := c.key
		b := s.batch[int64(i)*s.geo.chunk:][:s.geo.chunk]
		chunks[i] = oldChunk{key: k, data: b}
		reads.Go(func() error { return s.readOld(&chunks[i]) })
	}
	return reads.Wait()
}

// classify separates the chunks that need a slot from the zero chunks. It leaves out those that
// only a dropped snapshot needed.
func (s *Store) classify(chunks []oldChunk) (data []oldChunk, zero chunkSet) {
	zero = chunkSet{}
	for _, c := range chunks {
		switch {
		case !s.index.needs(c.key):
		case isZero(c.data):
			zero[c.key.group()] |= c.key.bit()
		default:
			data = append(data, c)
		}
	}
	return data, zero
}

// hasRoom reserves one chunk of each volume for a rollback, which overwrites the first chunk with
// its marker. Without the reserve, that write would make a full store drop the rollback's target.
func (s *Store) hasRoom(data []oldChunk, zero chunkSet) bool {
	reserve := int64(len(s.disks))
	if slices.ContainsFunc(s.index.layers, func(l *layer) bool { return l.protected }) {
		reserve = 0
	}
	groups := s.index.zeroGroups + reserve
	for group := range zero {
		if s.index.newest().zero[group] == 0 {
			groups++
		}
	}
	return groups <= s.geo.zeroGroups && s.index.slots.count+reserve+int64(len(data)) <= s.geo.slots
}

func (s *Store) writeChunks(data []oldChunk, zero chunkSet, marks []record) error {
	records := make([]record, 0, len(data)+len(zero))
	slots, run := s.index.slots.lowestFree(len(data)), s.batch[:0]
	for i, c := range data {
		records = append(records, dataRecord{c.key, slotRef{slots[i], checksum(c.data)}})
		// Adjacent slots share one write. A chunk that was read into s.batch only moves towards its start.
		if run = append(run, c.data...); i+1 < len(data) && slots[i+1] == slots[i]+1 {
			continue
		}
		if _, err := s.file.WriteAt(run, s.geo.slotOff(slots[i]+1)-int64(len(run))); err != nil {
			return s.fail(fmt.Errorf("write a chunk: %w", err))
		}
		run = run[:0]
	}
	for _, group := range slices.Sorted(maps.Keys(zero)) {
		records = append(records, zeroRecord{group, zero[group]})
	}
	return s.commit(append(records, marks...)...)
}

// dropOldest drops a protected snapshot only if no other is left. A rollback never gets that
// far: once its target is the newest snapshot, every chunk that it writes is already preserved.
func (s *Store) dropOldest() error {
	s.mu.RLock()
	victim := s.describe(s.victim())
	s.mu.RUnlock()
	if err := s.commit(deleteRecord(victim.ID)); err != nil {
		return err
	}
	if s.options.Dropped != nil {
		s.options.Dropped(victim)
	}
	return nil
}
