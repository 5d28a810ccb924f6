package replica

import (
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
)

// scrubBatch is the run of chunks that the leader compares at the same time.
//
// The first pass compares all chunks, and only records the differences. If they are few, a second pass compares those
// chunks again and corrects them. A scrub that finds too many has therefore replaced no readable block.
type scrubBatch struct {
	end   uint64 // the chunk after its last
	open  int    // chunks without a result
	rated int    // chunks that count against c-max-rate
	began time.Time
	busy  bool // applications have used the device meanwhile
	found ScrubResult

	counted bool // It belongs to the second pass.
}

const (
	batchChunks = 4 // it divides chunksum.PageChunks, so a batch needs one page
	// The leader reads a chunk after the peer, so only a long batch keeps both disks busy. It would delay writes, so
	// it needs quietTime without any.
	wideBatchChunks = 64
	quietTime       = 2 * time.Second
	// After a batch that met application I/O, the scrub pauses for busyFactor times as long as the batch took.
	busyFactor    = 19
	maxScrubPause = 2 * time.Second
	compareRetry  = time.Millisecond
)

func (s *scrub) nextBatch() {
	s.batch = nil
	first := s.progress.Next
	size := uint64(batchChunks)
	if r := s.v.r; r.peer.dialect.Wide && r.sched.Now().Sub(s.quietSince) >= quietTime {
		size = wideBatchChunks
	}
	end := min(first-first%size+size, s.chunks())
	counted := first >= s.chunks()
	if counted {
		from := s.revisitFrom * chunksum.Blocks
		left := s.b.undecided.blocks.Within(from, max(from, s.b.meta.Bitmap().Bits())-from)
		if len(left) == 0 || s.overLimit() > 0 || !s.v.peer.extended {
			s.end(true)
			return
		}
		first = max(from, left[0].First) / chunksum.Blocks
		end = first + 1
	}
	if s.blocked() != "" {
		return
	}
	s.batch = &scrubBatch{end: end, open: int(end - first), began: s.v.r.sched.Now(), counted: counted}
	for chunk := first; chunk < end; chunk++ {
		s.request(chunk, 0)
	}
}

// inBatch calls f after a delay, unless the batch has been interrupted by then.
func (s *scrub) inBatch(delay time.Duration, f func()) {
	if batch := s.batch; batch != nil {
		s.v.r.sched.After(delay, func() {
			if s.batch == batch {
				f()
			}
		})
	}
}

// retry requests a chunk again. The delay grows with the time for which the batch has been waiting.
func (s *scrub) retry(chunk uint64, repairs int) {
	if s.batch != nil {
		s.inBatch(min(compareRetry+s.v.r.sched.Now().Sub(s.batch.began)/4, maxScrubPause), func() { s.request(chunk, repairs) })
	}
}

// chunkDone counts a chunk that has its result, and schedules the next batch after the last one.
func (s *scrub) chunkDone(found ScrubResult, busy, empty bool) {
	batch := s.batch
	if !empty || !s.b.paceOptions().ZeroesAreFree() {
		batch.rated++
	}
	batch.found.add(found)
	if batch.open, batch.busy = batch.open-1, batch.busy || busy; batch.open > 0 {
		return
	}
	if batch.counted {
		s.revisitFrom = batch.end
	} else if batch.end > s.progress.Next {
		s.progress.Next = batch.end
		s.progress.Current.add(batch.found)
	}
	took := s.v.r.sched.Now().Sub(batch.began)
	pause := time.Second*time.Duration(batch.rated*chunksum.ChunkSize/1024)/time.Duration(max(1, s.b.opts.MaxRate)) - took
	if batch.busy {
		pause = max(pause, min(took*busyFactor, maxScrubPause))
		s.quietSince = s.v.r.sched.Now().Add(pause)
	}
	s.inBatch(max(pause, time.Microsecond), s.nextBatch)
}

func (r *ScrubResult) add(more ScrubResult) {
	r.Undecided += more.Undecided
	r.Unreadable += more.Unreadable
	r.Changed += more.Changed
}
