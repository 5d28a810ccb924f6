package actlog

// A crash resyncs every hot extent, so one that has been idle for long leaves the log even if nothing needs its slot.
// To the caller of Plan, that is an eviction.

// RetireRounds is the number of whole intervals between two calls of Age for which an extent may stay idle.
const RetireRounds = 20

// Age begins the next round, and schedules a transaction if extents are due to retire.
func (l *Log) Age() {
	l.table.round++
	l.wake()
}

// Empty reports whether all extents are cold.
func (l *Log) Empty() bool { return len(l.table.byExtent) == 0 }

func (t *table) hasExpired() bool {
	return t.oldest != nil && t.round-t.oldest.idleSince > RetireRounds
}

// retire uses the room that the writes have left. It comes last, so that no slot is updated twice in one transaction.
func (t *Transaction) retire() {
	for table := &t.log.table; table.hasExpired() && !t.full(); {
		s := table.removeOldest()
		table.freed = append(table.freed, s.number)
		t.retired = append(t.retired, s.number)
		t.evict(*s)
	}
}
