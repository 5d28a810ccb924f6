package tools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/overview/page"
	"example.org/classicha.git/heartbeatd/tools/hbmonview"
	"example.org/classicha.git/internal/pace"
)

// Exit codes of hb_mon -s: those of a Nagios plugin.
const (
	pluginOK = iota
	pluginWarning
	pluginCritical
	pluginUnknown
)

// hbmonStatus prints the summary alone, for monitoring systems. What moves on somebody's wish is no
// reason to wake anybody.
func hbmonStatus(o hbmonOptions, stdout io.Writer) int {
	v, err := ctl.View(context.Background(), o.socket)
	switch {
	case errors.Is(err, ctl.ErrNotRunning) && !hbmonOriginal(o):
		_, _ = fmt.Fprintf(stdout, "CRITICAL: %s\n", hbmonSentence(o, err))
		return pluginCritical
	case err != nil:
		_, _ = fmt.Fprintf(stdout, "UNKNOWN: %s\n", hbmonSentence(o, err))
		return pluginUnknown
	}
	sev, text := hbmonview.Summary(v)
	_, _ = fmt.Fprintf(stdout, "%s: %s\n", sev, text)
	return map[hbmonview.Severity]int{hbmonview.Warning: pluginWarning, hbmonview.Critical: pluginCritical}[sev]
}

// hbmonIsPlugin reports whether a command line has -s, before or after a mistake. A plugin must not answer wrong usage
// with 2, which Nagios reads as CRITICAL.
func hbmonIsPlugin(args []string) bool {
	p := hbmonTable.Parse("hb mon", args)
	p.Stderr = io.Discard
	for opt, ok := p.Next(); ok; opt, ok = p.Next() {
		if opt.Err == nil && opt.Short == 's' {
			return true
		}
	}
	return false
}

// hbmonOriginal: the original runs, which nobody can ask for a view.
func hbmonOriginal(o hbmonOptions) bool {
	if o.socket != config.ControlSocket {
		return false
	}
	_, s := state.CheckPID(config.PIDFile)
	return s == state.Running
}

// pageInterval is how often a page is written at least while nothing changes.
const pageInterval = 30 * time.Second

// hbmonHTML writes the page: once, or with -w at every change, and then also while heartbeat is away.
func hbmonHTML(ctx context.Context, o hbmonOptions, stderr io.Writer) int {
	layout := page.Options{Zone: time.Local}
	var unwritten error
	write := func(text []byte, err error) error {
		if err == nil {
			err = state.WriteDurably(o.html, text, 0o644)
		}
		unwritten = err
		return err
	}
	var journal overview.Journal
	show := func(_ []byte, v cluster.View) error {
		status := journal.See(v)
		return write(page.HTML(status, journal.Events, layout))
	}
	if !o.watch {
		v, err := ctl.View(ctx, o.socket)
		if err == nil {
			err = show(nil, v)
		}
		if err != nil {
			return hbmonFail(o, err, stderr)
		}
		return hbmonFine
	}
	layout.Renewed = pageInterval
	if o.interval > 0 {
		layout.Renewed = max(o.interval.Round(time.Second), time.Second)
	}
	for ctx.Err() == nil {
		err := hbmonFollow(ctx, o, layout.Renewed, show)
		if unwritten == nil && ctx.Err() == nil {
			_ = write(page.HTML(hbmonUnknown(o, err), journal.Events, layout))
		}
		if unwritten != nil {
			return hbmonFail(o, unwritten, stderr)
		}
		pace.Sleep(ctx, min(layout.Renewed, 5*time.Second))
	}
	return hbmonFine
}

func hbmonFollow(ctx context.Context, o hbmonOptions, period time.Duration, f func([]byte, cluster.View) error) error {
	c, err := ctl.Dial(ctx, o.socket)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	return c.Watch(ctx, period, f)
}
