package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/rollback"
	"example.org/classicha.git/drbdd/snapshot/snapshots"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/wire"
)

// rollbackJob is one attempt at a rollback. The node is Primary while it writes, but has no device.
type rollbackJob struct {
	r *resource
	rollbackOrder
	rollbackSurvey
	cancel  context.CancelCauseFunc
	ended   chan struct{}
	writing atomic.Pointer[rollback.Plan] // nil before the first write
}

// rollBack continues when the client goes away, because half a rollback is of no use.
func (*Server) rollBack(_ context.Context, r *resource, q control.Request, _ func(control.Answer) error) control.Answer {
	o, err := parseRollback(q)
	if err != nil {
		return errorAnswer(err)
	}
	report, err := r.runRollback(o)
	if err != nil {
		return errorAnswer(err)
	}
	return dataAnswer(report)
}

func (r *resource) runRollback(o rollbackOrder) (control.Rollback, error) {
	ctx, cancel := context.WithCancelCause(r.ctx)
	defer cancel(nil)
	j := &rollbackJob{r: r, rollbackOrder: o, cancel: cancel, ended: make(chan struct{})}
	if err := r.rollbacks.begin(j); err != nil {
		return control.Rollback{}, err
	}
	defer r.s.changed()
	defer r.rollbacks.end()
	defer j.close()
	err := j.run(ctx)
	if err != nil {
		if j.writing.Load() != nil {
			err = fmt.Errorf("%w; the resource cannot be used until a rollback has finished", err)
		}
		r.logRollback(replica.Error, "failed: %v", err)
	}
	return j.report, err
}

func (r *resource) logRollback(level replica.Level, format string, args ...any) {
	r.s.logf(level, "drbd "+r.name, "rollback "+format, args...)
}

func (j *rollbackJob) percent() int64 {
	if plan := j.writing.Load(); plan != nil {
		return plan.Done() * 100 / max(plan.Bytes(), 1)
	}
	return 0
}

func (j *rollbackJob) run(ctx context.Context) error {
	if err := j.take(ctx, j.r, j.rollbackOrder); err != nil {
		return err
	}
	j.report.Warnings = nil // The client has shown those of the survey.
	if j.snapshot == "" {
		return j.asPrimary(ctx, j.abandon)
	}
	j.snapshot = j.target.Name // The order may have its ID.
	plan, err := j.plan(ctx, j.r)
	if err == nil {
		err = plan.Verify(ctx)
	}
	// The protection is durable before a forced promotion calls an Inconsistent disk UpToDate. It blocks
	// promotions until the marker can.
	if err == nil {
		err = j.r.protect(ctx, j.snapshot, true)
	}
	if err != nil {
		return fmt.Errorf("%w (nothing was written)", err)
	}
	if err = j.asPrimary(ctx, j.restore); err == nil {
		j.summarize()
	} else if j.intact && !j.target.Protected && j.writing.Load() == nil {
		limited, cancel := context.WithTimeout(j.r.ctx, markerLimit)
		defer cancel()
		err = errors.Join(err, j.r.protect(limited, j.snapshot, false))
	}
	return err
}

// asPrimary runs f between a promotion and a demotion of all volumes.
func (j *rollbackJob) asPrimary(ctx context.Context, f func(context.Context) error) (err error) {
	r := j.r
	defer func() {
		for _, v := range r.volumes() {
			err = errors.Join(err, r.changeRole(r.ctx, wire.Secondary, replica.SecondaryCmd{Vol: v.nr}))
		}
	}()
	for _, v := range r.volumes() {
		if err := r.changeRole(ctx, wire.Primary, replica.PrimaryCmd{Vol: v.nr, Force: j.withoutPeer && !j.automatic}); err != nil {
			return err
		}
	}
	if err := r.soleWriter(); err != nil {
		return err
	}
	return f(ctx)
}

