package snapshots

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/internal/snapstore"
)

// storeFile is the locked file of a store. Close waits for the I/O in flight.
type storeFile interface {
	snapstore.File
	io.Closer
	// Allocate empties the file and reserves its space.
	Allocate(size int64) error
	// Check reports a file that has been removed or replaced.
	Check() error
}

type osFile struct {
	f     *os.File
	inUse sync.RWMutex
}

const (
	defaultDir = "/var/lib/drbdd"
	lockWait   = 2 * time.Second // for a resource that has just gone down
)

// openFile opens or creates the file. It creates no directory but drbdd's own, because a missing one usually means that
// a file system is not mounted.
func openFile(path, devDir string) (storeFile, error) {
	if err := checkPath(path, devDir); err != nil {
		return nil, err
	}
	if filepath.Dir(path) == defaultDir {
		_ = os.Mkdir(defaultDir, 0o755) // OpenFile reports what matters
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("its directory does not exist")
	}
	if err != nil {
		return nil, err
	}
	for end := time.Now().Add(lockWait); ; time.Sleep(20 * time.Millisecond) {
		if err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err == nil {
			return &osFile{f: f}, nil
		}
		if time.Now().After(end) {
			_ = f.Close()
			return nil, fmt.Errorf("it cannot be locked, so it may be in use as a disk or as another store: %w", err)
		}
	}
}

// checkPath refuses a path that must not be opened as a store.
func checkPath(path, devDir string) error {
	if err := checkLocation(path, devDir); err != nil {
		return err
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return errors.New("it is not a regular file; name a file on a local file system")
	}
	return nil
}

func (o *osFile) ReadAt(p []byte, off int64) (int, error) {
	o.inUse.RLock()
	defer o.inUse.RUnlock()
	return o.f.ReadAt(p, off)
}

func (o *osFile) WriteAt(p []byte, off int64) (int, error) {
	o.inUse.RLock()
	defer o.inUse.RUnlock()
	return o.f.WriteAt(p, off)
}

func (o *osFile) Sync() error {
	o.inUse.RLock()
	defer o.inUse.RUnlock()
	return os.NewSyscallError("fdatasync", unix.Fdatasync(int(o.f.Fd())))
}

func (o *osFile) Close() error {
	o.inUse.Lock()
	defer o.inUse.Unlock()
	return o.f.Close()
}

func (o *osFile) Allocate(size int64) error {
	if err := o.f.Truncate(0); err != nil {
		return err
	}
	// A failing fallocate would fill the file system for a moment.
	var st unix.Statfs_t
	if unix.Fstatfs(int(o.f.Fd()), &st) == nil && st.Blocks > 0 && st.Bavail < uint64(size)/uint64(max(st.Bsize, 1)) {
		return fmt.Errorf("it needs %d MiB, but its file system has only %d MiB free", size>>20, st.Bavail*uint64(st.Bsize)>>20)
	}
	err := unix.Fallocate(int(o.f.Fd()), 0, 0, size)
	if errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.EINTR) {
		err = o.f.Truncate(size)
	}
	if err != nil {
		_ = o.f.Truncate(0)
		return fmt.Errorf("cannot allocate %d MiB: %w", size>>20, err)
	}
	dir, err := os.Open(filepath.Dir(o.f.Name()))
	if err != nil {
		return err
	}
	return errors.Join(o.f.Sync(), dir.Sync(), dir.Close())
}

func (o *osFile) Check() error {
	o.inUse.RLock()
	defer o.inUse.RUnlock()
	var st unix.Stat_t
	if err := unix.Fstat(int(o.f.Fd()), &st); err != nil {
		return err
	}
	if st.Nlink == 0 {
		return errors.New("the file was removed or replaced")
	}
	return nil
}
