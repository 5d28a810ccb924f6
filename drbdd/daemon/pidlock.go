package daemon

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/lockfile"
)

// pidLock is the pair of locks that a daemon holds for its whole life.
//
// The lock on the private guard file excludes other daemons. The lock on the PID file is the one that the init script
// and earlier releases look for. Every user can read the PID file and so can lock it; if that has happened, the holder of
// the guard puts a new file in its place.
type pidLock struct {
	set   Settings
	guard *os.File
	file  *os.File // the PID file, once it is locked
}

func (set Settings) openLock() (*pidLock, error) {
	guard, err := lockfile.Open(filepath.Join(set.RunDir, "drbdd.lock"))
	return &pidLock{set: set, guard: guard}, err
}

func (l *pidLock) close() { _ = l.guard.Close() }

// try takes both locks or neither. With evict it also overrides a lock on the PID file that belongs to no daemon. A
// process that is exiting cannot be identified, so callers wait for lockGrace before they evict.
func (l *pidLock) try(evict bool) (locked bool, err error) {
	if locked, err = tryLock(l.guard); !locked {
		return false, err
	}
	f, err := os.OpenFile(l.set.pidFile(), os.O_RDWR|os.O_CREATE, 0o644)
	if err == nil {
		if locked, err = tryLock(f); locked {
			l.file = f
			return true, nil
		}
		_ = f.Close()
	}
	if err == nil && evict && !l.set.lockedByRoot() && !l.set.listens() {
		if l.file, err = l.set.newPIDFile(); err == nil {
			return true, nil
		}
	}
	return false, errors.Join(err, unix.Flock(int(l.guard.Fd()), unix.LOCK_UN))
}

// lockedByRoot reports whether a visible process that could be a daemon holds the lock on the PID file.
func (set Settings) lockedByRoot() bool {
	procs, _ := os.ReadDir("/proc")
	for _, p := range procs {
		if pid, err := strconv.Atoi(p.Name()); err == nil && set.holdsLock(pid, func(int) bool { return true }) {
			return true
		}
	}
	return false
}

// listens reports whether the control socket is in use. This finds a daemon of an earlier release that is not visible
// because it runs in another PID namespace.
func (set Settings) listens() bool {
	conn, err := net.DialTimeout("unix", set.Socket, time.Second)
	if err == nil {
		_ = conn.Close()
	}
	return !errors.Is(err, syscall.ECONNREFUSED) && !errors.Is(err, syscall.ENOENT)
}

// newPIDFile replaces the PID file with one that is locked before other users can open it.
func (set Settings) newPIDFile() (*os.File, error) {
	f, err := os.CreateTemp(set.RunDir, ".drbdd.pid-")
	if err != nil {
		return nil, err
	}
	if _, err = tryLock(f); err == nil {
		err = f.Chmod(0o644)
	}
	if err == nil {
		err = os.Rename(f.Name(), set.pidFile())
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	return f, nil
}
