package netaddr

import (
	"fmt"
	"net/netip"
	"testing"

	"example.org/classicha.git/heartbeatd/network/netaddr/nstest"

	"golang.org/x/sys/unix"
)

// More addresses than the kernel lists in one message are all there, once.
func TestEntriesOfManyAddresses(t *testing.T) {
	a, _ := nstest.Pair(t)
	const many = 600
	for i := range many {
		a.Addr(t, "eth0", fmt.Sprintf("10.1.%d.%d/16 eth0:%d", i/200, i%200+1, i))
	}
	var all, six []Entry
	var addrs []Address
	must(t, a.Do(func() (err error) {
		if all, err = Entries(unix.AF_INET, func(e Entry) bool { return e.IP != netip.AddrFrom4([4]byte{127, 0, 0, 1}) }); err != nil {
			return err
		}
		if six, err = Entries(unix.AF_INET6, func(e Entry) bool { return e.IP.IsLinkLocalUnicast() }); err != nil {
			return err
		}
		addrs, err = List()
		return err
	}))
	if len(all) != many || len(six) != 1 {
		t.Fatalf("%d addresses and %d link-local ones, want %d and 1", len(all), len(six), many)
	}
	by := map[netip.Addr]Address{}
	for _, a := range addrs {
		by[a.IP()] = a
	}
	for _, e := range all {
		l := by[e.IP]
		if l.Label != e.Label || l.Prefix.Bits() != e.Bits || e.Peer {
			t.Errorf("%+v, and in the list of the library %+v", e, l)
		}
	}
	if first := all[0].Flags & unix.IFA_F_SECONDARY; first != 0 || all[1].Flags&unix.IFA_F_SECONDARY == 0 {
		t.Errorf("flags of the first and second address: %x %x", all[0].Flags, all[1].Flags)
	}
}

func FuzzParseEntry(f *testing.F) {
	f.Add([]byte{2, 24, 0x80, 0, 2, 0, 0, 0, 8, 0, 2, 0, 10, 0, 0, 1, 8, 0, 1, 0, 10, 0, 0, 2, 9, 0, 3, 0, 'e', 't', 'h', '0', 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		if e, ok := parseEntry(b); ok && !e.IP.IsValid() {
			t.Errorf("%x was read as %+v", b, e)
		}
	})
}
