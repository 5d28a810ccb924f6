package samefiles

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"reflect"
	"runtime/debug"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// This file runs a Scanner in a child process of the daemon. The child is this program under another name.

const processName = "ha-compare"

// Request asks the child for a scan.
type Request struct {
	Spec    Spec
	Secrets map[int][]byte // by the number of the key in authkeys; empty for crc
	Program string         // the path of the daemon's executable
}

// reply has an encoded manifest for each key, or none if nothing has changed since the previous reply.
type reply struct{ Manifests map[int]string }

// The child branches off here, so that it never runs the program's main function.
func init() {
	if len(os.Args) != 1 || os.Args[0] != processName {
		return
	}
	_ = os.WriteFile("/proc/self/comm", []byte(processName), 0)
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP) // It ends when the daemon closes the pipe.
	threads, _ := os.ReadDir("/proc/self/task")
	for _, t := range threads { // They may have inherited the daemon's real-time priority.
		if tid, err := strconv.Atoi(t.Name()); err == nil {
			_ = unix.SchedSetAttr(tid, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL}, 0)
		}
	}
	debug.SetGCPercent(25)
	go func() { // The goroutine of init is locked to its thread, so each step of a scan would switch threads twice.
		serve(os.Stdin, os.Stdout)
		syscall.Exit(0)
	}()
	select {}
}

func serve(in io.Reader, out io.Writer) {
	var scanner *Scanner
	var previous Request
	var last *Tree
	for dec, enc := json.NewDecoder(in), json.NewEncoder(out); ; {
		var r Request
		if dec.Decode(&r) != nil {
			return
		}
		if scanner == nil || !reflect.DeepEqual(r, previous) {
			scanner, last, previous = &Scanner{}, nil, r
			for _, secret := range r.Secrets {
				scanner.WithoutSecret = scanner.WithoutSecret || len(secret) == 0
			}
		}
		t := scanner.Scan(r.Spec)
		if t.Failure == "" && upgraded(r.Program) {
			t.ignoreShipped()
		}
		var answer reply
		if last == nil || !t.Equal(last) {
			answer.Manifests = map[int]string{}
			for number, secret := range r.Secrets {
				answer.Manifests[number] = t.Sealed(secret).Encode()
			}
		}
		if last = t; enc.Encode(answer) != nil {
			return
		}
	}
}

// upgraded reports whether another release has been installed since the daemon was started. The scripts on the disk then
// belong to that release, and this process cannot tell whether they were changed.
func upgraded(program string) bool {
	running, err1 := os.Stat("/proc/self/exe")
	installed, err2 := os.Stat(program)
	return err1 != nil || err2 != nil || !os.SameFile(running, installed)
}

// Process is the daemon's end of the child.
type Process struct {
	cmd     *exec.Cmd
	in, out *os.File
	replies *json.Decoder
}

// StartProcess starts the child. start is exec.Cmd.Start or a wrapper of it.
func StartProcess(start func(*exec.Cmd) error) (*Process, error) {
	childIn, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer func() { _ = childIn.Close() }()
	out, childOut, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, in.Close())
	}
	defer func() { _ = childOut.Close() }()
	cmd := &exec.Cmd{Path: "/proc/self/exe", Args: []string{processName}, Env: []string{"GOMAXPROCS=1", "PATH=/usr/bin:/bin"},
		Stdin: childIn, Stdout: childOut, SysProcAttr: &syscall.SysProcAttr{Setpgid: true}}
	if err := start(cmd); err != nil {
		return nil, errors.Join(err, in.Close(), out.Close())
	}
	return &Process{cmd: cmd, in: in, out: out, replies: json.NewDecoder(out)}, nil
}

// Scan returns an encoded manifest for each key, or nil if they are the same as in the previous call. After an error, the
// process must be closed.
func (p *Process) Scan(ctx context.Context, r Request) (map[int]string, error) {
	defer context.AfterFunc(ctx, func() {
		_ = p.in.SetDeadline(time.Now())
		_ = p.out.SetDeadline(time.Now())
	})()
	if err := json.NewEncoder(p.in).Encode(r); err != nil {
		return nil, err
	}
	var answer reply
	err := p.replies.Decode(&answer)
	return answer.Manifests, err
}

// Close kills the child. The result is closed when the child has ended, which a hung file system can delay without limit.
func (p *Process) Close() <-chan struct{} {
	_ = p.in.Close()
	_ = p.out.Close()
	_ = p.cmd.Process.Kill()
	ended := make(chan struct{})
	go func() {
		_ = p.cmd.Wait()
		close(ended)
	}()
	return ended
}
