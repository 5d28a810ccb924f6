package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/rollback"
	"example.org/classicha.git/drbdd/snapshot/snapshots"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/wire"
)

// rollbackOrder is what the operator has asked for.
type rollbackOrder struct {
	snapshot    string // It is empty for --abandon.
	withoutPeer bool
	noUndo      bool
	consent     snapshots.Consent
	automatic   bool // drbdd resumes by itself, so it forces nothing.
}

func parseRollback(q control.Request) (rollbackOrder, error) {
	o := rollbackOrder{withoutPeer: q.Options[control.RollbackWithoutPeer] == "yes", noUndo: q.Options[control.RollbackNoUndo] == "yes"}
	o.consent = snapshots.ConsentOf(q)
	switch abandon := q.Options[control.RollbackAbandon] == "yes"; {
	case abandon && len(q.Args) == 0:
		return o, nil
	case abandon || len(q.Args) != 1:
		return o, errors.New("give either the name of one snapshot or --abandon")
	}
	o.snapshot = q.Args[0]
	return o, snapstore.CheckName(o.snapshot)
}

// refusal says why the resource's state does not allow the rollback.
func (o rollbackOrder) refusal(w replica.View) error {
	const stop = "is Primary; stop the resource's group first with hb stop GROUP, or run drbdadm secondary there"
	switch {
	case w.Role == wire.Primary:
		return errors.New("this node " + stop)
	case w.Peer == wire.Primary:
		return errors.New("the peer " + stop)
	case w.SuspFen || w.SuspNod: // resume-io would override the protection.
		return fmt.Errorf("I/O is suspended until the peer is fenced or a disk has current data; see drbdadm status %s, and repair that first", w.Name)
	case w.Susp:
		return fmt.Errorf("I/O is suspended; run drbdadm resume-io %s first", w.Name)
	}
	for _, v := range w.Volumes {
		connected := v.Conn >= wire.Connected
		switch {
		case v.Waits:
			return fmt.Errorf("applications still have volume %d open; stop the resource's group first", v.Vol)
		case v.Disk < wire.Inconsistent:
			return fmt.Errorf("volume %d is %s; attach its disk first", v.Vol, v.Disk)
		case connected && v.Disk != wire.UpToDate:
			return fmt.Errorf("volume %d is %s; wait for the resync, or disconnect if the peer has lost its data", v.Vol, v.Disk)
		case !connected && !o.withoutPeer:
			return errors.New("the peer is not connected, so the service may be running there; connect it, or add --without-peer if you are sure that it is down")
		}
	}
	return nil
}

// rollbackSurvey is what a rollback finds before it changes anything.
type rollbackSurvey struct {
	store   *snapstore.Store
	target  snapstore.Snapshot
	readers []*snapstore.Reader // There is one for each of the target's volumes.
	// intact means that the disks hold one consistent state, which is worth a safety snapshot.
	intact bool
	report control.Rollback
}

func (s *rollbackSurvey) close() {
	for _, reader := range s.readers {
		_ = reader.Close()
	}
}

func (s *rollbackSurvey) warn(format string, args ...any) {
	s.report.Warnings = append(s.report.Warnings, fmt.Sprintf(format, args...))
}

// take checks an order. The caller closes the survey, also after an error.
func (s *rollbackSurvey) take(ctx context.Context, r *resource, o rollbackOrder) error {
	if o.snapshot != "" {
		if err := s.open(ctx, r, o); err != nil {
			return err
		}
	}
	w := r.coreView()
	if err := o.refusal(w); err != nil {
		return err
	}
	markers, err := r.localMarkers(ctx, w)
	if err != nil {
		return err
	}
	s.intact = len(markers) == 0 && !slices.ContainsFunc(w.Volumes, func(v replica.VolumeView) bool { return v.Disk == wire.Inconsistent })
	if slices.ContainsFunc(w.Volumes, func(v replica.VolumeView) bool { return v.Conn < wire.Connected }) {
		s.warn("The peer is not connected. If it has newer data, there will be a split brain when it returns.")
	}
	if o.snapshot == "" {
		if len(markers)+len(r.rollbackTargets()) == 0 {
			return errors.New("there is no unfinished rollback to abandon")
		}
		return nil
	}
	for _, v := range w.Volumes {
		if !slices.ContainsFunc(s.target.Volumes, func(x snapstore.Volume) bool { return x.Number == v.Vol }) {
			s.warn("Volume %d is newer than the snapshot and stays as it is.", v.Vol)
		}
	}
	plan, err := s.plan(ctx, r)
	if err != nil {
		return err
	}
	s.report.Created, s.report.Changed = s.target.Time, plan.Bytes()
	return s.checkSpace(o)
}

