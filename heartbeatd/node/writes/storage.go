package writes

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/internal/mounts"
)

// This file tells from the mount tables what kind of storage holds a file.

type kind uint8

const (
	other     kind = iota // This is memory, shared storage, FUSE, or unknown. It is never accessed.
	localDisk             // A failover leaves it behind.
	moving                // It follows its group, and is never accessed.
)

// localTypes has overlay for the writable layer of a container.
var localTypes = strings.Fields("bcachefs btrfs exfat ext2 ext3 ext4 f2fs jfs ntfs3 overlay reiserfs vfat xfs zfs")

type storage struct {
	own    []*mounts.Mount
	moving []*mounts.Mount
	byID   map[int]*mounts.Mount // The IDs are unique across the namespaces.
	views  map[string]*view
}

func newStorage(mirrored []string) *storage {
	s := &storage{byID: map[int]*mounts.Mount{}, views: map[string]*view{}}
	s.own = s.read(mounts.Self)
	for _, dir := range mirrored {
		dir, _ = s.follow(dir)
		if m := mounts.Holding(s.own, dir); m != nil && m.Mountpoint == dir {
			s.moving = append(s.moving, m)
		}
	}
	return s
}

func (s *storage) read(proc string) []*mounts.Mount {
	table, _ := mounts.Read(proc) // The process may have ended.
	for _, m := range table {
		if s.byID[m.ID] == nil {
			s.byID[m.ID] = m
		}
	}
	return table
}

func sameDevice(a, b *mounts.Mount) bool { return a.Major == b.Major && a.Minor == b.Minor }

func (s *storage) kindOf(m *mounts.Mount) kind {
	switch {
	case m == nil:
		return other
	case catalog.IsDRBDDevice(m.Source), slices.ContainsFunc(s.moving, func(o *mounts.Mount) bool { return sameDevice(m, o) }):
		return moving
	case slices.Contains(localTypes, m.FSType):
		return localDisk
	}
	return other
}

// NonLocal returns the mount points below which nothing is on a local disk.
func NonLocal() (dirs []string) {
	s := newStorage(nil)
	for _, m := range s.own {
		isLocalBelow := func(o *mounts.Mount) bool {
			_, inside := below(o.Mountpoint, m.Mountpoint)
			return inside && s.kindOf(o) == localDisk
		}
		if s.kindOf(m) != localDisk && !slices.ContainsFunc(s.own, isLocalBelow) {
			dirs = append(dirs, m.Mountpoint)
		}
	}
	return dirs
}

// view is the mount table of some processes.
type view struct {
	id      string
	storage *storage
	table   []*mounts.Mount
}

// viewOf gives a process that has called chroot the table of its namespace, if that is known: the kernel names its files
// from the root of that namespace, but shows it only the mounts below its own root.
func (s *storage) viewOf(p process) *view {
	id := p.link("ns/mnt")
	if v := s.views[id]; v != nil {
		return v
	}
	v := &view{id: id, storage: s, table: s.own}
	if p.link("root") == "/" {
		v.table, s.views[id] = s.read(p.path("")), v
	}
	return v
}

func (v *view) holding(name string) *mounts.Mount { return mounts.Holding(v.table, name) }

// mountOf prefers the ID, because a later mount may hide the file.
func (v *view) mountOf(f openFile) *mounts.Mount {
	if m := v.storage.byID[f.mountID]; m != nil && f.mountID != 0 {
		return m
	}
	return v.holding(f.name)
}

// below returns the rest of a path that is dir or lies in it.
func below(name, dir string) (rest string, inside bool) {
	return strings.CutPrefix(name+"/", strings.TrimSuffix(dir, "/")+"/")
}

// isLayer reports whether m is the root of a container. The host's path to that changes with each start.
func (s *storage) isLayer(m *mounts.Mount) bool {
	root := mounts.Holding(s.own, "/")
	return m != nil && m.FSType == "overlay" && m.Mountpoint == "/" && root != nil && !sameDevice(m, root)
}

// hostPath returns this process's name for a file that another one reaches through m, or "".
func (s *storage) hostPath(m *mounts.Mount, name string) string {
	rest, inside := below(name, m.Mountpoint)
	if !inside || s.isLayer(m) {
		return ""
	}
	inDevice := path.Join(m.Root, rest)
	for _, own := range s.own {
		if rest, inside := below(inDevice, own.Root); inside && sameDevice(m, own) {
			if host := path.Join(own.Mountpoint, rest); mounts.Holding(s.own, host) == own {
				return host
			}
		}
	}
	return ""
}

// follow resolves the symbolic links in a path for as long as it stays on local disks, and reports whether it does.
func (s *storage) follow(name string) (resolved string, local bool) {
	const maxLinks = 40 // This is the kernel's limit.
	resolved, rest := "/", strings.Split(name, "/")
	for links := 0; len(rest) > 0 && links <= maxLinks; {
		resolved, rest = path.Join(resolved, rest[0]), rest[1:]
		m := mounts.Holding(s.own, resolved)
		if m == nil || m.Mountpoint == resolved || s.kindOf(m) != localDisk {
			continue
		}
		if target, err := os.Readlink(resolved); err == nil {
			links++
			if resolved = path.Dir(resolved); path.IsAbs(target) {
				resolved = "/"
			}
			rest = append(strings.Split(target, "/"), rest...)
		}
	}
	return resolved, s.kindOf(mounts.Holding(s.own, resolved)) == localDisk
}

// resolve returns the real path of a directory on a local disk, and otherwise "".
func (s *storage) resolve(dir string) string {
	if resolved, local := s.follow(dir); local {
		return resolved
	}
	return ""
}

// changedFile returns a data file that has been written since the given time, from the first entries of a directory on a
// local disk. It enters no other file system.
func (s *storage) changedFile(root string, since time.Time) string {
	left := 2000
	for dirs := []string{root}; root != "" && len(dirs) > 0 && left > 0; dirs = dirs[1:] {
		for _, e := range firstEntries(dirs[0], left) {
			left--
			name := path.Join(dirs[0], e.Name())
			switch relative := name[len(root)+1:]; {
			case slices.ContainsFunc(s.own, func(m *mounts.Mount) bool { return m.Mountpoint == name }):
			case e.IsDir() && !isScratch(relative+"/"):
				dirs = append(dirs, name)
			case e.Type().IsRegular() && !isScratch(relative) && changedSince(name, since):
				return name
			}
		}
	}
	return ""
}

// changedSince ignores a time in the future, which a restored file may have.
func changedSince(file string, since time.Time) bool {
	info, err := os.Lstat(file)
	return err == nil && info.Size() > 0 && !info.ModTime().Before(since) && !info.ModTime().After(time.Now())
}

func firstEntries(dir string, n int) []fs.DirEntry {
	f, err := os.OpenFile(path.Clean(dir), os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	entries, _ := f.ReadDir(n) // What cannot be read is not observed.
	return entries
}
