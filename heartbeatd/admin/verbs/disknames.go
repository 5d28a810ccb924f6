package verbs

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
)

// A name such as /dev/sdb may mean another disk after a reboot. So each node's section in drbd.conf gets a stable name.
// The operator's name stays in the resource, as the default for a new disk or node.

// nameDisks finds the stable names for a new mirror.
func (c *call) nameDisks(ctx context.Context, a *setup.Answers) error {
	if a.Disk == "" {
		return nil
	}
	for i, node := range a.Nodes {
		disk, err := c.On(node.Name).Disk(ctx, a.Disk)
		if err != nil {
			return err
		}
		a.Nodes[i].Disk = disk.Stable
	}
	return nil
}

// defaultDisk returns the disk that a resource names outside the sections of its nodes, or "".
func defaultDisk(conf *drbd.Config, resource string, volume int) string {
	for _, r := range conf.Resources {
		if i := slices.IndexFunc(r.Volumes, func(v *drbd.Volume) bool { return v.Number == volume }); r.Name == resource && i >= 0 {
			return r.Volumes[i].Disk
		}
	}
	return ""
}

// stableName returns the name for drbd.conf.
func (c *call) stableName(ctx context.Context, node, name string) (string, error) {
	disk, err := c.On(node).Disk(ctx, name)
	return cmp.Or(disk.Stable, name), err
}

// widenOverwrite lets --overwrite cover the stable names of its disks on a node.
func (c *call) widenOverwrite(ctx context.Context, node string) error {
	for _, name := range c.options["overwrite"] {
		stable, err := c.stableName(ctx, node, name)
		if err != nil {
			return err
		}
		if stable != name {
			c.options["overwrite"] = append(c.options["overwrite"], stable)
		}
	}
	return nil
}

// withChosenDisks returns the files with the disks of --disk, and with the default in place of each other one that is gone.
func (c *call) withChosenDisks(ctx context.Context, set files.Set, mirrors []disks.Mirror, node string) (files.Set, error) {
	copies := slices.DeleteFunc(slices.Concat(mirrors...), func(own disks.Copy) bool { return own.Node != node })
	values := slices.Clone(c.options["disk"])
	for i, value := range values {
		parts := diskOption.FindStringSubmatch(value)
		if parts == nil || slices.ContainsFunc(copies, func(own disks.Copy) bool { return own.Attached() && own.Volume.Disk == parts[2] }) {
			continue
		}
		stable, err := c.stableName(ctx, node, parts[2])
		if err != nil {
			return nil, err
		}
		values[i] = strings.TrimSuffix(value, parts[2]) + stable
	}
	set, err := withDisks(set, c.Env(), mirrors, node, values)
	if err != nil {
		return nil, err
	}
	return c.withDefaultDisks(ctx, set, node, slices.DeleteFunc(copies, func(own disks.Copy) bool {
		return own.Attached() || slices.ContainsFunc(values, func(v string) bool { return v[0] == '/' || strings.HasPrefix(v, own.Name()+"=") })
	}))
}

// withDefaultDisks replaces each stable name that a node does not have. The caller still checks that the disk is empty.
func (c *call) withDefaultDisks(ctx context.Context, set files.Set, node string, copies []disks.Copy) (files.Set, error) {
	conf, err := set.DRBD(c.Env(), c.Local)
	if err := cmp.Or(err, c.widenOverwrite(ctx, node)); err != nil {
		return nil, err
	}
	e := set.Edit(c.Env())
	for _, own := range copies {
		name := defaultDisk(conf, own.Resource, own.Volume.Number)
		if name == "" || name == own.Volume.Disk || !strings.HasPrefix(own.Volume.Disk, "/dev/disk/") {
			continue
		}
		present, err := c.On(node).Disk(ctx, own.Volume.Disk)
		other, otherErr := c.On(node).Disk(ctx, name)
		if err := cmp.Or(err, otherErr); err != nil {
			return nil, err
		}
		if present.Size == 0 && other.Size > 0 {
			c.Printf("Note: %s has no %s, so %s is used.", node, own.Volume.Disk, name)
			e.SetDisk(own.Resource, node, own.Volume.Number, cmp.Or(other.Stable, name))
		}
	}
	return e.Done()
}

// renameDisks fits the extracted drbd.conf to the disks of the new servers.
func (r *restoration) renameDisks(ctx context.Context) (err error) {
	if r.progress.Stage >= storage.Copied {
		return nil
	}
	next := r.files
	for _, node := range r.Reached() {
		var copies []disks.Copy
		for _, resource := range r.drbdConf.Resources {
			for _, v := range cmp.Or(storage.HostOf(resource, node), new(drbd.Host)).Volumes {
				copies = append(copies, disks.Copy{Node: node, Resource: resource.Name, Volume: *v})
			}
		}
		if next, err = r.withDefaultDisks(ctx, next, node, copies); err != nil {
			return err
		}
	}
	if maps.Equal(next, r.files) {
		return nil
	}
	for name, text := range next {
		if text != r.files[name] {
			err = cmp.Or(err, r.Here.WritePrivate(ctx, restoreDir+files.Path(r.Dir, name), text))
		}
	}
	return cmp.Or(err, r.readFiles(ctx))
}
