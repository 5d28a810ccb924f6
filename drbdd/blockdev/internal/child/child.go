// Package child makes system calls that may wait for a block device in a process of their own.
//
// A thread that waits in the kernel for I/O cannot be killed, and it keeps all descriptors of its process
// open. If that process is the server of the device, it can neither answer nor end, and no successor
// can take its place. A child has no descriptor but the one it is given, so the server can end at any instant.
//
// The child is this program again, under the name Name; the package's init function does the work.
package child

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// Name is the first word of a child's command line.
const Name = "drbdd-device-call"

// deviceFD is where a child finds the descriptor that it was given.
const deviceFD = 3

// errnoBase is added to an errno to give the exit code. The codes below it are those of a crash.
const errnoBase = 64

// ErrStart is why a call was not made at all.
var ErrStart = errors.New("cannot start a child process")

func init() {
	if len(os.Args) < 2 || os.Args[0] != Name {
		return
	}
	errno := syscall.EINVAL
	if call := calls[os.Args[1]]; call != nil {
		err := call(os.Args[2:])
		if err == nil {
			syscall.Exit(0)
		}
		errors.As(err, &errno)
	}
	syscall.Exit(errnoBase + int(errno))
}

// Call is a system call in progress.
type Call struct {
	done chan struct{}
	err  error
}

func start(device *os.File, args ...string) *Call {
	c := &Call{done: make(chan struct{})}
	cmd := &exec.Cmd{Path: "/proc/self/exe", Args: append([]string{Name}, args...), Env: []string{"GOMAXPROCS=1"}}
	if device != nil {
		cmd.ExtraFiles = []*os.File{device}
	}
	if err := cmd.Start(); err != nil {
		c.err = fmt.Errorf("%w: %w", ErrStart, err)
		close(c.done)
		return c
	}
	go func() {
		defer close(c.done)
		c.err = cmd.Wait()
		if code := cmd.ProcessState.ExitCode(); code > errnoBase {
			c.err = syscall.Errno(code - errnoBase)
		}
	}()
	return c
}

// Done is closed when the child has ended.
func (c *Call) Done() <-chan struct{} { return c.done }

// Wait returns the result of the call, a syscall.Errno if the kernel refused it. When ctx ends first,
// Wait returns its error and the call goes on.
func (c *Call) Wait(ctx context.Context) error {
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Is reports whether the process with this directory in /proc is a child, of any drbdd.
func Is(proc string) bool {
	b, _ := os.ReadFile(proc + "/cmdline")
	return strings.HasPrefix(string(b), Name+"\x00")
}
