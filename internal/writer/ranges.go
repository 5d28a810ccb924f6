package writer

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file reads and writes parts of a large file. Nothing is synced, so its format must detect lost writes.

// maxReserve limits the free space that KeepFree leaves, which is otherwise a tenth of the file system.
const maxReserve = 1 << 30

var errLowSpace = errors.New("the file system has less than 10% and less than 1 GiB free")

func readAt(r Request) error {
	f, err := os.OpenFile(r.File.Path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	_, err = f.ReadAt(r.Into, r.Offset)
	return errors.Join(err, f.Close())
}

func writeAt(r Request) error {
	flags := os.O_WRONLY | syscall.O_NOFOLLOW | syscall.O_NONBLOCK
	if len(r.Data) > 0 {
		flags |= os.O_CREATE
	}
	f, err := os.OpenFile(r.File.Path, flags, r.File.Mode)
	if err != nil {
		return err
	}
	if err = f.Chmod(r.File.Mode); err == nil && r.KeepFree {
		err = checkSpace(f, r)
	}
	if err == nil {
		_, err = f.WriteAt(r.Data, r.Offset)
	}
	if err == nil && r.Sync {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// checkSpace refuses a write that needs new blocks on a file system that is nearly full.
func checkSpace(f *os.File, r Request) error {
	if hole, err := f.Seek(r.Offset, unix.SEEK_HOLE); err == nil && hole >= r.Offset+int64(len(r.Data)) {
		return nil
	}
	return checkFree(r)
}

// checkFree fails if the file system of the request's file is nearly full.
func checkFree(r Request) error {
	var st unix.Statfs_t
	if err := unix.Statfs(filepath.Dir(r.File.Path), &st); err != nil {
		return err
	}
	if st.Bavail < st.Blocks/10 && st.Bavail*uint64(st.Bsize) < maxReserve {
		return errLowSpace
	}
	return nil
}
