// Package syncflags carries out sync_writes with the inode flags of chattr(1). New files inherit them from their
// directory, and they follow a mirror to the other node. Unlike the mount option sync, they spare a database beside or
// below the directory.
//
// The flag of a directory is set last, and so says that everything below has it. A restore drops all flags, and the next
// Apply sets them again.
package syncflags

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/mounts"
)

// These are FS_SYNC_FL and FS_DIRSYNC_FL. The first includes the second, except on XFS.
const (
	syncFlag    = 0x8
	dirSyncFlag = 0x10000
)

// Apply gives the directories the flags that their lines ask for. It leaves out those that are not on the mount m. If that
// is damaged, it walks no directory, because meeting the damage would turn it read-only after each start. Where flags are
// missing, it then makes the whole file system synchronous until the next mount.
func Apply(lines []config.SyncDir, m *mounts.Mount, watch Watch, damaged bool) (err error) {
	options := strings.Split(m.VFSOptions, ",")
	for _, line := range lines {
		t := tree{lines: lines, top: line.Dir, xfs: m.FSType == "xfs"}
		var st unix.Stat_t
		if unix.Stat(line.Dir, &st) != nil || int(unix.Major(st.Dev)) != m.Major || int(unix.Minor(st.Dev)) != m.Minor {
			continue
		}
		t.device = st.Dev
		var failure error
		switch {
		case !damaged:
			failure = t.apply(line.Sync, watch)
		case slices.Contains(options, "sync"), slices.Contains(options, "ro"): // A remount would make ext4 writable.
		case line.Sync && lacksFlag(line.Dir):
			failure = remountSync(m.Mountpoint)
		}
		if failure == nil && line.Sync && t.xfs && !slices.Contains(options, "dirsync") && !slices.Contains(options, "sync") {
			failure = errors.New("XFS is not mounted with dirsync yet, so a crash can undo a rename")
		}
		if failure != nil && err == nil {
			err = fmt.Errorf("%s: %w", line.Dir, failure)
		}
	}
	return err
}

func lacksFlag(dir string) bool {
	top, err := os.OpenFile(path.Clean(dir), os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return true
	}
	defer func() { _ = top.Close() }()
	has, _ := unix.IoctlGetUint32(int(top.Fd()), unix.FS_IOC_GETFLAGS) // Flags that cannot be read are missing.
	return has&syncFlag == 0 && !isStore(top)
}

// remountSync keeps the other options. The sync covers what the service has acknowledged until now.
func remountSync(mountpoint string) error {
	top, err := os.Open(path.Clean(mountpoint))
	if err != nil {
		return err
	}
	defer func() { _ = top.Close() }()
	fd, err := unix.Fspick(int(top.Fd()), "", unix.FSPICK_EMPTY_PATH|unix.FSPICK_CLOEXEC)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	return errors.Join(unix.FsconfigSetFlag(fd, "sync"), unix.FsconfigReconfigure(fd), unix.Syncfs(int(top.Fd())))
}

// tree is the directory of one line, without those of other lines and without other file systems.
type tree struct {
	lines  []config.SyncDir
	top    string
	xfs    bool
	device uint64
}

