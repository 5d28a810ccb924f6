package snapstore

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"
)

// Source says where the data of a snapshot comes from. It is zero for a snapshot of format version 1.
type Source struct {
	Node     string
	State    string    // The store does not interpret it.
	DataTime time.Time // It is zero if it is unknown.
}

// Flags are facts about a whole snapshot. Their values are stored.
type Flags uint8

const (
	// Exported means that an image of the snapshot may exist.
	Exported Flags = 1 << iota
	// Unchecked means that the disk was invalidated, and has not been compared with the peer's yet.
	Unchecked
	// Distrusted means that the snapshot may have wrong blocks that the store cannot list.
	Distrusted
)

type (
	// sourceRecord belongs to the newest snapshot.
	sourceRecord Source
	flagsRecord  struct {
		id    uint64
		flags Flags
	}
)

func (r sourceRecord) append(b []byte) []byte {
	b = append(append(b, typeSource, byte(len(r.Node))), r.Node...)
	b = append(append(b, byte(len(r.State))), r.State...)
	return appendTime(b, r.DataTime)
}

func (r sourceRecord) apply(x *index) bool {
	l := x.newest()
	if l != nil {
		l.source = Source(r)
		l.identify()
	}
	return l != nil
}

// identify derives the unique ID, so that snapshots of format version 1 have one too. Two snapshots would have to
// agree in their node, number, name and nanosecond.
func (l *layer) identify() {
	sum := sha256.Sum256(append(l.append(nil), l.source.Node...))
	l.uniqueID = hex.EncodeToString(sum[:16])
}

func (r flagsRecord) append(b []byte) []byte {
	return append(be.AppendUint64(append(b, typeFlags), r.id), byte(r.flags))
}

func (r flagsRecord) apply(x *index) bool {
	i := x.byID(r.id)
	if i >= 0 {
		x.layers[i].flags = r.flags
	}
	return i >= 0
}

// UpdateFlags durably replaces the flags of each snapshot by the result of update, which must not use the store.
func (s *Store) UpdateFlags(update func(id uint64, old Flags) Flags) error {
	return s.change(func() error { return s.commit(s.index.flagRecords(update)...) })
}

func (x *index) flagRecords(update func(id uint64, old Flags) Flags) (records []record) {
	for _, l := range x.layers {
		if flags := update(l.id, l.flags); flags != l.flags {
			records = append(records, flagsRecord{l.id, flags})
		}
	}
	return records
}

// AnyHas reports whether a snapshot has the flag. It never waits for I/O.
func (s *Store) AnyHas(flag Flags) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.ContainsFunc(s.index.layers, func(l *layer) bool { return l.flags&flag != 0 })
}
