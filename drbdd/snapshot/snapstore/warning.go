package snapstore

import "time"

const maxWarning = 1024

// warningRecord lets the report of a loss survive a restart of the daemon.
type warningRecord struct {
	time time.Time
	text string
}

func (r warningRecord) append(b []byte) []byte {
	b = appendTime(append(b, typeWarning), r.time)
	return append(be.AppendUint16(b, uint16(len(r.text))), r.text...)
}

func (r warningRecord) apply(x *index) bool {
	x.warning = r
	return true
}

// Warning returns the arguments of the last SetWarning.
func (s *Store) Warning() (text string, at time.Time) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.index.warning.text, s.index.warning.time
}

// SetWarning stores a text, which may be empty. It waits for I/O only if something has changed.
func (s *Store) SetWarning(text string, at time.Time) error {
	text = text[:min(len(text), maxWarning)]
	if old, oldTime := s.Warning(); text == old && (text == "" || at.Equal(oldTime)) {
		return nil
	}
	return s.change(func() error { return s.commit(warningRecord{at, text}) })
}
