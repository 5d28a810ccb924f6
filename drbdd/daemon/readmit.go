package daemon

import (
	"errors"
	"fmt"
	"time"

	"example.org/classicha.git/drbdd/blockdev/disk"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/replica"
)

const (
	readmitEvery   = 5 * time.Second        // between two tests of an evicted disk, which applications do not notice
	readmitRefused = time.Minute            // after an attach that was refused
	readmitLatency = 500 * time.Millisecond // a disk whose test takes longer stays out
)

// evictedDisk is a disk that drbdd will attach again by itself. It is part of the state file, and never changes.
type evictedDisk struct {
	Lower, Meta, Index string
	Options            map[string]string `json:",omitempty"`
	DeviceUUID         uint64            // For a late disk, 0 means that it is not known.
	Reason             string
	Late               lateness `json:",omitempty"`
}

var errOtherDisk = errors.New("it has other metadata now; run drbdadm attach to use it")

// readmit carries out a Readmit action. It is called in the loop.
func (r *resource) readmit(a replica.Readmit) {
	v := r.volume(a.Vol)
	if v == nil || v.disk == nil {
		return
	}
	r.mu.Lock()
	d := &evictedDisk{Lower: v.lower, Meta: v.meta, Index: v.index, Options: v.options, DeviceUUID: v.disk.where.uuid, Reason: a.Reason}
	r.mu.Unlock()
	r.s.logf(replica.Notice, v, "%s will be attached again when it works, in %s at the earliest; drbdadm detach cancels that", d.Lower, a.After)
	v.readmitAfter(d, a.After)
}

// readmitAfter tries to attach the disk until that succeeds, or until v.evicted changes.
func (v *volume) readmitAfter(d *evictedDisk, pause time.Duration) {
	v.evicted.Store(d)
	go v.tryReadmission(d, pause)
}

func (v *volume) tryReadmission(d *evictedDisk, pause time.Duration) {
	for logged := ""; ; {
		select {
		case <-time.After(pause):
		case <-v.r.ctx.Done():
			return
		case <-v.r.s.ctx.Done():
			return
		}
		if v.evicted.Load() != d {
			return
		}
		pause = readmitEvery
		err := v.mayReadmit(d)
		if err == nil {
			v.attachEvicted(d)
			pause = readmitRefused
		} else if err.Error() != logged {
			logged = err.Error()
			v.r.s.logf(replica.Info, v, "%s stays detached: %v", d.Lower, err)
		}
		if d.Late != "" && (errors.Is(err, errOtherDisk) || errors.Is(err, metadata.ErrNoMetadata)) { // It has been replaced.
			v.evicted.CompareAndSwap(d, nil)
			v.r.s.save()
		}
	}
}

// mayReadmit returns why the disk must stay detached, or nil.
func (v *volume) mayReadmit(d *evictedDisk) error {
	switch obstacle := v.readmitObstacle(d); {
	case obstacle != "":
		return errors.New(obstacle)
	case v.r.s.hung.explain(d.Lower, d.Meta) != nil:
		return errors.New("its earlier I/O has not ended")
	}
	return v.r.s.testDisk(d)
}

// readmitObstacle asks the core, because the answer can change without a new state.
func (v *volume) readmitObstacle(d *evictedDisk) string {
	views := make(chan replica.View, 1)
	v.r.loop.post(func(core *replica.Resource) { views <- core.View() })
	select {
	case view := <-views:
		for _, w := range view.Volumes {
			if w.Vol == v.nr && !w.HasDisk {
				return d.obstacle(w)
			}
		}
	case <-v.r.ctx.Done():
	}
	return "the volume does not await a disk"
}

func (v *volume) attachEvicted(d *evictedDisk) {
	s := v.r.s
	s.config.Lock()
	defer s.config.Unlock()
	if v.evicted.Load() != d || s.keepState.Load() {
		return
	}
	s.logf(replica.Notice, v, "%s works again; attaching it", d.Lower)
	if a := s.attachLocked(v.r.ctx, v, control.Request{Args: []string{d.Lower, d.Meta, d.Index}, Options: d.Options}); !succeeded(a) {
		s.logf(replica.Warn, v, "%s could not be attached; to see why, run drbdadm attach %s", d.Lower, v.r.name)
	}
}

// testDisk checks that the disk is still the same one, and that it reads, writes and flushes quickly. It holds no lock,
// because it may hang.
func (s *Server) testDisk(d *evictedDisk) (err error) {
	st := &store{}
	defer st.close()
	if st.index, err = indexOf(d.Lower, d.Meta, d.Index); err != nil {
		return err
	}
	if st.data, err = disk.Open(d.Lower, disk.Options{Exclusive: true, Lock: true}); err != nil {
		return err
	}
	if st.meta = st.data; d.Meta != d.Lower {
		if st.meta, err = disk.Open(d.Meta, disk.Options{Exclusive: true}); err != nil {
			return err
		}
	}
	defer s.save()
	defer s.hung.add(st)()
	defer time.AfterFunc(readmitLatency, s.save).Stop() // A successor must know that this daemon cannot exit.
	md, err := mdio.Attach(st.meta, st.index, st.meta.Info().Size)
	if err != nil {
		return err
	}
	if md.Super.DeviceUUID != d.DeviceUUID && (d.Late == "" || d.DeviceUUID != 0) {
		return errOtherDisk
	}
	if d.Late != "" { // It has not failed, and an array that is being rebuilt is slow.
		return nil
	}
	began := time.Now()
	if err = st.exercise(md.Layout.Super); err == nil && time.Since(began) > readmitLatency {
		return fmt.Errorf("a write takes longer than %s", readmitLatency)
	}
	return err
}

// exercise reads a block of the data, and writes the super block back unchanged.
func (st *store) exercise(super int64) error {
	block := make([]byte, metadata.SuperSize)
	if _, err := st.data.ReadAt(block, 0); err != nil {
		return err
	}
	if _, err := st.meta.ReadAt(block, super); err != nil {
		return err
	}
	if _, err := st.meta.WriteAt(block, super); err != nil {
		return err
	}
	if err := st.meta.Sync(); err != nil || st.meta == st.data {
		return err
	}
	return st.data.Sync()
}
