package s3

import (
	"cmp"
	"context"
	"crypto/rand"
	"io"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/network/resolve"
)

// This file makes writes reach the store at the same moment. Starting them together is not enough: a writer that has a
// connection is done while the others are still connecting.

const (
	writers = 3
	// connectLimit is the time for a connection to one address. A slower one could not serve a request within Timeout.
	connectLimit = Timeout / 3
	// settle lets the store receive the headers, because some stores test the condition before they read the body.
	settle = 5 * time.Millisecond
	// grace is how long a race at least waits for the other writers after one has succeeded.
	grace = 100 * time.Millisecond
	// lateLimit is how long their answers count. SeaweedFS lets the losers of a race sleep for 2 s and more.
	lateLimit = 6 * time.Second
)

// race is one write from each of several writers, with the same condition.
type race struct {
	violation string // It describes more than one success.
	cancel    context.CancelFunc
	results   chan result

	pending   int
	succeeded int
	failure   error
}

type result struct {
	written bool
	err     error
}

// startRace opens a connection to each address, and sends all but the last byte of each write. When every writer has done
// that or has failed, it sends the last bytes. It fails unless two writers got that far. The writes outlive ctx.
func (s *Store) startRace(ctx context.Context, addrs []netip.Addr, name, etag string) (*race, error) {
	writing, cancel := context.WithCancel(context.WithoutCancel(ctx))
	r := &race{cancel: cancel, results: make(chan result, len(addrs)), pending: len(addrs)}
	arrived, release := make(chan error, len(addrs)), make(chan struct{})
	defer close(release)
	for _, addr := range addrs {
		var once sync.Once
		w := &Store{bucket: s.bucket, timeout: lateLimit, only: addr}
		w.beforeLastByte = func() { once.Do(func() { arrived <- nil }); <-release }
		w.failed.Store(s.failed.Load())
		w.bare.Store(s.bare.Load())
		w.secrets.Store(s.secrets.Load())
		w.trust(s.http.Load().TLSClientConfig.RootCAs)
		go func() { // It ends within lateLimit, and collect waits for its result.
			written, err := w.Put(writing, name, etag, []byte(rand.Text()))
			w.Close()
			once.Do(func() { arrived <- err })
			r.results <- result{written, err}
		}()
	}
	var failures []error
	for range addrs {
		select {
		case err := <-arrived:
			if err != nil {
				failures = append(failures, err)
			}
		case <-ctx.Done():
			return r, ctx.Err()
		}
	}
	if len(addrs)-len(failures) < 2 {
		return r, failures[0]
	}
	time.Sleep(settle)
	return r, nil
}

// collect takes results until all are there, done reports true, or ctx ends.
func (r *race) collect(ctx context.Context, done func() bool) {
	for r.pending > 0 && !done() {
		select {
		case res := <-r.results:
			r.pending--
			r.failure = cmp.Or(r.failure, res.err)
			if res.written {
				r.succeeded++
			}
		case <-ctx.Done():
			return
		}
	}
}

func (r *race) violated() bool { return r.succeeded > 1 }

// await waits for the winner, and briefly for the others. In a store without a lock, they are about as fast.
func (r *race) await(ctx context.Context) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	r.collect(ctx, func() bool { return r.succeeded > 0 })
	ctx, cancel = context.WithTimeout(ctx, max(grace, time.Since(began)))
	defer cancel()
	r.collect(ctx, r.violated)
}

// finish waits for the remaining writers, and interrupts them if ctx ends.
func (r *race) finish(ctx context.Context) {
	defer r.cancel()
	defer context.AfterFunc(ctx, r.cancel)()
	r.collect(context.WithoutCancel(ctx), func() bool { return false })
}

// heldBody is the body of a request that calls wait before it gives its last byte.
type heldBody struct {
	rest []byte
	wait func()
}

func (b *heldBody) Read(p []byte) (int, error) {
	if len(b.rest) == 0 {
		return 0, io.EOF
	}
	if len(b.rest) == 1 {
		b.wait()
	}
	n := copy(p, b.rest[:max(1, len(b.rest)-1)])
	b.rest = b.rest[n:]
	return n, nil
}

// reachable returns the addresses of the endpoint that accept a connection. If there is no choice, it returns the zero
// address, which stands for any.
func (s *Store) reachable(ctx context.Context) []netip.Addr {
	u, err := url.Parse(s.bucket.Endpoint)
	if err != nil {
		return []netip.Addr{{}}
	}
	addrs := resolve.Default.Known("ip", u.Hostname())
	if len(addrs) < 2 {
		return []netip.Addr{{}}
	}
	var dials sync.WaitGroup
	for i, a := range addrs {
		dials.Go(func() {
			conn, err := (&net.Dialer{Timeout: connectLimit}).DialContext(ctx, "tcp", net.JoinHostPort(a.String(), cmp.Or(u.Port(), defaultPorts[u.Scheme])))
			if err != nil {
				addrs[i] = netip.Addr{}
				return
			}
			_ = conn.Close()
		})
	}
	dials.Wait()
	if addrs = slices.DeleteFunc(addrs, func(a netip.Addr) bool { return !a.IsValid() }); len(addrs) == 0 {
		return []netip.Addr{{}}
	}
	return addrs
}

var defaultPorts = map[string]string{"http": "80", "https": "443"}
