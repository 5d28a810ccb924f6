package daemon

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/replica"
)

// statusFile is a file that the daemon writes for others to read. It is current or absent, never stale:
// when the new content cannot be written, the old content is taken away, and retry writes it later.
type statusFile struct {
	s    *Server
	path string
	mode os.FileMode
	// level and loss are for the log: how bad it is and what follows if the file is missing.
	level replica.Level
	loss  string

	mu    sync.Mutex
	data  []byte // what the file should hold
	state fileState
}

type fileState int

const (
	fileCurrent fileState = iota // it holds data, or nothing was published yet
	fileMissing                  // the last write failed, and that was logged
	fileRetired                  // it is removed for good
)

// publish replaces the content of the file.
func (f *statusFile) publish(data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.state != fileRetired {
		f.data = data
		f.write()
	}
}

// differs reports whether data is something else than what was last published.
func (f *statusFile) differs(data []byte) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !bytes.Equal(data, f.data)
}

// retry writes a file that is missing.
func (f *statusFile) retry() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.state == fileMissing {
		f.write()
	}
}

// retire removes the file, and keeps a concurrent publish from bringing it back.
func (f *statusFile) retire() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state = fileRetired
	if err := withdrawFile(f.path); err != nil {
		f.s.logf(replica.Warn, "drbd", "%s is out of date and cannot be removed: %v", f.path, err)
	}
}

// write is called with mu held.
func (f *statusFile) write() {
	var stale error
	err := writeFile(f.path, f.data, f.mode)
	if err != nil {
		// On a full file system, the space of the old content is often enough for the new.
		if stale = withdrawFile(f.path); stale == nil {
			err = writeFile(f.path, f.data, f.mode)
		}
	}
	switch {
	case err == nil && f.state == fileMissing:
		f.state = fileCurrent
		f.s.logf(replica.Notice, "drbd", "%s can be written again", f.path)
	case err != nil && f.state == fileCurrent:
		f.state = fileMissing
		f.s.logf(f.level, "drbd", "%s: %v; drbdd will write the file as soon as its file system is writable and has space", f.loss, err)
		if stale != nil {
			f.s.logf(replica.Error, "drbd", "%s is out of date and cannot be removed: %v", f.path, stale)
		}
	}
}

// writeFile replaces a file as a whole.
func writeFile(path string, data []byte, mode os.FileMode) error {
	tmp := path + ".new"
	_ = unix.Unlink(tmp) // An existing file would keep its owner and mode.
	err := os.WriteFile(tmp, data, mode)
	if err == nil {
		if err = os.Rename(tmp, path); errors.Is(err, unix.EBUSY) && uncover(path) {
			err = os.Rename(tmp, path)
		}
	}
	if err != nil {
		_ = os.Remove(tmp) // it may not exist
	}
	return err
}

// withdrawFile keeps readers from seeing the content of a file. A file that cannot be removed is
// emptied. On a read-only file system, where neither works, /dev/null is mounted over it.
func withdrawFile(path string) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !info.Mode().IsRegular() {
		return nil // it is gone or covered already
	}
	if err = os.Remove(path); err == nil || os.Truncate(path, 0) == nil {
		return nil
	}
	if unix.Mount(os.DevNull, path, "", unix.MS_BIND, "") == nil {
		return nil
	}
	return err
}

// uncover takes away the /dev/null that withdrawFile mounted over a file, in this daemon or in a predecessor.
func uncover(path string) bool {
	file, err := os.Stat(path)
	null, errNull := os.Stat(os.DevNull)
	return err == nil && errNull == nil && path != os.DevNull && os.SameFile(file, null) && unix.Unmount(path, unix.MNT_DETACH) == nil
}

// statusFiles are all files of that kind.
type statusFiles struct{ proc, state, splits statusFile }

func newStatusFiles(s *Server) *statusFiles {
	return &statusFiles{
		proc: statusFile{s: s, path: s.set.ProcFile, mode: 0o644, level: replica.Warn, loss: s.set.ProcFile},
		state: statusFile{
			s: s, path: s.set.stateFile(), mode: 0o600, level: replica.Error,
			loss: "cannot write the state file, so the next drbdd will not resume the devices",
		},
		splits: statusFile{
			s: s, path: s.set.splitsFile(), mode: 0o600, level: replica.Notice,
			loss: "cannot record when the devices' data changed",
		},
	}
}

func (f *statusFiles) retry() {
	f.state.retry() // first, because it matters most when space is short
	f.splits.retry()
	f.proc.retry()
}
