package media

import (
	"errors"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// lockTTYIfPossible is lockTTY, but uses a free line without a lock file if the lock directory is full or read-only.
// Otherwise a reload would lose the heartbeat link.
func lockTTYIfPossible(dir, tty string, pid int) (*uucpLock, error) {
	lock, err := lockTTY(dir, tty, pid)
	if !errors.Is(err, unix.ENOSPC) && !errors.Is(err, unix.EDQUOT) && !errors.Is(err, unix.EROFS) {
		return lock, err
	}
	lock = &uucpLock{path: filepath.Join(dir, "LCK.."+filepath.Base(tty)), pid: pid}
	if holder, stale := lockHolder(lock.path, time.Now()); !stale && holder != strconv.Itoa(pid) {
		return nil, err
	}
	return lock, nil
}
