package outage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// slowestAnswer is how long a page may take at most.
const slowestAnswer = 10 * time.Second

var errSkipped = errors.New("the previous request still waits for its answer")

type dialer func(ctx context.Context, network, address string) (net.Conn, error)

// page asks for a URL. Many connections can be attempted at once, but only one request is ever sent and unanswered:
// more would queue up in an application that has few workers.
type page struct {
	url  string
	dial dialer

	turn sync.Mutex
	// limit follows the speed of the page, because a request to a node that loses power holds the turn for that long.
	limit time.Duration
}

func newPage(url string, dial dialer) *page { return &page{url: url, dial: dial, limit: slowestAnswer} }

func (p *page) ask(ctx context.Context) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url, nil)
	if err != nil {
		return err
	}
	if !p.turn.TryLock() { // Even an empty connection takes a worker.
		return errSkipped
	}
	p.turn.Unlock()
	connecting, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	c, err := p.dial(connecting, "tcp", net.JoinHostPort(r.URL.Hostname(), cmp.Or(r.URL.Port(), r.URL.Scheme)))
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	if !p.turn.TryLock() {
		return errSkipped
	}
	defer p.turn.Unlock()
	began := time.Now()
	err = fetch(c, r, p.limit)
	took := time.Since(began)
	if err != nil && took < p.limit {
		return err
	} else if err != nil {
		err = fmt.Errorf("no answer within %.1f s; if the page is that slow, choose another one", took.Seconds())
	}
	p.limit = min(max(3*took, askWait), slowestAnswer)
	return err
}

func fetch(c net.Conn, r *http.Request, limit time.Duration) error {
	client := &http.Client{
		Timeout:       limit,
		Transport:     &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) { return c, nil }},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	a, err := client.Do(r)
	if err != nil {
		return err
	}
	_, _ = io.CopyN(io.Discard, a.Body, 1<<20) // The worker is busy until the end of the page.
	_ = a.Body.Close()
	if a.StatusCode >= http.StatusBadRequest {
		return errors.New(a.Status)
	}
	return nil
}
