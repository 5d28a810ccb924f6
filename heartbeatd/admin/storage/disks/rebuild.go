package disks

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/internal/wording"
)

// Rebuild returns the steps after which the target's disk can be attached and synchronized from the source. disk
// describes that disk unless it is attached. overwrite lists the disks that the operator allows to be erased.
func Rebuild(target, source Copy, disk storage.Disk, overwrite []string) ([]Step, error) {
	path, lineage := target.Volume.Disk, target.lineage(source)
	where := path + " on " + target.Node
	if disk.File != nil && !disk.File.Exists {
		source.DiskSize = source.fileSize()
		disk, target.DiskSize, target.ReadError = disk.Planned(source.DiskSize), source.DiskSize, ""
	}
	problem, remedy := disk.File.Unfit(path, disk.Size)
	switch {
	case !source.upToDate():
		return nil, fmt.Errorf("%v, so %s may have the last good copy and is left alone; see hb status", source, target.Node)
	case target.Attached() && target.Connected():
		return nil, nil
	case lineage == newer:
		return nil, fmt.Errorf("%s has newer data than %s, and is left alone; see drbdadm split-brain %s", where, source.Node, target.Name())
	case target.Attached() && lineage == diverged:
		return nil, fmt.Errorf("%s has a split brain; resolve it with hb disk discard", target.Name())
	case target.Attached() && lineage == unrelated:
		return nil, errUnrelated(target, source)
	case target.Attached():
		return nil, nil
	case problem != "":
		return nil, fmt.Errorf("%s: %s; %s", target.Node, problem, remedy)
	case disk.Size == 0:
		return nil, fmt.Errorf("%s is not a block device; attach the disk, or give its name with --disk (see lsblk)", where)
	case target.ReadError != "":
		return nil, fmt.Errorf("%s cannot be read (%s); exchange the disk first, or name another one with --disk", where, target.ReadError)
	case len(disk.Users) > 0:
		return nil, fmt.Errorf("%s is in use: %s; release it, or choose another disk with --disk", where, strings.Join(disk.Users, ", "))
	case target.capacity(metadata.DefaultRing) < source.Size:
		return nil, fmt.Errorf("%s (%s) is too small for %s; it needs room for %d bytes and the metadata", where, wording.Size(disk.Size), target.Name(), source.Size)
	case !target.internal() && lineage != fresh: // The old metadata would call the blank disk current.
		return nil, fmt.Errorf("%s has external metadata, which hb does not overwrite; run drbdadm create-md %[1]s on %s, and repeat the command", target.Name(), target.Node)
	}
	state := storage.State{Job: &storage.Job{Disk: path, Nodes: []storage.Node{{Name: target.Node}}}, Facts: []storage.Facts{{Disk: disk}}}
	contents, loss := state.DiskContents(0), ""
	switch {
	case contents == "":
	case slices.Contains(overwrite, path):
		loss = " DATA LOSS: " + contents + "."
	case lineage == contained, lineage == fresh && slices.Equal(disk.Signatures, []string{"drbd"}):
		return nil, nil
	case lineage == diverged:
		return nil, fmt.Errorf("%s has changes to %s that %s lacks; to erase them, add --overwrite=%s", where, target.Name(), source.Node, path)
	default:
		return nil, fmt.Errorf("%s; to erase it, add --overwrite=%s", contents, path)
	}
	if !target.internal() {
		return nil, nil
	}
	erase := target.step(Erase, "Create the DRBD metadata of %s on %s of %s.%s", target.Name(), path, target.Node, loss)
	if target.capacity(storage.LargeRing) >= source.Size { // Otherwise the source has the small log, and no larger one fits.
		erase.LogSize = source.DiskSize
	}
	if disk.File != nil {
		return []Step{target.allocate(disk.Size), erase}, nil
	}
	return []Step{erase}, nil
}

// fileSize returns the size of the copy's file. If the path no longer names that file, the mirror's size implies it.
func (c Copy) fileSize() int64 {
	const mib = 1 << 20
	if c.capacity(metadata.DefaultRing) >= c.Size {
		return c.DiskSize
	}
	ring := metadata.DefaultRing
	if storage.MetadataOptions(c.Size) != nil {
		ring = storage.LargeRing
	}
	c.DiskSize = c.Size / mib * mib
	for c.capacity(ring) < c.Size && c.DiskSize < 2*c.Size {
		c.DiskSize += mib
	}
	return c.DiskSize
}

func (c Copy) allocate(size int64) Step {
	step := c.step(Allocate, "Allocate %s for %s on %s.", wording.Size(size), c.Volume.Disk, c.Node)
	step.FileSize = size
	return step
}

func errUnrelated(target, source Copy) error {
	return fmt.Errorf("the copies of %s on %s and %s have no recent data in common, so their differences cannot be saved; "+
		"to give up the copy on %[2]s, run drbdadm detach %[1]s there, and then hb disk replace with --overwrite=%[4]s", target.Name(), target.Node, source.Node, target.Volume.Disk)
}

// Attach returns the step that brings up the resource of a copy. All its volumes must have their metadata.
func Attach(c Copy) Step {
	return c.step(Adjust, "Attach and connect %s on %s.", c.Resource, c.Node)
}

// Reconnect returns the step that makes a node accept its peer again.
func Reconnect(c Copy) Step {
	return c.step(Connect, "Let %s on %s accept the connection.", c.Resource, c.Node)
}

// Degraded returns the nodes that lack an UpToDate copy of one of the mirrors.
func Degraded(mirrors []Mirror) (nodes []string) {
	for _, c := range slices.Concat(mirrors...) {
		if !c.upToDate() && !slices.Contains(nodes, c.Node) {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}
