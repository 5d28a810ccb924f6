package media

import (
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/proc"
)

// ifreq makes one request about an interface.
func ifreq(iface string, request uint, result func(*unix.Ifreq)) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	r, err := unix.NewIfreq(iface)
	if err != nil {
		return err
	}
	if err := unix.IoctlIfreq(fd, request, r); err != nil {
		return err
	}
	result(r)
	return nil
}

// ifIndex is the number of an interface. A new interface of an old name has
// another number, and sockets bound to the old one are deaf.
func ifIndex(iface string) (index int, err error) {
	err = ifreq(iface, unix.SIOCGIFINDEX, func(r *unix.Ifreq) { index = int(r.Uint32()) })
	return index, err
}

var errNoBroadcast = errors.New("it has no broadcast address")

// Broadcast is the IPv4 broadcast address of an interface: what is set, or what its network has. Who
// types `ip addr add` without brd has set none. The errors are those of the original.
func Broadcast(iface string) (netip.Addr, error) {
	text := "Get broadcast for interface " + iface + " failed"
	ask := func(request uint) (a [4]byte, err error) {
		err = ifreq(iface, request, func(r *unix.Ifreq) {
			if b, err := r.Inet4Addr(); err == nil {
				a = [4]byte(b)
			}
		})
		return a, err
	}
	set, err := ask(unix.SIOCGIFBRDADDR)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("%s: %w", text, err)
	}
	if set != [4]byte{} {
		return netip.AddrFrom4(set), nil
	}
	own, err := ask(unix.SIOCGIFADDR)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("%s: %w", text, err)
	}
	mask, err := ask(unix.SIOCGIFNETMASK)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("%s: %w", text, err)
	}
	broadcasts := false
	if err := ifreq(iface, unix.SIOCGIFFLAGS, func(r *unix.Ifreq) { broadcasts = r.Uint16()&unix.IFF_BROADCAST != 0 }); err != nil {
		return netip.Addr{}, fmt.Errorf("%s: %w", text, err)
	}
	if !broadcasts || mask[3] >= 0xfe { // a tunnel, or a network of two addresses
		return netip.Addr{}, fmt.Errorf("%s: %w", text, errNoBroadcast)
	}
	for i := range own {
		own[i] |= ^mask[i]
	}
	return netip.AddrFrom4(own), nil
}

// sameInterface is the check of a conn that belongs to an interface: nil while
// it has the index it had.
func sameInterface(iface string, index int) error {
	now, err := ifIndex(iface)
	switch {
	case proc.IsShortage(err): // The open sockets still work, and could not be opened again.
	case err != nil:
		return lost(fmt.Sprintf("interface %s is gone", iface))
	case now != index:
		return lost(fmt.Sprintf("interface %s was re-created", iface))
	}
	return nil
}
