package resolve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// server answers every name with the same addresses. It is silent while it has none.
type server struct{ answer atomic.Value }

func (s *server) lookup(ctx context.Context, _, _ string) (addrs []netip.Addr, err error) {
	text, _ := s.answer.Load().(string)
	if text == "" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	for _, w := range strings.Fields(text) {
		addrs = append(addrs, netip.MustParseAddr(w))
	}
	return addrs, nil
}

// expect looks a name up and checks the result and the simulated time that it took.
func expect(t *testing.T, c *Cache, host, want string, wait time.Duration) {
	t.Helper()
	begin := time.Now()
	addrs, err := c.Lookup(t.Context(), "ip4", host)
	var dns *net.DNSError
	if got := fmt.Sprint(addrs); got != want || errors.As(err, &dns) != (len(addrs) == 0) {
		t.Errorf("%s: got %s, %v; want %s", host, got, err, want)
	}
	if took := time.Since(begin); took != wait {
		t.Errorf("%s: waited %s, want %s", host, took, wait)
	}
	synctest.Wait()
}

func TestAResolvedNameSurvivesASilentServerAndFollowsChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s server
		c := New(s.lookup)
		s.answer.Store("192.0.2.1 ::ffff:192.0.2.2 192.0.2.1")
		expect(t, c, "gw", "[192.0.2.1 192.0.2.2]", 0)
		for _, answer := range []string{"", "", "192.0.2.2 192.0.2.1", "192.0.2.3"} {
			s.answer.Store(answer)
			time.Sleep(refreshAfter)
			expect(t, c, "gw", "[192.0.2.1 192.0.2.2]", 0)
		}
		expect(t, c, "gw", "[192.0.2.3]", 0)
	})
}

func TestKnownNeverWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s server
		c := New(s.lookup)
		if got := c.Known("ip", "gw"); got != nil {
			t.Errorf("got %v from a silent server", got)
		}
		time.Sleep(2 * lookupTimeout)
		s.answer.Store("2001:db8::1")
		c.Known("ip", "gw")
		synctest.Wait()
		if got := fmt.Sprint(c.Known("ip", "gw")); got != "[2001:db8::1]" {
			t.Errorf("got %s after the server came back", got)
		}
	})
}

func TestLiteralsNeedNoServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(nil)
		expect(t, c, "192.0.2.1", "[192.0.2.1]", 0)
		expect(t, c, "2001:db8::1", "[]", 0)
	})
}

func TestTheNextIncarnationWaitsForNoName(t *testing.T) {
	t.Setenv(envName, "")
	synctest.Test(t, func(t *testing.T) {
		var s server
		before := New(s.lookup)
		before.KeepAcrossExec()
		s.answer.Store("192.0.2.1 192.0.2.2")
		expect(t, before, "gw", "[192.0.2.1 192.0.2.2]", 0)
		s.answer.Store("")
		expect(t, before, "typo", "[]", lookupTimeout)

		after := New(s.lookup)
		after.KeepAcrossExec()
		expect(t, after, "gw", "[192.0.2.1 192.0.2.2]", 0)
		expect(t, after, "typo", "[]", retryWait)
		expect(t, after, "typo", "[]", 0)
		time.Sleep(lookupTimeout)
		s.answer.Store("192.0.2.9")
		expect(t, after, "typo", "[192.0.2.9]", 0)
	})
}

func FuzzDecode(f *testing.F) {
	f.Add("ip4 gw 192.0.2.1 192.0.2.2\nip6 gw fe80::1%eth0\nip typo\n\nip4 x ::1 junk")
	f.Fuzz(func(t *testing.T, text string) {
		if len(text) > maxEncoded/8 {
			return
		}
		first, second := New(nil), New(nil)
		first.decode(text)
		second.decode(first.encode())
		if a, b := first.encode(), second.encode(); a != b {
			t.Errorf("%q was read back as %q", a, b)
		}
	})
}
