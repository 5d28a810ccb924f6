package disk

import (
	"bytes"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// dmTable is the argument of DM_TABLE_STATUS (linux/dm-ioctl.h), with room for a table of one short line.
type dmTable struct {
	head   unix.DmIoctl
	target unix.DmTargetSpec
	params [256]byte
}

// isPlainThin reports whether the device is a dm-thin volume without an external origin. It reports false if the device
// mapper cannot be asked, as in a container; that only makes holes slower.
func (d *Disk) isPlainThin() bool {
	var st unix.Stat_t
	if _, isDM := d.sysfsNumber("dm/suspended"); !isDM || unix.Fstat(d.fd, &st) != nil {
		return false
	}
	control, err := os.OpenFile("/dev/mapper/control", os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer func() { _ = control.Close() }()
	var t dmTable
	t.head = unix.DmIoctl{
		Version: [3]uint32{unix.DM_VERSION_MAJOR}, Flags: unix.DM_STATUS_TABLE_FLAG, Dev: uint64(st.Rdev),
		Data_size: uint32(unsafe.Sizeof(t)), Data_start: unix.SizeofDmIoctl,
	}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, control.Fd(), unix.DM_TABLE_STATUS, uintptr(unsafe.Pointer(&t)))
	return errno == 0 && t.isPlainThin()
}

// isPlainThin reports whether the table is the single line "thin POOL ID". A third parameter names an external
// origin, whose data shows through wherever the volume is unmapped.
func (t *dmTable) isPlainThin() bool {
	h := t.head
	if h.Flags&unix.DM_BUFFER_FULL_FLAG != 0 || h.Target_count != 1 || h.Data_start != unix.SizeofDmIoctl {
		return false
	}
	params, _, _ := bytes.Cut(t.params[:], []byte{0})
	return unix.ByteSliceToString(t.target.Target_type[:]) == "thin" && len(bytes.Fields(params)) == 2
}
