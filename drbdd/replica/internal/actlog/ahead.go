package actlog

// A sequential writer would wait for a transaction every 4 MiB. So the transaction that it needs also takes the extents
// ahead of it. The window grows with the number of hot extents that the writer has behind it, so that a write that
// only happens to look sequential evicts little.
const (
	maxAhead    = 31 // extents: one transaction for each 128 MiB
	minBehind   = 2  // hot extents; random writes often find one
	aheadFactor = 4  // extents ahead for each hot extent behind
	aheadShare  = 8  // a transaction uses at most one in so many spare slots for extents that no write has asked for
)

// stream is the extents that a sequential writer is expected to need next.
type stream struct{ from, n uint32 }

// streamOf recognizes a write that enters a cold extent at its first sector, coming from hot ones.
func (l *Log) streamOf(r Range) (stream, bool) {
	e := r.last()
	if r.Sector > uint64(e)*extentSectors || l.table.find(e) != nil {
		return stream{}, false
	}
	behind := uint32(0)
	for behind < e && behind*aheadFactor < maxAhead && l.table.find(e-behind-1) != nil {
		behind++
	}
	return stream{from: e + 1, n: min(behind*aheadFactor, maxAhead)}, behind >= minBehind
}

// addAhead takes the cold extents of the streams, as far as the transaction, the log and the device have room.
func (t *Transaction) addAhead(streams []stream, sectors uint64) {
	table := &t.log.table
	room := table.spare() / aheadShare
	for _, s := range streams {
		for e := s.from; e < s.from+s.n && uint64(e)*extentSectors < sectors; e++ {
			if room == 0 || t.full() {
				return
			}
			if table.find(e) == nil {
				t.assign(e)
				room--
			}
		}
	}
}
