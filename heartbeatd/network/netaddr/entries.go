package netaddr

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// Entry is one address as the kernel lists it.
type Entry struct {
	IP    netip.Addr
	Bits  int
	Index int // of the interface
	Flags uint32
	Peer  bool   // it is one end of a point-to-point link
	Label string // alias name of an IPv4 address; not there yet when it is picked

	label []byte
}

// errChanged: the addresses changed while they were read.
var errChanged = errors.New("the addresses kept changing while they were read")

// Entries lists the addresses of the machine of which pick is true; family is AF_INET, AF_INET6
// or AF_UNSPEC. It is quick where there are hundreds and most are passed over.
func Entries(family int, pick func(Entry) bool) (out []Entry, err error) {
	buf, _ := dumpBuffers.Get().(*[]byte)
	defer dumpBuffers.Put(buf)
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	defer func() { _ = unix.Close(fd) }()
	for try := range 8 {
		out = out[:0]
		whole := false
		whole, err = dumpEntries(fd, uint32(try+1), family, *buf, func(e Entry) {
			if pick(e) {
				e.Label, e.label = unix.ByteSliceToString(e.label), nil // that one is a part of buf
				out = append(out, e)
			}
		})
		if err != nil {
			return nil, fmt.Errorf("list addresses: %w", err)
		}
		if whole {
			return out, nil
		}
	}
	return out, errChanged
}

// The kernel sends at most 32 KiB at a time.
var dumpBuffers = sync.Pool{New: func() any { b := make([]byte, 64<<10); return &b }}

// dumpEntries asks for all addresses. They are whole if nothing changed meanwhile.
func dumpEntries(fd int, seq uint32, family int, buf []byte, f func(Entry)) (whole bool, err error) {
	const size = unix.SizeofNlMsghdr + unix.SizeofIfAddrmsg
	var req [size]byte
	binary.NativeEndian.PutUint32(req[0:], size)
	binary.NativeEndian.PutUint16(req[4:], unix.RTM_GETADDR)
	binary.NativeEndian.PutUint16(req[6:], unix.NLM_F_REQUEST|unix.NLM_F_DUMP)
	binary.NativeEndian.PutUint32(req[8:], seq)
	req[unix.SizeofNlMsghdr] = byte(family)
	if err := unix.Sendto(fd, req[:], 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return false, os.NewSyscallError("sendto", err)
	}
	whole = true
	for {
		n, _, err := unix.Recvfrom(fd, buf, 0)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return false, os.NewSyscallError("recvfrom", err)
		}
		for b := buf[:n]; len(b) >= unix.SizeofNlMsghdr; {
			size := int(binary.NativeEndian.Uint32(b))
			if size < unix.SizeofNlMsghdr || size > len(b) {
				return false, unix.EBADMSG
			}
			kind, flags, body := binary.NativeEndian.Uint16(b[4:]), binary.NativeEndian.Uint16(b[6:]), b[unix.SizeofNlMsghdr:size]
			whole = whole && flags&unix.NLM_F_DUMP_INTR == 0
			switch kind {
			case unix.NLMSG_DONE:
				return whole, nil
			case unix.NLMSG_ERROR:
				if len(body) >= 4 {
					return false, unix.Errno(-int32(binary.NativeEndian.Uint32(body)))
				}
				return false, unix.EBADMSG
			case unix.RTM_NEWADDR:
				if e, ok := parseEntry(body); ok {
					f(e)
				}
			}
			b = b[min(align(size), len(b)):]
		}
	}
}

func align(n int) int { return (n + 3) &^ 3 }

// parseEntry reads the message of an address: struct ifaddrmsg and attributes.
func parseEntry(m []byte) (e Entry, ok bool) {
	if len(m) < unix.SizeofIfAddrmsg {
		return e, false
	}
	e = Entry{Bits: int(m[1]), Flags: uint32(m[2]), Index: int(binary.NativeEndian.Uint32(m[4:]))}
	var local, address []byte
	for b := m[unix.SizeofIfAddrmsg:]; len(b) >= unix.SizeofRtAttr; {
		size := int(binary.NativeEndian.Uint16(b))
		if size < unix.SizeofRtAttr || size > len(b) {
			return e, false
		}
		value := b[unix.SizeofRtAttr:size]
		switch binary.NativeEndian.Uint16(b[2:]) {
		case unix.IFA_LOCAL:
			local = value
		case unix.IFA_ADDRESS:
			address = value
		case unix.IFA_LABEL:
			e.label = value
		case unix.IFA_FLAGS:
			if len(value) == 4 {
				e.Flags = binary.NativeEndian.Uint32(value)
			}
		}
		b = b[min(align(size), len(b)):]
	}
	if local == nil { // of IPv6, and not point-to-point
		local = address
	}
	e.Peer = string(local) != string(address)
	e.IP, ok = netip.AddrFromSlice(local)
	return e, ok
}
