package netaddr

import (
	"net/netip"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/network/netaddr/nstest"
)

func prefix(s string) netip.Prefix { return netip.MustParsePrefix(s) }
func ip(s string) netip.Addr       { return netip.MustParseAddr(s) }

// Addresses come and go in the list as the kernel has them.
func TestList(t *testing.T) {
	a, _ := nstest.Pair(t)
	for _, c := range []struct {
		add  func(t testing.TB, dev, cidr string)
		cidr string // and the label
		want Address
	}{
		{a.Addr, "192.168.1.10/24 eth0:0", Address{Prefix: prefix("192.168.1.10/24"), Interface: "eth0", Label: "eth0:0", Broadcast: ip("192.168.1.255")}},
		{a.AddrAlone, "192.168.2.10/28", Address{Prefix: prefix("192.168.2.10/28"), Interface: "eth0", Label: "eth0"}},
		{a.Addr, "192.168.3.10/32", Address{Prefix: prefix("192.168.3.10/32"), Interface: "eth0", Label: "eth0"}},
		{a.Addr, "2001:db8::10/64", Address{Prefix: prefix("2001:db8::10/64"), Interface: "eth0"}},
	} {
		t.Run(c.cidr, func(t *testing.T) {
			c.add(t, "eth0", c.cidr)
			got := lookUp(t, a, c.want.IP())
			for end := time.Now().Add(10 * time.Second); got.Tentative && time.Now().Before(end); got = lookUp(t, a, c.want.IP()) {
				time.Sleep(time.Millisecond) // the kernel lets an address of IPv6 in a little later
			}
			if got != c.want {
				t.Errorf("listed as\n got %+v\nwant %+v", got, c.want)
			}
			a.DelAddr(t, "eth0", c.cidr)
			if got := lookUp(t, a, c.want.IP()); got.Prefix.IsValid() {
				t.Errorf("still listed after it was removed: %+v", got)
			}
		})
	}
}

func TestHeldFindsOnlyOurOwn(t *testing.T) {
	a, _ := nstest.Pair(t)
	a.Addr(t, "eth0", "10.1.1.1/24")
	a.Addr(t, "lo", "10.1.1.2/32")
	var got []Target
	err := a.Do(func() (err error) {
		got, err = Held([]netip.Addr{ip("10.1.1.1"), ip("10.1.1.2"), ip("10.1.1.3"), ip("::ffff:10.1.1.1")})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(got) != 1 || got[0].IP != ip("10.1.1.1") || got[0].Interface != "eth0" {
		t.Errorf("got %+v, want 10.1.1.1 on eth0", got)
	}
}

func lookUp(t *testing.T, s *nstest.Space, ip netip.Addr) (found Address) {
	t.Helper()
	err := s.Do(func() error {
		list, err := List()
		for _, a := range list {
			if a.IP() == ip {
				found = a
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}
