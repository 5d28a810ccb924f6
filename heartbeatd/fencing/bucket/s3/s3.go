// Package s3 reads and conditionally writes small objects in an S3 bucket. It uses only the credentials of one file,
// follows no redirect, uses no proxy, and repeats no write that may have succeeded. Its errors name the cause and contain no secret.
package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/s3utils"
	"github.com/minio/minio-go/v7/pkg/signer"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/internal/infile"
)

const (
	// Timeout is the time for one request. A standby that waits longer for the vote takes that for an outage of the
	// network and yields to its peer, so a slower store would seem to work but could not decide a failover.
	Timeout   = 1500 * time.Millisecond
	sizeLimit = 16 << 10
)

// Store is a prefix in a bucket. Its methods may be called from any goroutine.
type Store struct {
	bucket  config.Bucket
	timeout time.Duration
	http    atomic.Pointer[http.Transport]
	bundle  atomic.Value // This is the hash of the authorities that were read after the start.
	secrets atomic.Pointer[credentials]
	failed  atomic.Uint32 // Each failed connection makes the next one use another address.
	bare    atomic.Bool   // If-Match has the ETag without its quotes, as Ceph's gateway needs it. Test finds that out.

	// These are set for a writer in a race.
	only           netip.Addr // If it is valid, no other address is used.
	beforeLastByte func()
}

// Object is the result of a read. It has no ETag if the object does not exist.
type Object struct {
	Data  []byte
	ETag  string
	Stamp string // It differs between two uploads of the same data.
}

// New returns a Store without contacting it.
func New(b config.Bucket) *Store {
	s := &Store{bucket: b, timeout: Timeout}
	s.trust(nil)
	return s
}

// trust replaces the certificate authorities. nil stands for those of the system, which Go reads only once.
func (s *Store) trust(roots *x509.CertPool) {
	s.http.Store(&http.Transport{DialContext: s.dial, DisableCompression: true, MaxIdleConnsPerHost: 1, IdleConnTimeout: time.Minute,
		TLSClientConfig: &tls.Config{RootCAs: roots}, TLSHandshakeTimeout: 2 * Timeout, MaxResponseHeaderBytes: sizeLimit})
}

// bundles have the system's authorities on Debian, Red Hat and SUSE.
var bundles = []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"}

// rereadAuthorities lets the next request use an authority that was installed after the daemon had started.
func (s *Store) rereadAuthorities() {
	for _, name := range bundles {
		if data, err := infile.Read(name, 8<<20); err == nil {
			if sum, roots := sha256.Sum256(data), x509.NewCertPool(); s.bundle.Swap(sum) != sum && roots.AppendCertsFromPEM(data) {
				s.trust(roots)
			}
			return
		}
	}
}

// Close ends the idle connection.
func (s *Store) Close() { s.http.Load().CloseIdleConnections() }

// dial uses the last known addresses while the name server fails.
func (s *Store) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	host, port, _ := net.SplitHostPort(address) // The transport always adds the port.
	if s.only.IsValid() {
		return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(s.only.String(), port))
	}
	addrs, err := resolve.Default.Lookup(ctx, "ip", host)
	for range addrs {
		next := addrs[int(s.failed.Load()%uint32(len(addrs)))]
		if conn, err = new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(next.String(), port)); err == nil {
			break
		}
		if s.failed.Add(1); ctx.Err() != nil {
			break
		}
	}
	return conn, err
}

var errNoETag = errors.New("the answer has no ETag, so the endpoint is not an S3 store; check endpoint=")

// Get reads an object.
func (s *Store) Get(ctx context.Context, name string) (Object, error) {
	header, data, err := s.request(ctx, http.MethodGet, name, nil, http.Header{})
	switch r, _ := errors.AsType[*Refusal](err); {
	case r != nil && r.Code == "NoSuchKey":
		return Object{}, nil
	case err != nil:
		return Object{}, err
	case header.Get("ETag") == "":
		return Object{}, errNoETag
	}
	return Object{data, header.Get("ETag"), header.Get("ETag") + header.Get("Last-Modified") + header.Get("X-Amz-Version-Id")}, nil
}

// Put writes an object if it still has the given ETag, or if both do not exist. It reports whether it has written. After
// an error, the write may have succeeded or may still do so.
func (s *Store) Put(ctx context.Context, name, etag string, data []byte) (bool, error) {
	header := http.Header{"If-Match": {etag}}
	if bare := strings.Trim(etag, `"`); s.bare.Load() && bare != "" {
		header.Set("If-Match", bare)
	}
	if etag == "" {
		header = http.Header{"If-None-Match": {"*"}}
	}
	_, _, err := s.request(ctx, http.MethodPut, name, data, header)
	if r, ok := errors.AsType[*Refusal](err); ok && (r.status == http.StatusPreconditionFailed || r.Code == "NoSuchKey") {
		return false, nil
	}
	return err == nil, err
}

// reload reads the credentials again, and reports whether they have changed. The old ones remain if that fails.
func (s *Store) reload() (bool, error) {
	c, err := readSecrets(s.bucket.Secrets)
	if err != nil {
		return false, err
	}
	old := s.secrets.Swap(&c)
	return old == nil || *old != c, nil
}

// request repeats a refused request if the file has new credentials.
func (s *Store) request(ctx context.Context, method, name string, body []byte, header http.Header) (http.Header, []byte, error) {
	if s.secrets.Load() == nil {
		if _, err := s.reload(); err != nil {
			return nil, nil, err
		}
	}
	answer, data, err := s.send(ctx, method, name, body, header.Clone())
	if r, ok := errors.AsType[*Refusal](err); ok && r.status >= http.StatusBadRequest && r.status <= http.StatusForbidden {
		if changed, _ := s.reload(); changed { // The next Test reports a file that cannot be read.
			return s.send(ctx, method, name, body, header)
		}
	}
	return answer, data, err
}

func (s *Store) send(ctx context.Context, method, name string, body []byte, header http.Header) (http.Header, []byte, error) {
	c := s.secrets.Load()
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, s.bucket.Endpoint+"/"+s3utils.EncodePath(s.bucket.Path+"/"+name), bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	if s.beforeLastByte != nil {
		request.Body, request.GetBody = io.NopCloser(&heldBody{body, s.beforeLastByte}), nil
	}
	request.Header = header
	header.Set("User-Agent", "heartbeatd")
	header.Set("X-Amz-Content-Sha256", fmt.Sprintf("%x", sha256.Sum256(body)))
	response, err := s.http.Load().RoundTrip(signer.SignV4(*request, c.id, c.key, c.token, s.region(request.URL)))
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		s.rereadAuthorities()
	}
	if err != nil {
		return nil, nil, unreachable(request.URL, err)
	}
	defer func() { _ = response.Body.Close() }()
	data, err := io.ReadAll(io.LimitReader(response.Body, sizeLimit))
	if err != nil {
		return nil, nil, unreachable(request.URL, err)
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		return nil, nil, s.refusal(response.StatusCode, data)
	}
	return response.Header, data, nil
}

func (s *Store) region(u *url.URL) string {
	return cmp.Or(s.bucket.Region, s3utils.GetRegionFromURL(*u), "us-east-1")
}
