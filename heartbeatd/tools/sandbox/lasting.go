package sandbox

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/mounts"
)

// An overlay holds its lower file system. If the operator unmounts that meanwhile, umount succeeds, but the disk is
// neither flushed nor released. So a disk that is mounted only for a while, as for a backup, gets no overlay.

// systemDirs are never mounted for a while. A container, or a host that boots from the network, has them in no fstab.
var systemDirs = []string{"/", "/home", "/opt", "/root", "/srv", "/tmp", "/var", "/var/cache", "/var/lib", "/var/log", "/var/opt", "/var/spool", "/var/tmp"}

// lasting tells the mounts that a service may need from those that come and go.
type lasting struct {
	atBoot []string // These mount points are in fstab or have an enabled unit.
	named  []string // The group names these paths.
}

var (
	unitWhere = regexp.MustCompile(`(?m)^\s*Where\s*=\s*(.*\S)`)
)

func mountedAtBoot(etc string) (dirs []string) {
	fstab, _ := infile.ReadRegular(etc+"/fstab", infile.Config)
	dirs = parseFstab(string(fstab))
	units, _ := filepath.Glob(etc + "/systemd/system/*.*/*.mount")
	for _, unit := range units {
		text, _ := infile.ReadRegular(unit, infile.Config)
		if m := unitWhere.FindSubmatch(text); m != nil {
			dirs = append(dirs, path.Clean(string(m[1])))
		}
	}
	for i, dir := range dirs { // mount follows a symbolic link, and the kernel lists its target.
		if target, err := os.Readlink(dir); err == nil && path.IsAbs(target) {
			dirs[i] = path.Clean(target)
		} else if err == nil {
			dirs[i] = path.Join(path.Dir(dir), target)
		}
	}
	return dirs
}

func parseFstab(text string) (dirs []string) {
	for _, e := range catalog.Fstab(text) {
		if !e.Has("noauto", "user", "users", "x-systemd.automount") {
			dirs = append(dirs, e.Dir)
		}
	}
	return dirs
}

// includes reports whether m gets an overlay. A further mount of a disk that is needed anyway does too.
func (l lasting) includes(m *mounts.Mount, table []*mounts.Mount) bool {
	return slices.ContainsFunc(table, func(o *mounts.Mount) bool { return o.Major == m.Major && o.Minor == m.Minor && l.isNeeded(o) })
}

func (l lasting) isNeeded(m *mounts.Mount) bool {
	switch dir := m.Mountpoint; {
	case m.FSType == "tmpfs", m.FSType == "ramfs": // They have no disk.
	case slices.Contains(systemDirs, dir), below(dir, []string{"/etc", "/usr"}), slices.Contains(l.atBoot, dir):
	case m.FSType == "zfs" && !below(dir, []string{"/media", "/mnt"}): // ZFS mounts its datasets without fstab.
	default:
		return slices.ContainsFunc(l.named, func(name string) bool { return below(name, []string{dir}) })
	}
	return true
}
