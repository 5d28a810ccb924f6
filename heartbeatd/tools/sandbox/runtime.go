package sandbox

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/mounts"
)

var (
	runtimeDirs = []string{"/run", "/dev/shm"}
	// systemTrees belong to the host's systemd. The sandbox's systemd makes its own.
	systemTrees = []string{"/run/systemd", "/run/udev", "/run/user", "/run/credentials", "/run/log/journal"}
	// hostState describes daemons, disks and mounts that the sandbox does not have. Only its directories are copied.
	hostState = []string{"/run/heartbeat", "/run/drbd", "/run/drbdd", "/run/mount", "/run/blkid", "/run/initramfs", "/run/containerd", "/run/docker"}
)

// copyRuntimeDirs copies the directories that services expect from the boot, the units that were added or masked at run
// time, and the stale files and sockets that can keep a service from starting.
func copyRuntimeDirs(mounted map[string]*mounts.Mount, withSystemd bool) error {
	sockets, _ := os.ReadFile("/proc/1/net/unix") // This is still the host's /proc.
	copyOne := func(path string, entry fs.DirEntry, _ error) error {
		if entry == nil {
			return nil
		}
		isUnit := withSystemd && (path == "/run/systemd" || below(path, []string{runtimeUnits}))
		foreign := path != "/run" && mounted[path] != nil && mounted[path].FSType != "tmpfs"
		if foreign || !isUnit && below(path, systemTrees) {
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		switch info, err := entry.Info(); {
		case err != nil: // It has just been removed.
		case isUnit, entry.IsDir(), entry.Type() == fs.ModeSymlink:
			return copyEntry(path, newRoot+path, info)
		case isLeftover(path, info, sockets):
			_ = copyEntry(path, newRoot+path, info) // It may be removed at any time.
		}
		return nil
	}
	for i, options := range []string{"mode=755,size=10%", "mode=1777"} {
		dir := runtimeDirs[i]
		if err := mount("tmpfs", newRoot+dir, unix.MS_NODEV|unix.MS_NOSUID|restrictions(mounted[dir])&unix.MS_NOEXEC, options); err != nil {
			return err
		}
		if info, err := os.Lstat(dir); err != nil || !info.IsDir() {
			continue
		}
		if err := filepath.WalkDir(dir, copyOne); err != nil {
			return err
		}
	}
	return nil
}

// isLeftover excludes the sockets and PID files of running processes. Those may belong to a dependency of the service,
// which must start again in the sandbox, so Compare judges them.
func isLeftover(path string, info fs.FileInfo, sockets []byte) bool {
	const maxSize = 64 << 10
	switch {
	case below(path, hostState), below(path, podmanState):
		return false
	case info.Mode().Type() == fs.ModeSocket:
		return !bytes.Contains(sockets, []byte(path+"\n"))
	}
	return info.Mode().IsRegular() && info.Size() <= maxSize && namedProcess(path).PID == 0
}

// continuePIDs lets the sandbox's PIDs begin near the host's current one, if the kernel supports that. Otherwise a stale
// PID file from the boot could name a process of the sandbox.
func continuePIDs() {
	if onHost, err := os.Readlink("/proc/self"); err == nil {
		_ = os.WriteFile("/proc/sys/kernel/ns_last_pid", []byte(onHost), 0)
	}
}
