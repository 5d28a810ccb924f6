package verbs

import (
	"context"
	"fmt"
	"slices"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file observes the mirrors for package disks, and carries out its steps.

// observeMirrors returns the volumes of the selected DRBD resources.
func (c *call) observeMirrors(ctx context.Context, files files.Set, selected func(*drbd.Resource) bool) ([]disks.Mirror, error) {
	conf, err := files.DRBD(c.Env(), c.Local)
	if err != nil {
		return nil, err
	}
	var mirrors []disks.Mirror
	for _, r := range conf.Resources {
		if !selected(r) || len(r.Hosts) == 0 {
			continue
		}
		for i := range r.Hosts[0].Volumes {
			var m disks.Mirror
			for _, node := range c.Nodes {
				if h := storage.HostOf(r, node); h != nil && i < len(h.Volumes) && h.Lower == "" && !h.Volumes[i].Diskless() {
					m = append(m, disks.Copy{Node: node, Resource: r.Name, Volume: *h.Volumes[i]})
				}
			}
			if len(m) != len(r.Hosts) || len(m) > 2 {
				return nil, fmt.Errorf(`hb cannot manage the disks of %s, because not each of its hosts is an "on" section with a node and a disk; use drbdadm`, r.Name)
			}
			if err := c.observeMirror(ctx, m); err != nil {
				return nil, err
			}
			mirrors = append(mirrors, m)
		}
	}
	return mirrors, nil
}

// observeMirror updates the copies of m.
func (c *call) observeMirror(ctx context.Context, m disks.Mirror) error {
	for i, own := range m {
		now, err := c.On(own.Node).InspectCopy(ctx, own)
		if err != nil {
			return err
		}
		m[i] = now
	}
	return nil
}

func allSynced(mirrors []disks.Mirror) bool {
	return !slices.ContainsFunc(mirrors, func(m disks.Mirror) bool { return !m.Synced() })
}

func (c *call) diskSteps(list ...disks.Step) (steps []run.Step) {
	for _, s := range list {
		steps = append(steps, run.Step{Text: s.Text, Run: func(ctx context.Context) error { return performDiskStep(ctx, c.On(s.Copy.Node), s) }})
	}
	return steps
}

func performDiskStep(ctx context.Context, h host.Host, s disks.Step) error {
	switch own := s.Copy; s.Action {
	case disks.Allocate:
		return h.Allocate(ctx, own.Volume.Disk, s.FileSize)
	case disks.Erase:
		if err := h.ReleaseDisk(ctx, own); err != nil { // It looks again, because the operator may have taken long to agree.
			return err
		}
		if err := h.WipeDisk(ctx, own.Volume.Disk); err != nil {
			return err
		}
		return h.CreateMetadata(ctx, host.Mirror{Name: own.Name()}, own.Volume.Disk, s.LogSize)
	case disks.Adjust:
		return h.AdjustMirror(ctx, host.Mirror{Name: own.Resource})
	case disks.Connect:
		return h.ConnectMirror(ctx, own)
	case disks.Resize:
		return h.GrowMirror(ctx, own, s.Growth)
	case disks.GrowFileSystem:
		return h.GrowFileSystem(ctx, own, s.Growth)
	case disks.Save:
		return h.SaveChanges(ctx, own, s.File)
	case disks.DiscardChanges:
		return h.DiscardChanges(ctx, own)
	}
	panic("unknown action " + s.Action)
}

// rebuildSteps returns the steps that bring up the disks of a node, and those that let its peer connect.
func (c *call) rebuildSteps(ctx context.Context, mirrors []disks.Mirror, node string) (attach, connect []run.Step, err error) {
	var creates []run.Step
	seen := map[string]bool{}
	for _, m := range mirrors {
		target, source, err := m.Split(node)
		var disk storage.Disk
		if err == nil && !target.Attached() {
			disk, err = c.On(node).Disk(ctx, target.Volume.Disk)
		}
		if err != nil {
			return nil, nil, err
		}
		steps, err := disks.Rebuild(target, source, disk, c.options["overwrite"])
		if err != nil {
			return nil, nil, err
		}
		if creates = append(creates, c.diskSteps(steps...)...); target.Attached() && target.Connected() || seen[target.Resource] {
			continue
		}
		seen[target.Resource] = true
		if attach = append(attach, c.diskSteps(disks.Attach(target))...); source.Connection == "StandAlone" {
			connect = append(connect, c.diskSteps(disks.Reconnect(source))...)
		}
	}
	return append(creates, attach...), connect, nil
}

// awaitMirrors waits for as long as a resync runs, and otherwise for a minute.
func (c *call) awaitMirrors(ctx context.Context, mirrors []disks.Mirror, done func(disks.Mirror) bool) error {
	for _, m := range mirrors {
		active := time.Now()
		if err := c.Await(ctx, 30*24*time.Hour, func() (string, error) {
			if err := c.observeMirror(ctx, m); err != nil || done(m) {
				return "", err
			}
			if _, syncing := m.Syncing(); syncing {
				active = time.Now()
			} else if time.Since(active) > time.Minute {
				return "", fmt.Errorf("%v; check the disks and the replication link, see \"journalctl -t drbd\", and repeat the command", m)
			}
			return m.String(), nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// syncStep also waits until the daemons have seen the result, so that the next verb can rely on it.
func (c *call) syncStep(mirrors []disks.Mirror) run.Step {
	return run.Step{Text: "Wait until all disks are UpToDate.", Run: func(ctx context.Context) error {
		if err := c.awaitMirrors(ctx, mirrors, disks.Mirror.Synced); err != nil {
			return err
		}
		lags := func(v model.MirrorView) bool {
			return !v.Whole() && slices.ContainsFunc(mirrors, func(m disks.Mirror) bool { return len(m) > 1 && (v.Name == m[0].Name() || v.Name == m[0].Resource) })
		}
		return c.Await(ctx, time.Minute, func() (string, error) {
			for _, node := range c.Reached() {
				if v, err := c.View(ctx, node); err == nil && slices.ContainsFunc(v.Mirrors, lags) {
					return v.Health.Summary, nil
				}
			}
			return "", nil
		})
	}}
}
