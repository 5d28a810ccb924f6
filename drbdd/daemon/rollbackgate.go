package daemon

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"example.org/classicha.git/drbdd/blockdev/fuse"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/rollback"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/wire"
)

// rollbackPause is the time before an interrupted or failed rollback resumes. It lets the cluster manager see that its
// stop has worked, and lets "down" finish.
const rollbackPause = 30 * time.Second

// rollbackGate keeps a rollback and the applications of a resource apart.
type rollbackGate struct {
	mu        sync.Mutex
	job       *rollbackJob // nil unless a rollback is running
	excluded  int          // the number of operations, mainly changes of role, during which none may start
	notBefore time.Time    // for an automatic resume
}

// errRollback starts each refusal of a promotion. drbddisk matches its text.
var errRollback = errors.New("a rollback is unfinished")

func (g *rollbackGate) begin(j *rollbackJob) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.job != nil:
		return errRollbackRuns
	case g.excluded > 0:
		return errors.New("this node is changing its role; make sure that the resource's group is stopped, and try again")
	}
	g.job = j
	return nil
}

var errRollbackRuns = errors.New("a rollback is already running; drbdadm status shows its progress")

func (g *rollbackGate) end() {
	g.mu.Lock()
	defer g.mu.Unlock()
	close(g.job.ended)
	g.job, g.notBefore = nil, time.Now().Add(rollbackPause)
}

func (g *rollbackGate) state() (running *rollbackJob, paused bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.job, time.Now().Before(g.notBefore)
}

// exclude keeps a rollback from starting until done is called.
func (g *rollbackGate) exclude() (done func()) {
	add := func(n int) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.excluded += n
	}
	add(1)
	return func() { add(-1) }
}

// interruptRollback stops a running rollback, which demotes the node. A demotion must not fail because of a rollback:
// the cluster manager reboots a node that cannot stop a resource.
func (r *resource) interruptRollback(ctx context.Context) error {
	j, _ := r.rollbacks.state()
	if j == nil {
		return nil
	}
	if r.coreView().Susp {
		return fmt.Errorf("a rollback is waiting for suspended I/O; run drbdadm resume-io %s first", r.name)
	}
	j.cancel(errors.New("it was interrupted by a demotion or by the end of drbdd"))
	r.logRollback(replica.Warn, "is interrupted, so that this node can become Secondary")
	select {
	case <-j.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the rollback has not stopped yet: %w", ctx.Err())
	}
}

// rollbackTargets returns the snapshots to which this node has begun to roll back. There is more than one only while
// one rollback replaces another.
func (r *resource) rollbackTargets() (targets []snapstore.Snapshot) {
	m := r.snaps.Load()
	if m == nil {
		return nil
	}
	if store, err := m.Store(); err == nil {
		for _, s := range store.List() {
			if s.Protected {
				targets = append(targets, s)
			}
		}
	}
	return targets
}

// ownRollback describes a rollback of this node that has not finished. It does no I/O.
func (r *resource) ownRollback() error {
	if j, _ := r.rollbacks.state(); j != nil {
		return fmt.Errorf("%w: it is running and %d%% done", errRollback, j.percent())
	}
	if targets := r.rollbackTargets(); len(targets) > 0 {
		return fmt.Errorf("%w: it resumes when the peer is connected, or run drbdadm rollback %s %s", errRollback, r.name, targets[0].Name)
	}
	return nil
}

// showRollback adds an unfinished rollback to the status, and so to the metrics and alerts.
func (r *resource) showRollback(store *control.SnapshotStore) {
	if err := r.ownRollback(); err != nil && store.State != control.StoreFailed {
		store.Problem = err.Error()
	}
}

// refuseMixedData returns an error if a rollback on either node forbids a device for the volume. A promotion asks twice.
// Asking first avoids a new data generation, which would be a split brain with the node that has the snapshot. Only the
// second answer is certain, because until then the peer can write.
func (v *volume) refuseMixedData(ctx context.Context) error {
	r := v.r
	if v.device().path != "" || v.isResuming() {
		return nil // Applications have used this data since any rollback.
	}
	if err := r.ownRollback(); err != nil {
		return err
	}
	for _, w := range r.coreView().Volumes {
		if m := v.findMarker(ctx, w); m != nil {
			return fmt.Errorf("%w: volume %d is partly rolled back to snapshot %q of node %q; let that node finish, or run drbdadm rollback %s with a snapshot of this node",
				errRollback, w.Vol, m.Snapshot, m.Node, r.name)
		}
	}
	return nil
}

// findMarker looks at volume w for the promotion of v. An unreadable block does not prevent a failover.
func (v *volume) findMarker(ctx context.Context, w replica.VolumeView) *rollback.Marker {
	own := w.Vol == v.nr
	if !own && w.Role == wire.Primary {
		return nil // Its own promotion has checked it.
	}
	if w.Disk >= wire.Outdated {
		if m, err := v.r.localMarker(ctx, w.Vol); err == nil {
			return m
		}
	}
	if w.Role != wire.Primary || v.flow() != fuse.Flowing {
		return nil
	}
	m, err := readMarker(ctx, mirrorFile{ctx, v})
	if err != nil {
		v.r.s.logf(replica.Warn, v, "cannot read the first block to check for an unfinished rollback: %v", err)
	}
	return m
}
