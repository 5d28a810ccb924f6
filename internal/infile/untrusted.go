package infile

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// This file reads where the account of a service can write. That account must not be able to make root open a device or
// a FIFO, or read a file that the account could not read itself.

var (
	errNotRegular  = errors.New("it is not a regular file")
	errForeignLink = errors.New("a user's symbolic link leads to a private file of another user")
)

const (
	untrustedLimit = 64 << 10 // This is enough for the PID, lock and version files of a service.
	maxLinks       = 40       // This is the kernel's limit.
)

// ReadUntrusted reads a small file that a service has written. It must not be a link at all.
func ReadUntrusted(path string) ([]byte, error) { return readRegular(path, untrustedLimit, false) }

// ReadRegular is Read for a path that was found in another program's files, or that such a program can change.
func ReadRegular(path string, limit int64) ([]byte, error) { return readRegular(path, limit, true) }

// OpenRegular opens the file that ReadRegular would read.
func OpenRegular(path string) (*os.File, error) { return openRegular(path, true) }

func readRegular(path string, limit int64, mayBeLink bool) ([]byte, error) {
	f, err := openRegular(path, mayBeLink)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	data, err := ReadAll(f, limit)
	if IsRefused(err) {
		err = &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return data, err
}

// openRegular also opens /dev/null, which is the target of a masked unit, or of a setting that is turned off.
func openRegular(path string, mayBeLink bool) (*os.File, error) {
	found, linkOwners, err := walk(path, mayBeLink)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer func() { _ = unix.Close(found) }()
	var st unix.Stat_t
	switch err = unix.Fstat(found, &st); {
	case err != nil:
	case st.Mode&unix.S_IFMT == unix.S_IFDIR:
		err = unix.EISDIR
	case st.Mode&unix.S_IFMT != unix.S_IFREG && (st.Mode&unix.S_IFMT != unix.S_IFCHR || st.Rdev != unix.Mkdev(1, 3)):
		err = errNotRegular
	case st.Mode&unix.S_IROTH == 0 && slices.ContainsFunc(linkOwners, func(uid uint32) bool { return uid != st.Uid }):
		err = errForeignLink
	}
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	fd, err := unix.Open("/proc/self/fd/"+strconv.Itoa(found), unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil //nolint:gosec // A descriptor is not negative.
}

// walk resolves a path one component at a time, so that nothing can be exchanged behind it. It returns a descriptor with
// O_PATH, and the owners of the links that it has followed, apart from root and this user.
func walk(path string, mayBeLink bool) (fd int, linkOwners []uint32, err error) {
	split := func(path string) []string {
		parts := strings.Split(path, "/")
		if strings.HasPrefix(path, "/") {
			parts[0] = "/"
		}
		return slices.DeleteFunc(parts, func(part string) bool { return part == "" })
	}
	const flags = unix.O_PATH | unix.O_NOFOLLOW | unix.O_CLOEXEC
	if path == "" {
		return -1, nil, unix.ENOENT
	}
	fd = unix.AT_FDCWD
	for rest, links := split(path), 0; len(rest) > 0; rest = rest[1:] {
		var st unix.Stat_t
		next, err := unix.Openat(fd, rest[0], flags, 0)
		if err == nil {
			err = unix.Fstat(next, &st)
		}
		if err == nil && st.Mode&unix.S_IFMT == unix.S_IFLNK && (mayBeLink || len(rest) > 1) {
			target := make([]byte, unix.PathMax)
			var n int
			if n, err = unix.Readlinkat(next, "", target); links == maxLinks {
				err = unix.ELOOP
			}
			links++
			rest = slices.Concat(rest[:1], split(string(target[:max(n, 0)])), rest[1:])
			if st.Uid != 0 && int(st.Uid) != os.Geteuid() {
				linkOwners = append(linkOwners, st.Uid)
			}
			fd, next = next, fd // The target starts from the directory of the link.
		}
		_ = unix.Close(fd) // It fails for AT_FDCWD.
		if fd = next; err != nil {
			_ = unix.Close(fd)
			return -1, nil, err
		}
	}
	return fd, linkOwners, nil
}
