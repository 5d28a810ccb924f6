package drbdadm

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/internal/infile"
)

// styles of /proc/drbd by the version whose text it is.
var styles = map[string]status.Style{"0.7": status.Style07, "8.0": status.Style80, "8.3": status.Style83, "8.4": status.Style84}

// procLimit bounds asking the daemon.
const procLimit = 5 * time.Second

// daemonGone reports whether the daemon has ended, or is ending. A file that a killed daemon left is out of date.
func (t *tool) daemonGone() bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err := t.env.Status(ctx)
	return control.NotRunning(err) || errors.Is(err, control.ErrClosed)
}

// proc prints the text of /proc/drbd: that which the daemon keeps in a file, or
// with --style that of another version.
func (t *tool) proc() (int, error) {
	if t.style == "" {
		data, err := infile.Read(t.env.ProcFile, infile.State)
		if err == nil && len(data) > 0 && !t.daemonGone() {
			t.out.Write(data)
			return 0, nil
		}
		t.style = "8.4"
	}
	style, ok := styles[t.style]
	if !ok {
		_, _ = fmt.Fprintf(t.err, "%s: proc: unknown style '%s'; use 0.7, 8.0, 8.3 or 8.4\n", t.prog, t.style)
		return 0, exitUsage
	}
	ctx, cancel := context.WithTimeout(context.Background(), procLimit)
	defer cancel()
	rs, err := t.env.Status(ctx)
	if err != nil {
		fmt.Fprintf(t.err, "%s: proc: %v\n", t.prog, err)
		return 0, exitExec
	}
	status.Proc(t.out, rs, style, status.Build)
	return 0, nil
}
