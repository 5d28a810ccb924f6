package samefiles

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/mounts"
)

// This file finds the file systems that move between the nodes. Their files exist on one node at a time, so they cannot be
// compared. An open file on one of them would also make its unmount fail during a switchover.

// Mounts are the mount points that a scan must not enter.
type Mounts []string

// Contain reports whether a path without symbolic links is a mount point or lies below one.
func (m Mounts) Contain(name string) bool {
	return slices.ContainsFunc(m, func(dir string) bool { return Below(name, dir) })
}

// Below reports whether name is dir or lies below it.
func Below(name, dir string) bool {
	return name == dir || strings.HasPrefix(name, strings.TrimSuffix(dir, "/")+"/")
}

// DRBDMounts returns the mount points of DRBD devices. table is the text of /proc/self/mountinfo, and devices has the
// MAJOR:MINOR of each /dev/drbd*.
func DRBDMounts(table string, devices []string) (list Mounts) {
	for _, m := range mounts.Parse(table) {
		if m.Mountpoint != "/" && (strings.HasPrefix(m.Source, "/dev/drbd") || slices.Contains(devices, fmt.Sprintf("%d:%d", m.Major, m.Minor))) {
			list = append(list, m.Mountpoint)
		}
	}
	return list
}

// resolver follows symbolic links without touching the file systems in avoid.
type resolver struct {
	avoid   Mounts
	mounted map[string]bool // A mount point is not a link, so it needs no system call that could hang.
}

func newResolver(spec Spec) *resolver {
	table, _ := os.ReadFile("/proc/self/mountinfo")
	var devices []string
	names, _ := filepath.Glob("/dev/drbd[0-9]*")
	for _, name := range names {
		var st unix.Stat_t
		if unix.Stat(name, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFBLK {
			devices = append(devices, fmt.Sprintf("%d:%d", unix.Major(st.Rdev), unix.Minor(st.Rdev)))
		}
	}
	r := &resolver{avoid: DRBDMounts(string(table), devices), mounted: map[string]bool{}}
	for _, m := range mounts.Parse(string(table)) {
		r.mounted[m.Mountpoint] = true
	}
	for _, resource := range spec.Resources {
		if dir := path.Join("/", resource.MountPoint); len(dir) > 1 {
			r.avoid = append(r.avoid, dir, r.resolve(dir))
		}
	}
	return r
}

// maxLinks is the kernel's limit of symbolic links in one path.
const maxLinks = 40

// resolve returns name without symbolic links. It stops following them where the path enters a file system to avoid.
func (r *resolver) resolve(name string) string {
	done, rest := "/", strings.Split(name, "/")
	for links := 0; len(rest) > 0; {
		done, rest = path.Join(done, rest[0]), rest[1:]
		if r.mounted[done] || r.avoid.Contain(done) || links == maxLinks {
			continue
		}
		if target, err := os.Readlink(done); err == nil {
			links++
			if done = path.Dir(done); path.IsAbs(target) {
				done = "/"
			}
			rest = append(strings.Split(target, "/"), rest...)
		}
	}
	return done
}
