// Package private keeps other users out of files and directories that receive data or secrets. The mode that is given
// to open or mkdir is not enough, because an operator may have created, copied or restored the file before.
package private

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"example.org/classicha.git/internal/lockfile"
)

// File takes a file over from another owner, and removes all access of its group and of other users. That also
// disables the entries of an ACL.
func File(f *os.File) error {
	info, err := f.Stat()
	if err != nil || isPrivate(info) {
		return err
	}
	err = cmp.Or(f.Chown(os.Geteuid(), -1), f.Chmod(info.Mode().Perm()&0o700))
	if info, statErr := f.Stat(); statErr == nil && isPrivate(info) {
		return nil
	}
	if err == nil {
		err = errors.New("its file system ignores owners or modes")
	}
	return fmt.Errorf("other users have access to %s, which cannot be changed: %w", f.Name(), err)
}

func isPrivate(info os.FileInfo) bool {
	return info.Mode().Perm()&0o077 == 0 && lockfile.Trusted(lockfile.Owner(info))
}

// Dir creates a private directory, or makes an existing one private.
func Dir(path string) error {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return err
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(File(dir), dir.Close())
}
