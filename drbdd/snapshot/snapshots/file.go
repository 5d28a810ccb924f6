package snapshots

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/internal/lockfile"
	"example.org/classicha.git/internal/private"
)

// storeFile is the locked file of a store. Close waits for the I/O in flight.
type storeFile interface {
	snapstore.File
	io.Closer
	// Allocate empties the file and reserves its space.
	Allocate(size int64) error
	// Check reports a file that has been removed or replaced, and makes the store private again if it is not.
	Check() error
	// CheckBlank returns an error unless Allocate would destroy nothing.
	CheckBlank(size int64) error
	Place() place
}

type osFile struct {
	f     *os.File
	inUse sync.RWMutex
	place place
	// claim makes the file private before its first change. Until then it may be another program's file.
	claim func() error
}

const (
	defaultDir = "/var/lib/drbdd"
	lockWait   = 2 * time.Second // for a resource that has just gone down
)

// openFile opens or creates the file. It creates no directory but drbdd's own, because a missing one usually means that
// a file system is not mounted.
func openFile(path string, host Host) (storeFile, error) {
	if err := checkPath(path, host.DevDir); err != nil {
		return nil, err
	}
	if filepath.Dir(path) == defaultDir {
		_ = os.Mkdir(defaultDir, 0o755) // OpenFile reports what matters
	}
	at, err := placeOf(path)
	if err == nil {
		err = host.checkMounted(at)
	}
	if err != nil {
		return nil, err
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
			return &osFile{f: f, place: at, claim: sync.OnceValue(func() error { return private.File(f) })}, nil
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
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() || err != nil && isDeviceName(resolved(path)) {
		return errors.New("it is not a regular file; name a file on a local file system")
	}
	return nil
}

func isDeviceName(path string) bool {
	return strings.HasPrefix(path, "/dev/") && !strings.HasPrefix(path, "/dev/shm/")
}

func (o *osFile) Place() place { return o.place }

var errNotAStore = errors.New("the file exists and is not a snapshot store; remove it or choose another path")

// CheckBlank accepts what an interrupted format leaves, or an operator prepares: a file of our own that is empty, or has
// the configured size and only zeroes. Many disk images merely start with zeroes.
func (o *osFile) CheckBlank(size int64) error {
	info, err := o.f.Stat()
	if err != nil {
		return err
	}
	if info.Size() != 0 && info.Size() != size || !lockfile.Trusted(lockfile.Owner(info)) {
		return errNotAStore
	}
	const maxReads = 256 // The disk's writes wait meanwhile.
	data, zeroes := make([]byte, 1<<20), make([]byte, 1<<20)
	// Preallocated space stops counting as a hole when it is in the page cache.
	fd := int(o.f.Fd())
	_ = unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED)
	_ = unix.Fadvise(fd, 0, 0, unix.FADV_RANDOM)
	defer func() { _ = unix.Fadvise(fd, 0, 0, unix.FADV_NORMAL) }()
	for off, reads := int64(0), 0; ; reads++ {
		if off, err = o.f.Seek(off, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
			return nil
		} else if err != nil {
			return err
		}
		n, err := o.f.ReadAt(data, off)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if reads == maxReads || !bytes.Equal(data[:n], zeroes[:n]) {
			return errNotAStore
		}
		off += int64(n)
	}
}

func (o *osFile) ReadAt(p []byte, off int64) (int, error) {
	o.inUse.RLock()
	defer o.inUse.RUnlock()
	return o.f.ReadAt(p, off)
}

func (o *osFile) WriteAt(p []byte, off int64) (int, error) {
	o.inUse.RLock()
	defer o.inUse.RUnlock()
	if err := o.claim(); err != nil {
		return 0, err
	}
	return writeStore(o.f, p, off)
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
	if err := o.claim(); err != nil {
		return err
	}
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
	return private.File(o.f)
}
