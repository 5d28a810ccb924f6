package snapshots

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// This file opens the store and decides whether its snapshots are valid. All of it runs in operations of the gate.

var errBypassed = errors.New("the disk may have been written without the store, by the kernel's DRBD, by a drbdd without it, or after it had failed; or the metadata or the store was replaced")

// ready returns a session that covers exactly the attached disks. It opens the store if necessary, and empties a store
// whose snapshots are invalid.
func (m *Manager) ready() (*session, error) {
	disks := m.attached()
	if len(disks) == 0 {
		return nil, errNoDisk
	}
	s, err := m.current.Load(), error(nil)
	if !s.alive() || s.store.Err() != nil || s.hasDetachedDisk() {
		s, err = m.open(disks, (*session).load)
	} else {
		err = s.bindAll(disks)
	}
	invalid := errors.Is(err, errBypassed) || errors.Is(err, snapstore.ErrInvalid) || errors.Is(err, snapstore.ErrCorrupt)
	// After an I/O error, the snapshots may still be valid when the file works again.
	if _, ioError := errors.AsType[syscall.Errno](err); invalid && !ioError && !m.temporary {
		m.warn("all snapshots were invalid and have been deleted: %v", err)
		s, err = m.open(disks, (*session).format)
	}
	if err != nil {
		s.fail(err)
		return nil, m.unusable(err)
	}
	if s != m.current.Load() && !m.temporary {
		m.host.recordPlace(s.file.Place())
	}
	m.storeWorks(s)
	return s, nil
}

func (s *session) hasDetachedDisk() bool {
	for _, d := range s.disks {
		if d.sealer.detached.Load() {
			return true
		}
	}
	return false
}

// open replaces the session. It returns one even with an error.
func (m *Manager) open(disks []*Disk, start func(*session) error) (*session, error) {
	if old := m.latest.Load(); old != nil {
		old.close()
		limit := m.hangLimit()
		if m.hung() { // writes have already waited for it once
			limit /= 10
		}
		select {
		case <-old.closed:
		case <-time.After(limit):
			m.storeFailed(errHangs)
			return old, errHangs
		}
	}
	s := &session{m: m, closed: make(chan struct{}), disks: map[int]*Disk{}}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	m.latest.Store(s)
	opened := make(chan error, 1)
	go s.live(start, opened)
	if err := s.call(func() error { return <-opened }); err != nil {
		return s, err
	}
	return s, s.bindAll(disks)
}

// live opens the store, and closes it when the session has ended.
func (s *session) live(start func(*session) error, opened chan<- error) {
	err := s.watch(func() (err error) { s.file, err = s.m.openFile(); return err })
	if err == nil {
		err = start(s)
	}
	opened <- err
	<-s.ctx.Done()
	// Errors do not matter here: all that the store has promised is already durable.
	if s.file != nil {
		_ = s.file.Close()
	}
	close(s.closed)
	if s.store != nil {
		_ = s.store.Close()
	}
}

func (s *session) options() snapstore.Options {
	return snapstore.Options{DropFirst: Scheduled, Expendable: isDrill, Dropped: s.m.dropped, Repair: s.m.host.Repair, NotCopied: s.m.notCopied, Damaged: func(name string) {
		if s.alive() { // all reads fail once the session has ended
			s.m.warn("snapshot %s is damaged: a chunk in %s is unreadable or has a wrong checksum; check the disk of the store", name, s.m.config.Path)
		}
	}}
}

func (s *session) load() (err error) {
	m := s.m
	if m.temporary {
		return s.formatTemporary()
	}
	s.store, err = snapstore.Open(watchedFile{s}, s.options())
	switch {
	case errors.Is(err, snapstore.ErrBlank):
		if err := s.watch(func() error { return s.file.CheckBlank(m.config.Size) }); err != nil {
			return err
		}
		if m.expectsStore() {
			m.warn("the store %s was missing or empty, so any earlier snapshots are lost", m.config.Path)
		}
		return s.format()
	case err != nil:
		return err
	}
	for _, snap := range s.store.List() {
		if snap.Reason == View { // its view ended with the last session
			_ = s.store.Delete(snap.Name) // the next use of the store reports a failure
		}
	}
	if err := s.store.Err(); err != nil || s.store.Usage().Size == m.config.Size {
		return err
	}
	if len(s.store.List()) == 0 {
		return s.format()
	}
	m.host.Log(replica.Notice, "the snapshot store keeps its old size; to change it, delete all snapshots and restart drbdd")
	return nil
}

func (s *session) format() error {
	err := s.watch(func() error { return s.file.Allocate(s.m.config.Size) })
	if err == nil {
		s.store, err = snapstore.Format(watchedFile{s}, s.m.config.Size, s.options())
	}
	return err
}

// expectsStore reports whether the resource is known to have had a store.
func (m *Manager) expectsStore() bool {
	return m.current.Load() != nil || slices.ContainsFunc(m.attached(), func(d *Disk) bool { return d.sealer.get() != metadata.Seal{} })
}

func (s *session) bindAll(disks []*Disk) error {
	for _, d := range disks {
		if s.disks[d.vol] == d {
			continue
		}
		if err := s.bind(d); err != nil {
			return err
		}
		s.disks[d.vol] = d
		d.session.Store(s)
	}
	return nil
}

// bind checks the seal of a disk, and replaces it so that older copies of the disk or the store no longer match.
func (s *session) bind(d *Disk) error {
	attach := func() error { return s.store.Attach(d.vol, origin{s, d}, d.size.Load()) }
	if s.m.temporary {
		return s.call(attach)
	}
	record, err := parseSealRecord(s.store.Seal())
	if err != nil {
		return err
	}
	accept := func(seals ...metadata.Seal) error {
		data := record.update(s.m.host.Resource, d.vol, seals)
		return s.call(func() error { return s.store.SetSeal(data) })
	}
	old, next := d.sealer.get(), newSeal()
	both := []metadata.Seal{next}
	if record.accepts(d.vol, old) {
		both = append(both, old)
	} else if err := record.checkOwner(s.m.host.Resource); err != nil && len(s.store.List()) > 0 {
		return err
	} else if s.hasSnapshotOf(d.vol) {
		return errBypassed
	}
	if err := s.call(attach); err != nil {
		return err
	}
	if err := accept(both...); err != nil {
		return err
	}
	if err := d.sealer.set(next); err != nil {
		return fmt.Errorf("metadata of volume %d: %w", d.vol, err)
	}
	return accept(next)
}

func (s *session) hasSnapshotOf(vol int) bool {
	return slices.ContainsFunc(s.store.List(), func(snap snapstore.Snapshot) bool {
		return slices.ContainsFunc(snap.Volumes, func(v snapstore.Volume) bool { return v.Number == vol })
	})
}
