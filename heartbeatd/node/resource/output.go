package resource

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"example.org/classicha.git/heartbeatd/node/startlog"
	"example.org/classicha.git/internal/proc"
)

const (
	tailMax   = 2 << 10  // bytes of output that a Result carries
	keepMax   = 1 << 20  // bytes of copied output after which the file is emptied
	copyMax   = 64 << 10 // bytes copied to the debug file per look; more is counted
	statusMax = 64 << 10 // bytes of a status answer that are looked at
)

// outputs are the files that scripts print to: one for each run that goes on at a time.
type outputs struct {
	mu    sync.Mutex
	all   []*output
	idle  []*output
	debug io.Writer
}

// take returns one that no other run prints to, unless the machine has no more files.
func (o *outputs) take() (*output, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, f := range o.idle {
		f.collect(nil) // leftovers of background programs belong to no run
	}
	if n := len(o.idle); n > 0 {
		f := o.idle[n-1]
		o.idle = o.idle[:n-1]
		return f, nil
	}
	f, err := newOutput(o.debug)
	switch {
	case err == nil:
		o.all = append(o.all, f)
		return f, nil
	case len(o.all) > 0:
		return o.all[0], nil
	}
	return nil, err
}

func (o *outputs) put(f *output) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !slices.Contains(o.idle, f) {
		o.idle = append(o.idle, f)
	}
}

func (o *outputs) close() error {
	var errs []error
	for _, f := range o.all {
		errs = append(errs, f.close())
	}
	return errors.Join(errs...)
}

// output collects what scripts print, in a file in memory.
//
// A file, not a pipe: a script may leave a program running that inherited its
// standard output. A pipe would keep the end of the script from being seen, and
// closing it would kill that program by SIGPIPE; a file that is sealed would make
// its prints fail. So runs append to the same files for the life of the Runner, which
// copies what is new to the debug file and empties them when they have grown.
type output struct {
	mu    sync.Mutex
	f     *os.File
	pos   int64 // up to here it has been copied
	debug io.Writer
}

func memfile(name string) (*os.File, error) {
	f, err := proc.MemFile(name)
	if err != nil {
		return nil, fmt.Errorf("memory file for script output: %w", err)
	}
	return f, nil
}

func newOutput(debug io.Writer) (*output, error) {
	f, err := memfile("script-output")
	if err != nil {
		return nil, err
	}
	return &output{f: f, debug: debug}, nil
}

func (o *output) close() error { return o.f.Close() }

// collect copies what was printed since the last call to the debug file and adds
// its end to tail, which stays below tailMax bytes.
func (o *output) collect(tail *bytes.Buffer) {
	o.mu.Lock()
	defer o.mu.Unlock()
	fi, err := o.f.Stat()
	if err != nil || fi.Size() == o.pos {
		return
	}
	size := fi.Size()
	if size < o.pos { // a script emptied its "/dev/stderr"
		o.pos = 0
	}
	if skip := size - o.pos - copyMax; skip > 0 {
		o.pos += skip
		_, _ = fmt.Fprintf(o.debug, "[%d bytes of script output omitted]\n", skip)
	}
	b := make([]byte, size-o.pos)
	n, _ := o.f.ReadAt(b, o.pos)
	b = b[:n]
	o.pos += int64(n)
	o.debug.Write(b) // a full disk must not stop a takeover
	if tail != nil {
		tail.Write(b)
		if extra := tail.Len() - tailMax; extra > 0 {
			tail.Next(extra)
		}
	}
	if o.pos > keepMax {
		// A line printed between the look and this is lost; the file is appended to,
		// so writers go on at its new beginning.
		if o.f.Truncate(0) == nil {
			o.pos = 0
		}
	}
}

// Lines splits output into lines for the log: no empty ones, no control
// characters (the text may come from anywhere), the last max of them.
func Lines(out string, max int) []string {
	var lines []string
	for l := range strings.SplitSeq(out, "\n") {
		if l = strings.TrimRight(startlog.Quote(l), " "); l != "" {
			lines = append(lines, l)
		}
	}
	if len(lines) > max {
		lines = lines[len(lines)-max:]
	}
	return lines
}

// Cause is the line of a failed script's output that most likely says why it failed: the first one that names
// an error, since what follows is mostly advice, else the last one.
func Cause(out string) string {
	lines := Lines(viaSystemctl.ReplaceAllString(out, "$1"), len(out)+1)
	if len(lines) == 0 {
		return ""
	}
	for i, l := range lines {
		if namesError.MatchString(l) && !startlog.Harmless(l) {
			if strings.HasSuffix(l, ":") && i+1 < len(lines) {
				l += " " + strings.TrimSpace(lines[i+1])
			}
			return l
		}
	}
	return lines[len(lines)-1]
}

// viaSystemctl matches the announcement of a Debian init script, which has no newline before the message of systemctl.
var viaSystemctl = regexp.MustCompile(`(?m)^\w+ \S+ \(via systemctl\): \S+?\.service([A-Z])`)

var namesError = regexp.MustCompile(`(?i)\berror\b|\bcannot\b|\bcan't\b|\bcould ?n[o']t\b|\binvalid\b|\bdenied\b|\bno such\b`)
