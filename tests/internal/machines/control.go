package machines

import (
	"context"
	_ "embed"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

//go:embed control.sh
var controlScript string

// ServeControl creates the program with which operators and BMCs control machines, and answers its requests until the
// end of the test. It returns the program's path in dir. The function state returns "PID CGROUP" for a machine,
// with PID 0 if the machine has no power.
func ServeControl(t testing.TB, dir string, event func(text string) error, state func(name string) string) string {
	t.Helper()
	program := filepath.Join(dir, "machines")
	// A child writes the file. If this process did, a concurrent fork could keep it open, and running it would fail with ETXTBSY.
	must(t, RunOnHost("sh", "-ec", `printf %s "$1" >"$2"; chmod 755 "$2"`, "sh", controlScript, program))
	mux := http.NewServeMux()
	mux.HandleFunc("POST /event", func(w http.ResponseWriter, r *http.Request) {
		if err := event(r.FormValue("text")); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	})
	mux.HandleFunc("GET /{name}", func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintln(w, state(r.PathValue("name")))
	})
	listener, err := new(net.ListenConfig).Listen(t.Context(), "unix", filepath.Join(dir, "socket"))
	must(t, err)
	serveHTTP(t, listener, mux)
	return program
}

// serveHTTP runs a server until the end of the test.
func serveHTTP(t testing.TB, listener net.Listener, handler http.Handler) {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}
	var served sync.WaitGroup
	served.Go(func() { _ = server.Serve(listener) })
	t.Cleanup(func() { _ = server.Shutdown(context.Background()); served.Wait() })
}
