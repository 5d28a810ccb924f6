// Package page serves a text for Prometheus at one address, to whoever can reach it and only for reading.
package page

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/internal/pace"
)

const (
	// Path is where the text is served, and ContentType is its format.
	Path        = "/metrics"
	ContentType = "text/plain; version=0.0.4; charset=utf-8"
	// MaxRequest bounds the bytes of a request.
	MaxRequest = 8 << 10
	// Timeout bounds the time for reading a request, and for writing its answer.
	Timeout = 10 * time.Second
)

const (
	fresh      = time.Second // so long one text is good for all readers
	listenWait = 10 * time.Second
)

// Page serves a text at an address, for reading only.
type Page struct {
	Address string // HOST:PORT; without a host all addresses of the machine
	// Listen opens the port for each attempt. nil listens on Address.
	Listen func(context.Context) (net.Listener, error)
	Text   func(context.Context) string // may be called at any time, once at a time
	Log    func(warn bool, text string)
	// Index has the HTML text that is served at "/". It may be nil.
	Index *Page
	// Active answers "/active/GROUP". It returns a word for people, and whether that means yes. It may be nil.
	Active func(group string, from netip.AddrPort, to netip.Addr) (word string, yes bool)

	mu   sync.Mutex
	text []byte
	made time.Time
}

// Serve returns when ctx has ended, and nobody reads any more. An address that cannot be had is told once, and tried
// again.
func (p *Page) Serve(ctx context.Context) {
	told := false
	for ctx.Err() == nil {
		l, err := p.listen(ctx)
		if err == nil {
			if told {
				p.Log(false, fmt.Sprintf("metrics are served at %s", p.Address))
				told = false
			}
			err = p.serve(ctx, &fairListener{Listener: l})
		}
		if ctx.Err() == nil && !told {
			told = true
			p.Log(true, fmt.Sprintf("no metrics are served at %s: %s; retrying every %v", p.Address, reason(err), listenWait))
		}
		pace.Sleep(ctx, listenWait)
	}
}

func (p *Page) listen(ctx context.Context) (net.Listener, error) {
	if p.Listen != nil {
		return p.Listen(ctx)
	}
	return new(net.ListenConfig).Listen(ctx, "tcp", p.Address)
}

// reason is an error without the address, which stands in front of it already.
func reason(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return strings.TrimPrefix(err.Error(), "bind: ")
}

// Current returns the text, which the caller must not change. It is made at most once a second, however many clients ask.
func (p *Page) Current(ctx context.Context) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.made.IsZero() || time.Since(p.made) > fresh {
		p.text = []byte(p.Text(ctx))
		p.made = time.Now()
	}
	return p.text
}
