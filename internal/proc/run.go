package proc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Never is the value of Command.AbandonAfter for a caller that waits for the program without a limit.
const Never time.Duration = math.MaxInt64

const (
	pipeWait     = time.Second            // how long a background process may keep the captured output open
	longestPause = 250 * time.Millisecond // between two checks whether a process group has ended
	outputLimit  = 4 << 20                // for Output
)

// ErrTimeout means that Command.Timeout has expired.
var ErrTimeout = errors.New("time limit exceeded")

// Command is a program and the limits under which it runs. Path, Env and Dir are as in exec.Command.
type Command struct {
	Path string
	Args []string
	Env  []string
	Dir  string
	// Script gives a file without a "#!" line to the shell. An empty file then succeeds.
	Script bool

	// MaxOutput, if it is not 0, captures that many bytes of each output in the Result. It uses pipes, so a program that
	// starts a service needs Stdout and Stderr instead: a closed pipe would kill the service when it prints later.
	MaxOutput      int
	Combined       bool // The standard error is captured in Result.Stdout.
	Stdout, Stderr *os.File

	// Start replaces exec.Cmd.Start. It may complete the command, but must keep Setpgid.
	Start func(*exec.Cmd) error
	// Watch is called every WatchEvery until the program has ended, in the goroutine of Run.
	Watch      func(pid int)
	WatchEvery time.Duration

	Timeout       time.Duration // 0 or less means none.
	Grace         time.Duration // This is the time between SIGTERM and SIGKILL. With 0, only SIGKILL is sent.
	AbandonAfter  time.Duration // Run waits this long after SIGKILL. The default is KillWait.
	KillLeftovers bool          // The rest of the process group is killed as soon as the program ends, for whatever reason.
	DieWithCaller bool          // The kernel kills the program if this process is killed.
}

// Result is how a run has ended.
type Result struct {
	// Err is nil if the program has ended by itself, with whatever status. Otherwise it is the error of the start, wraps
	// ErrTimeout, or is the cause of the context. It also wraps ErrUnkillable if the run was abandoned.
	Err            error
	Group          int              // This is the process group, or 0 if the program was not started.
	State          *os.ProcessState // It is nil if the program was not started or was abandoned.
	Stdout, Stderr string
}

// ExitCode returns the code with which the program has exited by itself. In every other case it returns -1 and an error.
func (r Result) ExitCode() (int, error) {
	switch {
	case r.Err != nil:
		return -1, r.Err
	case !r.State.Exited():
		return -1, errors.New(r.State.String())
	}
	return r.State.ExitCode(), nil
}

// Failure returns nil only if the program has exited by itself with 0.
func (r Result) Failure() error {
	if r.Err != nil || r.State.Success() {
		return r.Err
	}
	return &exec.ExitError{ProcessState: r.State, Stderr: []byte(r.Stderr)}
}

// Output runs a program that only answers a question, and returns its standard output.
func Output(ctx context.Context, timeout time.Duration, path string, args ...string) (string, error) {
	res := Run(ctx, Command{Path: path, Args: args, Timeout: timeout, MaxOutput: outputLimit, DieWithCaller: true})
	return res.Stdout, res.Failure()
}

// Run runs a program in a process group of its own, so the program cannot read from the terminal. If the program ends by
// itself, the group is left alone, because the services that a script starts live in it.
//
// When the timeout expires or ctx ends, the group is signaled. Run then waits for the whole group, because what hangs is
// usually a command that a script has started. It waits only for the program with KillLeftovers, and if ctx ends a program
// that has a Grace: nothing hangs then, and the program decides what it leaves behind.
func Run(ctx context.Context, c Command) Result {
	if ctx.Err() != nil {
		return Result{Err: context.Cause(ctx)}
	}
	if c.DieWithCaller { // The kernel ties Pdeathsig to the thread that starts the program.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
	}
	stdout, stderr := &Head{Limit: c.MaxOutput}, &Head{Limit: c.MaxOutput}
	launch := startInGroup
	if c.Script {
		launch = StartScript
	}
	cmd, err := launch(c.Path, c.Args, func(cmd *exec.Cmd) error { return c.start(cmd, stdout, stderr) })
	if err != nil {
		return Result{Err: err}
	}
	// The program is reaped only after the last signal. Until then no other process group can get its ID.
	p := &child{Command: c, pid: cmd.Process.Pid, exited: make(chan struct{})}
	if err = p.supervise(ctx); errors.Is(err, ErrUnkillable) {
		go func() {
			<-p.exited
			_ = cmd.Wait()
		}()
		return Result{Err: err, Group: p.pid}
	}
	if c.KillLeftovers {
		SignalGroup(p.pid, syscall.SIGKILL)
	}
	if waitErr := cmd.Wait(); cmd.ProcessState == nil {
		err = cmp.Or(err, waitErr)
	}
	return Result{Err: err, Group: p.pid, State: cmd.ProcessState, Stdout: string(stdout.Bytes), Stderr: string(stderr.Bytes)}
}

