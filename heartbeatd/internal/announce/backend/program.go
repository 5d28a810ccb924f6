package backend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/internal/announce"
	"example.org/classicha.git/internal/proc"
)

const (
	outputLimit = 64 << 10
	// pipeWait is how long a process that has left the program's group may keep its output open.
	pipeWait = 500 * time.Millisecond
)

// Program is a target that a program reads and sets: PROGRAM [ARGUMENT...] get|set ADDRESS NODE.
type Program struct {
	Command []string
	Address netip.Addr
	Node    string
	Env     []string
	Start   func(*exec.Cmd) error
}

func (p *Program) String() string { return filepath.Base(p.Command[0]) }

// Get takes the program's only line of output as the node that has the address. No output means that none has it.
func (p *Program) Get(ctx context.Context) (announce.Reading, error) {
	output, err := p.run(ctx, "get")
	if err != nil {
		return announce.Reading{}, err
	}
	if strings.Contains(output, "\n") {
		return announce.Reading{}, fmt.Errorf("%v get prints several lines; it must print only the name of the node that has the address", p)
	}
	return announce.Reading{Here: strings.EqualFold(output, p.Node), Target: output}, nil
}

// Set asks the program to move the address to this node.
func (p *Program) Set(ctx context.Context) error {
	_, err := p.run(ctx, "set")
	return err
}

// run returns the standard output. Nothing of the program's process group is left afterwards, because a change that
// continued in the background could take effect after a failover.
func (p *Program) run(ctx context.Context, verb string) (string, error) {
	// Pdeathsig ends the program if the daemon is killed. The kernel ties it to the thread that starts the program.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	stdout, stderr := &proc.Head{Limit: outputLimit}, &proc.Head{Limit: outputLimit}
	args := append(slices.Clone(p.Command[1:]), verb, p.Address.String(), p.Node)
	cmd, err := proc.StartScript(p.Command[0], args, func(cmd *exec.Cmd) error {
		cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = p.Env, "/", stdout, stderr, pipeWait
		cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
		if err := ctx.Err(); err != nil {
			return err
		}
		return p.Start(cmd)
	})
	if err != nil {
		return "", fmt.Errorf("%s cannot be run: %w", p.Command[0], cmp.Or(errors.Unwrap(err), err))
	}
	// Until cmd.Wait has collected the program, no other process group can have its number.
	pid, exited := cmd.Process.Pid, make(chan struct{})
	go func() {
		defer close(exited)
		for unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
		}
	}()
	select {
	case <-exited:
	case <-ctx.Done():
	}
	_ = syscall.Kill(-pid, syscall.SIGKILL)
	<-exited
	_ = cmd.Wait() // The exit status says everything.
	output := strings.TrimSpace(string(stdout.Bytes))
	if code := proc.ExitStatus(cmd.ProcessState); code != 0 {
		text := cmp.Or(strings.TrimSpace(string(stderr.Bytes)), output, fmt.Sprintf("exit code %d", code))
		text = text[strings.LastIndexByte(text, '\n')+1:]
		return "", fmt.Errorf("%v %s: %s", p, verb, strings.TrimPrefix(text, p.String()+": "))
	}
	return output, nil
}
