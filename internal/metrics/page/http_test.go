package page

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

// serve runs a page until the test ends, and returns when it accepts connections.
func serve(t *testing.T, p *Page) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p.Address, p.Log = l.Addr().String(), func(_ bool, s string) { t.Log(s) }
	_ = l.Close()
	var wg sync.WaitGroup
	wg.Go(func() { p.Serve(t.Context()) })
	t.Cleanup(wg.Wait)
	testkit.Eventually(t, "the page is served", func() bool {
		c, err := net.Dial("tcp", p.Address)
		return err == nil && c.Close() == nil
	})
}

func fetch(t *testing.T, method, url string) (status int, body string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := (&http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }()
	b, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r.StatusCode, string(b)
}

// If clients had to wait for a turn, these would hold the scraper up for many minutes.
func TestIdleAndSlowClientsDoNotStarveAScraper(t *testing.T) {
	big := strings.Repeat("# a line of no meaning\n", 1<<19) // more than a socket holds
	p := &Page{Text: func(context.Context) string { return big }}
	serve(t, p)
	for i := range 300 {
		c, err := net.Dial("tcp", p.Address)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = c.Close() }()
		switch {
		case i%20 == 0:
			_, _ = io.WriteString(c, "GET /metrics HTTP/1.0\r\n\r\n") // and never reads
		case i%2 == 0:
			_, _ = io.WriteString(c, "GET /met")
		}
	}
	if status, body := fetch(t, "GET", "http://"+p.Address+Path); status != http.StatusOK || body != big {
		t.Errorf("status %d with %d of %d bytes", status, len(body), len(big))
	}
}

func TestOnlyTheMetricsCanBeRead(t *testing.T) {
	p := &Page{Text: func(context.Context) string { return "x_up 1\n" }}
	serve(t, p)
	for request, want := range map[string]int{"GET /metrics?x=y": 200, "HEAD /metrics": 200, "GET /": 404, "POST /metrics": 405,
		"GET /active/web": 404, "GET /metrics/../../etc/ha.d/authkeys": 404, "HEAD /metrics?" + strings.Repeat("x", 2*MaxRequest): 431} {
		method, path, _ := strings.Cut(request, " ")
		if status, _ := fetch(t, method, "http://"+p.Address+path); status != want {
			t.Errorf("%.60s: status %d, want %d", request, status, want)
		}
	}
}

func TestHealthChecksAsBalancersSendThem(t *testing.T) {
	p := &Page{Text: func(context.Context) string { return "" }, Active: func(group string, from netip.AddrPort, to netip.Addr) (string, bool) {
		return "", group == "web" && from.Addr().IsLoopback() && to.IsLoopback()
	}}
	serve(t, p)
	const proxy1, proxy2 = "PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n", "\r\n\r\n\x00\r\nQUIT\n\x20\x00\x00\x00"
	for request, want := range map[string]int{
		"OPTIONS /active/web": 200, "POST /active/web": 200, "PUT /active/web": 200, proxy1 + "GET /active/web": 200, proxy2 + "HEAD /active/web": 200,
		"GET //active/web": 200, "GET /active//web/": 200, "GET /active/web?x=1": 200,
		"GET /active": 503, "GET /active/": 503, "GET //active/db": 503, "GET /activeweb": 404, "OPTIONS *": 404, "POST /metrics": 405,
	} {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", p.Address)
		if err != nil {
			t.Fatal(err)
		}
		var got int
		_, _ = io.WriteString(conn, request+" HTTP/1.0\r\n\r\n")
		if _, err := fmt.Fscanf(conn, "HTTP/1.0 %d", &got); got != want {
			t.Errorf("%q: got %d and %v, want %d", request, got, err, want)
		}
		_ = conn.Close()
	}
}

func TestClientsShareOneText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		made := 0
		p := &Page{Text: func(context.Context) string { made++; return "" }}
		for range 3 {
			p.Current(t.Context())
			time.Sleep(fresh * 2 / 3)
		}
		if made != 2 {
			t.Errorf("the text was made %d times, want 2", made)
		}
	})
}
