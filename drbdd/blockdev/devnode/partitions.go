package devnode

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// partition is a partition that the kernel has of a device. The kernel does not scan our devices, but
// partx -a adds partitions all the same.
type partition struct {
	name  string // loop0p1
	index int32
	dev   uint64
}

func partitions(dev uint64) (parts []partition) {
	disk := "/sys/dev/block/" + Number(dev)
	entries, _ := os.ReadDir(disk)
	for _, e := range entries {
		dir := filepath.Join(disk, e.Name())
		f := dir + "/partition"
		if !e.IsDir() || attribute(f) == "" {
			continue
		}
		var major, minor uint32
		if _, err := fmt.Sscanf(attribute(dir+"/dev"), "%d:%d", &major, &minor); err != nil {
			continue // it was deleted meanwhile
		}
		index, _ := strconv.ParseInt(attribute(f), 10, 32)
		parts = append(parts, partition{name: filepath.Base(dir), index: int32(index), dev: unix.Mkdev(major, minor)})
	}
	return parts
}

// attribute is the value in a file of /sys, or empty.
func attribute(path string) string {
	b, _ := os.ReadFile(path)
	return strings.TrimSpace(string(b))
}

// DeletePartitions makes the kernel forget the partitions of an open device. The partition table on
// the device is not touched.
func DeletePartitions(f *os.File, dev uint64) error {
	for _, p := range partitions(dev) {
		part := &unix.BlkpgPartition{Pno: p.index}
		arg := &unix.BlkpgIoctlArg{Op: unix.BLKPG_DEL_PARTITION, Datalen: int32(unsafe.Sizeof(*part)), Data: (*byte)(unsafe.Pointer(part))}
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, f.Fd(), unix.BLKPG, uintptr(unsafe.Pointer(arg)))
		runtime.KeepAlive(f)
		if errno != 0 && errno != unix.ENXIO {
			return fmt.Errorf("delete partition %s: %w", p.name, errno)
		}
	}
	return nil
}
