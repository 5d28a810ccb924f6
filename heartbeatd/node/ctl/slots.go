package ctl

import "errors"

// Limits on connections. Root has its own, so other users cannot keep it out. Watchers stay for a long time, so they get
// only a part of root's slots and always leave room for a command.
const (
	maxClients  = 64             // of one user; for root, those that are not watchers
	maxOthers   = 2 * maxClients // of all users except root together
	maxWatchers = 64             // of root
)

var errTooMany = errors.New("too many connections")

// slot is what a connection counts against.
type slot struct {
	uid     int
	watcher bool // only for root
}

// slots counts connections.
type slots struct {
	used   map[slot]int
	others int
}

// take reports whether there was room.
func (s *slots) take(at slot) bool {
	limit := maxClients
	if at.watcher {
		limit = maxWatchers
	}
	if s.used[at] >= limit || at.uid != 0 && s.others >= maxOthers {
		return false
	}
	s.add(at, 1)
	return true
}

func (s *slots) add(at slot, n int) {
	if s.used == nil {
		s.used = map[slot]int{}
	}
	if s.used[at] += n; s.used[at] == 0 {
		delete(s.used, at)
	}
	if at.uid != 0 {
		s.others += n
	}
}
