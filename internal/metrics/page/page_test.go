package page

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	// No question leaves this machine: names that /etc/hosts does not have are unknown.
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("no name server")
	}}
	goleak.VerifyTestMain(m)
}

// running serves a page until the test ends.
func running(t *testing.T, p *Page) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { p.Serve(ctx) })
	t.Cleanup(func() { cancel(); wg.Wait() })
}

func TestBusiestHostLosesItsOldestConnection(t *testing.T) {
	var l fairListener
	scraper, scanner := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	l.add(&fairConn{host: scraper})
	for range maxConns - 1 {
		if l.add(&fairConn{host: scanner}) != nil {
			t.Fatal("a connection is closed below the limit")
		}
	}
	if victim := l.add(&fairConn{host: scraper}); victim != l.conns[1] {
		t.Errorf("%+v is closed, want the scanner's first connection", victim)
	}
}

// TestAddressThatCannotBeHad: it is told once, with the reason.
func TestAddressThatCannotBeHad(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	for address, want := range map[string]string{
		l.Addr().String():           "address already in use",
		"no-such-host.invalid:9664": "no-such-host.invalid",
	} {
		lines := make(chan string, 10)
		var n atomic.Int32
		running(t, &Page{Address: address, Log: func(warn bool, s string) {
			if n.Add(1); !warn {
				s = "no warning: " + s
			}
			lines <- s
		}})
		select {
		case s := <-lines:
			if !strings.HasPrefix(s, "no metrics are served at "+address+": ") || !strings.Contains(s, want) {
				t.Errorf("%q, want %q in it", s, want)
			}
		case <-time.After(30 * time.Second):
			t.Errorf("%s: nothing was said", address)
		}
	}
}
