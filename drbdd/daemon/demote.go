package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.org/classicha.git/drbdd/blockdev/fuse"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

func succeeded(a control.Answer) bool { return a.Error == 0 && a.State == 0 && a.Usage == "" }

// demote removes the devices of some volumes and makes the node Secondary for them. If that is refused,
// or if the caller leaves first, each volume that is still Primary stays so and gets its device back.
func (s *Server) demote(ctx context.Context, vols ...*volume) control.Answer {
	defer s.save()
	for _, v := range vols {
		defer v.r.rollbacks.exclude()()
		if err := v.r.interruptRollback(ctx); err != nil {
			return errorAnswer(err)
		}
		if err := v.lockRole(ctx); err != nil {
			return result(replica.Reply{}, err)
		}
		defer v.unlockRole()
	}
	resumed := make([]*resuming, len(vols))
	for i, v := range vols {
		resumed[i] = v.stopResuming()
	}
	a := s.closeAndDemote(ctx, vols)
	if succeeded(a) {
		return a
	}
	for i, v := range vols {
		_, err := v.r.command(s.ctx, replica.KeepPrimary{Vol: v.nr})
		switch {
		case err != nil: // drbdd is ending
		case resumed[i] != nil && s.left(v.name()) != "":
			s.goOn(v, resumed[i].connected) // applications wait for it
		case v.coreRole() == wire.Primary:
			if err := v.open(s.ctx); err != nil {
				s.logf(replica.Error, v, "cannot create the device again: %v", err)
				a.Info = append(a.Info, err.Error())
			}
		}
	}
	return a
}

func (s *Server) closeAndDemote(ctx context.Context, vols []*volume) control.Answer {
	for _, v := range vols {
		if a := s.closeFront(ctx, v); a != nil {
			return *a
		}
	}
	for _, v := range vols {
		if err := ctx.Err(); err != nil {
			return result(replica.Reply{}, fmt.Errorf("timed out: %w", err))
		}
		if a := result(v.r.command(ctx, replica.SecondaryCmd{Vol: v.nr})); !succeeded(a) {
			return a
		}
	}
	return control.Answer{}
}

// lockRole waits until no demotion of the volume is in progress, and keeps the next one from starting.
func (v *volume) lockRole(ctx context.Context) error {
	select {
	case v.roleLock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("an earlier demotion of %s is still in progress: %w", v.name(), ctx.Err())
	}
}

func (v *volume) unlockRole() { <-v.roleLock }

// lockPrimary is lockRole for the end of a promotion. It fails if a demotion has overtaken the promotion,
// because a Secondary must not get a device.
func (v *volume) lockPrimary(ctx context.Context) error {
	if err := v.lockRole(ctx); err != nil {
		return err
	}
	if v.coreRole() != wire.Primary {
		v.unlockRole()
		return errors.New("another command has demoted this node in the meantime; run drbdadm primary again")
	}
	return nil
}

// coreRole asks the core for the role. The resource's copy of the view may be one batch of events behind.
func (v *volume) coreRole() (role wire.Role) {
	v.r.loop.call(func(c *replica.Resource) {
		for _, w := range c.View().Volumes {
			if w.Vol == v.nr {
				role = w.Role
			}
		}
	})
	return role
}

// flow reports whether the volume's requests are carried out.
func (v *volume) flow() fuse.Flow {
	v.r.mu.Lock()
	defer v.r.mu.Unlock()
	switch w := &v.r.view; {
	case w.SuspNod || w.SuspFen:
		return fuse.Frozen
	case w.Susp:
		return fuse.Paused
	}
	return fuse.Flowing
}

// abandon fails the requests that are frozen in the core.
func (v *volume) abandon() { _, _ = v.r.command(v.r.s.ctx, replica.AbandonIO{Vol: v.nr}) }

// writeBackLimit bounds a writeback that is only a precaution.
const writeBackLimit = 2 * time.Second

// writeBack passes on what applications have left in the page cache of the resource's loop devices, before
// I/O stops for a while. A demotion during that time could not write it.
func (r *resource) writeBack(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, writeBackLimit)
	defer cancel()
	for _, v := range r.volumes() {
		if !v.mu.TryLock() {
			continue // the device is being made or removed
		}
		if d, ok := v.front.(*fuse.Device); ok {
			_ = d.WriteBack(ctx) // Close tries again
		}
		v.mu.Unlock()
	}
}
