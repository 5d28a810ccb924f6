//go:build linux

package main

import (
	"sync"
	"time"

	"example.org/classicha.git/tests/lab"
)

// hearing tells when the answers to a client begin to come from another machine, or from none.
type hearing struct {
	out     *timeline
	service string

	mu     sync.Mutex
	by     string    // who answers; empty: nobody
	last   time.Time // the last answer
	silent bool      // that is told
}

// answer is one that came at a time from a machine.
func (h *hearing) answer(at time.Time, by string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if at.Before(h.last) {
		return // overtaken by another one
	}
	if by != h.by || h.silent {
		h.out.event(at, "client", green, "◀ the %s on %s answers", h.service, by)
	}
	h.by, h.last, h.silent = by, at, false
}

// heard is an answer from whom is known already.
func (h *hearing) heard(at time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if at.After(h.last) {
		h.last = at
	}
}

// nothing came until now to what was asked at a time.
func (h *hearing) nothing(asked, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.last.IsZero() || h.silent || asked.Before(h.last) || now.Sub(h.last).Seconds() < hiccup {
		return
	}
	h.out.event(h.last, "client", red, "✗ the %s does not answer", h.service)
	h.by, h.silent = "", true
}

// from says who answers now.
func (h *hearing) from() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.by
}

// shot is the outcome of a request for a page.
func (h *hearing) shot(s lab.Shot) {
	if by := pages([]lab.Shot{s}); len(by) > 0 {
		h.answer(s.Done, by[0].by)
		return
	}
	h.nothing(s.Sent, s.Done)
}
