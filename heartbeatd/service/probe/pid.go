package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"

	"example.org/classicha.git/internal/fdwait"
	"example.org/classicha.git/internal/pace"
	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/proc"
)

// process checks that the process of a PID file lives and is the service. If there is no such process, the status of
// the resource decides: the service may have restarted with another PID. Only if the script cannot tell does the file.
func (p *Prober) process(ctx context.Context, q Question) Result {
	held, err := Hold(q.Check.Target)
	if proc.IsShortage(err) {
		return unknown("cannot read %s: %v", q.Check.Target, plain(err))
	}
	if err != nil {
		r := p.status(ctx, q)
		if r.Answer == monitor.Mute {
			r = bad("%v", err)
		}
		if r.Answer == monitor.Bad && r.cause == monitor.Good && errors.Is(err, errNotRunning) && staysStale(ctx, q) {
			r.cause = monitor.StalePID
		}
		return r
	}
	r := p.confirm(ctx, q, identify(held.pid, held.written))
	if r.Answer != monitor.Good {
		held.Close()
		return r
	}
	return Result{Process: held}
}

var errNotRunning = errors.New("is not running")

// staysStale reports whether a PID file still names a dead process after a moment, in which a stop script removes it.
func staysStale(ctx context.Context, q Question) bool {
	pace.Sleep(ctx, min(unitLook, q.Timeout/10))
	held, err := Hold(q.Check.Target)
	held.Close()
	return errors.Is(err, errNotRunning)
}

// Process is one that lived when its pid file was read. It is held by a descriptor: its number may
// belong to another one later.
type Process struct {
	pid     int
	written time.Time // when its PID file was last changed
	fd      int       // of file; its method Fd would have everybody wait for it in system calls
	f       *os.File  // nil before Linux 5.3: then only the number is known
	next    *Process  // another main process of the same resource
}

// Hold finds the process whose number a file has. The error is one sentence.
func Hold(file string) (*Process, error) {
	f, err := infile.OpenRegular(file)
	if err != nil {
		return nil, fmt.Errorf("there is no process: %w", err)
	}
	defer func() { _ = f.Close() }()
	b, err := io.ReadAll(io.LimitReader(f, 4096)) // that of PostgreSQL has more lines
	if err != nil {
		return nil, fmt.Errorf("there is no process: %w", err)
	}
	words := strings.Fields(string(b))
	if len(words) == 0 {
		return nil, fmt.Errorf("%s is empty", file)
	}
	pid, err := strconv.Atoi(words[0])
	if err != nil || pid <= 0 {
		return nil, fmt.Errorf("%s contains no PID", file)
	}
	p := hold(pid)
	if p == nil {
		return nil, fmt.Errorf("process %d of %s %w", pid, file, errNotRunning)
	}
	if fi, err := f.Stat(); err == nil {
		p.written = fi.ModTime()
	}
	return p, nil
}

// hold returns nil if the process does not run.
func hold(pid int) *Process {
	p := &Process{pid: pid}
	fd, err := unix.PidfdOpen(pid, 0)
	if err == nil {
		_ = unix.SetNonblock(fd, true) // os.NewFile has the runtime wait for it then
		p.fd, p.f = fd, os.NewFile(uintptr(fd), "pidfd")
	}
	if errors.Is(err, unix.ESRCH) || !p.lives() { // other errors are old kernels, containers, too many files
		p.Close()
		return nil
	}
	return p
}

// lives: a process that nobody has waited for yet has ended all the same.
func (p *Process) lives() bool {
	if p.f != nil {
		ended, err := fdwait.Ready(p.fd, unix.POLLIN, 0)
		return err == nil && !ended
	}
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.pid))
	at := strings.LastIndexByte(string(b), ')')
	return err == nil && at > 0 && !strings.HasPrefix(string(b[at:]), ") Z") || errors.Is(syscall.Kill(p.pid, 0), syscall.EPERM)
}

// Ended waits for the end of the process, or of any main process of a unit. It is false if ctx ended before.
func (p *Process) Ended(ctx context.Context) bool {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var waits sync.WaitGroup
	for each := p; each != nil; each = each.next {
		waits.Go(func() {
			if each.wait(ctx) {
				cancel(errNotRunning)
			}
		})
	}
	waits.Wait()
	return errors.Is(context.Cause(ctx), errNotRunning)
}

func (p *Process) wait(ctx context.Context) bool {
	if p.f == nil {
		for p.lives() {
			if !pace.Sleep(ctx, time.Second) {
				return false
			}
		}
		return true
	}
	stop := context.AfterFunc(ctx, func() { _ = p.f.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	raw, err := p.f.SyscallConn()
	if err == nil {
		err = raw.Read(func(uintptr) bool { return !p.lives() })
	}
	return err == nil
}

func (p *Process) String() string { return fmt.Sprintf("process %d", p.pid) }

// Close lets go of the process, if there is one.
func (p *Process) Close() {
	for ; p != nil; p = p.next {
		if p.f != nil {
			_ = p.f.Close()
		}
	}
}
