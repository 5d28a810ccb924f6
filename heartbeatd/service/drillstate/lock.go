package drillstate

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/lockfile"
	"example.org/classicha.git/internal/proc"
)

// Lock is a file that the first process of a drill's PID namespace keeps locked. The kernel names the holder of a POSIX
// lock, and ends the whole namespace with that process. So aborting a drill needs no help from it, and no PID can be stale.
type Lock string

// LockIn returns the lock in the daemon's runtime directory.
func LockIn(runDir string) Lock { return Lock(filepath.Join(runDir, "drill.lock")) }

// Take locks the file until the process ends.
func (l Lock) Take() error {
	f, err := lockfile.Open(string(l))
	if err != nil {
		return err
	}
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0) // The garbage collector must not close it.
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	err = unix.FcntlFlock(uintptr(fd), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		return errors.New("another drill is running on this node")
	}
	return err
}

// Holder returns the PID of the running drill, or 0.
func (l Lock) Holder() int {
	f, err := os.OpenFile(string(l), os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return 0
	}
	defer func() { _ = f.Close() }()
	lock := unix.Flock_t{Type: unix.F_RDLCK} // Only a write lock conflicts with it.
	if unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) != nil || lock.Type == unix.F_UNLCK {
		return 0
	}
	return max(int(lock.Pid), 0)
}

// Abort kills the running drill, if there is one, and waits at most limit until all its processes have ended.
func (l Lock) Abort(limit time.Duration) (found bool, err error) {
	pid := l.Holder()
	if pid == 0 {
		return false, nil
	}
	if err := unix.Kill(pid, unix.SIGKILL); err != nil && !errors.Is(err, unix.ESRCH) {
		return true, err
	}
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); time.Sleep(2 * time.Millisecond) {
		// The main thread can be a zombie while another thread still waits for the rest of the namespace.
		threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
		if state, _ := proc.Stat(pid); len(threads) == 0 || len(threads) == 1 && state == "Z" {
			return true, nil
		}
	}
	return true, fmt.Errorf("some processes below PID %d hang in the kernel", pid)
}
