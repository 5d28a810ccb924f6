package probe

import (
	"cmp"
	"context"
	"os"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/proc"
)

const (
	killGrace = time.Second           // between TERM and KILL
	headMax   = 64 << 10              // bytes of output that are looked at
	floodMax  = 1 << 20               // bytes of output that are kept in memory
	floodLook = 20 * time.Millisecond // how often it is emptied

	systemctlLooks = 10 // every so many looks, the processes of a slow check are searched for systemctl
	maxDepth       = 6  // of that search
)

// outcome is how a program has ended.
type outcome struct {
	exit           int // as the shell reports it
	stdout, stderr string
	outOfMemory    bool // it was killed while the kernel killed processes for lack of memory
}

// reason is the first line that the program has printed.
func (o outcome) reason() string { return cmp.Or(line(o.stdout), line(o.stderr)) }

// run starts a program in a process group of its own and returns when the whole group has ended.
// err says that there is no exit status: it could not be started, or ctx ended.
func (p *Prober) run(ctx context.Context, q Question, how resource.Question) (outcome, error) {
	out, err := newCapture()
	if err != nil {
		return outcome{}, err
	}
	defer func() { _ = out.f.Close() }()
	remarks, err := newCapture()
	if err != nil {
		return outcome{}, err
	}
	defer func() { _ = remarks.f.Close() }()
	kills := oomKills()
	h, looks, seen := p.history(q.Turn), 0, 0
	watch := func(pid int) {
		out.cut()
		remarks.cut()
		if looks++; looks%systemctlLooks != 0 {
			return
		}
		if how.HelpersOnly {
			h.waitFor(ctx, len(children(pid)) > 0, "a program that "+q.Resource.Script+" calls does not answer")
			return
		}
		if seen++; !runsSystemctl(pid, maxDepth) {
			seen = 0
		}
		h.waitFor(ctx, seen > 1, systemctlHangs)
	}
	res := proc.Run(ctx, proc.Command{
		Path: how.Path, Args: how.Args, Env: p.runner.MonitorEnviron(q.Timeout, q.Interval), Dir: "/", Script: true,
		Stdout: out.f, Stderr: remarks.f, Start: p.start, Watch: watch, WatchEvery: floodLook,
		Grace: killGrace, AbandonAfter: proc.Never, KillLeftovers: true,
	})
	o := outcome{exit: proc.ExitStatus(res.State), stdout: out.text(), stderr: remarks.text()}
	o.outOfMemory = o.exit == 128+int(syscall.SIGKILL) && oomKills() != kills
	return o, res.Err
}

// capture is the output of a program, in a file in memory: a pipe would kill a service that the
// program has started when it prints later.
type capture struct {
	f    *os.File
	head string // of a flood
}

func newCapture() (*capture, error) {
	f, err := proc.MemFile("check-output")
	return &capture{f: f}, err
}

// cut drops all but the beginning of what has become too much.
func (c *capture) cut() {
	if fi, err := c.f.Stat(); err != nil || fi.Size() <= floodMax {
		return
	}
	c.head = c.text()
	_ = c.f.Truncate(0)
}

// text is the beginning of the output.
func (c *capture) text() string {
	if c.head != "" {
		return c.head
	}
	return proc.ReadHead(c.f, headMax)
}
