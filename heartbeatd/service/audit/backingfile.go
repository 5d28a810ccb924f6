package audit

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unsafe"

	"al.essio.dev/pkg/shellescape"
	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/mounts"
	"example.org/classicha.git/internal/wording"
)

// This file is about a mirror in a file. If a write to it needs space, a full file system detaches the disk, and the disks
// of both nodes fill at the same pace.

// loopUsers are the places from which a loop device is usually attached at boot.
var loopUsers = []string{"/etc/systemd/system/*", "/etc/systemd/system/*.d/*", "/etc/udev/rules.d/*", "/etc/rc.local", "/etc/crontab", "/etc/cron.d/*", "/etc/init.d/*"}

func (a *audit) checkBackingFile(m mirror, disk string) {
	file := a.device(disk)
	if name := path.Base(file); path.Dir(file) == "/dev" && strings.HasPrefix(name, "loop") {
		backing, err := os.ReadFile(filepath.Clean(a.Root + "/sys/block/" + name + "/loop/backing_file"))
		if file = strings.TrimSpace(string(backing)); err != nil || !a.exists(file) {
			return
		}
		if !slices.ContainsFunc(loopUsers, a.namesLosetup) {
			a.add(config.Warn, m.by.Pos, "name the file itself in drbd.conf, which needs no loop device",
				"nothing seems to attach %s on %s at boot, so the DRBD resource %s would have no disk", disk, a.Name, m.Name)
		}
	} else if strings.HasPrefix(file, "/dev/") {
		return
	}
	var st unix.Stat_t
	var fs unix.Statfs_t
	if unix.Stat(a.Root+file, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG || unix.Statfs(a.Root+file, &fs) != nil {
		return
	}
	warn := func(why, remedy string) {
		a.add(config.Warn, m.by.Pos, remedy, "%s on %s %s, so the DRBD resource %s loses its disk when that file system is full", file, a.Name, why, m.Name)
	}
	table, _ := mounts.Read(mounts.Self)
	if on := mounts.Holding(table, a.Root+a.resolve(file).path); on != nil && lacksBarriers(on.VFSOptions) {
		a.add(config.Warn, m.by.Pos, "mount that file system without nobarrier and barrier=0",
			"%s on %s is on a file system without barriers, so a power cut can lose what the DRBD resource %s has acknowledged", file, a.Name, m.Name)
	}
	const zfs = 0x2fc12fc1
	switch holes := st.Size - st.Blocks*512; {
	case slices.Contains([]uint32{unix.BTRFS_SUPER_MAGIC, unix.BCACHEFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, zfs}, uint32(fs.Type)): //nolint:gosec // The magic numbers have 32 bits.
		warn("is on a file system that needs space to overwrite it", `move the mirror to ext4 or XFS with "hb disk replace"`)
	case holes > 0:
		warn("is sparse and lacks "+wording.Size(holes), fmt.Sprintf("run there: fallocate -l %d %s; systemctl restart drbdd", st.Size, shellescape.Quote(file)))
	case sharesBlocks(a.Root + file):
		warn("shares blocks with a copy", "delete that copy; cp makes such a reflink by default")
	}
}

// lacksBarriers reports whether mount options keep fsync from flushing the disk's cache.
func lacksBarriers(options string) bool {
	return slices.ContainsFunc(strings.Split(options, ","), func(option string) bool { return option == "nobarrier" || option == "barrier=0" })
}

func (a *audit) namesLosetup(pattern string) bool {
	files, _ := filepath.Glob(a.Root + pattern)
	return slices.ContainsFunc(files, func(file string) bool {
		text, _ := a.read(strings.TrimPrefix(file, a.Root))
		return strings.Contains(text, "losetup")
	})
}

// sharesBlocks looks at the first extents of a file with FS_IOC_FIEMAP. A reflink of the whole file shares those too, unless
// they have been overwritten since.
func sharesBlocks(file string) bool {
	const fiemap, shared, extents = 0xc020660b, 0x2000, 1024
	type extent struct {
		_     [5]uint64
		flags uint32
		_     [3]uint32
	}
	request := struct {
		start, length           uint64
		flags, mapped, count, _ uint32
		extents                 [extents]extent
	}{length: ^uint64(0), count: extents}
	f, err := os.Open(filepath.Clean(file))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	_, _, _ = unix.Syscall(unix.SYS_IOCTL, f.Fd(), fiemap, uintptr(unsafe.Pointer(&request))) //nolint:gosec // The kernel fills in the structure, or leaves it empty.
	return slices.ContainsFunc(request.extents[:], func(e extent) bool { return e.flags&shared != 0 })
}
