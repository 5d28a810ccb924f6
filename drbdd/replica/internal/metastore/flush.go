package metastore

// dataCache knows whether the disk's cache may hold data that is not stable. It numbers the writes as they complete.
type dataCache struct {
	completed uint64
	stable    uint64      // A successful flush has covered the writes up to this one.
	early     *earlyFlush // It is nil unless one is under way.
}

// earlyFlush has begun before anything needed it.
type earlyFlush struct {
	covers  uint64
	waiting []func(ok bool)
}

// NoteCachedWrite must be called at the end of each data write that may have left something in the cache: one without
// FUA, or one that has failed. It must come before the Clear or the Release of that write.
func (s *Store) NoteCachedWrite() { s.data.completed++ }

// HasCachedWrites reports whether such a write has completed since the last successful flush began.
func (s *Store) HasCachedWrites() bool { return s.data.completed != s.data.stable }

// NeedsFlush reports whether a power cut could lose a completed write.
func (s *Store) NeedsFlush() bool { return s.HasCachedWrites() && s.device.Volatile() }

// Flush makes the completed data writes stable. It does not wait for the queue.
func (s *Store) Flush(done func(ok bool)) {
	covers := s.data.completed
	s.device.FlushData(func(ok bool) {
		if ok {
			s.data.stable = max(s.data.stable, covers)
		}
		done(ok)
	})
}

// flushStage starts a stage that flushes the data, or returns false if that is not needed.
func (s *Store) flushStage() bool {
	if !s.NeedsFlush() {
		return false
	}
	s.Flush(func(bool) { s.resume() })
	return true
}

// FlushEarly starts a flush that JoinFlush is expected to ask for, unless such a one is under way.
func (s *Store) FlushEarly() {
	if s.data.early != nil {
		return
	}
	e := &earlyFlush{covers: s.data.completed}
	s.data.early = e
	s.Flush(func(ok bool) {
		s.data.early = nil
		for _, done := range e.waiting {
			done(ok)
		}
	})
}

// JoinFlush is Flush, but waits for the early flush instead if that covers all completed writes.
func (s *Store) JoinFlush(done func(ok bool)) {
	if e := s.data.early; e != nil && e.covers == s.data.completed {
		e.waiting = append(e.waiting, done)
		return
	}
	s.Flush(done)
}
