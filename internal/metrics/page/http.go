package page

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"path"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pires/go-proxyproto"
)

// drainLimit is how long the open connections get when the server ends.
const drainLimit = 200 * time.Millisecond

// serve answers the connections of l until l fails or ctx ends.
func (p *Page) serve(ctx context.Context, l net.Listener) error {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	s := &http.Server{
		Handler:                      http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { answer(ctx, w, r, p) }),
		DisableGeneralOptionsHandler: true, // It would answer "OPTIONS *" with 200 on the standby too.
		ReadTimeout:                  Timeout, ReadHeaderTimeout: Timeout, WriteTimeout: Timeout,
		MaxHeaderBytes: MaxRequest,
		ErrorLog:       log.New(io.Discard, "", 0), // clients must not be able to fill the log
	}
	s.SetKeepAlivesEnabled(false)
	var open atomic.Int64
	s.ConnState = func(_ net.Conn, state http.ConnState) {
		open.Add(map[http.ConnState]int64{http.StateNew: 1, http.StateClosed: -1}[state])
	}
	defer func() { // Shutdown would drop a check that has been accepted, but not yet read.
		for end := time.Now().Add(drainLimit); open.Load() > 0 && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
		_ = s.Close()
	}()
	// A load balancer may begin its checks with a header of the PROXY protocol, which is skipped.
	ignore := func(proxyproto.ConnPolicyOptions) (proxyproto.Policy, error) { return proxyproto.IGNORE, nil }
	return s.Serve(&proxyproto.Listener{Listener: l, ConnPolicy: ignore, ReadHeaderTimeout: Timeout})
}

// answer never redirects, as http.ServeMux would, because a load balancer takes that for a healthy server.
func answer(ctx context.Context, w http.ResponseWriter, r *http.Request, p *Page) {
	w.Header().Set("Cache-Control", "no-store")
	name, contentType := path.Clean("/"+r.URL.Path), ContentType
	switch group, isCheck := strings.CutPrefix(name+"/", "/active/"); {
	case isCheck && p.Active != nil:
		from, _ := netip.ParseAddrPort(r.RemoteAddr)
		to, _ := netip.ParseAddrPort(fmt.Sprint(r.Context().Value(http.LocalAddrContextKey)))
		word, yes := p.Active(strings.TrimSuffix(group, "/"), from, to.Addr())
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		if !yes {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = io.WriteString(w, word+"\n")
		return
	case name == "/" && p.Index != nil:
		p, contentType = p.Index, "text/html; charset=utf-8"
	case name != Path:
		http.NotFound(w, r)
		return
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "only GET and HEAD are allowed", http.StatusMethodNotAllowed)
		return
	}
	text := p.Current(ctx) // It is not the request's context, because other clients get the same text.
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Length", strconv.Itoa(len(text)))
	_, _ = w.Write(text)
}
