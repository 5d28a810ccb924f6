package daemon

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapshots"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/snapshot/views"
)

// viewGrace bounds how long down and the daemon's exit wait for views, whose I/O may hang.
const viewGrace = 2 * time.Second

func (s *Server) viewDirs() views.Dirs { return views.Dirs{Run: s.set.RunDir, Dev: s.set.DevDir} }

// cleanViews removes the views of a daemon that was killed.
func (s *Server) cleanViews() {
	if err := s.viewDirs().Clean(); err != nil {
		s.logf(replica.Warn, "drbd", "cannot remove the views of the previous drbdd: %v", err)
	}
}

// endViews closes the views of the resource, even if they are in use.
func (r *resource) endViews(cause string) {
	ctx, cancel := context.WithTimeout(context.Background(), viewGrace)
	defer cancel()
	r.views.EndAll(ctx, cause)
}

// viewOpen handles "view". With Follow, the view lasts only as long as the client's connection.
func (s *Server) viewOpen(ctx context.Context, r *resource, q control.Request, reply func(control.Answer) error) control.Answer {
	v, err := r.openView(ctx, q)
	if err != nil {
		return errorAnswer(err)
	}
	s.logf(replica.Info, "drbd "+r.name, "opened view %s of snapshot %s", v.ID, v.Snapshot)
	opened := dataAnswer(views.Opened{Description: v.Description, MountDir: s.viewDirs().Mounts()})
	if ctx.Err() == nil && !q.Follow {
		return opened
	}
	if ctx.Err() == nil && reply(opened) == nil {
		select {
		case <-v.Done():
			return errorAnswer(errors.New(v.Cause()))
		case <-ctx.Done():
		}
	}
	const cause = "the connection between drbdadm and drbdd has ended"
	v.End(cause)
	return errorAnswer(errors.New(cause))
}

func (r *resource) openView(ctx context.Context, q control.Request) (_ *views.View, err error) {
	spec, err := r.viewSpec(q)
	if err != nil {
		return nil, err
	}
	name, m := q.Args[0], r.manager()
	take := func(ctx context.Context) (string, error) { return r.takeSnapshot(ctx, "", snapshots.View) }
	if name == "now" && q.Options[control.ForDrill] == "yes" {
		take = m.TakeForDrill
	} else if _, err := r.snapshots(); err != nil {
		return nil, err
	}
	spec.ScratchDir = filepath.Dir(m.Path())
	spec.Released = func(s snapstore.Snapshot) {
		if s.Reason == snapshots.View {
			m.Release(s.Name)
		}
	}
	if name == "now" {
		if name, err = take(ctx); err != nil {
			return nil, err
		}
		defer func() {
			if err != nil {
				m.Release(name) // it is gone already if Open got as far as using it
			}
		}()
	}
	if spec.Store, err = m.Store(); err != nil { // A new snapshot has opened a store that had failed.
		return nil, err
	}
	if err := m.Refresh(ctx); err != nil {
		return nil, err
	}
	if err := selectSnapshots(&spec, name, snapshots.ConsentOf(q)); err != nil {
		return nil, err
	}
	if spec.Refusal == nil && q.Options["mount"] != "yes" { // a mount changes the device, so it yields no image
		if err := m.MarkExported(spec.Snapshots[0]); err != nil {
			return nil, err
		}
	}
	return r.views.Open(spec)
}

// selectSnapshots finds the snapshots of a view, and checks that they may be used.
func selectSnapshots(spec *views.Spec, name string, consent snapshots.Consent) error {
	shown, err := snapshots.Find(spec.Store, name)
	if err != nil {
		return err
	}
	spec.Snapshots, spec.Source, spec.Salvage = []snapstore.Snapshot{shown}, snapshots.Describe(spec.Store, shown)[0], consent.Damaged
	consent.Unreadable = true // a backup fails only if it needs such a block
	if spec.Warnings, err = consent.Check(spec.Source); err != nil || spec.Since == "" {
		return err
	}
	base, err := snapshots.Find(spec.Store, spec.Since)
	if err != nil {
		return fmt.Errorf("--since: %w", err)
	}
	spec.Snapshots = append(spec.Snapshots, base)
	if spec.Refusal = snapshots.ProveBase(base, spec.Since); spec.Refusal != nil {
		spec.Warnings = append(spec.Warnings, fmt.Sprintf("Only the dirty bitmap can be read, because %v.", spec.Refusal))
	}
	return nil
}

// viewSpec checks a request and fills in what does not depend on the store.
func (r *resource) viewSpec(q control.Request) (spec views.Spec, err error) {
	if len(q.Args) != 1 {
		return spec, errors.New("view needs the name of a snapshot")
	}
	spec = views.Spec{
		NBD: q.Options["nbd"] == "yes", Since: q.Options["since"], Dirs: r.s.viewDirs(),
		Warn: func(format string, args ...any) { r.s.logf(replica.Warn, "drbd "+r.name, format, args...) },
		Mirrored: func(vol int) (minor, blockSize int) {
			if v := r.volume(vol); v != nil {
				return v.minor, max(512, v.Info().BlockSize)
			}
			return -1, 512
		},
	}
	if !spec.NBD && !hasFuse() {
		return spec, errors.New("a block device for a view needs /dev/fuse and /dev/loop-control; run modprobe -a fuse loop, or use --nbd")
	}
	if size, ok := q.Options["scratch"]; ok {
		spec.Scratch, err = views.ParseScratch(size)
	}
	return spec, err
}

// viewClose handles "view-close".
func (*Server) viewClose(ctx context.Context, r *resource, q control.Request, _ func(control.Answer) error) control.Answer {
	if len(q.Args) != 1 {
		return errorAnswer(errors.New("view-close needs the ID of a view"))
	}
	v := r.views.Find(q.Args[0])
	if v == nil {
		return errorAnswer(fmt.Errorf("there is no view %q; drbdadm views %s lists them", q.Args[0], r.name))
	}
	if q.Options["force"] != "yes" {
		if err := v.AwaitIdle(); err != nil {
			return errorAnswer(fmt.Errorf("%w; release it first, or use --force", err))
		}
	}
	closed := views.Closed{IOError: v.IOError()}
	if !v.End("an operator ran drbdadm view-close") && closed.IOError == "" {
		closed.IOError = v.Cause()
	}
	select {
	case <-v.Done():
		return dataAnswer(closed)
	case <-ctx.Done():
		return errorAnswer(fmt.Errorf("view %s is still waiting for I/O on the disk or the snapshot store", v.ID))
	}
}

// viewList handles "views".
func (*Server) viewList(_ context.Context, r *resource, _ control.Request, _ func(control.Answer) error) control.Answer {
	list := []views.Status{}
	for _, v := range r.views.List() {
		list = append(list, v.Status())
	}
	return dataAnswer(list)
}
