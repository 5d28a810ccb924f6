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

var errTimeLimit = errors.New("time limit exceeded")

// program is one thing to run.
type program struct {
	path  string
	args  []string
	env   []string
	stdin *os.File
	own   *os.File      // standard output goes here instead of the common output
	both  bool          // standard error goes to own too
	limit time.Duration // <=0: none

	stderr *os.File // with both: standard error goes here instead
	out    *output  // the common output, set by run
}

// run starts p in a process group of its own and waits for it. When the time is
// up or ctx ends, the group gets TERM and, KillGrace later, KILL. Otherwise the
// group is left alone: services that a script starts live in it.
func (r *Runner) run(ctx context.Context, p program) Result {
	res := Result{Path: p.path, Args: p.args, Exit: 127}
	begin := time.Now()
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
	cmd, err := proc.StartScript(p.path, p.args, func(cmd *exec.Cmd) error { return r.start(cmd, p) })
	if err != nil {
		res.Err = err
		if errors.Is(err, syscall.EACCES) {
			res.Exit = 126
		}
		res.Duration = time.Since(begin)
		return res
	}
	var tail bytes.Buffer
	err = r.wait(ctx, cmd, p, &tail)
	res.Duration = time.Since(begin)
	if !p.both {
		p.out.collect(&tail)
	}
	res.Output = tail.String()
	res.Exit = proc.ExitStatus(cmd.ProcessState)
	if err != nil {
		res.Err = err
		res.TimedOut = errors.Is(err, errTimeLimit)
		if res.Exit == 0 { // it trapped the signal and said all is well
			res.Exit = 124
		}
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
	cmd.Env = p.env
	cmd.Dir = r.o.Dir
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

// wait returns nil when the program ended by itself.
func (r *Runner) wait(ctx context.Context, cmd *exec.Cmd, p program, tail *bytes.Buffer) error {
	ended := make(chan struct{})
	go func() {
		cmd.Wait() // the state is read from cmd.ProcessState
		close(ended)
	}()
	var late <-chan time.Time
	if p.limit > 0 {
		t := time.NewTimer(p.limit)
		defer t.Stop()
		late = t.C
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ended:
			return nil
		case <-tick.C:
			if !p.both {
				p.out.collect(tail)
			}
		case <-late:
			r.end(cmd, ended)
			return fmt.Errorf("%w (%s)", errTimeLimit, p.limit)
		case <-ctx.Done():
			r.end(cmd, ended)
			return context.Cause(ctx)
		}
	}
}

// end stops the process group of a run that has not been waited for yet, so its
// number cannot belong to anyone else.
func (r *Runner) end(cmd *exec.Cmd, ended <-chan struct{}) {
	pgid := cmd.Process.Pid
	syscall.Kill(-pgid, syscall.SIGTERM)
	t := time.NewTimer(r.o.KillGrace)
	defer t.Stop()
	select {
	case <-ended:
	case <-t.C:
		syscall.Kill(-pgid, syscall.SIGKILL)
		<-ended
	}
}
