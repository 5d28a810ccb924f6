package verbs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/wording"
)

var diskGrowVerb = verb{
	Name: "disk grow", Operands: "GROUP", Summary: "grow a mirror after its disks were enlarged",
	Details: `First enlarge the backing disk on each node, for example with lvextend, or give --size for a mirror in a file. This verb then grows the group's mirrors and their
file systems (ext4, XFS or Btrfs) while the group runs. The standby cannot take over until the added space is synchronized.

If the kernel cannot grow the device or the file system while it is in use, run "hb stop GROUP" before and "hb start GROUP" afterwards.
The verb fails if only one node has a larger disk.`,
	Options: getopt.Table{{Name: "size", Value: "SIZE", Help: "first enlarge the mirror's file on each node to SIZE"}},
	Run:     func(ctx context.Context, c *call) error { return c.conclude(ctx, c.growDisks(ctx)) },
}

var newDiskOptions = getopt.Table{
	{Name: "disk", Value: "[MIRROR=]DISK", Help: "the new disk, if it has another name"},
	{Name: "overwrite", Value: "DISK", Help: "erase DISK although it is not empty"},
}

var diskReplaceVerb = verb{
	Name: "disk replace", Operands: "GROUP [NODE]", Summary: "synchronize a new disk after a disk failure",
	Details: `First exchange the failed disk of NODE for one that is at least as large. This verb then creates the DRBD metadata on it, attaches it,
and waits until it has all data. The group keeps running. NODE defaults to the node whose disk is not UpToDate.
A disk that holds an older copy of the mirror only gets the changes. A file that is missing is created with the size of the peer's.

The peer's disk must be UpToDate. The verb never erases a disk that is attached or that has newer data than the peer.
To replace a disk that still works, first run "drbdadm detach MIRROR" on its node.`,
	Options: newDiskOptions,
	Run:     func(ctx context.Context, c *call) error { return c.conclude(ctx, c.replaceDisks(ctx)) },
}

const discardedDir = "/var/lib/drbd"

var diskDiscardVerb = verb{
	Name: "disk discard", Operands: "GROUP [NODE]", Summary: "resolve a split brain",
	Details: `In a split brain, each node has changes that its peer lacks. This verb saves the changes of NODE to a file on that node, and then
overwrites them with the peer's data. SAVED CHANGES in drbdadm(8) explains how to read the file.
The service loses these writes although they were acknowledged, so the verb needs --force unless NODE has changed nothing.

NODE defaults to the node that does not run the group, and the group then keeps running.
To discard the changes of the active node, run "hb stop GROUP" before and "hb start GROUP" afterwards.`,
	Options: getopt.Table{
		{Name: "save", Value: "DIR", Help: "save the changes in DIR instead of " + discardedDir},
		{Name: "force", Help: "give up writes that NODE has acknowledged"},
	},
	Run: func(ctx context.Context, c *call) error { return c.conclude(ctx, c.discardChanges(ctx)) },
}

// mirroredGroup is the group that a disk verb was called for.
type mirroredGroup struct {
	config.Group
	files   files.Set
	view    cluster.GroupView // This is empty if heartbeat is not running.
	mirrors []disks.Mirror
}

func (c *call) mirroredGroup(ctx context.Context) (*mirroredGroup, error) {
	for _, node := range c.Nodes {
		if err := c.Unreachable(node); err != nil && !slices.Contains(c.Without, node) {
			return nil, fmt.Errorf("%w\nThis command needs both nodes of the mirror. The runbook has the steps that work without ssh", err)
		}
	}
	files, conf, err := c.configuration(ctx)
	if err != nil {
		return nil, err
	}
	i, err := findConfiguredGroup(conf, c.Args[0])
	if err != nil {
		return nil, err
	}
	g := &mirroredGroup{Group: conf.Resources.Groups[i], files: files}
	_, g.view, _ = c.group(ctx)
	if g.mirrors, err = c.observeMirrors(ctx, files, g.promotes); err == nil && len(g.mirrors) == 0 {
		err = fmt.Errorf("group %s has no mirror", g.Label())
	}
	return g, err
}

func (g *mirroredGroup) promotes(r *drbd.Resource) bool {
	return slices.ContainsFunc(g.Resources, func(word config.Resource) bool { return word.Spec().Promotes(r.Name) })
}

// diskNode returns the operand NODE, or else the only candidate.
func (c *call) diskNode(g *mirroredGroup, candidates []string) (string, error) {
	switch {
	case len(c.Args) > 1 && slices.Contains(c.Nodes, strings.ToLower(c.Args[1])):
		return strings.ToLower(c.Args[1]), nil
	case len(c.Args) > 1:
		return "", usageError("unknown node %q; the nodes are %s", c.Args[1], change.List(c.Nodes))
	case len(candidates) == 1:
		return candidates[0], nil
	case allSynced(g.mirrors):
		return g.mirrors[0][0].Node, nil // There is nothing to do on any node.
	}
	return "", usageError("%v; name the node, as in \"%s NODE\"", g.mirrors[0], c.Title)
}

