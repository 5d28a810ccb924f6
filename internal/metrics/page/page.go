// Package page serves a text for Prometheus at one address, to whoever can reach it and only for reading.
package page

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/internal/pace"
)

// Path is where the text is served.
const Path = "/metrics"

const (
	maxRequest = 8 << 10
	maxReaders = 4                // at a time; others wait for their turn
	readLimit  = 10 * time.Second // for one of them, from connecting to the last byte
	fresh      = time.Second      // so long one text is good for all readers
	listenWait = 10 * time.Second
)

// Page serves a text at an address, for reading only.
type Page struct {
	Address string                       // HOST:PORT; without a host all addresses of the machine
	Text    func(context.Context) string // may be called at any time, once at a time
	Log     func(warn bool, text string)

	mu   sync.Mutex
	text string
	made time.Time
}

// Serve returns when ctx has ended, and nobody reads any more. An address that cannot be had is told once, and tried
// again.
func (p *Page) Serve(ctx context.Context) {
	told := false
	for ctx.Err() == nil {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", p.Address)
		if err == nil {
			if told {
				p.Log(false, fmt.Sprintf("metrics are served at %s", p.Address))
				told = false
			}
			err = p.accept(ctx, l)
		}
		if ctx.Err() == nil && !told {
			told = true
			p.Log(true, fmt.Sprintf("no metrics are served at %s: %s; it is tried again every %v", p.Address, reason(err), listenWait))
		}
		pace.Sleep(ctx, listenWait)
	}
}

// reason is an error without the address, which stands in front of it already.
func reason(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return strings.TrimPrefix(err.Error(), "bind: ")
}

func (p *Page) accept(ctx context.Context, l net.Listener) error {
	var readers sync.WaitGroup
	defer readers.Wait()
	stop := context.AfterFunc(ctx, func() { _ = l.Close() })
	defer stop()
	defer func() { _ = l.Close() }()
	turns := make(chan struct{}, maxReaders)
	for {
		select {
		case turns <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
		c, err := l.Accept()
		if err != nil {
			return err
		}
		readers.Go(func() {
			defer func() { <-turns }()
			defer func() { _ = c.Close() }()
			_ = c.SetDeadline(time.Now().Add(readLimit))
			defer context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })()
			p.answer(ctx, c)
		})
	}
}

// answer reads one request and writes its answer.
func (p *Page) answer(ctx context.Context, c io.ReadWriter) {
	method, path, err := request(c)
	status, body := "200 OK", ""
	switch {
	case errors.Is(err, errTooLong):
		status, body = "431 Request Header Fields Too Large", "the request is too long\n"
	case errors.Is(err, errNoRequest):
		status, body = "400 Bad Request", "this is no request of HTTP\n"
	case err != nil:
		return // it went away
	case method != "GET" && method != "HEAD":
		status, body = "405 Method Not Allowed\r\nAllow: GET, HEAD", "this page can only be read\n"
	case path != Path:
		status, body = "404 Not Found", "the metrics are at "+Path+"\n"
	default:
		body = p.now(ctx)
	}
	head := fmt.Sprintf("HTTP/1.1 %s\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\nContent-Length: %d\r\nConnection: close\r\n\r\n", status, len(body))
	if method == "HEAD" {
		body = ""
	}
	_, _ = io.WriteString(c, head+body)
}

var (
	errTooLong   = errors.New("too long")
	errNoRequest = errors.New("no request")
)

// request reads the first line, and all others up to the empty one, so that the connection can be closed without a reset.
func request(r io.Reader) (method, path string, err error) {
	b := bufio.NewReaderSize(r, maxRequest)
	for n := 0; ; {
		line, err := b.ReadSlice('\n')
		if n += len(line); errors.Is(err, bufio.ErrBufferFull) || n > maxRequest {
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

// now is the text of this moment, or nearly so: however many ask, who makes it is asked once a second.
func (p *Page) now(ctx context.Context) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.made.IsZero() || time.Since(p.made) > fresh {
		p.text = p.Text(ctx)
		p.made = time.Now()
	}
	return p.text
}
