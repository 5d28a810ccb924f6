package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/internal/snapshots"
	"example.org/classicha.git/drbdd/replica"
)

// startSnapshots gives a new resource its Manager, if drbdd.cf names a store for it.
func (r *resource) startSnapshots() {
	config, ok := r.s.set.snapshots.Of(r.name)
	if !ok {
		return
	}
	r.snaps = snapshots.New(config, snapshots.Host{
		DevDir: r.s.set.DevDir,
		Log:    func(l replica.Level, text string) { r.s.logf(l, "drbd "+r.name, "%s", text) },
		HungChanged: func(hung bool) {
			r.storeHangs.Store(hung)
			r.s.save()
		},
		Command: func(decide func() []replica.Verb) {
			r.loop.call(func(*replica.Resource) {
				for _, verb := range decide() {
					r.lastCmd++
					r.loop.step(time.Now(), replica.Command{ID: r.lastCmd, Do: verb})
				}
			})
		},
	})
	go r.snaps.Run(r.ctx)
	go r.resumeRollbacks()
}

// showSnapshots passes a changed state of the core to the Manager. It is called in the loop.
func (r *resource) showSnapshots() {
	if n := r.loop.core.Changes(); n != r.snapsSeen {
		r.snapsSeen = n
		r.snaps.Observe(r.loop.core.View())
	}
}

// wrapDisk sends all writes to a newly opened disk through the snapshot store. Without a store, it invalidates any
// snapshots that the disk had.
func (r *resource) wrapDisk(st *store, at *replica.Attach) error {
	if r.snaps != nil {
		st.snaps = r.snaps.Attach(st.io, st.data, st.meta, at)
		st.io = st.snaps
		return nil
	}
	sealed, err := snapshots.Unseal(st.meta, at)
	if sealed && err == nil {
		r.s.logf(replica.Warn, r.logName(at.Vol), "drbdd.cf no longer has a snapshot-store for this disk, so its snapshots are now invalid")
	}
	return err
}

func (r *resource) snapshots() (*snapshots.Manager, error) {
	if r.snaps == nil {
		return nil, fmt.Errorf(`the resource has no snapshot store; add "snapshot-store %s /var/lib/drbdd/%[1]s.snap 20G" to drbdd.cf and restart drbdd`, r.name)
	}
	return r.snaps, nil
}

// snapshotStatus is nil without a store.
func (r *resource) snapshotStatus() *control.SnapshotStore {
	if r.snaps == nil {
		return nil
	}
	store, _ := r.snaps.Status()
	r.showRollback(&store)
	return &store
}

// takeSnapshot makes a snapshot of all volumes and returns its name, which is generated if name is empty.
func (r *resource) takeSnapshot(ctx context.Context, name, reason string) (string, error) {
	m, err := r.snapshots()
	if err != nil {
		return "", err
	}
	r.writeBack(ctx)
	return m.Take(ctx, name, reason)
}

func (*Server) snapshot(ctx context.Context, r *resource, q control.Request, _ func(control.Answer) error) control.Answer {
	name := ""
	if len(q.Args) > 0 {
		if name = q.Args[0]; name == "" {
			return errorAnswer(errors.New("the name of the snapshot is empty; omit it to get a generated one"))
		}
	}
	name, err := r.takeSnapshot(ctx, name, snapshots.Manual)
	if err != nil {
		return errorAnswer(err)
	}
	return dataAnswer(name)
}

func (*Server) listSnapshots(_ context.Context, r *resource, _ control.Request, _ func(control.Answer) error) control.Answer {
	m, err := r.snapshots()
	if err != nil {
		return errorAnswer(err)
	}
	store, list := m.Status()
	r.showRollback(&store)
	return dataAnswer(control.SnapshotList{Resource: r.name, Store: store, Snapshots: list})
}

func (*Server) deleteSnapshot(_ context.Context, r *resource, q control.Request, _ func(control.Answer) error) control.Answer {
	m, err := r.snapshots()
	if err != nil {
		return errorAnswer(err)
	}
	if len(q.Args) != 1 {
		return errorAnswer(errors.New("snapshot-delete needs the name of one snapshot"))
	}
	return errorAnswer(m.Delete(q.Args[0]))
}