func (t *tree) apply(sync bool, watch Watch) error {
	top, err := os.OpenFile(path.Clean(t.top), os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer func() { _ = top.Close() }()
	has, err := unix.IoctlGetUint32(int(top.Fd()), unix.FS_IOC_GETFLAGS)
	if err != nil {
		return fmt.Errorf("its file system has no inode flags: %w", err)
	}
	want := uint32(syncFlag)
	unwatch := watch.add(top) // It begins before the survey, so that no file falls between the two.
	switch {
	case !sync, isStore(top):
		want = 0
	case has&syncFlag == 0 && onlySyncedFiles(top): // Once it has had other files, it may get more.
		if want = dirSyncFlag; t.xfs {
			return nil
		}
	}
	if want != dirSyncFlag {
		unwatch()
	}
	if has&want != want || want == 0 && has&(syncFlag|dirSyncFlag) != 0 {
		// The second pass finds what was created in the top directory before that had its flag. The sync covers what the
		// service has acknowledged until now.
		return errors.Join(t.setBelow(top, t.top, want), setFlag(top, want), t.setBelow(top, t.top, want), unix.Syncfs(int(top.Fd())))
	}
	if want == syncFlag {
		return t.releaseStores(top)
	}
	return nil
}

// setBelow gives a flag to everything in a directory. A subdirectory gets it before its entries, so that none is missed.
func (t *tree) setBelow(dir *os.File, name string, flag uint32) (first error) {
	for _, e := range readDir(dir, -1) {
		f := t.open(dir, name, e)
		if f == nil {
			continue
		}
		own := flag
		if e.IsDir() && flag != 0 && isStore(f) || !e.IsDir() && flag == dirSyncFlag {
			own = 0
		}
		err := setFlag(f, own)
		if e.IsDir() && err == nil {
			err = t.setBelow(f, path.Join(name, e.Name()), own)
		}
		_ = f.Close()
		if first == nil && !errors.Is(err, unix.EPERM) { // An immutable or append-only file keeps its flags.
			first = err
		}
	}
	return first
}

// releaseStores finds the databases that were created after their parent got its flag, as in the volume of a container.
func (t *tree) releaseStores(top *os.File) error {
	left := surveyLimit
	var search func(dir *os.File, name string, depth int) error
	search = func(dir *os.File, name string, depth int) (err error) {
		const deepest, perDir = 5, 100
		if isStore(dir) {
			if has, _ := unix.IoctlGetUint32(int(dir.Fd()), unix.FS_IOC_GETFLAGS); has&syncFlag == 0 {
				return nil
			}
			return errors.Join(t.setBelow(dir, name, 0), setFlag(dir, 0), t.setBelow(dir, name, 0))
		}
		if depth == deepest || left < 0 && depth > 1 {
			return nil
		}
		entries := readDir(dir, perDir)
		left -= len(entries)
		for _, e := range slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return !e.IsDir() }) {
			if f := t.open(dir, name, e); f != nil {
				err = errors.Join(err, search(f, path.Join(name, e.Name()), depth+1), f.Close())
			}
		}
		return err
	}
	return search(top, t.top, 0)
}

// open returns nil for an entry that is not part of the tree. The service's account may replace an entry at any time, so
// it follows no link, and opens nothing but a file or a directory.
func (t *tree) open(dir *os.File, name string, e fs.DirEntry) *os.File {
	name = path.Join(name, e.Name())
	if !e.IsDir() && !e.Type().IsRegular() || slices.ContainsFunc(t.lines, func(l config.SyncDir) bool { return l.Dir == name }) {
		return nil
	}
	f, st := openAt(dir, e.Name())
	if f != nil && st.Dev != t.device {
		_ = f.Close()
		return nil
	}
	return f
}

func openAt(dir *os.File, name string) (_ *os.File, st unix.Stat_t) {
	fd, err := unix.Openat(int(dir.Fd()), name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_NOCTTY|unix.O_NOATIME|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, st
	}
	if unix.Fstat(fd, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG && st.Mode&unix.S_IFMT != unix.S_IFDIR {
		_ = unix.Close(fd)
		return nil, st
	}
	return os.NewFile(uintptr(fd), name), st
}

// readDir returns the first n entries, or all if n is negative. A directory may vanish meanwhile.
func readDir(dir *os.File, n int) []fs.DirEntry {
	_, _ = dir.Seek(0, 0)
	entries, _ := dir.ReadDir(n)
	return entries
}

func setFlag(f *os.File, flag uint32) error {
	has, err := unix.IoctlGetUint32(int(f.Fd()), unix.FS_IOC_GETFLAGS)
	if want := has&^(syncFlag|dirSyncFlag) | flag; err == nil && want != has {
		err = unix.IoctlSetPointerInt(int(f.Fd()), unix.FS_IOC_SETFLAGS, int(want))
	}
	return err
}
