package disk

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
)

// Numbers of linux/fs.h that x/sys does not have.
const (
	ioctlDiscard = 0x1277 // BLKDISCARD
	rwfDsync     = 0x2    // RWF_DSYNC
)

// carryOut does one checked request other than Flush, and waits for it.
func (d *Disk) carryOut(r *blockdev.Request) error {
	switch r.Op {
	case blockdev.Read:
		return d.pread(r.Data, r.Off)
	case blockdev.Write:
		return d.pwrite(r.Data, r.Off, r.Flags&blockdev.FUA != 0)
	}
	var err error
	if r.Op == blockdev.Discard || r.Flags&blockdev.Hole != 0 {
		err = d.free(r)
	} else {
		err = d.zero(r.Off, r.Len, r.Flags&blockdev.Unmap != 0)
	}
	if err != nil {
		return err
	}
	if r.Flags&blockdev.FUA != 0 {
		return d.fdatasync()
	}
	return nil
}

func (d *Disk) aligned(b []byte) bool {
	return uintptr(unsafe.Pointer(unsafe.SliceData(b)))&uintptr(d.align-1) == 0
}

// pread fills b. What does not begin at an aligned address goes through a buffer that does.
func (d *Disk) pread(b []byte, off int64) error {
	if !d.aligned(b) {
		tmp := blockdev.Aligned(len(b))
		if err := d.pread(tmp, off); err != nil {
			return err
		}
		copy(b, tmp)
		return nil
	}
	for len(b) > 0 {
		n, err := unix.Pread(d.fd, b, off)
		switch {
		case err == unix.EINTR:
			continue
		case err != nil:
			return err
		case n == 0 || n%d.align != 0 && n != len(b):
			return unix.EIO // the device ends here, though it said otherwise
		}
		b, off = b[n:], off+int64(n)
	}
	return nil
}

// pwrite stores b; stable makes it return only when the device has it for good (FUA).
func (d *Disk) pwrite(b []byte, off int64, stable bool) error {
	if !d.aligned(b) {
		tmp := blockdev.Aligned(len(b))
		copy(tmp, b)
		b = tmp
	}
	for len(b) > 0 {
		var n int
		var err error
		if stable {
			n, err = unix.Pwritev2(d.fd, [][]byte{b}, off, rwfDsync)
		} else {
			n, err = unix.Pwrite(d.fd, b, off)
		}
		switch {
		case err == unix.EINTR:
			continue
		case err != nil:
			return err
		case n == 0 || n%d.align != 0 && n != len(b):
			return unix.EIO
		}
		b, off = b[n:], off+int64(n)
	}
	return nil
}

func (d *Disk) fdatasync() error {
	d.stats.Syncs.Add(1)
	for {
		if err := unix.Fdatasync(d.fd); err != unix.EINTR {
			return err
		}
	}
}

func (d *Disk) fallocate(mode uint32, off, n int64) error {
	if d.allocated { // On XFS, zeroing a range frees it first.
		return unix.EOPNOTSUPP
	}
	for {
		if err := unix.Fallocate(d.fd, mode|unix.FALLOC_FL_KEEP_SIZE, off, n); err != unix.EINTR {
			return err
		}
	}
}

// zero makes the range read as zeroes: as a hole when it may and can be, by the device's
// or file system's own means, or by writing.
func (d *Disk) zero(off, n int64, unmap bool) error {
	if unmap {
		if err := d.fallocate(unix.FALLOC_FL_PUNCH_HOLE, off, n); !refused(err) {
			return err
		}
	}
	if err := d.fallocate(unix.FALLOC_FL_ZERO_RANGE, off, n); !refused(err) {
		return err
	}
	return d.writeZeroes(off, n)
}

// writeZeroes writes zeroes as data.
func (d *Disk) writeZeroes(off, n int64) error {
	for n > 0 {
		k := min(n, int64(len(zeroes)))
		if err := d.pwrite(zeroes[:k], off, false); err != nil {
			return err
		}
		off, n = off+k, n-k
	}
	return nil
}

// zeroes is written where nothing better works; never changed.
var zeroes = blockdev.Aligned(128 << 10)
