package hbservice

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/mounts"
)

// systemd keeps the last run of a timer with Persistent=true as the modification time of a local file. This file keeps
// that time on a file system of the group too, so that the next owner does not run the job again.

// clockError is how far ahead a stamp may be. A later one comes from a wrong clock, and would stay the later one for ever.
const clockError = time.Minute

// shareStamp is "hb_service stamp".
func shareStamp(timer, mountPoint string) error {
	if !strings.HasSuffix(timer, ".timer") || strings.Contains(timer, "/") {
		return fmt.Errorf("%q is not the name of a timer", timer)
	}
	table, err := mounts.Read(mounts.Self)
	if err != nil {
		return err
	}
	if m := mounts.Holding(table, mountPoint); m == nil || m.Mountpoint != mountPoint {
		return nil // The group is stopped.
	}
	return equalize(services.LocalStamp(timer), services.SharedStamp(mountPoint, timer), time.Now())
}

// equalize gives both stamps the later time.
func equalize(local, shared string, now time.Time) error {
	own, err := readStamp(local, now)
	theirs, sharedErr := readStamp(shared, now)
	switch err = errors.Join(err, sharedErr); {
	case err != nil:
		return err
	case own.After(theirs):
		return writeStamp(shared, own)
	case theirs.After(own):
		return writeStamp(local, theirs)
	}
	return nil
}

// readStamp returns the zero time for a file that is missing or from the future.
func readStamp(file string, now time.Time) (time.Time, error) {
	info, err := os.Lstat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return time.Time{}, nil
	case err != nil:
		return time.Time{}, err
	case !info.Mode().IsRegular():
		return time.Time{}, fmt.Errorf("%s is not a regular file; remove it", file)
	case info.ModTime().After(now.Add(clockError)):
		return time.Time{}, nil
	}
	return info.ModTime(), nil
}

// writeStamp follows no link, because the service's account may own the directory. A new file has its time before it has
// its name: otherwise a crash could leave a stamp that hides a missed run.
func writeStamp(file string, at time.Time) error {
	dir, next := filepath.Dir(file), file+".new"
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	_ = os.Remove(next)
	f, err := os.OpenFile(filepath.Clean(next), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644) //nolint:gosec // It is empty, and systemd has the same mode.
	if err != nil {
		return err
	}
	t := unix.NsecToTimespec(at.UnixNano())
	err = errors.Join(unix.UtimesNanoAt(unix.AT_FDCWD, next, []unix.Timespec{t, t}, unix.AT_SYMLINK_NOFOLLOW), f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(next, file)
	}
	if err != nil {
		return err
	}
	return durable.SyncDir(dir)
}
