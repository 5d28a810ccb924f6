package disk

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// dmTable is the argument of DM_TABLE_STATUS (linux/dm-ioctl.h), with room for a table of one short line.
type dmTable struct {
	head   unix.DmIoctl
	target unix.DmTargetSpec
	params [256]byte
}

// readDMTable asks the device mapper for the table of a device. That fails without its control device, as in a container.
func readDMTable(dev uint64) (t *dmTable, ok bool) {
	control, err := os.OpenFile("/dev/mapper/control", os.O_RDWR, 0)
	if err != nil {
		return nil, false
	}
	defer func() { _ = control.Close() }()
	t = &dmTable{head: unix.DmIoctl{
		Version: [3]uint32{unix.DM_VERSION_MAJOR}, Flags: unix.DM_STATUS_TABLE_FLAG, Dev: dev,
		Data_size: uint32(unsafe.Sizeof(*t)), Data_start: unix.SizeofDmIoctl,
	}}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, control.Fd(), unix.DM_TABLE_STATUS, uintptr(unsafe.Pointer(t)))
	return t, errno == 0
}

// only returns the parameters of a table that is a single line with that target, and nil for any other table.
func (t *dmTable) only(target string) []string {
	h := t.head
	single := h.Flags&unix.DM_BUFFER_FULL_FLAG == 0 && h.Target_count == 1 && h.Data_start == unix.SizeofDmIoctl
	if !single || unix.ByteSliceToString(t.target.Target_type[:]) != target {
		return nil
	}
	return strings.Fields(unix.ByteSliceToString(t.params[:]))
}

// isPlainThin reports whether the device is a dm-thin volume without an external origin. It reports false if the device
// mapper cannot be asked; that only makes holes slower.
func (d *Disk) isPlainThin() bool {
	var st unix.Stat_t
	if _, isDM := d.sysfsNumber("dm/suspended"); !isDM || unix.Fstat(d.fd, &st) != nil {
		return false
	}
	t, ok := readDMTable(uint64(st.Rdev))
	return ok && t.isPlainThin()
}

// isPlainThin reports whether the table is the single line "thin POOL ID". A third parameter names an external
// origin, whose data shows through wherever the volume is unmapped.
func (t *dmTable) isPlainThin() bool { return len(t.only("thin")) == 2 }

// UnreliableZeroes reports whether a range that reads as zeroes can change without being written. That happens above a
// thin pool that does not zero new chunks: a write allocates a whole chunk, and the rest of it shows old data.
// It also reports true for a device of the device mapper whose table cannot be read.
func (d *Disk) UnreliableZeroes() bool {
	var st unix.Stat_t
	if !d.block || unix.Fstat(d.fd, &st) != nil {
		return false
	}
	return aboveUnzeroedPool(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(st.Rdev), unix.Minor(st.Rdev)), readDMTable)
}

// aboveUnzeroedPool searches the device with that directory in sysfs, and all devices below it.
func aboveUnzeroedPool(dir string, readTable func(dev uint64) (*dmTable, bool)) bool {
	if _, err := os.Stat(dir + "/partition"); err == nil {
		dir += "/.."
	}
	if _, err := os.Stat(dir + "/dm"); err == nil {
		var major, minor uint32
		number, _ := os.ReadFile(dir + "/dev")
		if _, err := fmt.Sscanf(string(number), "%d:%d", &major, &minor); err != nil {
			return true
		}
		if t, ok := readTable(unix.Mkdev(major, minor)); !ok || slices.Contains(t.only("thin-pool"), "skip_block_zeroing") {
			return true
		}
	}
	below, _ := os.ReadDir(dir + "/slaves")
	return slices.ContainsFunc(below, func(e os.DirEntry) bool { return aboveUnzeroedPool(dir+"/slaves/"+e.Name(), readTable) })
}
