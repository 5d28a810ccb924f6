package provision

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
)

// This file stops the services, moves their data, and goes back.

func (c *Cluster) prepare(ctx context.Context, n int, list []storage.ServiceFacts) error {
	for i, service := range list {
		if service.PrepareText == "" {
			continue
		}
		if err := c.on(n).PrepareService(ctx, c.Job.Services[i].Word); err != nil {
			return err
		}
	}
	return nil
}

// guards returns those of the services on the mirror.
func (c *Cluster) guards(mounts []string, untilReboot bool) (list []storage.Guard) {
	for i, t := range c.Targets() {
		if t.Unit != "" && c.Job.Services[i].OnMirror && c.Job.Mount != "" {
			list = append(list, storage.Guard{Unit: t.Unit, Mounts: mounts, UntilReboot: untilReboot})
		}
	}
	return list
}

// pause is stop, except that the first node starts its services again at the next boot.
func (c *Cluster) pause(ctx context.Context, n int) (err error) {
	if n > 0 {
		return c.stop(ctx, n)
	}
	if c.paused, err = c.on(n).Services(ctx, c.Targets()); err != nil {
		return err
	}
	return c.guardAndStop(ctx, c.on(n), c.paused, true)
}

// Resume undoes the step Pause on the first node. It reports false if this run has not paused the services, or has gone further.
func (c *Cluster) Resume(ctx context.Context) (bool, error) {
	if c.paused == nil {
		return false, nil
	}
	if err := c.on(0).Guard(ctx, c.guards(nil, true)); err != nil {
		return false, err
	}
	for i, service := range c.paused {
		if len(service.Running) == 0 {
			continue
		}
		if err := c.startService(ctx, i, service, service.RunningUnits()); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (c *Cluster) startService(ctx context.Context, i int, service storage.ServiceFacts, units []string) error {
	if service.Kind == "script" {
		return c.on(0).RunResource(ctx, c.Targets()[i], "start")
	}
	if services.IsTrigger(c.Job.Services[i].Word) { // It starts its job when that is due.
		units = slices.DeleteFunc(slices.Clone(units), func(unit string) bool { return !services.IsTrigger(unit) })
	}
	return c.on(0).Systemctl(ctx, host.StartAndWatch, units...)
}

// stop makes sure that the services run on a node neither now nor after a reboot.
func (c *Cluster) stop(ctx context.Context, n int) error {
	if n == 0 {
		c.paused = nil
	}
	list, err := c.on(n).Services(ctx, c.Targets())
	if err != nil {
		return err
	}
	var enabled []string
	for _, service := range list {
		enabled = append(enabled, service.Enabled...)
	}
	if err := c.on(n).Systemctl(ctx, host.Disable, enabled...); err != nil {
		return err
	}
	return c.guardAndStop(ctx, c.on(n), list, false)
}

func (c *Cluster) guardAndStop(ctx context.Context, h host.Host, list []storage.ServiceFacts, untilReboot bool) error {
	mounts := c.Job.MountPoints()
	if untilReboot { // The original data may itself be on a mount point.
		mounts = []string{storage.Scratch + ".never"}
	}
	if err := h.Guard(ctx, c.guards(mounts, untilReboot)); err != nil {
		return err
	}
	for i, service := range slices.Backward(list) {
		units := service.RunningUnits()
		if len(units) < len(service.Running) {
			if err := h.RunResource(ctx, c.Targets()[i], "stop"); err != nil {
				return err
			}
		}
		if len(service.Units) > 0 && !slices.Contains(units, service.Units[0]) { // It may have started since it was observed.
			units = append(units, service.Units[0])
		}
		if err := h.Systemctl(ctx, host.Stop, units...); err != nil {
			return err
		}
	}
	return nil
}

// copyData copies the original data onto the mirror, and notes the fingerprint of what it has copied.
func (c *Cluster) copyData(ctx context.Context, s *storage.State) (err error) {
	here := c.Session.Here
	if err := here.CreateDirs(ctx, c.Job.Dirs()); err != nil {
		return err
	}
	if s.Progress.Original, err = here.Fingerprint(ctx, c.Job.Dirs()); err != nil {
		return err
	}
	return here.CopyData(ctx, c.Job, host.LastPass, c.showCopy(s))
}

func (c *Cluster) precopy(ctx context.Context, s *storage.State) error {
	if err := c.Session.Here.CreateDirs(ctx, c.Job.Dirs()); err != nil {
		return err
	}
	return c.Session.Here.CopyData(ctx, c.Job, host.EarlyPass, c.showCopy(s))
}

// showCopy stays below 100%, because the data may have grown since it was measured.
func (c *Cluster) showCopy(s *storage.State) func(what string, bytes int64) {
	return func(what string, bytes int64) {
		c.Session.Progress(5*time.Second, fmt.Sprintf("%d%% %s", min(99, 100*bytes/max(1, s.Facts[0].Data.Demand.Bytes)), what))
	}
}

func (c *Cluster) requireUnchanged(ctx context.Context, s *storage.State) error {
	now, err := c.on(0).Fingerprint(ctx, c.Job.Dirs())
	if err == nil && now != s.Progress.Original {
		return errors.New(c.Job.DirList() + " has changed since the copy began; stop whatever writes to it")
	}
	return err
}

func (c *Cluster) retire(ctx context.Context, h host.Host) error {
	if err := h.CreateDirs(ctx, c.Job.MountPoints()); err != nil {
		return err
	}
	return h.Retire(ctx, c.Job.Dirs(), c.Job.Disk)
}

// MakeStandby disables, guards and stops the services on a node, and marks its own data as stale.
func (c *Cluster) MakeStandby(ctx context.Context, n int) error {
	if err := c.stop(ctx, n); err != nil {
		return err
	}
	return c.retire(ctx, c.on(n))
}

// Revert gives up a setup whose mirror was never in service. The services can then start on their original data again.
func (c *Cluster) Revert(ctx context.Context, s *storage.State) error {
	for n := range slices.Backward(s.Facts) {
		if c.Job.Disk != "" && s.Progress.Stage >= storage.Claimed {
			if err := c.dropMirror(ctx, s, n); err != nil {
				return err
			}
		}
		if len(c.Job.Former.MountPoints()) > 0 { // The plain directories never had the current data.
			continue
		}
		if s.Progress.Stage >= storage.Claimed { // Otherwise a note is that of an earlier setup.
			if err := c.on(n).Reopen(ctx, c.Job.Dirs()); err != nil {
				return err
			}
		}
		if err := c.on(n).Guard(ctx, c.guards(nil, false)); err != nil {
			return err
		}
	}
	if c.Job.Former == nil {
		return nil
	}
	return c.restoreFormer(ctx)
}

func (c *Cluster) dropMirror(ctx context.Context, s *storage.State, n int) error {
	h := c.on(n)
	return do(
		func() error { return c.takeDown(ctx, h) },
		func() error { return RemoveSettings(ctx, c.Session, c.Job.Nodes[n].Name, c.Job.Resource()) },
		func() error { return h.RemoveConf(ctx, c.mirror()) },
		func() error { return c.dropDisk(ctx, s, n) })
}

// StartAlone enables and starts the services on the first node, without the cluster.
func (c *Cluster) StartAlone(ctx context.Context, s *storage.State) error {
	for i, service := range s.Facts[0].Services {
		own := service.Units[:min(len(service.Units), 1)]
		if err := c.on(0).Systemctl(ctx, host.Enable, own...); err != nil {
			return err
		}
		if err := c.startService(ctx, i, service, own); err != nil {
			return err
		}
	}
	return nil
}
