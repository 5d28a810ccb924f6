package snapshots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/wire"
)

// The reasons for a snapshot. They are stored, and start the generated names.
const (
	Manual         = "manual"
	Scheduled      = "scheduled"
	View           = "view" // it is deleted soon after its last reader has gone
	BeforeResync   = "before-resync"
	BeforeDiscard  = "before-discard"
	BeforeRepair   = "before-repair"
	BeforeRollback = "before-rollback"
)

// cut describes the disks at one point in the order of writes.
type cut struct {
	disks   []*Disk
	source  snapstore.Source // set when the cut is queued
	refusal error            // why they are not consistent
}

// overwritten reports whether a resync is overwriting the volume, or is about to.
func overwritten(v replica.VolumeView) bool {
	switch v.Conn {
	case wire.StartingSyncT, wire.WFBitMapT, wire.WFSyncUUID, wire.SyncTarget, wire.PausedSyncT, wire.Behind:
		return true
	default:
		return v.Disk == wire.Inconsistent
	}
}

// cutOf is called with mu held.
func (m *Manager) cutOf(w replica.View) cut {
	if len(m.disks) == 0 || len(w.Volumes) == 0 {
		return cut{refusal: errNoDisk}
	}
	var c cut
	for _, v := range w.Volumes {
		d := m.disks[v.Vol]
		// A disk that comes back holds an older instant than other volumes do.
		returning := d != nil && v.Disk == wire.Negotiating && d.attachedConsistent && len(w.Volumes) == 1
		if d == nil || overwritten(v) || v.Disk < wire.Outdated && !returning {
			return cut{refusal: fmt.Errorf("volume %d is %s and %s, so a snapshot would not be consistent; wait until it is UpToDate", v.Vol, v.Conn, v.Disk)}
		}
		c.disks = append(c.disks, d)
	}
	return c
}

// Observe takes each new state of the core, before the actions of the step that led to it. That puts a safety snapshot
// ahead of the first write of a resync. It does not wait.
func (m *Manager) Observe(w replica.View) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.view.Volumes) > 0 && dataState(m.view) == control.DataCurrent {
		m.lastCurrent = time.Now()
	}
	if slices.ContainsFunc(w.Volumes, overwritten) && m.cut.refusal == nil {
		m.queueSafetyCut(safetyReason(m.view))
	}
	for _, v := range w.Volumes {
		if d := m.disks[v.Vol]; d != nil && v.Disk >= wire.Inconsistent && v.Size > 0 {
			d.observe(v)
		}
	}
	if w.Net != nil {
		m.peerLimit.Store(int64(w.Net.Options.Timeout) * int64(w.Net.Options.KoCount))
	}
	m.observeInvalidation(w)
	m.view, m.cut = w, m.cutOf(w)
	m.observeFull()
}

// queueSafetyCut is called with mu held.
func (m *Manager) queueSafetyCut(reason string) {
	if m.temporary {
		return
	}
	m.queueCut(context.Background(), "", reason, func(_ string, err error) {
		if err != nil && !errors.Is(err, errRollingBack) {
			m.warn("the safety snapshot (%s) could not be taken: %v", reason, err)
		}
	})
}

func (d *Disk) observe(v replica.VolumeView) {
	size := int64(v.Size) * metadata.SectorSize
	d.syncTarget.Store(overwritten(v) && v.Role != wire.Primary) // an application may change its buffer during a write
	d.timeout.Store(int64(v.Options.DiskTimeout))
	d.extent.Store(max(d.extent.Load(), size))
	if d.size.Swap(size) != size {
		go d.m.Resized()
	}
}

// safetyReason says why a node that was in the given state has become a sync target.
func safetyReason(before replica.View) string {
	for _, v := range before.Volumes {
		switch {
		case v.Conn == wire.Connected && v.Undecided > 0:
			return BeforeRepair
		case v.Conn < wire.Connected && (v.UUIDs.Bitmap != 0 || before.Net != nil && before.Net.Options.DiscardMyData):
			return BeforeDiscard // also when an after-sb policy has decided
		}
	}
	return BeforeResync
}

// Take makes a crash-consistent snapshot of all volumes, and returns its name. An empty name is generated. If the store
// has failed, Take first tries to open it again.
func (m *Manager) Take(ctx context.Context, name, reason string) (string, error) {
	if name != "" {
		if err := snapstore.CheckName(name); err != nil {
			return "", err
		}
	}
	if err := m.Refresh(ctx); err != nil {
		return "", err
	}
	for _, d := range m.attached() {
		// This shortens the flush for which writes have to wait.
		if err := (origin{d: d}).Sync(); err != nil {
			return "", err
		}
	}
	var taken string
	result := make(chan error, 1)
	m.mu.Lock()
	if err := cmp.Or(m.cut.refusal, sameInstant(m.view)); err != nil {
		result <- err
	} else if m.hung() {
		result <- m.unusable(errHangs)
	} else {
		m.queueCut(ctx, name, reason, func(name string, err error) { taken = name; result <- err })
	}
	m.mu.Unlock()
	select {
	case err := <-result:
		m.saveWarning()
		return taken, err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// sameInstant refuses volumes of which only some have missed writes.
func sameInstant(w replica.View) error {
	for _, v := range w.Volumes {
		if first := w.Volumes[0]; (v.Disk == wire.Outdated) != (first.Disk == wire.Outdated) {
			return fmt.Errorf("volume %d is %s and volume %d is %s, so a snapshot would not be consistent; wait until both are UpToDate", first.Vol, first.Disk, v.Vol, v.Disk)
		}
	}
	return nil
}

// queueCut is called with mu held, so that no write of a later state comes before the cut.
func (m *Manager) queueCut(ctx context.Context, name, reason string, done func(string, error)) {
	c := m.cut
	c.source = m.source()
	m.gate.whenIdle(func(notIdle error) {
		if err := cmp.Or(notIdle, ctx.Err()); err != nil {
			done("", err)
			return
		}
		defer m.limitDelay()()
		name, err := m.create(c, name, reason)
		if s := m.current.Load(); m.temporary && ctx.Err() != nil { // Nobody would release the snapshot.
			s.close()
		}
		done(name, err)
	})
}

func (m *Manager) create(c cut, name, reason string) (string, error) {
	s, err := m.ready()
	if err != nil {
		return "", err
	}
	if len(s.disks) != len(c.disks) {
		return "", errors.New("a disk was attached or detached meanwhile; try again")
	}
	now := time.Now()
	if c.source.State == string(control.DataCurrent) {
		c.source.DataTime = now
	}
	// Without the random part, both nodes would give the same name to different data.
	name = cmp.Or(name, fmt.Sprintf("%s-%s-%08x", reason, now.UTC().Format("20060102T150405Z"), rand.Uint32()))
	err = s.call(func() error {
		s.sizing.Lock()
		defer s.sizing.Unlock()
		for _, d := range c.disks {
			if d.sealer.detached.Load() {
				return errDetached
			}
			if err := d.refuseRollingBack(); err != nil {
				return err
			}
			if err := s.store.Resize(d.vol, d.size.Load()); err != nil {
				return err
			}
		}
		_, err := s.store.Create(name, reason, now, c.source)
		return err
	})
	if err != nil {
		return "", err
	}
	m.taken(name, reason)
	return name, nil
}
