package provision

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/internal/pace"
)

// Steps turns steps of package storage into those of a plan. One that has no text joins the step before it, or else
// the first one. perform is Perform, or a function that calls it.
func Steps(list []storage.Step, perform func(context.Context, storage.Step) error) (steps []run.Step) {
	var batches [][]storage.Step
	shown := false
	for _, step := range list {
		if len(batches) == 0 || shown && step.Text != "" {
			batches = append(batches, nil)
		}
		shown = shown || step.Text != ""
		batches[len(batches)-1] = append(batches[len(batches)-1], step)
	}
	for _, batch := range batches {
		text := ""
		for _, step := range batch {
			text += step.Text
		}
		steps = append(steps, run.Step{Text: text, Run: func(ctx context.Context) error {
			for _, step := range batch {
				if err := perform(ctx, step); err != nil {
					return err
				}
			}
			return nil
		}})
	}
	return steps
}

// PerformNamed is Perform for hb init. It names a step that fails by its kind, because its
// number changes from one run to the next.
func (c *Cluster) PerformNamed(ctx context.Context, s *storage.State, step storage.Step) error {
	switch err := c.Perform(ctx, s, step); {
	case Interrupted(ctx, err):
		return fmt.Errorf("the run was interrupted during the step %q", step.Kind)
	case err != nil:
		return fmt.Errorf("the step %q failed: %w", step.Kind, err)
	}
	return nil
}

// Interrupted reports whether the run was interrupted. Ctrl-C also ends the running command, whose error can arrive
// before the context is canceled.
func Interrupted(ctx context.Context, err error) bool {
	if err != nil {
		pace.Sleep(ctx, 500*time.Millisecond)
	}
	return ctx.Err() != nil
}

// Perform performs one step, and keeps s.Progress up to date.
func (c *Cluster) Perform(ctx context.Context, s *storage.State, step storage.Step) error {
	switch step.Kind {
	case storage.Record:
		return c.record(s, step.Stage)
	case storage.Start:
		return c.start(ctx, s)
	case storage.Erase:
		return c.erase(ctx, s, step.Nodes)
	}
	for _, n := range step.Nodes {
		if err := c.performOn(ctx, s, step.Kind, n); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) performOn(ctx context.Context, s *storage.State, kind storage.Kind, n int) error {
	h := c.on(n)
	switch kind {
	case storage.Hold:
		return h.Systemctl(ctx, host.Disable, "heartbeat.service")
	case storage.Write:
		return c.Write()
	case storage.Trust:
		c.trust(ctx, n)
		return nil
	case storage.Propagate:
		return c.Propagate(c.Job.Nodes[n].Name)
	case storage.TestConfig:
		return c.testConfig(ctx, n)
	case storage.TestWitness:
		return c.Session.Here.CheckWitness(ctx)
	case storage.AwaitOK:
		return c.awaitOK(ctx, n)
	case storage.Check:
		return c.Check()

	case storage.Wipe:
		return c.wipe(ctx, s, n)
	case storage.Release:
		if s.Job.InPlace() { // Outside the cluster, fstrim may have punched holes.
			return do(func() error { return c.release(ctx) }, func() error { return c.allocate(ctx, s, n) })
		}
		return c.release(ctx)
	case storage.ForceSource:
		return c.forceSource(ctx, h)
	case storage.CreateMetadata:
		return c.createMetadata(ctx, n, s.LogSize())
	case storage.Connect:
		return h.BringUpMirror(ctx, c.mirror())
	case storage.SkipSync:
		return c.skipSync(ctx, h)
	case storage.AwaitSync:
		return c.awaitSync(ctx)
	case storage.Format:
		return c.format(ctx, h, s)
	case storage.Demote:
		return c.demote(ctx, h)

	case storage.Prepare:
		return c.prepare(ctx, n, s.Facts[n].Services)
	case storage.Pause:
		return c.pause(ctx, n)
	case storage.StopServices:
		return c.stop(ctx, n)
	case storage.Precopy:
		return c.precopy(ctx, s)
	case storage.Copy:
		return c.copyData(ctx, s)
	case storage.Unchanged:
		return c.requireUnchanged(ctx, s)
	case storage.Retire:
		return c.retire(ctx, h)
	case storage.Reopen:
		return h.Reopen(ctx, c.Job.Dirs())
	}
	return fmt.Errorf("the step %q cannot be performed on a node", kind)
}

func (c *Cluster) record(s *storage.State, stage storage.Stage) error {
	b := make([]byte, 16)
	_, _ = rand.Read(b)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	next := s.Reached(stage, fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]))
	if err := c.Save(next); err != nil {
		return err
	}
	s.Progress = next
	return nil
}
