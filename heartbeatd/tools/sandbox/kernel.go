package sandbox

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

const restricted = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC

// mountKernel makes /proc, /sys and /dev. Of the kernel's settings, only those of the network namespace can be changed.
func mountKernel(s Spec) error {
	err := errors.Join(
		mount("proc", newRoot+"/proc", restricted, ""),
		mount("sysfs", newRoot+"/sys", restricted|unix.MS_RDONLY, ""),
		mount("tmpfs", newRoot+"/dev", unix.MS_NOSUID, "mode=755,size=4m"),
		mount("devpts", newRoot+"/dev/pts", unix.MS_NOSUID|unix.MS_NOEXEC, "newinstance,ptmxmode=666,mode=620"),
	)
	if err != nil {
		return err
	}
	if s.Cgroup != "" {
		err = mount("cgroup2", newRoot+cgroupRoot, restricted, "")
	}
	for _, name := range []string{"sys", "sysrq-trigger", "irq", "bus", "fs", "acpi", "scsi"} {
		err = errors.Join(err, rebind("/proc/"+name, unix.MS_RDONLY))
	}
	return errors.Join(err, rebind("/proc/sys/net", 0), createDevices(s.Devices))
}

// rebind gives a path mount flags of its own, if it exists.
func rebind(path string, flags uintptr) error {
	err := unix.Mount(newRoot+path, newRoot+path, "", unix.MS_BIND, "")
	if err == nil {
		err = unix.Mount("", newRoot+path, "", unix.MS_BIND|unix.MS_REMOUNT|restricted|flags, "")
	}
	if err != nil && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("remount %s: %w", path, err)
	}
	return nil
}

func createDevices(blocks map[string]uint64) (err error) {
	for name, n := range map[string][2]uint32{"null": {1, 3}, "zero": {1, 5}, "full": {1, 7}, "random": {1, 8}, "urandom": {1, 9}, "tty": {5, 0}} {
		err = errors.Join(err, createDevice("/dev/"+name, unix.S_IFCHR, 0o666, unix.Mkdev(n[0], n[1])))
	}
	for path, number := range blocks {
		err = errors.Join(err, createDevice(path, unix.S_IFBLK, 0o660, number))
	}
	for name, target := range map[string]string{
		"ptmx": "pts/ptmx", "fd": "/proc/self/fd", "stdin": "/proc/self/fd/0", "stdout": "/proc/self/fd/1", "stderr": "/proc/self/fd/2",
	} {
		err = errors.Join(err, os.Symlink(target, newRoot+"/dev/"+name))
	}
	return err
}

func createDevice(path string, kind uint32, mode os.FileMode, number uint64) error {
	if err := os.MkdirAll(filepath.Dir(newRoot+path), 0o755); err != nil {
		return err
	}
	if err := unix.Mknod(newRoot+path, kind, int(number)); err != nil {
		return fmt.Errorf("create %s: %w", path, err)
	}
	return os.Chmod(newRoot+path, mode)
}