func (c Command) start(cmd *exec.Cmd, stdout, stderr *Head) error {
	cmd.Env, cmd.Dir, cmd.WaitDelay = c.Env, c.Dir, pipeWait
	if c.Combined {
		stderr = stdout
	}
	if c.MaxOutput > 0 {
		cmd.Stdout, cmd.Stderr = stdout, stderr
	}
	if c.Stdout != nil {
		cmd.Stdout = c.Stdout
	}
	if c.Stderr != nil {
		cmd.Stderr = c.Stderr
	}
	if c.DieWithCaller {
		cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	}
	if c.Start != nil {
		return c.Start(cmd)
	}
	return cmd.Start()
}

// child is a program that has been started and not yet reaped.
type child struct {
	Command
	pid    int
	exited chan struct{}
	ticks  <-chan time.Time // for Watch
}

// supervise returns the value of Result.Err.
func (p *child) supervise(ctx context.Context) error {
	go func() {
		AwaitExit(p.pid)
		close(p.exited)
	}()
	if p.Watch != nil {
		ticker := time.NewTicker(p.WatchEvery)
		defer ticker.Stop()
		p.ticks = ticker.C
	}
	if p.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, p.Timeout, fmt.Errorf("%w (%s)", ErrTimeout, p.Timeout))
		defer cancel()
	}
	if p.exitsBefore(ctx.Done()) {
		return nil
	}
	why := context.Cause(ctx)
	wholeGroup := !p.KillLeftovers && (p.Grace == 0 || errors.Is(why, ErrTimeout))
	if p.Grace > 0 && p.endsBy(syscall.SIGTERM, p.Grace, wholeGroup) || p.endsBy(syscall.SIGKILL, cmp.Or(p.AbandonAfter, KillWait), wholeGroup) {
		return why
	}
	return fmt.Errorf("%w, and %w: it is probably blocked on disk I/O", why, ErrUnkillable)
}

// exitsBefore waits for the program. An exit wins if both have happened, as after a pause of the machine.
func (p *child) exitsBefore(late <-chan struct{}) bool {
	for {
		select {
		case <-p.exited:
			return true
		case <-p.ticks:
			p.Watch(p.pid)
		case <-late:
			select {
			case <-p.exited:
				return true
			default:
				return false
			}
		}
	}
}

// endsBy signals the group, and reports whether the program, or the whole group, has ended within limit.
func (p *child) endsBy(signal syscall.Signal, limit time.Duration, wholeGroup bool) bool {
	SignalGroup(p.pid, signal)
	begin, late := time.Now(), make(chan struct{})
	defer time.AfterFunc(limit, func() { close(late) }).Stop()
	return p.exitsBefore(late) && (!wholeGroup || GroupEnds(p.pid, limit-time.Since(begin)))
}

// AwaitExit waits until a child has ended, and does not reap it.
func AwaitExit(pid int) {
	for {
		if err := unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil); !errors.Is(err, unix.EINTR) {
			return
		}
	}
}

// SignalGroup signals the process group that a child leads. The child must not have been reaped, or its ID may belong to
// another group by now.
func SignalGroup(pid int, signal syscall.Signal) {
	if pid > 1 { // To kill(2), 0 is the caller's own group and -1 is every process.
		_ = syscall.Kill(-pid, signal) // It fails only if the group has just ended.
	}
}
