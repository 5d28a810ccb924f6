// Package lockfile opens lock files that other users cannot hold.
//
// Anyone who can open a file, even for reading only, can lock it. So a lock that a daemon or one of root's commands
// waits for must be on a file that only its owner can open.
package lockfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// ErrForeign means that a lock file was made by another user, or that other users can open it.
var ErrForeign = errors.New("other users control the lock file")

// Open opens or creates a private lock file. It does not take the lock.
func Open(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0o600)
	if err != nil {
		if info, statErr := os.Lstat(path); statErr == nil && (!info.Mode().IsRegular() || !Trusted(Owner(info))) {
			err = fmt.Errorf("%w: %w", ErrForeign, err)
		}
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && (!info.Mode().IsRegular() || !Trusted(Owner(info)) || info.Mode().Perm()&0o077 != 0) {
		err = fmt.Errorf("%s: %w", path, ErrForeign)
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

// Owner returns the user ID of a file's owner.
func Owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

// Trusted reports whether a user is root or the user as whom this process runs.
func Trusted(uid int) bool { return uid == 0 || uid == os.Geteuid() }