func (r *resource) localMarkers(ctx context.Context, w replica.View) (markers []rollback.Marker, _ error) {
	for _, v := range w.Volumes {
		switch m, err := r.localMarker(ctx, v.Vol); {
		case err != nil:
			return nil, fmt.Errorf("read volume %d: %w", v.Vol, err)
		case m != nil:
			markers = append(markers, *m)
		}
	}
	return markers, nil
}

func (s *rollbackSurvey) open(ctx context.Context, r *resource, o rollbackOrder) error {
	m, err := r.snapshots()
	if err != nil {
		return err
	}
	if s.store, err = m.Store(); err != nil {
		return err
	}
	if err := m.Refresh(ctx); err != nil {
		return err
	}
	if s.target, err = snapshots.Find(s.store, o.snapshot); err != nil {
		return err
	}
	about := snapshots.Describe(s.store, s.target)[0]
	if s.report.Warnings, err = o.consent.Check(about); err != nil {
		return err
	}
	if about.Unreadable > 0 {
		s.warn("The unreadable blocks keep their current content, so check the data afterwards.")
	}
	if about.Suspect > 0 && !s.undoesRepair() {
		s.warn("The blocks that differed keep their current content, so check the data afterwards.")
	}
	for _, v := range s.target.Volumes {
		reader, err := s.store.OpenReader(s.target.Name, v.Number)
		if err != nil {
			return err
		}
		reader.AcceptSuspect = o.consent.Damaged
		s.readers = append(s.readers, reader)
	}
	return nil
}

// undoesRepair reports whether the suspect blocks are what the operator wants back.
func (s *rollbackSurvey) undoesRepair() bool { return s.target.Reason == snapshots.BeforeRepair }

// plan lists what has changed until now. It leaves out damaged blocks if the operator has accepted them.
func (s *rollbackSurvey) plan(ctx context.Context, r *resource) (*rollback.Plan, error) {
	plan := &rollback.Plan{ChunkSize: s.store.Usage().ChunkSize}
	for i, old := range s.target.Volumes {
		v := r.volume(old.Number)
		if v == nil {
			return nil, fmt.Errorf("the snapshot includes volume %d, which is not up; run drbdadm adjust %s", old.Number, r.name)
		}
		info := v.Info()
		size := old.Size &^ int64(info.BlockSize-1)
		if size > info.Size {
			return nil, fmt.Errorf("volume %d has shrunk from %d to %d bytes; enlarge it first, or copy files from drbdadm view", v.nr, size, info.Size)
		}
		changed, err := s.store.Changed(s.target.Name, "", v.nr, 0, size)
		if err != nil {
			return nil, err
		}
		if s.readers[i].AcceptSuspect {
			damage := s.store.Damage(v.nr)[s.target.ID]
			changed = snapstore.Ranges(changed).Without(damage.Unreadable)
			if !s.undoesRepair() {
				changed = snapstore.Ranges(changed).Without(damage.Suspect)
			}
		}
		plan.Volumes = append(plan.Volumes, rollback.Volume{
			Number: v.nr, Device: mirrorFile{ctx, v}, Snapshot: cancellableReader{ctx, s.readers[i]}, Changed: changed,
		})
	}
	return plan, nil
}

// checkSpace predicts what a full store will drop. The target always survives, and the safety snapshot goes last.
func (s *rollbackSurvey) checkSpace(o rollbackOrder) error {
	usage := s.store.Usage()
	// The chunk under a marker may have to be saved for both snapshots.
	need := s.report.Changed + 2*int64(len(s.readers))*usage.ChunkSize
	var ofTarget int64
	for _, x := range s.store.List() {
		if x.ID >= s.target.ID {
			ofTarget = min(ofTarget+x.Bytes, s.report.Changed)
		}
	}
	switch {
	case !s.intact:
		s.warn("The current data is not consistent, so no safety snapshot is taken.")
	case o.noUndo:
		s.warn("No safety snapshot is taken, so this rollback cannot be undone.")
	case ofTarget+need > usage.Capacity:
		return fmt.Errorf("the store may be too small for a safety snapshot, which needs up to %d MiB; back up what you need of the current data, and add --no-undo", need>>20+1)
	}
	if usage.Used+need > usage.Capacity {
		s.warn("The store may fill up. It then drops other snapshots, scheduled ones first, even with when-full=hold.")
	}
	return nil
}

// planRollback says what a rollback would do, or why it would be refused.
func (*Server) planRollback(ctx context.Context, r *resource, q control.Request, _ func(control.Answer) error) control.Answer {
	o, err := parseRollback(q)
	if err != nil {
		return errorAnswer(err)
	}
	if j, _ := r.rollbacks.state(); j != nil {
		return errorAnswer(errRollbackRuns)
	}
	var survey rollbackSurvey
	defer survey.close()
	if err := survey.take(ctx, r, o); err != nil {
		return errorAnswer(err)
	}
	return dataAnswer(survey.report)
}
