package durable

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/private"
)

// sectorSize is the number of bytes that a disk writes completely or not at all.
const sectorSize = 512

// File is a state file that can be written on a full file system. A crash at any moment leaves its old or its new content.
//
// The file holds nothing but its content, so other programs read and write it as a plain file. Its disk space is
// preallocated in hidden spare files beside it. Write overwrites a spare file in place and exchanges the two names, which
// needs neither a new block nor a new inode. Only one goroutine or process at a time may change a File.
type File struct {
	Path string
	Mode fs.FileMode
	// Size is the space to preallocate for content that may outgrow a disk block. Shorter content is padded with spaces
	// before its final newline, which suits JSON and lists of words. With zero, the content is written as it is.
	Size int
}

// spares names the spare files. The second one is used only while the file itself does not exist.
func (f File) spares() (first, second string) {
	first = filepath.Join(filepath.Dir(f.Path), "."+filepath.Base(f.Path)+".spare")
	return first, first + "2"
}

// Reserve allocates the space for all later writes, and creates the directory if it is missing. It does not create the file.
func (f File) Reserve() error {
	if err := os.MkdirAll(filepath.Dir(f.Path), 0o755); err != nil {
		return err
	}
	first, second := f.spares()
	names := []string{first}
	if !exists(f.Path) {
		names = append(names, second)
	}
	for _, name := range names {
		if st, err := os.Stat(name); err == nil && st.Size() >= int64(max(f.Size, 1)) {
			continue
		}
		if err := f.overwrite(name, f.padded([]byte("\n"))); err != nil {
			return err
		}
	}
	return nil
}

// Write replaces the content. If it succeeds, the content is on disk.
func (f File) Write(data []byte) error {
	old, err := os.Lstat(f.Path)
	oneSector := err == nil && old.Mode().IsRegular() && old.Size() <= sectorSize && len(data) <= sectorSize
	padded := f.padded(data)
	if oneSector && old.Size() == int64(len(padded)) {
		return f.overwrite(f.Path, padded)
	}
	spare, _ := f.spares()
	err = f.overwrite(spare, padded)
	if st, statErr := os.Stat(spare); isFull(err) && statErr == nil && st.Size() >= int64(len(data)) && st.Size() < int64(f.Size) {
		err = f.overwrite(spare, File{Size: int(st.Size())}.padded(data)) // Size has grown since the space was reserved
	}
	if err != nil {
		if oneSector && isFull(err) && bytes.HasSuffix(data, []byte("\n")) {
			return f.overwriteSector(data, int(old.Size()))
		}
		return err
	}
	return f.publish()
}

// Remove deletes the file and keeps its space for the next Write.
func (f File) Remove() error {
	if !exists(f.Path) {
		return nil
	}
	spare, second := f.spares()
	if exists(spare) {
		spare = second
	}
	if err := os.Rename(f.Path, spare); err != nil {
		if err := os.Remove(f.Path); err != nil {
			return err
		}
	}
	return SyncDir(filepath.Dir(f.Path))
}

// publish makes the first spare file the file.
func (f File) publish() error {
	spare, second := f.spares()
	if st, err := os.Lstat(f.Path); err != nil || !st.Mode().IsRegular() ||
		unix.Renameat2(unix.AT_FDCWD, spare, unix.AT_FDCWD, f.Path, unix.RENAME_EXCHANGE) != nil {
		// The file is new, or its file system cannot exchange names.
		if err := os.Rename(spare, f.Path); err != nil {
			return err
		}
		if os.Rename(second, spare) != nil && f.Size > 0 {
			_ = f.Reserve() // the trial write reports a full disk
		}
	}
	return SyncDir(filepath.Dir(f.Path))
}

// overwriteSector is for a text file that has no spare file, because the disk was already full when the program started.
// The file first grows by white space, so that a crash cannot cut off the end of the new content.
func (f File) overwriteSector(data []byte, oldSize int) error {
	if len(data) > oldSize {
		old, err := os.ReadFile(f.Path)
		if err != nil {
			return err
		}
		if err := f.overwrite(f.Path, append(old, bytes.Repeat([]byte("\n"), max(len(data)-len(old), 0))...)); err != nil {
			return err
		}
	}
	return f.overwrite(f.Path, File{Size: oldSize}.padded(data))
}

// overwrite writes data over the blocks that the named file has.
func (f File) overwrite(name string, data []byte) error {
	out, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, f.Mode)
	if err != nil {
		return err
	}
	if f.Mode&0o077 == 0 {
		_ = private.File(out) // The state must be saved even on a file system without owners.
	}
	if err = out.Chmod(f.Mode); err == nil {
		_, err = out.WriteAt(data, 0)
	}
	if err == nil {
		err = out.Truncate(int64(len(data)))
	}
	if err == nil {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}

func (f File) padded(data []byte) []byte {
	if len(data) >= f.Size {
		return data
	}
	out := bytes.Repeat([]byte(" "), f.Size)
	copy(out, bytes.TrimSuffix(data, []byte("\n")))
	out[f.Size-1] = '\n'
	return out
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func isFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