func (r *resource) changeRole(ctx context.Context, to wire.Role, verb replica.Verb) error {
	a := result(r.command(ctx, verb))
	if a.Error != 0 {
		a.Usage = control.ErrorText(a.Error)
	}
	if succeeded(a) {
		return nil
	}
	return fmt.Errorf("cannot become %s: %s", to, cmp.Or(a.Usage, wire.Result(a.State).Text()))
}

// soleWriter returns an error if a second Primary or a resync can change the disks.
func (r *resource) soleWriter() error {
	for _, v := range r.coreView().Volumes {
		if v.Peer == wire.Primary || v.Disk != wire.UpToDate {
			return fmt.Errorf("the state has changed: volume %d is %s, and the peer is %s", v.Vol, v.Disk, v.Peer)
		}
	}
	return nil
}

func (j *rollbackJob) restore(ctx context.Context) (err error) {
	r := j.r
	if j.automatic {
		// The peer may have finished another rollback while this node verified its snapshot.
		if m, err := r.markerOf(ctx, j.target); m == nil {
			return cmp.Or(err, errors.New("another rollback has replaced this one"))
		}
	}
	if j.intact && !j.noUndo {
		if j.report.Safety, err = r.takeSnapshot(ctx, "", snapshots.BeforeRollback); err != nil {
			return fmt.Errorf("cannot take the safety snapshot: %w", err)
		}
	}
	plan, err := j.plan(ctx, r) // Only now is the list of changes final.
	if err != nil {
		return err
	}
	r.logRollback(replica.Notice, "to snapshot %s starts, %d KiB to compare", j.snapshot, plan.Bytes()>>10)
	j.writing.Store(plan)
	node, _ := os.Hostname() // It is only for messages.
	if err := plan.Mark(rollback.Marker{Node: node, Snapshot: j.snapshot, Taken: j.target.Time.UnixNano(), WithoutPeer: j.withoutPeer}); err != nil {
		return err
	}
	if err := errors.Join(r.soleWriter(), r.releaseTargets(ctx, j.snapshot)); err != nil {
		return err
	}
	if err := plan.Restore(ctx); err != nil {
		return err
	}
	r.logRollback(replica.Notice, "to snapshot %s has finished", j.snapshot)
	return r.releaseTargets(ctx, "")
}

func (j *rollbackJob) summarize() {
	kept := slices.ContainsFunc(j.store.List(), func(s snapstore.Snapshot) bool { return s.Name == j.report.Safety })
	if j.report.Safety != "" && !kept {
		j.warn("The safety snapshot %s no longer exists.", j.report.Safety)
		j.report.Safety = ""
	}
	if !bothUpToDate(j.r.coreView()) {
		j.warn("The peer does not have the result yet. Until it is UpToDate, start the service only on this node.")
	}
}

func (j *rollbackJob) abandon(ctx context.Context) error {
	for _, v := range j.r.volumes() {
		if err := rollback.EraseMarker(mirrorFile{ctx, v}); err != nil {
			return fmt.Errorf("erase the marker of volume %d: %w", v.nr, err)
		}
	}
	j.r.logRollback(replica.Warn, "abandoned by the operator; the data may be a mixture of two states")
	return j.r.releaseTargets(ctx, "")
}

func (r *resource) protect(ctx context.Context, name string, on bool) error {
	store, err := r.snaps.Load().Store()
	if err != nil {
		return err
	}
	return unlessCancelled(ctx, func() error { return store.Protect(name, on) })
}

func (r *resource) releaseTargets(ctx context.Context, except string) (err error) {
	for _, s := range r.rollbackTargets() {
		if s.Name != except {
			err = errors.Join(err, r.protect(ctx, s.Name, false))
		}
	}
	return err
}

func bothUpToDate(w replica.View) bool {
	return !slices.ContainsFunc(w.Volumes, func(v replica.VolumeView) bool {
		return v.Conn < wire.Connected || v.Disk != wire.UpToDate || v.Pdsk != wire.UpToDate
	})
}
