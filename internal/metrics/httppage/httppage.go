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
	mux.HandleFunc("GET "+page.Path, func(w http.ResponseWriter, _ *http.Request) {
		text := p.Current(ctx) // not the request's context: other clients get the same text
		w.Header().Set("Content-Type", page.ContentType)
		w.Header().Set("Content-Length", strconv.Itoa(len(text)))
		_, _ = w.Write(text)
	})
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
