package outage

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// TestProber: requests to an address that nobody has hang; the outage is not the longer for that. The clock is simulated.
func TestProber(t *testing.T) {
	for away, want := range map[time.Duration]string{
		0:                       "less than 0.1 s (none of 214 requests failed)",
		300 * time.Millisecond:  "0.3 s (3 of 214 requests failed)",
		1300 * time.Millisecond: "1.3 s (13 of 214 requests failed)",
		time.Hour:               "the service still does not answer 1m0s after the switchover: context deadline exceeded",
	} {
		synctest.Test(t, func(t *testing.T) {
			gone := time.Now().Add(time.Second)
			p := NewProber(t.Context(), func(ctx context.Context) error {
				ctx, cancel := context.WithTimeout(ctx, askWait)
				defer cancel()
				if d := time.Since(gone); d >= 0 && d < away {
					<-ctx.Done()
				}
				return ctx.Err()
			})
			defer p.Stop()
			time.Sleep(20250 * time.Millisecond)
			got, err := p.Result(t.Context(), time.Minute, "switchover")
			if err != nil {
				got = err.Error()
			}
			if got != want {
				t.Errorf("away for %s: %q, want %q", away, got, want)
			}
		})
	}
}

func TestErrorPageIsNoAnswer(t *testing.T) {
	srv := httptest.NewServer(http.NotFoundHandler())
	defer srv.Close()
	ask, err := Asker("url", srv.URL)
	if err != nil {
		t.Fatal(err)
	}
	if err := ask(t.Context()); err == nil || err.Error() != "404 Not Found" {
		t.Errorf("got %v, want the status", err)
	}
}
