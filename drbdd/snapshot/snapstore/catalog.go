package snapstore

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	maxName   = 64
	maxReason = 255
)

// Snapshot describes a snapshot at one moment.
type Snapshot struct {
	ID       uint64 // IDs ascend and are never reused in a store.
	UniqueID string // No other snapshot on any node has it.
	Source
	Flags     Flags
	Name      string
	Reason    string
	Time      time.Time
	Volumes   []Volume // They are in ascending order.
	Bytes     int64    // This is the space of the chunks overwritten before the next snapshot.
	Pins      int      // This is the number of open Readers.
	Protected bool     // See Store.Protect.
}

// CheckName returns an error if a snapshot cannot have this name.
func CheckName(name string) error {
	const alphanumeric = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
	switch {
	case name == "now":
		return errors.New(`the snapshot name "now" is reserved; choose another name`)
	case name == "", len(name) > maxName, !strings.Contains(alphanumeric, name[:1]), strings.Trim(name, alphanumeric+"_.:+-") != "":
		return fmt.Errorf("%q is not a valid snapshot name; use 1 to %d letters, digits and _.:+-, and start with a letter or digit", name, maxName)
	}
	return nil
}

// Create takes a snapshot of all attached volumes. The caller guarantees that meanwhile no write
// is between its NeedsCopy or Preserve and its completion.
func (s *Store) Create(name, reason string, now time.Time, from Source) (Snapshot, error) {
	var snap Snapshot
	err := s.change(func() error {
		r := createRecord{id: s.index.lastID + 1, time: now.Round(0), name: name, reason: reason}
		for _, vol := range slices.Sorted(maps.Keys(s.disks)) {
			r.volumes = append(r.volumes, Volume{vol, s.disks[vol].size})
		}
		if err := s.admit(r, from); err != nil {
			return err
		}
		// The snapshot reads unchanged chunks from the disks, so they must survive a crash.
		for _, v := range r.volumes {
			if err := s.disks[v.Number].disk.Sync(); err != nil {
				return fmt.Errorf("flush volume %d: %w", v.Number, err)
			}
		}
		if err := s.commit(r, sourceRecord(from)); err != nil {
			return err
		}
		s.mu.RLock()
		defer s.mu.RUnlock()
		snap = s.describe(s.index.newest())
		return nil
	})
	return snap, err
}

func (s *Store) admit(r createRecord, from Source) error {
	if err := CheckName(r.name); err != nil {
		return err
	}
	if _, err := s.index.byName(r.name); err == nil {
		return fmt.Errorf("%q: %w", r.name, ErrExists)
	}
	catalog := sourceRecord(from).append(r.append(nil))
	for _, l := range s.index.layers {
		catalog = flagsRecord{}.append(sourceRecord(l.source).append(l.append(catalog)))
		// A newest snapshot without this volume would stop its chunks from being preserved.
		for _, v := range l.volumes {
			if s.disks[v.Number].disk == nil {
				return fmt.Errorf("%w; attach it, or delete the snapshots that include it", notAttached(v.Number))
			}
		}
	}
	switch {
	case max(len(r.reason), len(from.Node), len(from.State)) > maxReason:
		return fmt.Errorf("the reason and the node name of a snapshot are limited to %d bytes", maxReason)
	case len(r.volumes) == 0:
		return errors.New("no disk is attached")
	case len(s.index.layers) >= MaxSnapshots, len(catalog) > maxCatalog:
		return fmt.Errorf("%w: it has %d snapshots; delete some", ErrFull, len(s.index.layers))
	}
	return nil
}

// List returns the snapshots, oldest first. A failed or closed store has none. It never waits for I/O.
func (s *Store) List() []Snapshot {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.err != nil {
		return nil
	}
	var list []Snapshot
	for _, l := range s.index.layers {
		list = append(list, s.describe(l))
	}
	return list
}

func (s *Store) describe(l *layer) Snapshot {
	return Snapshot{
		ID: l.id, Name: l.name, Reason: l.reason, Time: l.time, Volumes: slices.Clone(l.volumes),
		Bytes: int64(len(l.data)) * s.geo.chunk, Pins: l.pins, Protected: l.protected,
		UniqueID: l.uniqueID, Source: l.source, Flags: l.flags,
	}
}

// victim returns the snapshot that a full store drops next: the oldest of the least valuable kind. The caller holds mu.
func (s *Store) victim() *layer {
	value := func(l *layer) int {
		switch {
		case l.protected:
			return 2
		case s.expendable(l):
			return -1
		case l.reason != "" && l.reason == s.options.DropFirst && l.pins == 0:
			return 0
		}
		return 1
	}
	return slices.MinFunc(s.index.layers, func(a, b *layer) int { return value(a) - value(b) })
}

func (s *Store) expendable(l *layer) bool {
	return !l.protected && s.options.Expendable != nil && s.options.Expendable(l.name, l.reason)
}

// Delete removes a snapshot. It fails with ErrPinned if the snapshot is open or protected.
func (s *Store) Delete(name string) error {
	return s.change(func() error {
		i, err := s.index.byName(name)
		if err != nil {
			return err
		}
		l := s.index.layers[i]
		if l.protected {
			return fmt.Errorf("%q: %w by an unfinished rollback", name, ErrPinned)
		}
		s.mu.Lock()
		unused := l.pins == 0
		l.deleting = unused
		s.mu.Unlock()
		if !unused {
			return fmt.Errorf("%q: %w", name, ErrPinned)
		}
		return s.commit(deleteRecord(l.id))
	})
}

// Protect durably sets or clears the mark of a rollback's target. Delete refuses a protected
// snapshot, and a full store drops all others first.
func (s *Store) Protect(name string, on bool) error {
	return s.change(func() error {
		i, err := s.index.byName(name)
		if err != nil {
			return err
		}
		return s.commit(protectRecord{s.index.layers[i].id, on})
	})
}
