package state

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/internal/lockfile"
	"example.org/classicha.git/internal/proc"
)

// PIDState is what a pid file says about a running daemon.
type PIDState int

// The three answers of `heartbeat -s`, whose exit codes are 3, 1 and 0
// (heartbeat-config 6).
const (
	NoPIDFile PIDState = iota // missing or unreadable
	StalePID                  // the process is gone, or its number belongs to another program now
	Running
)

// pidWidth is the width of the number; with the newline the file has 11 bytes.
const pidWidth = 10

// ErrNotWritable is wrapped by AcquirePID when the file cannot be made; the
// daemon exits with code 4.
var ErrNotWritable = errors.New("pid file not writable")

// PIDFile is the lock that belongs to our pid file, held as long as we run: two daemons that start at the same moment
// cannot both win. The lock ends with the process and with an exec of itself; the pid file stays, as the original's does.
//
// The lock is on a private file beside the pid file, because every user can read the pid file and so could lock it.
// Heartbeat 3.0.6 and earlier releases do not take this lock. They are recognised by the PID in the file, and recognise
// us in the same way.
type PIDFile struct{ lock *os.File }

// lockSuffix makes the name of the lock file from that of the pid file.
const lockSuffix = ".lock"

// CheckPID reads the pid file. pid is the number in it, 0 with NoPIDFile.
func CheckPID(path string) (pid int, s PIDState) {
	b, err := readSmall(path, 64)
	if err != nil {
		return 0, NoPIDFile
	}
	pid, err = strconv.Atoi(strings.TrimSpace(string(b)))
	if err != nil || pid <= 0 {
		return 0, NoPIDFile
	}
	if state, _ := proc.Stat(pid); state == "" && errors.Is(syscall.Kill(pid, 0), syscall.EPERM) { // /proc is mounted with hidepid.
		return pid, Running
	}
	if !isDaemon(pid) || !mayHaveWritten(pid, path) {
		return pid, StalePID
	}
	return pid, Running
}

// AcquirePID makes the pid file ours. If another daemon runs, ours or the
// original, p is nil and other is its pid. An error wraps ErrNotWritable.
func AcquirePID(path string, pid int) (p *PIDFile, other int, err error) {
	lock, err := lockfile.Open(path + lockSuffix)
	if err != nil {
		// After an upgrade in place the lock file is new, and /run may have no room for it. The pid file still names us.
		if own, _ := CheckPID(path); own == pid {
			return &PIDFile{}, 0, nil
		}
		return nil, 0, fmt.Errorf("%w: %w", ErrNotWritable, err)
	}
	defer func() {
		if p == nil {
			_ = lock.Close()
		}
	}()
	for range 40 {
		err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		var s PIDState
		// Our own number: we executed ourselves again (quick restart).
		if other, s = CheckPID(path); s == Running && other != pid {
			return nil, other, nil
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			break
		}
		// A process that was killed holds its lock for a moment longer than it can be seen.
		time.Sleep(50 * time.Millisecond)
	}
	switch {
	case errors.Is(err, syscall.EWOULDBLOCK):
		return nil, other, nil
	case err != nil:
		return nil, 0, fmt.Errorf("%w: lock %s: %w", ErrNotWritable, lock.Name(), err)
	case other != pid:
		if err := writePID(path, pid); err != nil {
			return nil, 0, fmt.Errorf("%w: %w", ErrNotWritable, err)
		}
	}
	return &PIDFile{lock}, 0, nil
}

// writePID overwrites the file in place, which also works on a full file system.
func writePID(path string, pid int) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0o644)
	if err != nil {
		return err
	}
	n, err := fmt.Fprintf(f, "%*d\n", pidWidth, pid)
	return errors.Join(err, f.Truncate(int64(n)), f.Close())
}

// Close gives the lock up; the file stays.
func (p *PIDFile) Close() error {
	if p.lock == nil {
		return nil
	}
	return p.lock.Close()
}

// mayHaveWritten reports whether a process runs as root or as the owner of the pid file. Any user can call a process
// heartbeat, and wait until it gets the PID of a stale file.
func mayHaveWritten(pid int, path string) bool {
	uid := proc.User(pid)
	info, err := os.Stat(path)
	return uid == 0 || err == nil && lockfile.Owner(info) == uid
}

// isDaemon tells whether pid is a running heartbeat: ours or the original's.
// The number of a dead daemon may have gone to any program, also to one of our
// commands, which share the binary: so the program's file and the name it was
// called by are looked at. The original calls itself
// "heartbeat: master control process".
func isDaemon(pid int) bool {
	dir := filepath.Join("/proc", strconv.Itoa(pid))
	if state, _ := proc.Stat(pid); state == "" || state == "Z" || state == "X" {
		return false
	}
	exe, err := os.Readlink(filepath.Join(dir, "exe"))
	if errors.Is(err, os.ErrPermission) {
		// `heartbeat -s` as a user: the name must do.
		exe = ""
	} else if err != nil {
		return false
	}
	cmd, err := os.ReadFile(filepath.Join(dir, "cmdline"))
	if err != nil {
		return false
	}
	self, _ := os.Executable()
	return daemonProgram(exe, self) && daemonName(string(cmd))
}

// daemonProgram: an upgraded package leaves "/path/heartbeatd (deleted)".
func daemonProgram(exe, self string) bool {
	exe = strings.TrimSuffix(exe, " (deleted)")
	return exe == "" || exe == self || daemonBase(exe)
}

func daemonName(cmdline string) bool {
	arg0, _, _ := strings.Cut(cmdline, "\x00")
	return strings.HasPrefix(arg0, "heartbeat: ") || daemonBase(arg0)
}

func daemonBase(path string) bool {
	b := filepath.Base(path)
	return b == "heartbeat" || b == "heartbeatd"
}
