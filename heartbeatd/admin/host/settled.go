package host

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// This file finds the files that need not be copied or compared again after the service has stopped.
//
// The kernel sets a file's ctime when a change begins, and no program can set it back. A file is settled if it equals its
// copy, if no process had it open for writing before that comparison, and if its ctime is older than that look at the
// processes. Any later change then gives it another ctime. That includes a store through a new mapping.

// ctimeMargin covers the resolution of a file system's times.
const ctimeMargin = 2 * time.Second

// keepsCtime has the file systems that set the ctime for each kind of change. tmpfs does not for a mapping.
var keepsCtime = []int64{unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.OVERLAYFS_SUPER_MAGIC}

// version changes with a file, and when another file takes its name.
type version struct {
	inode uint64
	ctime unix.Timespec
}

// settled has the version of each settled file, by the path of its original.
type settled map[string]version

// has reports whether a file is still settled.
func (s settled) has(path string) bool {
	var st unix.Stat_t
	known, ok := s[path]
	return ok && unix.Lstat(path, &st) == nil && known == version{st.Ino, st.Ctim}
}

// add ignores errors, because the last pass copies all that is not settled. It leaves out hard links, which must be
// copied together.
func (s settled) add(ctx context.Context, c *comparison, original, copied string) {
	var about unix.Statfs_t
	if unix.Statfs(original, &about) != nil || !slices.Contains(keepsCtime, int64(about.Type)) { //nolint:unconvert // The type depends on the CPU.
		return
	}
	before, written := time.Now().Add(-ctimeMargin), writtenInodes()
	_ = filepath.WalkDir(original, func(path string, d fs.DirEntry, err error) error {
		var st unix.Stat_t
		if err == nil && d.Type().IsRegular() && unix.Lstat(path, &st) == nil && st.Nlink == 1 && !written[st.Ino] &&
			time.Unix(st.Ctim.Unix()).Before(before) && c.entry(ctx, path, copied+path[len(original):]) == nil {
			s[path] = version{st.Ino, st.Ctim}
		}
		return ctx.Err()
	})
}

var (
	openForWriting = regexp.MustCompile(`(?m)^flags:\t\d*[1235-7]$`)
	sharedMapping  = regexp.MustCompile(`(?m)^\S+ ...s \S+ \S+ (\d+) `) // mprotect can make it writable.
)

// writtenInodes returns the inodes, on any file system, that a process can write to without opening them.
func writtenInodes() map[uint64]bool {
	inodes := map[uint64]bool{}
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		descriptors, _ := os.ReadDir(process + "/fd")
		for _, fd := range descriptors {
			var st unix.Statx_t
			info, _ := os.ReadFile(process + "/fdinfo/" + fd.Name()) //nolint:gosec // It is in /proc.
			if openForWriting.Match(info) && unix.Statx(unix.AT_FDCWD, process+"/fd/"+fd.Name(), unix.AT_STATX_DONT_SYNC, unix.STATX_INO, &st) == nil {
				inodes[st.Ino] = true
			}
		}
		maps, _ := os.ReadFile(process + "/maps") //nolint:gosec // It is in /proc.
		for _, m := range sharedMapping.FindAllSubmatch(maps, -1) {
			inode, _ := strconv.ParseUint(string(m[1]), 10, 64)
			inodes[inode] = true
		}
	}
	return inodes
}

// removeOthers leaves in a copy only the files that are still settled, and the directories that still exist.
func (s settled) removeOthers(ctx context.Context, original, copied string) error {
	return filepath.WalkDir(copied, func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) && path == copied {
			return nil
		} else if err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		from := original + path[len(copied):]
		if !d.IsDir() {
			if s.has(from) {
				return nil
			}
			delete(s, from)
			return os.Remove(path) //nolint:gosec // Only root can reach the copy.
		}
		if info, err := os.Lstat(from); err == nil && info.IsDir() || path == copied+"/lost+found" {
			return nil
		}
		if err := os.RemoveAll(path); err != nil { //nolint:gosec // Only root can reach the copy.
			return err
		}
		return fs.SkipDir
	})
}
