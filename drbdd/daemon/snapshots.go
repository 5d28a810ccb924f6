package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapshots"
)

// startSnapshots gives a new resource its Manager.
func (r *resource) startSnapshots() {
	r.temporary = snapshots.NewTemporary(r.snapshotHost())
	if config, ok := r.s.set.snapshots.Of(r.name); ok {
		r.snaps.Store(r.newManager(config))
	}
}

// chooseStore runs before the first disk is attached. If the store of another line has the disk's seal, the resource
// uses that store: obeying drbdd.cf would lose the snapshots, and refusing the disk would stop the mirror.
func (r *resource) chooseStore(at *replica.Attach) {
	own, _ := r.s.set.snapshots.Of(r.name)
	isOther := func(line snapconfig.Line) bool { return line.Path != own.Path }
	if lines := slices.DeleteFunc(r.s.set.snapshots.Candidates(r.name), r.s.storeIsOpen); slices.ContainsFunc(lines, isOther) {
		if line, ok := snapshots.FindStore(lines, at, r.s.set.DevDir); ok && isOther(line) {
			m := r.newManager(line.Config)
			m.Misassigned(line)
			r.snaps.Store(m)
		}
	}
	if m := r.snaps.Load(); m != nil {
		m = m.KeepLastStore(at)
		r.snaps.Store(m)
		go m.Run(r.ctx)
		go r.resumeRollbacks()
	}
}

func (s *Server) storeIsOpen(line snapconfig.Line) bool {
	return slices.ContainsFunc(s.all(), func(r *resource) bool {
		m := r.snaps.Load()
		if m == nil || m.Path() != line.Path {
			return false
		}
		_, err := m.Store()
		return err == nil
	})
}

func (r *resource) newManager(config snapconfig.Config) *snapshots.Manager {
	return snapshots.New(config, r.snapshotHost())
}

// manager returns the Manager through which the writes go.
func (r *resource) manager() *snapshots.Manager { return cmp.Or(r.snaps.Load(), r.temporary) }

func (r *resource) snapshotHost() snapshots.Host {
	return snapshots.Host{
		Resource:   r.name,
		DevDir:     r.s.set.DevDir,
		StateDir:   r.s.set.StateDir,
		Log:        func(l replica.Level, text string) { r.s.logf(l, "drbd "+r.name, "%s", text) },
		Repair:     r.repairRange,
		ShowBlocks: func() { r.loop.call(r.showBadBlocks) },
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
	}
}

// showSnapshots passes a changed state of the core to the Manager. It is called in the loop.
func (r *resource) showSnapshots() {
	if n := r.loop.core.Changes(); n != r.snapsSeen {
		r.snapsSeen = n
		r.manager().Observe(r.loop.core.View())
		if r.snaps.Load() != nil {
			r.later(r.showBadBlocks)
		}
	}
}

func (r *resource) showBadBlocks(core *replica.Resource) {
	r.manager().ObserveBlocks(core.Undecided)
}

// wrapDisk sends all writes to a newly opened disk through the snapshot store. Without a store, it invalidates any
// snapshots that the disk had.
func (r *resource) wrapDisk(st *store, at *replica.Attach) error {
	r.firstAttach.Do(func() { r.chooseStore(at) })
	if r.snaps.Load() == nil {
		if sealed, err := snapshots.Unseal(st.meta, at); err != nil {
			return err
		} else if sealed {
			r.s.logf(replica.Warn, r.logName(at.Vol), "drbdd.cf no longer has a snapshot-store for this disk, so its snapshots are now invalid")
		}
	}
	st.snaps = r.manager().Attach(st.io, st.data, st.meta, at)
	st.io = st.snaps
	return nil
}

func (r *resource) snapshots() (*snapshots.Manager, error) {
	m := r.snaps.Load()
	if m == nil {
		return nil, fmt.Errorf(`the resource has no snapshot store; add "snapshot-store %s /var/lib/drbdd/%[1]s.snap 20G" to drbdd.cf and restart drbdd`, r.name)
	}
	return m, nil
}

// snapshotStatus is nil for a resource that has neither a store nor a schedule.
func (r *resource) snapshotStatus() *control.SnapshotStore {
	store := control.SnapshotStore{State: control.StoreFailed}
	if m := r.snaps.Load(); m != nil {
		store, _ = m.Status()
	} else if config, _ := r.s.set.snapshots.Of(r.name); config.Every == 0 {
		return nil
	}
	r.showProblems(&store)
	return &store
}

// showProblems adds what the Manager does not know. A schedule without a store may have been meant for any resource.
func (r *resource) showProblems(store *control.SnapshotStore) {
	r.showRollback(store)
	if err := r.s.set.snapshots.Check(); err != nil && store.Problem == "" {
		store.Problem = "drbdd.cf: " + err.Error()
	}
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
	if open, err := m.Store(); err == nil {
		list = snapshots.Describe(open, open.List()...)
	}
	r.showProblems(&store)
	return dataAnswer(control.SnapshotList{Resource: r.name, Store: store, Snapshots: list})
}

func (*Server) acknowledgeSnapshots(ctx context.Context, r *resource, _ control.Request, _ func(control.Answer) error) control.Answer {
	m, err := r.snapshots()
	if err != nil {
		return errorAnswer(err)
	}
	return errorAnswer(m.Acknowledge(ctx))
}

func (*Server) deleteSnapshot(_ context.Context, r *resource, q control.Request, _ func(control.Answer) error) control.Answer {
	m, err := r.snapshots()
	if err != nil {
		return errorAnswer(err)
	}
	if len(q.Args) != 1 {
		return errorAnswer(errors.New("snapshot-delete needs the name of one snapshot"))
	}
	defer r.loop.post(replica.Tick{}) // an idle node must also announce its new room for discards
	return errorAnswer(m.Delete(q.Args[0]))
}
