package drbdadm

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// Call is one program to run.
type Call struct {
	Argv []string
	Env  []string // KEY=VALUE, besides what we have ourselves
	// Streams; nil is /dev/null.
	Stdin          io.Reader
	Stdout, Stderr io.Writer
}

// Process is a program that runs.
type Process interface {
	// Wait waits for its end. It is called once.
	Wait() Ended
	// Kill ends it with that signal; Wait returns then.
	Kill(syscall.Signal)
}

// Ended says how a program ended: by itself with a code, or by a signal.
type Ended struct {
	Code   int
	Signal syscall.Signal
}

// exitCode is ours after a program that did the waiting for us.
func (e Ended) exitCode() int {
	if e.Signal != 0 {
		return int(exitExec)
	}
	return e.Code
}

// inBackground starts a program on our streams; the channel tells its end. If it cannot
// be started, that is said, and the channel is nil.
func (t *tool) inBackground(argv, env []string) <-chan Ended {
	p, err := t.env.Start(Call{Argv: argv, Env: env, Stdin: t.in, Stdout: t.out, Stderr: t.err})
	if err != nil {
		_, _ = fmt.Fprintf(t.err, "Can not exec %s: %v\n", argv[0], err)
		return nil
	}
	done := make(chan Ended, 1)
	go func() { done <- p.Wait() }()
	return done
}

type osProcess struct{ cmd *exec.Cmd }

// waitDelay bounds the wait for output of what a program that ended left running.
const waitDelay = 2 * time.Second

func startProcess(c Call) (Process, error) {
	c = withSecretInEnv(c)
	cmd := exec.Command(c.Argv[0], c.Argv[1:]...)
	if len(c.Env) > 0 {
		cmd.Env = append(os.Environ(), c.Env...)
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = c.Stdin, c.Stdout, c.Stderr
	cmd.WaitDelay = waitDelay
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return &osProcess{cmd}, nil
}

func (p *osProcess) Wait() Ended {
	p.cmd.Wait() // what went wrong is in the state
	s := p.cmd.ProcessState
	if ws, ok := s.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
		return Ended{Signal: ws.Signal()}
	}
	return Ended{Code: s.ExitCode()}
}

func (p *osProcess) Kill(s syscall.Signal) { p.cmd.Process.Signal(s) }
