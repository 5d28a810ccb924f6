// Package devnode is the place of a device below /dev: the node that applications open, what stands there
// while the device is not served, and who uses the device.
package devnode

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// reservedMajor is the number of a node that nobody can open (ENXIO): the kernel gives drivers of block
// devices no number above 511, and no module is called by this one. Its other half is DRBD's.
const reservedMajor = 1147

// Reserve puts a node in the place of a device that is not served now. It is a block device, as scripts
// want it, and cannot be opened. Without it a copy to the device would succeed, into a plain file that
// nobody finds again. What is there already and is no block device is moved aside, and told to log.
func Reserve(node string, log func(format string, args ...any)) error {
	if err := MoveAside(node, log); err != nil {
		return err
	}
	return replace(node, unix.Mkdev(reservedMajor, 0), "/dev/loop0")
}

// Unreserve removes the node of Reserve, and its links.
func Unreserve(node string) {
	if Is(node, unix.Mkdev(reservedMajor, 0)) {
		_ = SetLinks(node, nil, nil)
		_ = os.Remove(node)
	}
}

// MoveAside renames what is in the place of a node and is none: a file that somebody copied there, a link,
// a directory that a container's mount made. It may be all there is of somebody's data, so it is never deleted.
func MoveAside(path string, log func(format string, args ...any)) error {
	st, err := os.Lstat(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if st.Mode()&(os.ModeDevice|os.ModeCharDevice) == os.ModeDevice {
		return nil
	}
	for i := 1; i < 1000; i++ {
		to := fmt.Sprintf("%s.aside%d", path, i)
		err = unix.Renameat2(unix.AT_FDCWD, path, unix.AT_FDCWD, to, unix.RENAME_NOREPLACE)
		switch {
		case errors.Is(err, unix.EEXIST):
			continue
		case errors.Is(err, unix.ENOENT): // it went by itself
			return nil
		case errors.Is(err, unix.EBUSY):
			return fmt.Errorf("cannot create the device node %s because something is mounted on that path; run umount %s", path, path)
		case err != nil:
			return fmt.Errorf("cannot create the device node %s: the path is taken by %s, which cannot be renamed: %w", path, kindOf(st), err)
		}
		log("%s was %s, not a block device, and has been renamed to %s. Check whether you need it, then remove it", path, kindOf(st), to)
		return nil
	}
	return fmt.Errorf("cannot create the device node %s: the path is taken by %s, and all 999 .aside names for it are in use; remove those files", path, kindOf(st))
}

func kindOf(st os.FileInfo) string {
	switch st.Mode().Type() {
	case 0:
		return fmt.Sprintf("a file of %d bytes", st.Size())
	case os.ModeDir:
		return "a directory"
	case os.ModeSymlink:
		return "a symbolic link"
	case os.ModeDevice | os.ModeCharDevice:
		return "a character device"
	}
	return "a pipe or socket"
}

// Make makes the node of a device that is served, by its number, with the owner and mode of a disk: root:disk 0660.
// On a host without that group it takes the group of kernels, the node that the kernel made for the device.
func Make(path string, dev uint64, kernels string, log func(format string, args ...any)) error {
	if err := MoveAside(path, log); err != nil {
		return err
	}
	return replace(path, dev, kernels)
}

// replace makes a node or changes the number of one, so that there always is one. The node like only
// matters where there is no group "disk".
func replace(path string, dev uint64, like string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	const mode = 0o660
	tmp := filepath.Join(filepath.Dir(path), fmt.Sprintf(".%s.%d", filepath.Base(path), os.Getpid()))
	os.Remove(tmp)
	if err := unix.Mknod(tmp, unix.S_IFBLK|mode, int(dev)); err != nil {
		return fmt.Errorf("make %s: %w", path, err)
	}
	err := os.Chmod(tmp, mode) // mknod obeys the umask
	if err == nil {
		err = os.Chown(tmp, 0, diskGroup(like))
	}
	if err == nil {
		err = os.Rename(tmp, path)
	}
	if err != nil {
		os.Remove(tmp)
	}
	return err
}

// diskGroup returns the group that udev gives to disks. The kernel's node is only a fallback: it belongs to root
// until udev has handled the new device.
func diskGroup(fallback string) int {
	if group, err := user.LookupGroup("disk"); err == nil {
		if gid, err := strconv.Atoi(group.Gid); err == nil {
			return gid
		}
	}
	var st unix.Stat_t
	if unix.Stat(fallback, &st) == nil {
		return int(st.Gid)
	}
	return 0
}

// Leave ends what the node of a device says: whoever opens it finds no device. A node that is not that
// device's any more is left alone.
func Leave(path string, dev uint64) {
	if Is(path, dev) && replace(path, unix.Mkdev(reservedMajor, 0), path) != nil {
		_ = os.Remove(path)
	}
}

// Is tells whether a node stands there that has this number.
func Is(path string, dev uint64) bool {
	var st unix.Stat_t
	return unix.Lstat(path, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFBLK && st.Rdev == dev
}
