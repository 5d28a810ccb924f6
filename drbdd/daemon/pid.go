package daemon

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/lockfile"
	"example.org/classicha.git/internal/proc"
)

// pidFile is kept open and locked as long as the daemon lives. The lock says which process is the
// daemon. The PID in the file is for operators only: after kill -9 it may be that of any process.
func (set Settings) pidFile() string { return filepath.Join(set.RunDir, "drbdd.pid") }

// lockPoll is the time between two attempts to take the lock.
const lockPoll = 20 * time.Millisecond

// lockGrace is how long a start waits for the lock: a predecessor that was just killed needs a moment to be gone.
const lockGrace = time.Second

// lockPID makes this process the only daemon. With reexec it replaces a daemon that is running.
func (s *Server) lockPID(reexec bool) error {
	if err := os.MkdirAll(s.set.RunDir, 0o755); err != nil {
		return err
	}
	l, err := s.set.openLock()
	if err != nil {
		return fmt.Errorf("%w; make %s writable, or choose another directory with --run-dir", err, s.set.RunDir)
	}
	if reexec {
		err = s.replace(l)
	} else {
		err = s.set.lock(l)
	}
	if err != nil {
		l.close()
		return err
	}
	s.pid = l
	s.writePID(strconv.Itoa(os.Getpid()))
	s.splits.load(s) // again: a predecessor may have written until now
	return nil
}

// writePID overwrites the PID file in place, which works on a full file system as long as the
// file keeps its block. So a daemon that ends leaves an empty line, not an empty file.
func (s *Server) writePID(pid string) {
	n, err := s.pid.file.WriteAt([]byte(pid+"\n"), 0)
	if err != nil {
		n = 0
	}
	if err = errors.Join(err, s.pid.file.Truncate(int64(n))); err != nil && pid != "" {
		s.logf(replica.Warn, "drbd", "cannot write the PID file: %v", err)
	}
}

// lock takes the lock of the PID file, or says who has it.
func (set Settings) lock(l *pidLock) error {
	for end := time.Now().Add(lockGrace); time.Now().Before(end); time.Sleep(lockPoll) {
		if locked, err := l.try(false); locked || err != nil {
			return err
		}
	}
	if locked, err := l.try(true); locked || err != nil {
		return err
	}
	if pid := set.Running(); pid != 0 {
		return fmt.Errorf("drbdd is already running with PID %d; use drbdd --reexec to replace it", pid)
	}
	return fmt.Errorf("drbdd is already running in another PID namespace, or another program has locked %s; use lslocks to find that process and stop it", set.pidFile())
}

// tryLock reports false without an error if another process has the lock.
func tryLock(f *os.File) (bool, error) {
	switch err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); {
	case err == nil:
		return true, nil
	case errors.Is(err, unix.EWOULDBLOCK):
		return false, nil
	default:
		return false, fmt.Errorf("lock %s: %w", f.Name(), err)
	}
}

// Running is the PID of the daemon that has these settings, or 0 if none is visible to the caller.
func (set Settings) Running() int {
	procs, _ := os.ReadDir("/proc") // without /proc no process is visible
	for _, p := range procs {
		if pid, err := strconv.Atoi(p.Name()); err == nil && set.isDaemon(pid) {
			return pid
		}
	}
	return 0
}

// isDaemon reports whether a process is a drbdd that has locked the PID file. A zombie has no lock.
func (set Settings) isDaemon(pid int) bool {
	name, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "comm"))
	return strings.Contains(string(name), "drbdd") && set.holdsLock(pid, func(locker int) bool { return locker == pid })
}

// holdsLock reports whether a process of root, or of the PID file's owner, has the file open with an exclusive lock.
// took judges the PID of the process that took the lock.
func (set Settings) holdsLock(pid int, took func(locker int) bool) bool {
	dir := filepath.Join("/proc", strconv.Itoa(pid))
	file, err := os.Stat(set.pidFile())
	if err != nil {
		return false
	}
	if uid := proc.User(pid); uid != 0 && uid != lockfile.Owner(file) {
		return false
	}
	fds, _ := os.ReadDir(dir + "/fdinfo")
	for _, fd := range fds {
		// The lock is looked at first, because stat can hang on the other files of a daemon.
		info, _ := os.ReadFile(dir + "/fdinfo/" + fd.Name())
		if !strings.Contains(string(info), " WRITE ") || !took(locker(string(info))) {
			continue
		}
		if open, err := os.Stat(dir + "/fd/" + fd.Name()); err == nil && os.SameFile(open, file) {
			return true
		}
	}
	return false
}

// locker is the PID of the process that took an exclusive flock on a descriptor, or 0. A child shares the
// descriptor between fork and exec, but did not take the lock. In /proc/PID/fdinfo/FD the line is like
//
//	lock:	1: FLOCK  ADVISORY  WRITE 412 00:19:1043 0 EOF
func locker(fdinfo string) int {
	for line := range strings.Lines(fdinfo) {
		var id, pid int
		if _, err := fmt.Sscanf(line, "lock: %d: FLOCK ADVISORY WRITE %d", &id, &pid); err == nil {
			return pid
		}
	}
	return 0
}
