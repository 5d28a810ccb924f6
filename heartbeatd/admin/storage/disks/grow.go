package disks

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/internal/wording"
)

// Growth says how a volume is to grow.
type Growth struct {
	Size    int64  // The device must reach this many bytes.
	Offline bool   // The volume is not mounted, and the node is Primary only during the step.
	Advice  string // This says what to do if the volume cannot grow while it is in use.
}

// Grow returns the steps that make a mirror and its file system fill the smaller disk. stopped says that the group is
// kept stopped, so that no other node will be promoted.
func Grow(m Mirror, group string, stopped bool) (steps []Step, err error) {
	size := m.room()
	if _, syncing := m.Syncing(); !m.Synced() && (!syncing || size > m[0].Size) {
		return nil, fmt.Errorf("%v; a mirror can grow only while all its disks are UpToDate and connected (see hb status)", m)
	}
	i := slices.IndexFunc(m, Copy.primary)
	if i < 0 && stopped {
		i = slices.IndexFunc(m, Copy.upToDate)
	}
	if i < 0 {
		return nil, fmt.Errorf("no node is Primary for %s; wait until %s runs, or keep it stopped with: hb stop %[2]s", m[0].Name(), group)
	}
	c := m[i]
	growth := Growth{Size: size, Offline: stopped && c.MountedOn == "", Advice: fmt.Sprintf("run: hb stop %s; hb disk grow %[1]s; hb start %[1]s", group)}
	caution := ""
	if growth.Offline {
		caution = " It is not mounted, so it needs e2fsck if the power fails in this step."
	}
	if size > c.Size {
		steps = append(steps, c.step(Resize, "Grow %s from %s to %s.", c.Name(), wording.Size(c.Size), wording.Size(size)))
	}
	steps = append(steps, c.step(GrowFileSystem, "Let the file system fill %s on %s.%s", c.Volume.DeviceName(), c.Node, caution))
	for i := range steps {
		steps[i].Growth = growth
	}
	return steps, nil
}

// Enlarge returns the steps that give the files of a mirror that size, and changes m as if they had been carried out.
// found describes the disk of each copy.
func Enlarge(m Mirror, found []storage.Disk, size int64) (steps []Step, _ error) {
	for i, c := range m {
		switch problem, remedy := found[i].File.Unfit(c.Volume.Disk, size); {
		case found[i].File == nil && c.DiskSize < size:
			return nil, fmt.Errorf("%s on %s is not a file; enlarge that disk yourself, and repeat the command", c.Volume.Disk, c.Node)
		case found[i].File == nil:
		case c.DiskSize > size:
			return nil, fmt.Errorf("%s on %s already has %s, and a mirror cannot shrink", c.Volume.Disk, c.Node, wording.Size(c.DiskSize))
		case problem != "":
			return nil, fmt.Errorf("%s: %s; %s", c.Node, problem, remedy)
		case c.DiskSize < size:
			steps, m[i].DiskSize = append(steps, c.allocate(size)), size
		}
	}
	return steps, nil
}

// room returns a size that all disks can hold, whichever activity log they have.
func (m Mirror) room() int64 {
	return min(m[0].capacity(storage.LargeRing), m[len(m)-1].capacity(storage.LargeRing))
}

// CanGrow reports whether all disks have unused space.
func (m Mirror) CanGrow() bool { return m.room() > m[0].Size }

// Limit returns an error that names the smaller disk, if the disks differ by more than 1%.
func (m Mirror) Limit() error {
	small, large := m[0], m[len(m)-1]
	if small.DiskSize > large.DiskSize {
		small, large = large, small
	}
	if small.DiskSize >= large.DiskSize/100*99 {
		return nil
	}
	return fmt.Errorf("%s cannot grow further, because %s on %s has only %s (%s has %s); enlarge that disk too",
		small.Name(), small.Volume.Disk, small.Node, wording.Size(small.DiskSize), large.Node, wording.Size(large.DiskSize))
}
