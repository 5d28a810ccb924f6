package daemon

import (
	"context"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/rollback"
	"example.org/classicha.git/drbdd/snapshot/snapshots"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/internal/pace"
)

// resumeRollbacks finishes interrupted rollbacks for as long as the resource is up.
func (r *resource) resumeRollbacks() {
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-r.s.ctx.Done():
			return
		case <-time.After(pace.Aligned(500 * time.Millisecond)):
		}
		if j, paused := r.rollbacks.state(); j != nil || paused {
			continue
		}
		for _, target := range r.rollbackTargets() {
			r.resumeRollback(target)
		}
	}
}

// resumeRollback writes only if the rollback's marker is still there. Without it the service may have run since, on
// the peer, and a rollback would destroy acknowledged data.
func (r *resource) resumeRollback(target snapstore.Snapshot) {
	m, err := r.markerOf(r.ctx, target)
	switch {
	case err != nil: // Its disks are not all attached yet.
	case m != nil:
		o := rollbackOrder{snapshot: target.Name, withoutPeer: m.WithoutPeer, automatic: true}
		o.consent = snapshots.Consent{Stale: true, Damaged: true} // The snapshot was accepted when the rollback began.
		if o.refusal(r.coreView()) == nil {
			_, _ = r.runRollback(o) // It logs its result.
		}
	case bothUpToDate(r.coreView()):
		r.forgetRollback(target)
	}
}

// forgetRollback releases the target of a rollback that has left no marker on either node.
func (r *resource) forgetRollback(target snapstore.Snapshot) {
	defer r.rollbacks.exclude()()
	if j, paused := r.rollbacks.state(); j != nil || paused {
		return
	}
	// A resync that has just ended may have brought the marker back.
	if m, err := r.markerOf(r.ctx, target); m == nil && err == nil && r.protect(r.ctx, target.Name, false) == nil {
		r.logRollback(replica.Warn, "to snapshot %s is not resumed: it had written nothing, had finished, or was replaced on the peer", target.Name)
		r.s.changed()
	}
}

// markerOf returns the marker of a rollback to the target, or nil if no local disk has it.
func (r *resource) markerOf(ctx context.Context, target snapstore.Snapshot) (*rollback.Marker, error) {
	for _, v := range target.Volumes {
		if m, err := r.localMarker(ctx, v.Number); err != nil || m != nil && m.Names(target) {
			return m, err
		}
	}
	return nil, nil
}
