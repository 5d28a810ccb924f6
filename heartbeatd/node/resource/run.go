package resource

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/internal/proc"
)

// Result is the end of one run. A run that could not be started, was cut off or
// ended by a signal is never a success.
type Result struct {
	Path     string   // program
	Args     []string // without the program
	Exit     int      // exit status; 128+signal as the shell has it; 127 not found, 126 not executable
	Err      error    // why there is no exit status of its own: start failed, time limit, cancelled
	TimedOut bool
	Duration time.Duration
	Output   string // end of what it printed, at most 2 KiB (status: beginning of standard output)
}

// OK tells whether the program ran to its end and succeeded.
func (r Result) OK() bool { return r.Err == nil && r.Exit == 0 }

// Unfinished: it was cut off by the time limit or ended by a signal. What it was about to do
// may be half done, or still go on. Shells report a program that a signal ended in the same way.
func (r Result) Unfinished() bool { return r.TimedOut || r.Exit > 128 && r.Exit < 150 }

// String is the run in one line.
func (r Result) String() string {
	s := fmt.Sprintf("%s %s: exit status %d after %d ms", r.Path, strings.Join(r.Args, " "), r.Exit, r.Duration.Milliseconds())
	if r.Err != nil {
		s += " (" + r.Err.Error() + ")"
	}
	return s
}

var errTimeLimit = proc.ErrTimeout

// exitTimedOut is the exit status of a run that was cut off and has no other, as in timeout(1).
const exitTimedOut = 124

// program is one thing to run.
type program struct {
	path  string
	args  []string
	env   []string
	stdin *os.File
	own   *os.File      // standard output goes here instead of the common output
	both  bool          // standard error goes to own too
	limit time.Duration // <=0: none

	watched bool // The caller ends the run if it hangs.

	name string // in reports of a hung call; "" is the name of the program
	// exclusive names what the program acts on. While an abandoned call for the same thing exists, the run fails at once.
	exclusive string

	stderr *os.File // with both: standard error goes here instead
	out    *output  // the common output, set by run
}

// run starts p in a process group of its own and waits for it. When the time is
// up or ctx ends, the group gets TERM and, KillGrace later, KILL. Otherwise the
// group is left alone: services that a script starts live in it. What outlives KILL
// is abandoned, and the run counts as cut off.
func (r *Runner) run(ctx context.Context, p program) Result {
	res := Result{Path: p.path, Args: p.args, Exit: 127}
	begin := time.Now()
	if err := r.awaitAbandoned(ctx, p); err != nil {
		res.Exit, res.Err, res.TimedOut = exitTimedOut, err, errors.Is(err, errTimeLimit)
		return res
	}
	if !p.watched {
		defer r.reportAfter(p.shownName(), begin, r.hungAfter(p))()
	}
	out, err := r.outs.take()
	if err != nil {
		res.Err = err
		return res
	}
	defer r.outs.put(out)
	p.out = out
	if r.byItself(p, &res) {
		res.Duration = time.Since(begin)
		return res
	}
	var tail bytes.Buffer
	collect := func() {
		if !p.both {
			p.out.collect(&tail)
		}
	}
	end := proc.Run(ctx, proc.Command{
		Path: p.path, Args: p.args, Env: p.env, Dir: r.o.Dir, Script: true, Timeout: p.limit, Grace: r.o.KillGrace,
		Start: func(cmd *exec.Cmd) error { return r.start(cmd, p) },
		Watch: func(int) { collect() }, WatchEvery: time.Second,
	})
	res.Exit, res.Err, res.Duration = proc.ExitStatus(end.State), end.Err, time.Since(begin)
	collect()
	res.Output, res.TimedOut = tail.String(), errors.Is(end.Err, errTimeLimit)
	switch {
	case errors.Is(end.Err, proc.ErrUnkillable):
		r.Adopt(HungCall{Name: p.shownName(), Group: end.Group, Key: p.key()})
		res.Exit, res.TimedOut = exitTimedOut, true
	case errors.Is(end.Err, syscall.EACCES):
		res.Exit = 126
	case end.Err != nil && res.Exit == 0, // It has trapped the signal.
		end.Group == 0 && ctx.Err() != nil: // 127 would say that the program is missing.
		res.Exit = exitTimedOut
	}
	return res
}

// byItself does what the program would do, if it is one of those whose work needs no process.
// What it would have printed goes where it would have gone.
func (r *Runner) byItself(p program, res *Result) bool {
	if r.o.Addresses == nil {
		return false
	}
	done, ok := r.o.Addresses.Run(p.path, p.args, func(name string) string { return proc.Getenv(p.env, name) })
	if !ok {
		return false
	}
	res.Exit = done.Exit
	if p.own != nil {
		_, _ = p.own.WriteString(done.Output)
		return true
	}
	var tail bytes.Buffer
	_, _ = p.out.f.WriteString(done.Output)
	p.out.collect(&tail)
	res.Output = tail.String()
	return true
}

func (r *Runner) start(cmd *exec.Cmd, p program) error {
	cmd.Stdout, cmd.Stderr = p.out.f, p.out.f
	if p.stdin != nil {
		cmd.Stdin = p.stdin
	}
	if p.own != nil {
		cmd.Stdout = p.own
		if p.both {
			cmd.Stderr = p.own
		}
		if p.stderr != nil {
			cmd.Stderr = p.stderr
		}
	}
	if r.o.Prepare != nil {
		r.o.Prepare(cmd)
		cmd.SysProcAttr.Setpgid = true
	}
	return r.o.Start(cmd)
}

// hungAfter is when a run should have ended or been abandoned.
func (r *Runner) hungAfter(p program) time.Duration {
	if p.limit <= 0 {
		return HungWithoutTimeout
	}
	return p.limit + r.o.KillGrace + 2*proc.KillWait
}
