package s3test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/internal/pace"
)

// Fault handles a request in the place of the store. forward passes it on. A nil result leaves the client without an answer.
type Fault func(r *http.Request, forward func() *http.Response) *http.Response

// Proxy is an http.Handler in front of a store.
type Proxy struct {
	Requests atomic.Int64

	store      http.RoundTripper
	ctx        context.Context
	fault      atomic.Pointer[Fault]
	background sync.WaitGroup
}

// NewProxy returns a proxy that causes no fault.
func NewProxy(t testing.TB, store http.RoundTripper) *Proxy {
	p := &Proxy{store: store, ctx: t.Context()}
	p.Set(nil)
	t.Cleanup(p.background.Wait)
	return p
}

// Set replaces the fault. nil ends it.
func (p *Proxy) Set(f Fault) { p.fault.Store(&f) }

func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.Requests.Add(1)
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	forward := func() *http.Response { return p.forward(r, body) }
	var response *http.Response
	if fault := *p.fault.Load(); fault != nil {
		response = fault(r, forward)
	} else {
		response = forward()
	}
	if response == nil {
		select {
		case <-r.Context().Done():
		case <-p.ctx.Done():
		}
		panic(http.ErrAbortHandler)
	}
	maps.Copy(w.Header(), response.Header)
	w.WriteHeader(response.StatusCode)
	_, _ = io.Copy(w, response.Body)
}

// forward also works after the client has given up. The response needs no Close.
func (p *Proxy) forward(r *http.Request, body []byte) *http.Response {
	out := r.Clone(p.ctx)
	out.RequestURI, out.URL.Scheme, out.URL.Host, out.Body = "", "http", address, http.NoBody
	if len(body) > 0 {
		out.Body = io.NopCloser(bytes.NewReader(body))
	}
	response, err := p.store.RoundTrip(out)
	if err != nil {
		return nil
	}
	data, _ := io.ReadAll(response.Body)
	_ = response.Body.Close()
	response.Body = io.NopCloser(bytes.NewReader(data))
	return response
}

// Lossy delays each request by up to 150 ms. It loses 3% of the requests and 3% of the answers, delivers 3% of the
// requests only after 2 to 12 s, and repeats 10% after up to 10 s.
func (p *Proxy) Lossy(_ *http.Request, forward func() *http.Response) *http.Response {
	later := func(delay time.Duration) {
		p.background.Go(func() {
			if pace.Sleep(p.ctx, delay+rand.N(10*time.Second)) {
				forward()
			}
		})
	}
	time.Sleep(rand.N(150 * time.Millisecond))
	switch percent := rand.N(100); {
	case percent < 3:
		return nil
	case percent < 6:
		forward()
		return nil
	case percent < 9:
		later(2 * time.Second)
		return nil
	case percent < 19:
		later(0)
	}
	return forward()
}

// Slow delays each request.
func Slow(delay time.Duration) Fault {
	return func(_ *http.Request, forward func() *http.Response) *http.Response {
		time.Sleep(delay)
		return forward()
	}
}

// Silent answers nothing.
func Silent(*http.Request, func() *http.Response) *http.Response { return nil }

// Refuse answers with an error whose message quotes the credentials, as some of Amazon's do.
func Refuse(status int, code string) Fault {
	return func(*http.Request, func() *http.Response) *http.Response {
		body := fmt.Sprintf(`<?xml version="1.0" encoding="UTF-8"?><Error><Code>%s</Code><Message>%s</Message></Error>`, code, AccessKey)
		return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body))}
	}
}
