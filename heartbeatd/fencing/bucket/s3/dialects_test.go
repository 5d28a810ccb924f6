package s3

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// dialect is a store that differs from Amazon's. The data of an object is also its ETag.
type dialect struct {
	matches func(header, etag string) bool
	gap     time.Duration // It refuses writes to an object for this long after each one.

	mu      sync.Mutex
	objects map[string]string
	written map[string]time.Time
}

func (d *dialect) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	d.mu.Lock()
	defer d.mu.Unlock()
	switch etag, match := d.objects[r.URL.Path], r.Header.Get("If-Match"); {
	case r.Method != http.MethodPut:
		w.Header().Set("ETag", `"`+etag+`"`)
	case time.Since(d.written[r.URL.Path]) < d.gap:
		w.WriteHeader(http.StatusTooManyRequests)
	case match == "" && etag != "", match != "" && (etag == "" || !d.matches(match, etag)):
		w.WriteHeader(http.StatusPreconditionFailed)
	default:
		d.objects[r.URL.Path], d.written[r.URL.Path] = string(body), time.Now()
	}
}

func TestStoresThatDifferFromAmazon(t *testing.T) {
	for name, c := range map[string]struct {
		store *dialect
		want  error
	}{
		"ETag without quotes":            {&dialect{matches: func(header, etag string) bool { return header == etag }}, nil},
		"one write a second":             {&dialect{matches: func(header, etag string) bool { return header == `"`+etag+`"` }, gap: time.Second}, nil},
		"ignores an ETag without quotes": {&dialect{matches: func(header, _ string) bool { return header[0] != '"' }}, errNoEffect},
	} {
		t.Run(name, func(t *testing.T) {
			c.store.objects, c.store.written = map[string]string{"/bucket/vote": "first"}, map[string]time.Time{}
			server, secrets := httptest.NewServer(c.store), t.TempDir()+"/secrets"
			defer server.Close()
			if err := os.WriteFile(secrets, []byte(spellings[0]), 0o600); err != nil {
				t.Fatal(err)
			}
			s := New(config.Bucket{Endpoint: server.URL, Path: "bucket", Secrets: secrets})
			defer s.Close()
			test, err := s.Test(t.Context(), "test-", 2)
			if err := errors.Join(err, test.Finish(t.Context())); !errors.Is(err, c.want) {
				t.Fatalf("got %v, want %v", err, c.want)
			}
			stale, _ := s.Put(t.Context(), "vote", `"older"`, []byte("second"))
			current, err := s.Put(t.Context(), "vote", `"first"`, []byte("second"))
			if stale || current != (c.want == nil) || err != nil {
				t.Errorf("a stale write succeeds: %t; a current one: %t, %v", stale, current, err)
			}
		})
	}
}
