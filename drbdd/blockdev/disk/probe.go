package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
)

var noContext = context.Background()

// probe finds out size, block size, and what the device can do.
func (d *Disk) probe(opt Options) error {
	info := blockdev.Info{BlockSize: 512, MaxIO: blockdev.DefaultMaxIO, ReadOnly: opt.ReadOnly}
	d.align = 512
	if d.block {
		n, err := unix.IoctlGetInt(d.fd, unix.BLKSSZGET)
		if err != nil {
			return fmt.Errorf("cannot get the block size: %w", err)
		}
		info.BlockSize, d.align = n, n
		if ro, err := unix.IoctlGetInt(d.fd, unix.BLKROGET); err == nil && ro != 0 {
			info.ReadOnly = true
		}
	} else if !opt.Buffered {
		d.align = fileAlign(d.fd)
		info.BlockSize = max(info.BlockSize, d.align)
	}
	if opt.BlockSize > info.BlockSize {
		info.BlockSize = opt.BlockSize
	}
	size, err := d.size()
	if err != nil {
		return err
	}
	info.Size = size &^ int64(info.BlockSize-1)
	if err := info.Valid(); err != nil {
		return err
	}
	d.probeDiscards(&info)
	d.info = info
	return nil
}

// fileAlign is the alignment that direct I/O on the file wants; statx tells it since Linux 6.1. For a file that has ever
// been copied with a reflink, XFS asks for whole blocks in writes, although smaller ones work. That must not become the
// sector size of the mirror, so the alignment of reads counts if the kernel gives it.
func fileAlign(fd int) int {
	var st unix.Statx_t
	err := unix.Statx(fd, "", unix.AT_EMPTY_PATH, unix.STATX_DIOALIGN|unix.STATX_DIO_READ_ALIGN, &st)
	if st.Mask&unix.STATX_DIO_READ_ALIGN != 0 && st.Dio_read_offset_align > 0 {
		st.Dio_offset_align = st.Dio_read_offset_align
	}
	if err == nil && st.Mask&unix.STATX_DIOALIGN != 0 && st.Dio_offset_align > 512 {
		return int(st.Dio_offset_align)
	}
	return 512
}

// queueLimit reads a setting of the device's queue; 0 when there is none.
func (d *Disk) queueLimit(name string) int64 {
	n, ok := d.sysfsNumber("queue/" + name)
	if !ok {
		n, _ = d.sysfsNumber("../queue/" + name) // a partition has its disk's queue
	}
	return n
}

// sysfsNumber reads a number from a file in the device's directory in sysfs.
func (d *Disk) sysfsNumber(name string) (n int64, ok bool) {
	var st unix.Stat_t
	if unix.Fstat(d.fd, &st) != nil {
		return 0, false
	}
	b, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/%s", unix.Major(st.Rdev), unix.Minor(st.Rdev), name))
	if err != nil {
		return 0, false
	}
	n, err = strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64)
	return n, err == nil
}

func (d *Disk) size() (int64, error) {
	if !d.block {
		st, err := d.file.Stat()
		if err != nil {
			return 0, err
		}
		return st.Size(), nil
	}
	n, err := d.file.Seek(0, 2)
	if err != nil {
		return 0, fmt.Errorf("cannot get the size: %w", err)
	}
	return n, nil
}

// Refresh asks the device for its size again, after it was grown, and returns it.
func (d *Disk) Refresh() (int64, error) {
	n, err := d.size()
	if err != nil {
		return 0, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.info.Size = n &^ int64(d.info.BlockSize-1)
	return d.info.Size, nil
}

// refused says that the device refused an operation that it could do another way.
func refused(err error) bool {
	return errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.ENODEV)
}
