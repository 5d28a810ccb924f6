package page

import (
	"bytes"
	"context"
	"errors"
	"io"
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

// exchange sends a request to a page in memory and returns the answer.
func exchange(t *testing.T, p *Page, sent string) string {
	t.Helper()
	var got bytes.Buffer
	p.answer(t.Context(), struct {
		io.Reader
		io.Writer
	}{strings.NewReader(sent), &got})
	return got.String()
}

func TestAnswers(t *testing.T) {
	asked := 0
	p := &Page{Text: func(context.Context) string { asked++; return "x_up 1\n" }}
	for _, c := range []struct{ sent, status, body string }{
		{"GET /metrics HTTP/1.1\r\nHost: serv-a:9664\r\nAccept-Encoding: gzip\r\n\r\n", "200", "x_up 1\n"},
		{"GET /metrics?x=y HTTP/1.0\n\n", "200", "x_up 1\n"},
		{"HEAD /metrics HTTP/1.1\r\n\r\n", "200", ""},
		{"GET / HTTP/1.1\r\n\r\n", "404", "the metrics are at /metrics\n"},
		{"GET /metrics/../../etc/ha.d/authkeys HTTP/1.1\r\n\r\n", "404", "the metrics are at /metrics\n"},
		{"POST /metrics HTTP/1.1\r\nContent-Length: 1\r\n\r\nx", "405", "only GET and HEAD are allowed\n"},
		{"\x16\x03\x01 hello\n", "400", "this is not an HTTP request\n"},
		{"GET /metrics HTTP/1.1\r\nCookie: " + strings.Repeat("x", MaxRequest) + "\r\n\r\n", "431", "the request is too long\n"},
		{"GET /metrics HTTP/1.1\r\n" + strings.Repeat("A: b\r\n", MaxRequest/6), "431", "the request is too long\n"},
	} {
		head, body, _ := strings.Cut(exchange(t, p, c.sent), "\r\n\r\n")
		if !strings.HasPrefix(head, "HTTP/1.1 "+c.status+" ") || body != c.body {
			t.Errorf("%.60q: %q %q, want %s %q", c.sent, head, body, c.status, c.body)
		}
	}
	if got := exchange(t, p, "GET /metrics HTTP/1.1\r\nHost: x\r\n"); got != "" {
		t.Errorf("half a request was answered with %q", got)
	}
	if asked != 1 {
		t.Errorf("the text was made %d times within a second, want once", asked)
	}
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
