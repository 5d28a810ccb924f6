package tools

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/status/overview"
	statustext "example.org/classicha.git/heartbeatd/status/overview/terminal"
	"example.org/classicha.git/heartbeatd/tools/hbmonview"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/screen"
)

// hbmonRetry is how often the live display looks for a daemon that is away.
const hbmonRetry = time.Second

// hbmonUpdate is what the feed tells the display: a view, or why there is none.
type hbmonUpdate struct {
	view     cluster.View
	restarts []pendingRestart
	err      error
}

// hbmonScreen is the state of the live display. It belongs to one goroutine.
type hbmonScreen struct {
	o      hbmonOptions
	last   hbmonUpdate
	seen   bool // last has a view or an error
	offset int  // lines scrolled up
}

func hbmonLive(o hbmonOptions, colour bool, stdin, stdout *os.File, stderr io.Writer) int {
	term, err := screen.Open(stdin, stdout)
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "hb mon: %v\n", err)
		return hbmonNotRunning
	}
	defer term.Close()
	ctx, cancel := context.WithCancel(context.Background())
	updates := make(chan hbmonUpdate)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		hbmonFeed(ctx, o, updates)
	}()
	defer func() { cancel(); <-ended }()

	s := hbmonScreen{o: o}
	for {
		w, h := term.Size()
		if term.Draw(s.frame(w, h), colour) != nil {
			return hbmonFine // the terminal is gone
		}
		select {
		case s.last = <-updates:
			s.seen = true
		case ev := <-term.Events():
			if !s.handle(ev, h) {
				return hbmonFine
			}
		}
	}
}

// hbmonFeed sends views as long as there is a daemon, and looks for it else.
func hbmonFeed(ctx context.Context, o hbmonOptions, updates chan<- hbmonUpdate) {
	send := func(u hbmonUpdate) error {
		select {
		case updates <- u:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	for ctx.Err() == nil {
		c, err := ctl.Dial(ctx, o.socket)
		if err == nil {
			var restarts restartCache
			err = c.Watch(ctx, cmp.Or(o.interval, 2*time.Second), func(_ []byte, v cluster.View) error {
				return send(hbmonUpdate{view: v, restarts: restarts.get(o.socket)})
			})
			c.Close()
		}
		if send(hbmonUpdate{err: err}) != nil {
			return
		}
		pace.Sleep(ctx, hbmonRetry)
	}
}

// frame is the whole screen: the view, scrolled, and a line of help at the bottom.
func (s *hbmonScreen) frame(width, height int) []screen.Line {
	var lines []screen.Line
	layout := statustext.Options{Width: width, Zone: time.Local}
	switch {
	case !s.seen:
		lines = []screen.Line{screen.Text("connecting to heartbeat ...", screen.Dim)}
	case s.last.err != nil:
		lines = append(statustext.Lines(hbmonUnknown(s.o, s.last.err), layout), nil, screen.Text("retrying every second", screen.Dim))
	case s.o.verbose, s.o.counters:
		lines = hbmonview.Render(s.last.view, hbmonview.Options{Width: width, Counters: s.o.counters, Zone: time.Local})
	default:
		lines = statustext.Lines(overview.Of(s.last.view), layout)
	}
	lines = append(lines, restartLines(s.last.restarts, s.last.view, width)...)
	room := max(height-1, 1)
	s.offset = max(min(s.offset, len(lines)-room), 0)
	more := len(lines) - room - s.offset
	lines = lines[s.offset:]
	if len(lines) > room {
		lines = lines[:room]
	}
	if height < 2 {
		return lines
	}
	out := append([]screen.Line(nil), lines...)
	for len(out) < room {
		out = append(out, nil)
	}
	help := screen.Text(" q", screen.Bold).Add(" quit  ", screen.Dim).Add("v", screen.Bold).Add(" details  ", screen.Dim).Add("c", screen.Bold).Add(" counters", screen.Dim)
	switch {
	case more > 0:
		help = help.Add(fmt.Sprintf("  %d more below", more), screen.Cyan)
	case s.offset > 0:
		help = help.Add(fmt.Sprintf("  %d above", s.offset), screen.Cyan)
	}
	return append(out, help)
}

// handle returns false when the display shall end.
func (s *hbmonScreen) handle(ev screen.Event, height int) bool {
	if ev.End {
		return false
	}
	page := max(height-2, 1)
	switch ev.Key {
	case 'q', 'Q', screen.CtrlC:
		return false
	case 'v', 'V':
		s.o.verbose, s.o.counters = !s.o.verbose && !s.o.counters, false
	case 'c', 'C':
		s.o.counters = !s.o.counters
	case screen.KeyUp, 'k':
		s.offset--
	case screen.KeyDown, 'j':
		s.offset++
	case screen.KeyPageUp, 'b':
		s.offset -= page
	case screen.KeyPageDown, ' ':
		s.offset += page
	case screen.KeyHome, 'g':
		s.offset = 0
	case screen.KeyEnd, 'G':
		s.offset = 1 << 30
	}
	return true // anything else, Ctrl-L and a new size too, draws again
}
