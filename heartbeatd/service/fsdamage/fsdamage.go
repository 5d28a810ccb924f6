// Package fsdamage finds out what the kernel knows about errors in a mounted file system. It repairs nothing.
//
// ext4 counts its errors in the superblock until e2fsck has run, so they follow a mirror to the next node. XFS only shuts
// down, and looks healthy after the next mount. The node that sees this therefore keeps a note, which the operator removes.
package fsdamage

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/mounts"
	"golang.org/x/sys/unix"
)

// NotesDir is the name of the directory for those notes, in the state directory.
const NotesDir = "xfs-shutdown"

// Errors returns the number of errors that ext4 has recorded. It reads only /sys.
func Errors(m *mounts.Mount) int {
	device, err := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", m.Major, m.Minor))
	if err != nil || !strings.HasPrefix(m.FSType, "ext") {
		return 0
	}
	text, _ := os.ReadFile(filepath.Join("/sys/fs/ext4", filepath.Base(device), "errors_count"))
	n, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return n
}

// Stopped reports whether a file system that can be written no longer is. Some kernels before 6.15, among them those of
// Debian 12 and 13, show no option for an ext4 that has stopped after an error, so it then accesses the mount point.
func Stopped(m *mounts.Mount) bool {
	return showsStop(m) || Errors(m) > 0 && refusesFiles(m.Mountpoint)
}

func refusesFiles(dir string) bool {
	fd, err := unix.Open(dir, unix.O_TMPFILE|unix.O_WRONLY|unix.O_CLOEXEC, 0o600)
	if err == nil {
		_ = unix.Close(fd)
	}
	return errors.Is(err, unix.EROFS) || errors.Is(err, unix.EIO)
}

func showsStop(m *mounts.Mount) bool {
	stopped := func(option string) bool { return option == "ro" || option == "emergency_ro" || option == "shutdown" }
	return slices.Contains([]string{"ext2", "ext3", "ext4", "xfs", "btrfs"}, m.FSType) && slices.ContainsFunc(strings.Split(m.Options+","+m.VFSOptions, ","), stopped)
}

// ShutDown reports whether an XFS has shut down. It accesses the mount point.
func ShutDown(m *mounts.Mount) bool {
	if m.FSType != "xfs" {
		return false
	}
	_, err := os.Stat(m.Mountpoint)
	return errors.Is(err, syscall.EIO)
}

// Note records that the XFS on dir has shut down. The note is an empty file, and its name is the escaped mount point.
func Note(notes, dir string) error {
	if err := os.MkdirAll(notes, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(NoteFile(notes, dir), nil, 0o644); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(notes), durable.SyncDir(filepath.Dir(notes)))
}

// NoteFile returns the path of the note about a mount point.
func NoteFile(notes, dir string) string {
	return filepath.Join(notes, url.PathEscape(strings.TrimPrefix(dir, "/")))
}

// Noted reports whether there is such a note.
func Noted(notes, dir string) bool {
	_, err := os.Lstat(NoteFile(notes, dir))
	return err == nil
}
