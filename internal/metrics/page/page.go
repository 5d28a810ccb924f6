// Package page serves a text for Prometheus at one address, to whoever can reach it and only for reading.
//
// It has a minimal HTTP server of its own, because drbdd locks all of its memory and net/http would add megabytes to it.
// Package httppage replaces that server with net/http.
package page

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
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
	// Server answers the connections of l until l fails or ctx ends. nil is the server of this package.
	Server func(ctx context.Context, l net.Listener, p *Page) error
	// Index has the HTML text that package httppage serves at "/". It may be nil.
	Index *Page
	// Active is what package httppage asks for "/active/GROUP". It returns a word for people, and whether that means yes. It may be nil.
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

func (p *Page) serve(ctx context.Context, l net.Listener) error {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	defer func() { _ = l.Close() }()
	if p.Server != nil {
		return p.Server(ctx, l, p)
	}
	var readers sync.WaitGroup
	defer readers.Wait()
	for {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		readers.Go(func() {
			defer func() { _ = c.Close() }()
			_ = c.SetDeadline(time.Now().Add(Timeout))
			defer context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })()
			p.answer(ctx, c)
		})
	}
}

// answer reads one request and writes its answer.
func (p *Page) answer(ctx context.Context, c io.ReadWriter) {
	method, path, err := request(c)
	status, body := "200 OK", ""
	var text []byte // shared by all readers
	switch {
	case errors.Is(err, errTooLong):
		status, body = "431 Request Header Fields Too Large", "the request is too long\n"
	case errors.Is(err, errNoRequest):
		status, body = "400 Bad Request", "this is not an HTTP request\n"
	case err != nil:
		return // it went away
	case method != "GET" && method != "HEAD":
		status, body = "405 Method Not Allowed\r\nAllow: GET, HEAD", "only GET and HEAD are allowed\n"
	case path != Path:
		status, body = "404 Not Found", "the metrics are at "+Path+"\n"
	default:
		text = p.Current(ctx)
	}
	if body != "" {
		text = []byte(body)
	}
	_, err = fmt.Fprintf(c, "HTTP/1.1 %s\r\nContent-Type: %s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n", status, ContentType, len(text))
	if err == nil && method != "HEAD" {
		_, _ = c.Write(text)
	}
}

var (
	errTooLong   = errors.New("too long")
	errNoRequest = errors.New("no request")
)

// request reads the first line, and all others up to the empty one, so that the connection can be closed without a reset.
func request(r io.Reader) (method, path string, err error) {
	b := bufio.NewReaderSize(r, MaxRequest)
	for n := 0; ; {
		line, err := b.ReadSlice('\n')
		if n += len(line); errors.Is(err, bufio.ErrBufferFull) || n > MaxRequest {
			return method, path, errTooLong
		}
		if err != nil {
			return method, path, err
		}
		text := strings.TrimRight(string(line), "\r\n")
		switch {
		case method != "" && text == "":
			return method, path, nil
		case method != "":
			continue
		}
		f := strings.Fields(text)
		if len(f) != 3 || !strings.HasPrefix(f[2], "HTTP/1.") {
			return "", "", errNoRequest
		}
		method = f[0]
		path, _, _ = strings.Cut(f[1], "?")
	}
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
