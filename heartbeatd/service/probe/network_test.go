package probe

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestHTTP(t *testing.T) {
	b := newBench(t, t.TempDir())
	t.Setenv("HTTP_PROXY", "http://127.0.0.1:1") // of no concern
	var redirected atomic.Bool
	hang := make(chan struct{})
	mux := http.NewServeMux()
	code := func(n int) http.HandlerFunc { return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(n) } }
	mux.HandleFunc("/204", code(204))
	mux.HandleFunc("/404", code(404))
	mux.HandleFunc("/503", code(503))
	mux.HandleFunc("/301", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "/target", http.StatusMovedPermanently)
	})
	mux.HandleFunc("/target", func(http.ResponseWriter, *http.Request) { redirected.Store(true) })
	mux.HandleFunc("/endless", func(w http.ResponseWriter, _ *http.Request) {
		for n := 0; n < 1<<30; n += 4096 {
			if _, err := io.WriteString(w, strings.Repeat("x", 4096)); err != nil {
				return
			}
		}
	})
	mux.HandleFunc("/half", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "100")
		_, _ = io.WriteString(w, "half")
	})
	mux.HandleFunc("/hang", func(http.ResponseWriter, *http.Request) { <-hang })
	mux.HandleFunc("/who", func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "u" || password != "secret" {
			w.WriteHeader(401)
		}
	})
	var open atomic.Int32
	count := func(_ net.Conn, s http.ConnState) {
		switch s {
		case http.StateNew:
			open.Add(1)
		case http.StateClosed:
			open.Add(-1)
		}
	}
	plainServer, tlsServer := httptest.NewUnstartedServer(mux), httptest.NewUnstartedServer(mux)
	plainServer.Config.ConnState, tlsServer.Config.ConnState = count, count
	plainServer.Start()
	defer plainServer.Close()
	tlsServer.StartTLS()
	defer tlsServer.Close()
	defer close(hang)
	host := strings.TrimPrefix(plainServer.URL, "http://")
	for _, c := range []struct {
		url    string
		answer monitor.Answer
		reason string
	}{
		{plainServer.URL + "/204", monitor.Good, ""},
		{plainServer.URL + "/301", monitor.Good, ""},
		{plainServer.URL + "/404", monitor.Bad, host + ": 404 Not Found"},
		{plainServer.URL + "/503", monitor.Bad, host + ": 503 Service Unavailable"},
		{plainServer.URL + "/endless", monitor.Good, ""},
		{plainServer.URL + "/half", monitor.Bad, "the response is incomplete: unexpected EOF"},
		{tlsServer.URL + "/204", monitor.Good, ""}, // a certificate that nobody knows
		{"http://u:secret@" + host + "/who", monitor.Good, ""},
		{"http://u:secret@" + unused(t) + "/who", monitor.Bad, ": connection refused"},
		{plainServer.URL + "/hang", monitor.Late, "no answer within 2s"},
	} {
		limit := ample
		if c.answer == monitor.Late {
			limit = short
		}
		r := b.ask(monitor.Check{Kind: monitor.HTTP, Target: c.url}, limit)
		b.want(c.url, r, c.answer, c.reason)
		if strings.Contains(r.Reason, "secret") {
			t.Errorf("the reason has the password: %s", r.Reason)
		}
	}
	if redirected.Load() {
		t.Error("a redirect was followed")
	}
	if !testkit.Poll(testkit.Timeout, func() bool { return open.Load() <= 1 }) { // that of /hang knows it when it answers
		t.Fatalf("%d connections stay open", open.Load())
	}
}

// unused is an address at which nobody listens.
func unused(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	return l.Addr().String()
}

func TestTCP(t *testing.T) {
	b := newBench(t, t.TempDir())
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	ask := func(to string) Result { return b.ask(monitor.Check{Kind: monitor.TCP, Target: to}, ample) }
	b.want("open", ask(l.Addr().String()), monitor.Good, "")
	to := unused(t)
	b.want("closed", ask(to), monitor.Bad, fmt.Sprintf("%s: connection refused", to))
}
