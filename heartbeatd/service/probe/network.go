package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/internal/proc"
)

// bodyMax is how much of a page is read: it must come, but nobody looks at it.
const bodyMax = 64 << 10

// page asks for a URL as browsers of its time did: no proxy, no connection that is kept.
func (p *Prober) page(ctx context.Context, q Question) Result {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, q.Check.Target, nil)
	if err != nil {
		return says(monitor.Mute, "%v", err)
	}
	req.Header.Set("User-Agent", "heartbeat")
	if u := req.URL.User; u != nil {
		password, _ := u.Password()
		req.SetBasicAuth(u.Username(), password)
	}
	t := &http.Transport{
		// The transport's own context for a dial has no deadline.
		DialContext:       func(_ context.Context, _, addr string) (net.Conn, error) { return p.dial(ctx, q, addr) },
		DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: bodyMax,
		// The question is whether this machine's own service answers, mostly at 127.0.0.1, which no
		// certificate names. No other node would have a better one. So does keepalived.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS10, CipherSuites: allCiphers()},
	}
	defer t.CloseIdleConnections()
	resp, err := t.RoundTrip(req) // follows no redirect
	if err != nil {
		return unreached(req.URL.Host, err)
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode < 200 || resp.StatusCode > 399 {
		return bad("%s: %s", req.URL.Host, resp.Status)
	}
	if _, err := io.CopyN(io.Discard, resp.Body, bodyMax); err != nil && !errors.Is(err, io.EOF) {
		return bad("%s: the response is incomplete: %v", req.URL.Host, plain(err))
	}
	return Result{}
}

// allCiphers: a service that speaks only old ones does its work all the same.
func allCiphers() (ids []uint16) {
	for _, c := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
		ids = append(ids, c.ID)
	}
	return ids
}

// connect opens a connection, reads the greeting if one is expected, and closes it.
func (p *Prober) connect(ctx context.Context, q Question) Result {
	c, err := p.dial(ctx, q, q.Check.Target)
	if err != nil {
		return unreached(q.Check.Target, err)
	}
	if q.Check.Expect != "" {
		return greeting(ctx, c, q.Check)
	}
	_ = c.Close()
	return Result{}
}

// dial connects to the first address of a host that answers. A name that was resolved once needs no name server.
func (p *Prober) dial(ctx context.Context, q Question, target string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(target)
	if err != nil {
		return nil, err
	}
	h, obstacle := p.history(q.Turn), "the lookup of the name "+host+" has not finished"
	h.waitFor(ctx, true, obstacle)
	addrs, err := p.names.Lookup(ctx, "ip", host)
	h.waitFor(ctx, false, obstacle)
	deadline, _ := ctx.Deadline()
	for i, a := range addrs {
		var d net.Dialer
		if left := len(addrs) - i; left > 1 {
			d.Timeout = time.Until(deadline) / time.Duration(left)
		}
		c, failed := d.DialContext(ctx, "tcp", net.JoinHostPort(a.String(), port))
		if failed == nil {
			return c, nil
		}
		if err == nil || proc.IsShortage(failed) {
			err = failed
		}
	}
	return nil, err
}

// unreached is the answer of a check that got no connection or no response.
func unreached(target string, err error) Result {
	if _, lookup := errors.AsType[*net.DNSError](err); lookup || proc.IsShortage(err) {
		return unknown("cannot check %s: %v", target, plain(err))
	}
	return bad("%s: %v", target, plain(err))
}

// plain is the cause without what was asked for.
func plain(err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New(strings.TrimSpace(dns.Err))
	}
	return err
}
