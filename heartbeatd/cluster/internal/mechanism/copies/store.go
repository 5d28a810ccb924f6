package copies

import (
	"maps"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

const retryWrite = 500 * time.Millisecond

// store follows the writes of hb_copies.
type store struct {
	stored  model.CopyRecords // The disk certainly holds these records.
	writing model.CopyRecords // It is nil while no write runs.
	retryAt time.Time
	testAt  time.Time // TestDisk does nothing before this time.
}

// begin starts a write of the records. Written must follow.
func (s *store) begin(records model.CopyRecords) model.CopyRecords {
	s.writing = records
	// A write that fails or hangs may reach the disk all the same.
	maps.DeleteFunc(s.stored, func(name string, r arbiter.Record) bool { return records[name] != r })
	return maps.Clone(records)
}

// Written takes the result of a write.
func (s *store) Written(now time.Time, ok bool) {
	if s.retryAt = now.Add(retryWrite); ok {
		s.stored, s.retryAt = s.writing, time.Time{}
		s.testAt = now.Add(retryWrite)
	}
	s.writing = nil
}

// TestDisk has the records written again, unless a write has just succeeded. Unwritten shows the result.
func (s *store) TestDisk(now time.Time) {
	if !s.Unwritten() && !now.Before(s.testAt) {
		s.retryAt = now
	}
}

// Unwritten reports whether the last write has failed or has not ended.
func (s *store) Unwritten() bool { return s.writing != nil || !s.retryAt.IsZero() }
