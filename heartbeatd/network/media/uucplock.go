package media

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/lockfile"
	"example.org/classicha.git/internal/proc"
)

// unfinished is how long a lock file without a readable process number may be
// one that somebody has just made and will write to in a moment.
const unfinished = 10 * time.Second

// uucpLock is a held UUCP lock file: LCK..ttyS0 with the holder's process number
// in ten columns and a newline, by which getty, minicom, pppd and others keep off
// a line that is in use.
type uucpLock struct {
	path string
	pid  int
}

// lockTTY takes the lock of a device. A lock whose process is gone is removed; one
// of a living process is an error.
func lockTTY(dir, tty string, pid int) (*uucpLock, error) {
	base := filepath.Base(tty)
	l := &uucpLock{path: filepath.Join(dir, "LCK.."+base), pid: pid}
	// Made under another name and linked into place, the lock file appears with
	// its content, and only one of several contenders gets it.
	tmp, err := writeTemp(dir, fmt.Appendf(nil, "%10d\n", pid))
	if err != nil {
		return nil, fmt.Errorf("cannot lock line %s: %w", tty, err)
	}
	defer os.Remove(tmp)
	for range 3 {
		if err = os.Link(tmp, l.path); !errors.Is(err, fs.ErrExist) {
			break
		}
		if !mayLock(l.path, tty) {
			_ = os.Rename(tmp, l.path) // if it cannot be replaced, the line is used without a lock
			return l, nil
		}
		holder, stale := lockHolder(l.path, time.Now())
		if !stale {
			return nil, fmt.Errorf("cannot lock line %s: process %s holds %s", tty, holder, l.path)
		}
		os.Remove(l.path)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot lock line %s: %w", tty, err)
	}
	return l, nil
}

// writeTemp writes a new file under a name that no other user can guess and occupy.
func writeTemp(dir string, data []byte) (string, error) {
	f, err := os.CreateTemp(dir, "LTMP.")
	if err != nil {
		return "", err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Chmod(0o644), f.Close()); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}

// mayLock reports whether a lock file was made by a user who can open the device. Every user can create files in the
// lock directory, and must not be able to take a heartbeat link away by that.
func mayLock(path, tty string) bool {
	lock, err := os.Lstat(path)
	if err != nil {
		return true // it is gone: the caller tries again
	}
	if !lock.Mode().IsRegular() {
		return false
	}
	owner := lockfile.Owner(lock)
	var device unix.Stat_t
	if lockfile.Trusted(owner) || unix.Stat(tty, &device) != nil || int(device.Uid) == owner || device.Mode&0o006 != 0 {
		return true
	}
	holder, _ := lockHolder(path, time.Now())
	pid, _ := strconv.Atoi(holder)
	return device.Mode&0o060 != 0 && proc.User(pid) == owner && slices.Contains(proc.Groups(pid), int(device.Gid))
}

// lockHolder tells who holds a lock file and whether it is stale. A lock of our own
// process is not: two media on one line would mix their frames.
func lockHolder(path string, now time.Time) (holder string, stale bool) {
	b, err := infile.Read(path, infile.State)
	if err != nil {
		return "", errors.Is(err, fs.ErrNotExist) // gone meanwhile: try again
	}
	pid, err := strconv.Atoi(string(bytes.TrimSpace(b)))
	if err != nil && len(b) == 4 {
		pid, err = int(binary.NativeEndian.Uint32(b)), nil // the old binary form
	}
	if err != nil || pid <= 0 {
		fi, err := os.Stat(path)
		return "(unreadable)", err == nil && now.Sub(fi.ModTime()).Abs() > unfinished // later than now: the clock was set back
	}
	return strconv.Itoa(pid), errors.Is(unix.Kill(pid, 0), unix.ESRCH)
}

// release removes the lock if it is still ours.
func (l *uucpLock) release() {
	b, err := infile.Read(l.path, infile.State)
	if err == nil && string(bytes.TrimSpace(b)) == strconv.Itoa(l.pid) {
		os.Remove(l.path)
	}
}
