package pace

import "time"

const (
	// sharePerTurn is how long a resync may compete with an application in each turn.
	sharePerTurn = Turn / 3
	// shareQueue is how long the requests may queue during that time, so that they make use of it.
	shareQueue = 10 * time.Millisecond
	// maxDebt keeps a resync going beside an application that makes a single answer take very long.
	maxDebt = 20 * sharePerTurn
)

// share limits the time in which the requests of a resync meet those of an application. The time between the
// application's requests is free, so a light load hardly slows the resync down.
type share struct {
	left       time.Duration // of this turn; negative if the last answers took longer than that
	met        bool          // the application has made a request since the last answer
	metAt      time.Time     // of the answer that followed its latest request
	lastAnswer time.Time
}

func (s *share) nextTurn() { s.left = max(min(s.left, 0), -maxDebt) + sharePerTurn }

func (s *share) usedUp() bool { return s.left <= 0 }

// answered charges a request that was in flight beside one of the application. Requests that overlap share the charge.
func (s *share) answered(asked, now time.Time) {
	if s.met {
		s.metAt = now
	}
	if s.metAt.After(asked) {
		s.left -= min(now.Sub(asked), now.Sub(s.lastAnswer))
	}
	s.met, s.lastAnswer = false, now
}
