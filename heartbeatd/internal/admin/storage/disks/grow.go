package disks

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/internal/shell"
	"example.org/classicha.git/internal/wording"
)

// resizeScript waits, because the kernel's DRBD answers before the peer has agreed.
const resizeScript = `drbdadm resize "$volume"
for _ in $(seq 60); do [ "$(blockdev --getsize64 "$device")" -lt "$size" ] || exit 0; sleep 0.5; done
echo "$device has not grown. Remove any size option from drbd.conf. If this kernel cannot grow a device that is in use, $offline"
exit 1`

// growMountedScript can be repeated: each tool succeeds if the file system already fills the device.
const growMountedScript = findMount + `[ "$(blockdev --getsize64 "$device")" -ge "$size" ] || { echo "$device cannot grow while it is in use; $offline"; exit 1; }
case $type in
ext[234]) resize2fs "$device" || { echo "The file system cannot grow while it is mounted; $offline"; exit 1; } ;;
xfs) xfs_growfs "$dir" ;;
btrfs) btrfs filesystem resize max "$dir" ;;
*) echo "$device fills the disks, but has no mounted ext4, XFS or Btrfs; grow its contents with their own tools"; exit 1 ;;
esac`

const growUnmountedScript = `case $(blkid -p -o value -s TYPE "$device") in
ext[234]) ;;
*) echo "$device fills the disks, but its contents cannot grow while the group is stopped; start the group and repeat the command"; exit 1 ;;
esac
e2fsck -f -p "$device" || [ $? = 1 ]
resize2fs "$device"`

// whilePrimary promotes the node until the script ends. udev may keep the device open for a moment.
const whilePrimary = `drbdadm primary "$res"
trap 'for _ in 1 2 3 4 5; do ! drbdadm secondary "$res" || break; sleep 1; done' EXIT
`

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
	variables := fmt.Sprintf("size=%d offline=%s\n", size, shell.Quote(fmt.Sprintf("run: hb stop %s; hb disk grow %[1]s; hb start %[1]s", group)))
	resize, grow, caution := resizeScript, growMountedScript, ""
	if stopped && c.MountedOn == "" {
		resize, grow, caution = whilePrimary+resize, whilePrimary+growUnmountedScript, " It is not mounted, so it needs e2fsck if the power fails in this step."
	}
	if size > c.Size {
		steps = append(steps, c.step(variables+resize, "Grow %s from %s to %s.", c.Name(), wording.Size(c.Size), wording.Size(size)))
	}
	return append(steps, c.step(variables+grow, "Let the file system fill %s on %s.%s", c.Volume.DeviceName(), c.Node, caution)), nil
}

// room returns a size that all disks can hold, whichever activity log they have.
func (m Mirror) room() int64 { return min(m[0].capacity(largeRing), m[len(m)-1].capacity(largeRing)) }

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
