package outage

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// For 3 s, the connections wait as in a switchover. Then the page is slower, because its caches are cold.
func TestRequestsNeverQueueUp(t *testing.T) {
	for _, duration := range []time.Duration{10 * time.Millisecond, 700 * time.Millisecond, 3 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			var busy atomic.Int32
			back := time.Now().Add(10 * time.Second)
			serve := func(c net.Conn, takes time.Duration) {
				defer func() { _ = c.Close() }()
				if _, err := http.ReadRequest(bufio.NewReader(c)); err != nil {
					return
				}
				if busy.Add(1) > 1 {
					t.Errorf("a page of %v gets several requests at once", duration)
				}
				time.Sleep(takes)
				busy.Add(-1)
				_, _ = io.WriteString(c, "HTTP/1.0 200 OK\r\n\r\n")
			}
			p := NewProber(t.Context(), newPage("http://wiki/", func(ctx context.Context, _, _ string) (net.Conn, error) {
				takes := duration
				if wait := time.Until(back); wait < 3*time.Second {
					select {
					case <-time.After(wait):
						takes *= 2
					case <-ctx.Done():
						return nil, ctx.Err()
					}
				}
				client, server := net.Pipe()
				go serve(server, takes)
				return client, nil
			}).ask)
			time.Sleep(time.Until(back))
			got, err := p.Result(t.Context(), time.Minute, "switchover")
			if p.Stop(); err != nil || duration < time.Second && strings.HasPrefix(got, "less") {
				t.Errorf("%v: got %q, %v", duration, got, err)
			}
			time.Sleep(time.Minute)
		})
	}
}
