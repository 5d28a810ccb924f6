package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/mounts"
)

// The new root is assembled in a tmpfs that covers /sys, which exists on every host and is not needed meanwhile. So not
// even a mount point is left on the host.
const (
	staging = "/sys"
	newRoot = staging + "/root"
)

// localTypes are the file systems that get an overlay. Reading the others could hang, or would reach another host.
var localTypes = []string{"bcachefs", "btrfs", "erofs", "ext2", "ext3", "ext4", "f2fs", "jfs", "overlay", "ramfs", "reiserfs", "squashfs", "tmpfs", "xfs", "zfs"}

func isLocal(m *mounts.Mount) bool {
	return slices.Contains(localTypes, m.FSType) && !strings.HasPrefix(m.Source, "/dev/drbd")
}

// ownTrees are not taken from the host: the sandbox has its own, or they belong to the boot loader or to containers.
var ownTrees = []string{"/proc", "/sys", "/dev", "/run", "/boot", "/efi", "/var/lib/docker", "/var/lib/containers", "/var/lib/nfs/rpc_pipefs"}

func below(path string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(path+"/", dir+"/") })
}

var errTemporary = errors.New("it is not mounted at boot; if the service needs it, add it to /etc/fstab")

// enterRoot replaces the root directory, and detaches all mounts of the host.
func enterRoot(s Spec, absent func(mountPoint, why string)) error {
	table, err := mounts.Read(mounts.Self)
	if err != nil {
		return err
	}
	visible := map[string]*mounts.Mount{}
	for _, m := range table {
		visible[m.Mountpoint] = m
	}
	if err := overlay("/", 0, restrictions(visible["/"])); err != nil {
		return err
	}
	left, needed := slices.Concat(ownTrees, s.Hidden), lasting{mountedAtBoot("/etc"), s.Named}
	for i, dir := range slices.Sorted(maps.Keys(visible)) {
		if dir == "/" || below(dir, left) {
			continue
		}
		err := errTemporary
		if m := visible[dir]; !isLocal(m) || needed.includes(m, table) {
			err = provide(m, i+1)
		}
		if err != nil {
			absent(dir, err.Error())
			left = append(left, dir)
		}
	}
	if err := mountKernel(s); err != nil {
		return err
	}
	if err := copyRuntimeDirs(visible, s.Cgroup != ""); err != nil {
		return err
	}
	if err := s.Images.provide(); err != nil {
		return err
	}
	if err := os.Chdir(newRoot); err != nil {
		return err
	}
	if err := unix.PivotRoot(".", "."); err != nil {
		return fmt.Errorf("pivot_root: %w", err)
	}
	if err := unix.Unmount(".", unix.MNT_DETACH); err != nil {
		return fmt.Errorf("detach the host's mounts: %w", err)
	}
	// As on a host, a service with a mount namespace of its own sees later mounts.
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SHARED, ""); err != nil {
		return fmt.Errorf("share the sandbox's mounts: %w", err)
	}
	return os.Chdir("/")
}

// provide makes one mount of the host visible, with the restrictions that could keep a service from starting.
func provide(m *mounts.Mount, number int) error {
	if !isLocal(m) {
		return fmt.Errorf("%s (%s) is not a local file system", m.Source, m.FSType)
	}
	info, err := os.Stat(m.Mountpoint)
	if err != nil {
		return err
	}
	if info.Mode().IsRegular() && info.Size() > infile.Config {
		return bindReadOnly(m.Mountpoint)
	}
	if !info.IsDir() {
		return copyEntry(m.Mountpoint, newRoot+m.Mountpoint, info)
	}
	return overlay(m.Mountpoint, number, restrictions(m))
}

// restrictions includes the state of a file system that has become read-only after an error. m may be nil.
func restrictions(m *mounts.Mount) (flags uintptr) {
	if m == nil {
		return 0
	}
	for option := range strings.SplitSeq(m.Options+","+m.VFSOptions, ",") {
		flags |= map[string]uintptr{"ro": unix.MS_RDONLY, "emergency_ro": unix.MS_RDONLY, "noexec": unix.MS_NOEXEC, "nosuid": unix.MS_NOSUID}[option]
	}
	return flags
}

// bindReadOnly is for a mounted file that is too large to copy.
func bindReadOnly(file string) error {
	if err := unix.Mount(file, newRoot+file, "", unix.MS_BIND, ""); err != nil {
		return err
	}
	if err := unix.Mount("", newRoot+file, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, ""); err != nil {
		return errors.Join(err, unix.Unmount(newRoot+file, unix.MNT_DETACH))
	}
	return nil
}

// overlay mounts a copy-on-write copy of dir. Its sockets and FIFOs are not connected to those of the host.
func overlay(dir string, number int, flags uintptr) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	upper, work := staging+"/upper"+strconv.Itoa(number), staging+"/work"+strconv.Itoa(number)
	for _, made := range []string{upper, work} {
		if err := copyEntry(dir, made, info); err != nil {
			return err
		}
	}
	if err := os.Symlink(dir, upper+originSuffix); err != nil {
		return err
	}
	lower := strings.NewReplacer(`\`, `\\`, ",", `\,`, ":", `\:`).Replace(dir)
	return mount("overlay", newRoot+dir, flags|unix.MS_NODEV, "lowerdir="+lower+",upperdir="+upper+",workdir="+work)
}

func mount(fsType, dir string, flags uintptr, options string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := unix.Mount(fsType, dir, fsType, flags, options); err != nil {
		return fmt.Errorf("mount %s on %s: %w", fsType, strings.TrimPrefix(dir, newRoot), err)
	}
	return nil
}

// copyEntry copies a small file, a symbolic link, or a directory without its contents. A socket becomes one
// that has no listener, and other special files are ignored.
func copyEntry(from, to string, info fs.FileInfo) (err error) {
	switch info.Mode().Type() {
	case fs.ModeSymlink:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case fs.ModeDir:
		err = os.MkdirAll(to, 0o700)
	case fs.ModeSocket:
		err = unix.Mknod(to, unix.S_IFSOCK, 0)
	case 0:
		var data []byte
		if data, err = infile.Read(from, infile.Config); err == nil {
			err = os.WriteFile(to, data, 0o600)
		}
	default:
		return nil
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && err == nil {
		err = os.Chown(to, int(stat.Uid), int(stat.Gid))
	}
	if err != nil {
		return err
	}
	return os.Chmod(to, info.Mode())
}
