package peer

import "golang.org/x/sys/unix"

// lowWater is the SO_RCVLOWAT of a socket that a ring watches. A large payload arrives in many TCP segments, and each
// would wake the ring's thread, which can do nothing with a part of a packet.
//
// The threshold never exceeds the bytes that the current packet still lacks, so it delays no packet. The kernel ignores
// it when the connection ends or the receive window is full.
type lowWater struct {
	extra int              // the threshold minus 1, which is the default
	set   func(fd uintptr) // gives the threshold to the socket; stored so that a call does not allocate
}

// missing is how many bytes must arrive before it is worth waking the receiver.
func (r *receiver) missing() int {
	if r.payload == nil || r.want-r.got <= largeBelow {
		return 1
	}
	if r.tls != nil { // The beginning of the next record has left the socket already.
		return max(1, r.want-r.got-r.tls.Buffered())
	}
	return r.want - r.got
}

// setLowWater must be called before each wait for the socket: a threshold that is left over from an earlier wait could
// hide a complete packet. If the socket already has enough bytes, the kernel reports it as readable at once.
func (r *receiver) setLowWater() {
	w := &r.lowWater
	extra := r.missing() - 1
	if extra == w.extra {
		return
	}
	if w.set == nil {
		w.set = func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVLOWAT, w.extra+1) // TCP accepts every value
		}
	}
	w.extra = extra
	_ = r.conn.raw.Control(w.set) // fails only if the socket is closed
}
