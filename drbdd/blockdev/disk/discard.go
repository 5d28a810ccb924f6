package disk

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"strings"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
)

// discardLimits describes the discards of a block device.
type discardLimits struct {
	granularity int64 // bytes of the unit that the device frees; it may ignore parts of a unit
	alignment   int64 // offset of the first unit; not 0 in a partition that begins within a unit
	plainThin   bool  // a dm-thin volume without an external origin: a discarded unit reads as zeroes
}

// aligned is the part of a range that consists of whole units. It is empty, at the end of the range, if there is none.
func (l discardLimits) aligned(off, n int64) (from, to int64) {
	g := l.granularity
	from = off + ((l.alignment-off)%g+g)%g
	to = from + (off+n-from)/g*g
	if to <= from {
		return off + n, off + n
	}
	return from, to
}

// probeDiscards finds out whether the device frees space, and whether it guarantees zeroes there.
func (d *Disk) probeDiscards(info *blockdev.Info) {
	d.discards.granularity = int64(info.BlockSize)
	if d.allocated = d.isAllocatedFile(); d.allocated {
		return
	}
	if !d.block {
		// A hole after the end of the file changes nothing, and shows whether the file system has holes.
		info.Discard = info.ReadOnly || !refused(d.fallocate(unix.FALLOC_FL_PUNCH_HOLE, info.Size+int64(info.BlockSize), 1))
		info.DiscardZeroes = info.Discard
		return
	}
	// WRITE ZEROES alone frees nothing. Together with discards it unmaps, and guarantees zeroes.
	info.Discard = d.queueLimit("discard_max_bytes") > 0
	info.DiscardZeroes = info.Discard && d.queueLimit("write_zeroes_max_bytes") > 0
	if g := d.queueLimit("discard_granularity"); g > 0 && g%int64(info.BlockSize) == 0 {
		d.discards.granularity = g
		d.discards.alignment, _ = d.sysfsNumber("discard_alignment")
	}
	d.discards.plainThin = info.Discard && !info.DiscardZeroes && d.isPlainThin()
}

// isAllocatedFile reports whether the disk is a file without holes on ext4 or XFS, directly or through a loop device.
// Its space is reserved on purpose: with a hole, a write would fail as soon as that file system is full.
func (d *Disk) isAllocatedFile() bool {
	var st unix.Stat_t
	var fs unix.Statfs_t
	err := cmp.Or(unix.Fstat(d.fd, &st), unix.Fstatfs(d.fd, &fs))
	if err == nil && d.block {
		var name []byte
		name, err = os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/loop/backing_file", unix.Major(st.Rdev), unix.Minor(st.Rdev)))
		file := strings.TrimSuffix(string(name), "\n")
		err = cmp.Or(err, unix.Stat(file, &st), unix.Statfs(file, &fs))
	}
	return err == nil && st.Mode&unix.S_IFMT == unix.S_IFREG && st.Size > 0 && st.Blocks*512 >= st.Size &&
		(fs.Type == unix.EXT4_SUPER_MAGIC || fs.Type == unix.XFS_SUPER_MAGIC)
}

// DiscardGranularity is the size in bytes of the smallest range that a discard frees.
func (d *Disk) DiscardGranularity() int64 { return d.discards.granularity }

// DiscardLeftData reports whether a range was ever found not to read as zeroes after it was discarded.
func (d *Disk) DiscardLeftData() bool { return d.leftData.Load() }

// free carries out a Discard, or a WriteZeroes with the flag Hole. It writes only over blocks that hold data, so it
// allocates nothing.
func (d *Disk) free(r *blockdev.Request) error {
	info := d.Info()
	if info.DiscardZeroes && mayUnmap(r) {
		if err := d.fallocate(unix.FALLOC_FL_PUNCH_HOLE, r.Off, r.Len); !refused(err) {
			return err
		}
	}
	from, to := d.discards.aligned(r.Off, r.Len)
	trim := r.Op == blockdev.Discard || r.Flags&blockdev.Trim != 0
	if !trim || !d.block || !info.Discard || from == to {
		_, err := d.clear(r.Off, r.End())
		return err
	}
	start := from
	if d.discards.alignment != 0 {
		// Linux cuts a discard at the first multiple of the granularity, without regard to the alignment of a stacked
		// device. The first unit may be cut in two and then ignored, so it counts as part of the edge. Starting early
		// lets the cut fall before that unit where possible.
		start, from = r.Off, from+d.discards.granularity
	}
	arg := [2]uint64{uint64(start), uint64(to - start)}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(d.fd), ioctlDiscard, uintptr(unsafe.Pointer(&arg)))
	if errno != 0 && !refused(errno) {
		return errno
	}
	_, head := d.clear(r.Off, from)
	_, tail := d.clear(to, r.End())
	trusted := r.Op == blockdev.Discard || r.Flags&blockdev.Trusted != 0 || d.discards.plainThin
	if err := cmp.Or(head, tail); err != nil || trusted && errno == 0 {
		return err
	}
	found, err := d.clear(from, to)
	if found {
		d.leftData.Store(true)
	}
	return err
}

// mayUnmap reports whether a request allows the disk to free the space of its range.
func mayUnmap(r *blockdev.Request) bool {
	return r.Op == blockdev.Discard || r.Flags&blockdev.Unmap != 0
}

// clearStep is how many bytes clear reads at a time.
const clearStep = 1 << 20

// clearBuffers holds the buffers of clear. A resync of an empty disk would otherwise allocate as much memory as it reads.
var clearBuffers = sync.Pool{New: func() any { return (*[clearStep]byte)(blockdev.Aligned(clearStep)) }}

// clear makes a range read as zeroes by overwriting the blocks that do not. It reports whether it has read any
// data; an unreadable sector does not show that the device ignores discards.
func (d *Disk) clear(from, to int64) (found bool, err error) {
	if from == to {
		return false, nil
	}
	buf := clearBuffers.Get().(*[clearStep]byte)
	defer clearBuffers.Put(buf)
	block := d.Info().BlockSize
	for ; from < to; from += clearStep {
		b := buf[:min(to-from, clearStep)]
		start, end := 0, len(b) // what cannot be read is overwritten, which also repairs a bad sector
		if d.pread(b, from) == nil {
			start, end = nextData(b, 0, block)
			found = found || start < end
		} else {
			clear(b)
		}
		for ; start < end; start, end = nextData(b, end, block) {
			if err := d.writeZeroes(from+int64(start), int64(end-start)); err != nil {
				return found, err
			}
		}
	}
	return found, nil
}

// nextData finds the next run of blocks in b, from offset at, that begins and ends with data. It is empty if there is
// none. A run includes gaps of zeroes that are smaller than a page, because those cannot be unallocated.
func nextData(b []byte, at, block int) (start, end int) {
	isZero := func(i int) bool { return bytes.Equal(b[i:i+block], zeroes[:block]) }
	start = at
	for start < len(b) && isZero(start) {
		start += block
	}
	end = start
	for i := start; i < len(b) && i-end < blockdev.PageSize; i += block {
		if !isZero(i) {
			end = i + block
		}
	}
	return start, end
}
