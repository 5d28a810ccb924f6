package replica

import "slices"

// ranges orders what touches the same storage: an entry runs when none that came
// before it and overlaps it, and conflicts with it, is still there. Readers (of
// resync and verify) do not disturb each other.
//
// This is finer than the original, which locks resync extents of 16 MiB, and
// gives the same guarantees: a resync never sends data older than what was
// replicated, and overlapping writes reach both disks in the same order.
type ranges struct{ list []*span }

// span is one entry.
type span struct {
	first, last uint64 // sectors, inclusive
	read        bool
	peers       bool // a write of the peer's application
	running     bool
	run         func()
}

func (a *span) conflicts(b *span) bool {
	return a.first <= b.last && b.first <= a.last && !(a.read && b.read)
}

func (a *span) covers(b *span) bool { return a.first <= b.first && b.last <= a.last }

// reading and writing are entries, for size bytes from sector on, that were not entered yet.
func reading(sector uint64, size uint32) *span {
	return &span{first: sector, last: sector + uint64(size+511)/512 - 1, read: true}
}

func writing(sector uint64, size uint32) *span {
	s := reading(sector, size)
	s.read = false
	return s
}

// enter adds an entry and runs it: at once if nothing is in the way, else when that has left.
func (rs *ranges) enter(s *span, run func()) {
	if rs.enterNow(s) {
		run()
	} else {
		s.run = run
	}
}

// enterNow adds an entry, and reports whether it may run at once. If not, the caller must set its run function.
// Unlike enter, this needs no closure for a write that does not wait.
func (rs *ranges) enterNow(s *span) bool {
	rs.list = append(rs.list, s)
	s.running = rs.free(len(rs.list) - 1)
	return s.running
}

// free tells that nothing is in the way of entry i.
func (rs *ranges) free(i int) bool { return !slices.ContainsFunc(rs.list[:i], rs.list[i].conflicts) }

// leave removes an entry, also one that still waits, and runs those that may run now.
func (rs *ranges) leave(s *span) {
	if i := slices.Index(rs.list, s); i >= 0 {
		rs.list = slices.Delete(rs.list, i, i+1)
	}
	var ready []*span
	for i, o := range rs.list {
		if !o.running && o.conflicts(s) && rs.free(i) {
			o.running = true
			ready = append(ready, o)
		}
	}
	for _, o := range ready {
		o.run()
	}
}
