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

// Controls answer the requests of the control program.
type Controls struct {
	Event func(text string) error
	State func(machine string) string      // returns "PID CGROUP", with PID 0 if the machine has no power
	Type  func(machine, line string) error // enters a line at the console; may be nil
}

// ServeControl creates the program with which operators and BMCs control machines, and answers its requests until the
// end of the test. It returns the program's path in dir.
func ServeControl(t testing.TB, dir string, controls Controls) string {
	t.Helper()
	program := filepath.Join(dir, "machines")
	// A child writes the file. If this process did, a concurrent fork could keep it open, and running it would fail with ETXTBSY.
	must(t, RunOnHost("sh", "-ec", `printf %s "$1" >"$2"; chmod 755 "$2"`, "sh", controlScript, program))
	mux := http.NewServeMux()
	mux.HandleFunc("POST /event", func(w http.ResponseWriter, r *http.Request) {
		if err := controls.Event(r.FormValue("text")); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	})
	mux.HandleFunc("GET /{name}", func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintln(w, controls.State(r.PathValue("name")))
	})
	if controls.Type != nil {
		mux.HandleFunc("POST /{name}/console", func(w http.ResponseWriter, r *http.Request) {
			if err := controls.Type(r.PathValue("name"), r.FormValue("text")); err != nil {
				http.Error(w, err.Error(), http.StatusConflict)
			}
		})
	}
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
