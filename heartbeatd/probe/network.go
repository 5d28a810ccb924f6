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

	"example.org/classicha.git/heartbeatd/monitor"
)

// bodyMax is how much of a page is read: it must come, but nobody looks at it.
const bodyMax = 64 << 10

// page asks for a URL as browsers of its time did: no proxy, no connection that is kept.
func page(ctx context.Context, target string) Result {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return says(monitor.Mute, "%v", err)
	}
	req.Header.Set("User-Agent", "heartbeat")
	if u := req.URL.User; u != nil {
		password, _ := u.Password()
		req.SetBasicAuth(u.Username(), password)
	}
	t := &http.Transport{
		DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: bodyMax,
		// The question is whether this machine's own service answers, mostly at 127.0.0.1, which no
		// certificate names. No other node would have a better one. So does keepalived.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS10, CipherSuites: allCiphers()},
	}
	defer t.CloseIdleConnections()
	resp, err := t.RoundTrip(req) // follows no redirect
	if err != nil {
		return bad("%s: %v", req.URL.Host, plain(err))
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode < 200 || resp.StatusCode > 399 {
		return bad("%s: %s", req.URL.Host, resp.Status)
	}
	if _, err := io.CopyN(io.Discard, resp.Body, bodyMax); err != nil && !errors.Is(err, io.EOF) {
		return bad("%s: the page breaks off: %v", req.URL.Host, plain(err))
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

// connect opens a connection and closes it.
func connect(ctx context.Context, target string) Result {
	c, err := (&net.Dialer{}).DialContext(ctx, "tcp", target)
	if err != nil {
		return bad("%s: %v", target, plain(err))
	}
	_ = c.Close()
	return Result{}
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
