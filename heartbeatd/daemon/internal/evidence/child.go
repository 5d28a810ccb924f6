package evidence

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/syncflags"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/service/fsdamage"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/mounts"
)

// This file is the child process that touches a file system. A thread of the daemon that hung there would block its
// exit and its reload.

const (
	processName = "ha-storage-test"
	modeRead    = "read"
	modeWrite   = "write"
	modeFlags   = "flags" // It is modeRead with the lines of sync_writes.
)

// The child branches off here, so that it never runs the main function of the program.
func init() {
	if len(os.Args) == 2 && os.Args[0] == observerName {
		runObserver(os.Args[1])
	}
	if len(os.Args) < 4 || os.Args[0] != processName {
		return
	}
	runtime.LockOSThread() // The parent reads where the first thread waits.
	_ = os.WriteFile("/proc/self/comm", []byte(processName), 0)
	var synced []config.SyncDir
	var watch syncflags.Watch
	if len(os.Args) > 4 {
		_ = json.Unmarshal([]byte(os.Args[4]), &synced) // The parent has written it.
		watch.File = os.NewFile(3, "inotify")
	}
	_ = json.NewEncoder(os.Stdout).Encode(examine(os.Args[2], os.Args[1] == modeWrite, os.Args[3], synced, watch))
	syscall.Exit(0)
}

// examine takes the directory for the notes about an XFS that has shut down.
func examine(dir string, write bool, notes string, synced []config.SyncDir, watch syncflags.Watch) proof.Space {
	real, err := filepath.EvalSymlinks(dir)
	if failed, ok := errors.AsType[*os.PathError](err); ok && errors.Is(err, unix.EIO) { // Such an XFS fails every stat.
		real, err = failed.Path, nil
	}
	if err != nil {
		return proof.Space{Error: err.Error()}
	}
	table, _ := mounts.Read(mounts.Self)
	m := mounts.Holding(table, real)
	if m == nil || m.Mountpoint != real {
		return proof.Space{Error: "it is not mounted"}
	}
	if fsdamage.ShutDown(m) {
		_ = fsdamage.Note(notes, dir) // The status reports a state directory that cannot be written.
		return proof.Space{Outcome: proof.WriteFailed, Error: "it has shut down", Stopped: true}
	}
	unsynced := syncflags.Apply(synced, m, watch, fsdamage.Errors(m) > 0) // The write test then commits the flags.
	s := measure(m, write)
	s.Errors, s.Stopped = fsdamage.Errors(m), fsdamage.Stopped(m)
	if unsynced != nil && !s.Stopped {
		s.Unsynced = unsynced.Error()
	}
	return s
}

func measure(m *mounts.Mount, write bool) proof.Space {
	dir := m.Mountpoint
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return proof.Space{Error: err.Error()}
	}
	if fs.Flags&unix.ST_RDONLY != 0 { // An image is always full.
		return proof.Space{Error: "it is read-only"}
	}
	if strings.Contains(m.VFSOptions, ",resuid=") { // The service may use root's reserve, but not the one that ext4 keeps for itself.
		fs.Bavail = fs.Bfree - min(fs.Bfree, fs.Blocks/50, 4096)
	}
	size := uint64(fs.Frsize) //nolint:gosec // A block size is positive.
	s := proof.Space{Outcome: proof.Measured, Used: (fs.Blocks - fs.Bfree) * size, Available: fs.Bavail * size, Inodes: fs.Files, FreeInodes: min(fs.Ffree, fs.Files)}
	if !write {
		return s
	}
	if fsdamage.Errors(m) == 0 { // The search could meet the damage again, and turn the file system read-only.
		s.Settings = drillstate.StampSettings(dir) // The write then commits the journal, so the standby has what the stamp covers.
	}
	switch err := writeBlock(dir); {
	case err == nil, errors.Is(err, unix.ENOTDIR): // A bind mount may be a single file.
	case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.EDQUOT):
		s.Outcome = proof.NoSpace
	default:
		s.Outcome, s.Error = proof.WriteFailed, err.Error()
	}
	return s
}

// writeBlock uses a file without a name, which no service or backup sees and which no crash leaves behind.
func writeBlock(dir string) error {
	f, err := os.OpenFile(filepath.Clean(dir), unix.O_TMPFILE|os.O_WRONLY, 0o600)
	if errors.Is(err, unix.EOPNOTSUPP) {
		f, err = os.CreateTemp(dir, "."+processName)
		if err == nil {
			err = os.Remove(f.Name())
		}
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	if _, err := f.WriteString(processName); err != nil {
		return err
	}
	return f.Sync()
}
