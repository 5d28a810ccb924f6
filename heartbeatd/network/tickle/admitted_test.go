package tickle

import (
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/network/netaddr/nstest"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestResetOfAFirewallIsNoArrival(t *testing.T) {
	testkit.NeedPrograms(t, "nft")
	server, client := nstest.Pair(t)
	for _, c := range [][2]string{{"192.0.2.1/24", "192.0.2.2/24"}, {"2001:db8::1/64", "2001:db8::2/64"}} {
		server.Addr(t, "eth0", c[0])
		client.Addr(t, "eth0", c[1])
	}
	const rules = "table inet t { chain i { type filter hook input priority 0; tcp dport 81 reject with tcp reset; }; }"
	if err := server.Do(exec.CommandContext(t.Context(), "nft", rules).Run); err != nil {
		t.Fatal(err)
	}
	for to, want := range map[string]error{
		"192.0.2.1:80": nil, "[2001:db8::1]:80": nil, "192.0.2.1:81": os.ErrDeadlineExceeded, "[2001:db8::1]:81": os.ErrDeadlineExceeded,
	} {
		at, done, timeout := netip.MustParseAddrPort(to), make(chan error, 1), time.Minute
		if want != nil {
			timeout = 300 * time.Millisecond
		}
		go func() { done <- server.Do(func() error { return AwaitKnock(t.Context(), at, timeout) }) }()
		testkit.Eventually(t, "a reset, and the end of the wait", func() bool {
			_ = client.Do(func() error { return Knock(t.Context(), netip.AddrPortFrom(at.Addr(), 82)) })
			return errors.Is(client.Do(func() error { return Knock(t.Context(), at) }), ErrReset) && len(done) > 0
		})
		if got := <-done; !errors.Is(got, want) {
			t.Errorf("%s: got %v, want %v", to, got, want)
		}
	}
}
