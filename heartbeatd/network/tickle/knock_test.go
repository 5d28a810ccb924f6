package tickle

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"example.org/classicha.git/heartbeatd/network/netaddr/nstest"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestKnockFindsAnOpenPortAndTheServerSeesNothing(t *testing.T) {
	server, client := nstest.Pair(t)
	var listener *net.TCPListener
	for _, c := range [][2]string{{"192.0.2.1/24", "192.0.2.2/24"}, {"2001:db8::1/64", "2001:db8::2/64"}} {
		server.Addr(t, "eth0", c[0])
		client.Addr(t, "eth0", c[1])
	}
	awaitAddresses(t, server, client)
	if err := server.Do(func() (err error) {
		listener, err = net.ListenTCP("tcp", &net.TCPAddr{Port: 80})
		return err
	}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	for to, want := range map[string]error{
		"192.0.2.1:80": nil, "[2001:db8::1]:80": nil, "192.0.2.1:81": ErrReset, "[2001:db8::1]:81": ErrReset,
		"198.51.100.1:80": syscall.ENETUNREACH,
	} {
		if got := client.Do(func() error { return Knock(t.Context(), netip.MustParseAddrPort(to)) }); !errors.Is(got, want) {
			t.Errorf("%s: got %v, want %v", to, got, want)
		}
	}
	_ = listener.SetDeadline(time.Now().Add(300 * time.Millisecond))
	if _, err := listener.Accept(); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the server has got a connection: %v", err)
	}
}

// The kernel chooses a link-local source if the node has no other address in that network, or only a tentative one.
func TestKnockFromALinkLocalAddress(t *testing.T) {
	server, client := nstest.Pair(t)
	server.Addr(t, "eth0", "2001:db8::1/64")
	awaitAddresses(t, server)
	link, err := client.Netlink().LinkByName("eth0")
	if err != nil {
		t.Fatal(err)
	}
	route := netlink.Route{LinkIndex: link.Attrs().Index, Dst: netlink.NewIPNet(net.ParseIP("2001:db8::1"))}
	if err := client.Netlink().RouteAdd(&route); err != nil {
		t.Fatal(err)
	}
	if got := client.Do(func() error { return Knock(t.Context(), netip.MustParseAddrPort("[2001:db8::1]:81")) }); !errors.Is(got, ErrReset) {
		t.Errorf("got %v, want %v", got, ErrReset)
	}
}

// awaitAddresses is needed because a new IPv6 address is tentative for a moment, even without duplicate address detection.
func awaitAddresses(t *testing.T, spaces ...*nstest.Space) {
	t.Helper()
	for _, s := range spaces {
		testkit.Eventually(t, "usable addresses", func() bool {
			list, err := s.Netlink().AddrList(nil, netlink.FAMILY_V6)
			return err == nil && !slices.ContainsFunc(list, func(a netlink.Addr) bool { return a.Flags&syscall.IFA_F_TENTATIVE != 0 })
		})
	}
}
