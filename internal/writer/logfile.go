package writer

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// logFile is a log file that survives rotation: before each write it compares the
// inode behind its name with the one it has open (logrotate renames), and opens
// the name again when they differ.
type logFile struct {
	path string
	own  *Owner
	mode os.FileMode
	f    *os.File
	dev  uint64
	ino  uint64
}

// Write appends one line.
func (w *logFile) Write(p []byte) (int, error) {
	if err := w.ensure(); err != nil {
		return 0, err
	}
	// Only FIFOs and terminals have deadlines; a regular file ignores this.
	_ = w.f.SetWriteDeadline(time.Now().Add(time.Second))
	n, err := w.f.Write(p)
	if err != nil {
		w.Close()
	}
	return n, err
}

func (w *logFile) ensure() error {
	if w.f != nil {
		st, err := os.Stat(w.path)
		if err == nil {
			if dev, ino, ok := identity(st); ok && dev == w.dev && ino == w.ino {
				return nil
			}
		} else if !errors.Is(err, os.ErrNotExist) {
			return nil // cannot tell: keep what we have
		}
		w.Close()
	}
	return w.open()
}

// open uses O_NONBLOCK because the name may be a FIFO: without a reader that
// is an error now instead of a logger that hangs.
func (w *logFile) open() error {
	f, err := os.OpenFile(w.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE|syscall.O_NONBLOCK|syscall.O_NOCTTY, w.mode)
	if err != nil {
		return err
	}
	st, err := f.Stat()
	if err != nil {
		_ = f.Close()
		return err
	}
	if st.IsDir() {
		_ = f.Close()
		return fmt.Errorf("%s is a directory", w.path)
	}
	w.dev, w.ino, _ = identity(st)
	if st.Mode().IsRegular() && w.own != nil {
		// Best effort as the original: a file system without owners is fine.
		_ = f.Chown(w.own.UID, w.own.GID)
	}
	w.f = f
	return nil
}

// Close closes the descriptor; the next Write opens the name again.
func (w *logFile) Close() {
	if w.f != nil {
		_ = w.f.Close()
		w.f = nil
	}
}

// syncLog also syncs the directory, because the file may be new.
func syncLog(path string) error {
	for _, name := range []string{path, filepath.Dir(path)} {
		f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOCTTY, 0)
		if err != nil {
			return err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

func identity(st os.FileInfo) (dev, ino uint64, ok bool) {
	s, ok := st.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, 0, false
	}
	return uint64(s.Dev), s.Ino, true
}