func (c *call) growDisks(ctx context.Context) error {
	g, err := c.mirroredGroup(ctx)
	if err != nil {
		return err
	}
	steps, err := c.enlargeFiles(ctx, g)
	if err != nil {
		return err
	}
	var limit error
	for _, m := range g.mirrors {
		more, err := disks.Grow(m, g.Label(), g.view.Disabled && g.view.State == "stopped")
		if err != nil {
			return err
		}
		if steps, limit = append(steps, c.diskSteps(more...)...), cmp.Or(limit, m.Limit()); !m.CanGrow() {
			c.Printf("%s already fills its disk with %s. For more space, first enlarge the disk on each node.", m[0].Name(), wording.Size(m[0].Size))
		}
	}
	if slices.ContainsFunc(g.mirrors, disks.Mirror.CanGrow) || !allSynced(g.mirrors) {
		limit = nil
	}
	return cmp.Or(c.Do(ctx, append(steps, c.syncStep(g.mirrors))), limit)
}

// enlargeFiles returns the steps for --size.
func (c *call) enlargeFiles(ctx context.Context, g *mirroredGroup) ([]run.Step, error) {
	size, err := c.size()
	if err != nil || size == 0 {
		return nil, err
	} else if len(g.mirrors) > 1 {
		return nil, usageError("group %s has several mirrors; enlarge their files with fallocate -l on each node, and omit --size", g.Label())
	}
	var found []storage.Disk
	for _, own := range g.mirrors[0] {
		disk, err := c.On(own.Node).Disk(ctx, own.Volume.Disk)
		if err != nil {
			return nil, err
		}
		found = append(found, disk)
	}
	steps, err := disks.Enlarge(g.mirrors[0], found, size)
	return c.diskSteps(steps...), err
}

// size returns the value of --size, or 0.
func (c *call) size() (int64, error) {
	if !c.has("size") {
		return 0, nil
	}
	size, err := storage.ParseSize(c.value("size"))
	if err != nil {
		return 0, usageError("--size: %v", err)
	}
	return size, nil
}

func (c *call) replaceDisks(ctx context.Context) error {
	if c.has("disk") && len(c.Args) < 2 {
		return usageError("with --disk, name the node too, as in \"%s NODE\"", c.Title)
	}
	g, err := c.mirroredGroup(ctx)
	if err != nil {
		return err
	}
	node, err := c.diskNode(g, disks.Degraded(g.mirrors))
	if err != nil {
		return err
	}
	next, err := c.withChosenDisks(ctx, g.files, g.mirrors, node)
	if err != nil {
		return err
	}
	var steps []run.Step
	if !maps.Equal(g.files, next) {
		if g.mirrors, err = c.observeMirrors(ctx, next, g.promotes); err != nil {
			return err
		}
		steps = append(steps, run.Step{Text: "Apply the new files.", Run: func(ctx context.Context) error {
			return change.Apply(ctx, c.Session, next, change.Options{NoAdjust: true, Inverse: `go back with "hb disk replace --disk"`})
		}})
	} else if allSynced(g.mirrors) {
		c.Printf("All disks of group %s are UpToDate. To replace one that works, see \"hb help disk replace\".", g.Label())
		return nil
	}
	attach, connect, err := c.rebuildSteps(ctx, g.mirrors, node)
	if err != nil {
		return err
	}
	change.Show(c.Session, g.files, next)
	return c.Do(ctx, append(slices.Concat(steps, attach, connect), c.syncStep(g.mirrors)))
}

func (c *call) discardChanges(ctx context.Context) error {
	dir := cmp.Or(c.value("save"), discardedDir)
	if !path.IsAbs(dir) {
		return usageError("--save needs the absolute path of a directory")
	}
	g, err := c.mirroredGroup(ctx)
	if err != nil {
		return err
	}
	var owners, standbys []string
	if g.view.State != "stopped" && g.view.State != "failed" {
		owners = append(g.view.AlsoOn, g.view.Owner)
	}
	for _, own := range g.mirrors[0] {
		if !slices.Contains(owners, own.Node) {
			standbys = append(standbys, own.Node)
		}
	}
	for _, m := range g.mirrors {
		if m.Diverged() {
			c.Printf("%s has a split brain: %s has changed %s, and %s has changed %s.", m[0].Name(), m[0].Node, wording.Size(m[0].OutOfSync), m[1].Node, wording.Size(m[1].OutOfSync))
		}
	}
	node, err := c.diskNode(g, standbys)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(g.mirrors, disks.Mirror.Diverged) {
		if c.Printf("No split brain was found in group %s.", g.Label()); allSynced(g.mirrors) {
			return nil
		}
	}
	steps, err := disks.Discard(g.mirrors, node, dir, g.Label(), owners)
	if err != nil {
		return err
	}
	if err := c.acceptLoss(g.mirrors, node); err != nil {
		return err
	}
	return c.Do(ctx, append(c.diskSteps(steps...), c.syncStep(g.mirrors)))
}

// acceptLoss names what the discarding of a node's changes loses, and refuses a certain loss without --force.
func (c *call) acceptLoss(mirrors []disks.Mirror, node string) error {
	switch risk, why := disks.Loss(mirrors, node); {
	case risk == arbiter.NoLoss:
	case risk == arbiter.UnknownLoss:
		c.Printf("Warning: %s, so acknowledged writes since the split may be lost.", why)
	case c.has("force"):
		c.Printf("Warning: %s. The service loses these acknowledged writes, and only the saved file keeps them.", why)
	case c.Preview:
		c.Printf("This plan needs --force: %s, and the service would lose these acknowledged writes.", why)
	default:
		return fmt.Errorf("nothing was changed: %s, and the service would lose these acknowledged writes; "+
			`compare the copies with "drbdadm split-brain" on both nodes, and add --force to give up those of %s`, why, node)
	}
	return nil
}
