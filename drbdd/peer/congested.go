package peer

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/wire"
)

// Congested tells whether the send buffer of the data socket is more than four fifths full, which is what DRBD means
// by the word. A session that has ended is not.
func (s *Session) Congested() (full bool) {
	_ = s.queue(wire.DataSocket).conn.raw.Control(func(fd uintptr) {
		// SIOCOUTQ counts payload only, and the size of the buffer is for all memory of the packets.
		var mem [unix.SK_MEMINFO_VARS]uint32
		size := uint32(unsafe.Sizeof(mem))
		_, _, errno := unix.Syscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_MEMINFO,
			uintptr(unsafe.Pointer(&mem)), uintptr(unsafe.Pointer(&size)), 0)
		full = errno == 0 && mem[unix.SK_MEMINFO_WMEM_QUEUED] > mem[unix.SK_MEMINFO_SNDBUF]/5*4
	})
	return full
}
