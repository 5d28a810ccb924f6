// Package durable replaces a file so that a crash at any moment leaves its old or its new content.
package durable

import (
	"errors"
	"os"
	"path/filepath"
)

// Replace writes data to tmp, an empty file beside path, and puts that in the place of path.
// If it succeeds, all is on the disk. In any case tmp is closed and its name is gone.
func Replace(path string, tmp *os.File, data []byte) error {
	_, err := tmp.Write(data)
	if err = errors.Join(err, tmp.Sync(), tmp.Close()); err == nil {
		err = os.Rename(tmp.Name(), path)
	}
	if err != nil {
		_ = os.Remove(tmp.Name())
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// SyncDir brings the names in a directory to the disk.
func SyncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
