// Package httppage serves a page.Page with net/http.
package httppage

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"strconv"

	"example.org/classicha.git/internal/metrics/page"
)

// Serve is a Server for page.Page.
func Serve(ctx context.Context, l net.Listener, p *page.Page) error {
	mux := http.NewServeMux()
	handle := func(path, contentType string, p *page.Page) {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			text := p.Current(ctx) // not the request's context: other clients get the same text
			w.Header().Set("Content-Type", contentType)
			w.Header().Set("Content-Length", strconv.Itoa(len(text)))
			w.Header().Set("Cache-Control", "no-store")
			_, _ = w.Write(text)
		})
	}
	handle(page.Path, page.ContentType, p)
	if p.Index != nil {
		handle("/{$}", "text/html; charset=utf-8", p.Index)
	}
	if p.Active != nil {
		mux.HandleFunc("GET /active/{group...}", func(w http.ResponseWriter, r *http.Request) {
			word, yes := p.Active(r.PathValue("group"))
			w.Header().Set("Content-Type", "text/plain; charset=utf-8")
			w.Header().Set("Cache-Control", "no-store")
			if !yes {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			_, _ = io.WriteString(w, word+"\n")
		})
	}
	s := &http.Server{
		Handler:     mux,
		ReadTimeout: page.Timeout, ReadHeaderTimeout: page.Timeout, WriteTimeout: page.Timeout,
		MaxHeaderBytes: page.MaxRequest,
		ErrorLog:       log.New(io.Discard, "", 0), // clients must not be able to fill the log
	}
	s.SetKeepAlivesEnabled(false)
	defer func() { _ = s.Close() }()
	return s.Serve(l)
}
