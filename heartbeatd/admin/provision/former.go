package provision

import (
	"context"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
)

// This file ends what a service has used outside the cluster, and brings that back.

func (c *Cluster) setFstab(ctx context.Context, active bool) error {
	text, err := c.on(0).ReadText(ctx, host.Fstab)
	next := c.Job.Former.WithFstab(text, active)
	if err != nil || next == text {
		return err
	}
	return c.on(0).WriteFstab(ctx, next)
}

func (c *Cluster) release(ctx context.Context) error {
	h := c.on(0)
	if err := c.setFstab(ctx, false); err != nil {
		return err
	}
	if err := h.UninstallUnits(ctx, c.Job.Former.Files); err != nil {
		return err
	}
	for _, dir := range slices.Backward(c.Job.Former.MountPoints()) {
		if err := h.Unmount(ctx, dir); err != nil {
			return err
		}
	}
	if !c.Job.InPlace() {
		return nil
	}
	return h.TakeDownMirror(ctx, c.Job.Resource()) // An earlier attempt may have brought it up.
}

// restoreFormer undoes release. The guards stay, because the data is on a volume.
func (c *Cluster) restoreFormer(ctx context.Context) error {
	h, f := c.on(0), c.Job.Former
	if len(f.Mounts) > 0 {
		if err := h.Guard(ctx, c.guards(f.MountPoints(), false)); err != nil {
			return err
		}
	}
	if err := c.setFstab(ctx, true); err != nil {
		return err
	}
	if err := h.InstallUnits(ctx, f.Files, f.Units()); err != nil {
		return err
	}
	if err := h.Systemctl(ctx, host.StartAndWatch, f.Units()...); err != nil {
		return err
	}
	for _, dir := range f.MountPoints() {
		if err := h.Mount(ctx, host.FileSystem{}, dir); err != nil {
			return err
		}
	}
	return nil
}

// dropDisk erases what the setup has put on the disk of a node, unless that disk has anything else. A file system that
// was to stay in place is kept on both nodes.
func (c *Cluster) dropDisk(ctx context.Context, s *storage.State, n int) error {
	switch disk := s.Facts[n].Disk; {
	case n >= len(s.Progress.Disks) || s.Progress.Disks[n] != disk.ID:
		return nil
	case c.Job.InPlace() && (disk.UUID == c.Job.Former.UUID || disk.UUID == ""):
		return c.on(n).ForgetMirror(ctx, c.Job.Minor, c.Job.Disk)
	case c.Job.InPlace() || s.DiskContents(n) != "":
		return nil
	}
	return c.on(n).WipeDisk(ctx, c.Job.Disk)
}
