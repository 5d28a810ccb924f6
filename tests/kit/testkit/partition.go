package testkit

import (
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// AddPartition tells the kernel about a partition of a device without a partition table. start and length are in sectors.
// It replaces addpart, which Debian 13 lacks.
func AddPartition(tb testing.TB, device string, number int32, start, length int64) {
	tb.Helper()
	changePartition(tb, device, unix.BLKPG_ADD_PARTITION, unix.BlkpgPartition{Pno: number, Start: start << 9, Length: length << 9})
}

// DeletePartition undoes AddPartition.
func DeletePartition(tb testing.TB, device string, number int32) {
	tb.Helper()
	changePartition(tb, device, unix.BLKPG_DEL_PARTITION, unix.BlkpgPartition{Pno: number})
}

func changePartition(tb testing.TB, device string, op int32, p unix.BlkpgPartition) {
	tb.Helper()
	fd, err := unix.Open(device, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		tb.Fatal(err)
	}
	defer func() { _ = unix.Close(fd) }()
	arg := unix.BlkpgIoctlArg{Op: op, Datalen: int32(unsafe.Sizeof(p)), Data: (*byte)(unsafe.Pointer(&p))}
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.BLKPG, uintptr(unsafe.Pointer(&arg))); errno != 0 {
		tb.Fatalf("partition %d of %s: %v", p.Pno, device, errno)
	}
}
