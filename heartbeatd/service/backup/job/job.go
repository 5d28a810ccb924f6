// Package job runs one backup program under "drbdadm view --exec", and keeps the end of its output.
//
// Each process cleans up after another one: drbdadm stops the program and its descendants if the daemon dies, the daemon
// kills the session if drbdadm dies, and drbdd then removes the mount and the snapshot. Unlike a drill, a backup gets
// no PID namespace, because restic and borg decide by the PID whether a lock is stale.
package job

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"al.essio.dev/pkg/shellescape"
	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/wording"
)

const (
	// grace is longer than the time that drbdadm gives the program after SIGTERM.
	grace       = 15 * time.Second
	keptLines   = 500
	longestLine = 2048
	// The daemon has real-time priority, so it pauses after this many bytes of output.
	bytesPerPause = 8 << 10
)

// script takes the command from the environment, which other users cannot read. A backup without a record of its demand is
// better than none.
const script = `PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
exec drbdadm view "$0" now --mount-tag backup --exec '
if [ -n "$DRBD_VIEW_DEVICE" ]; then set .; else set -- *; fi
nice heartbeatd hb --record-demand "$DRBD_RESOURCE" "$@"
eval "unset HA_BACKUP_COMMAND; exec nice $HA_BACKUP_COMMAND"'`

// Host is what a Job needs from the daemon.
type Host struct {
	Env   []string
	Start func(*exec.Cmd) error
	Clean func(line string) string // It removes secrets.
}

// Job is one backup.
type Job struct {
	host   Host
	id     int64
	cancel context.CancelCauseFunc
	done   chan struct{}
	err    error // It is set before done is closed.

	mu    sync.Mutex
	pid   int
	lines []string
	count int // of all lines, including those that are no longer kept
}

// Progress is the state of a Job, and the daemon's reply to "hb backup".
type Progress struct {
	ID      int64    `json:"id"`
	Lines   []string `json:"lines"`
	Count   int      `json:"count"` // This is the number of the last line.
	Ended   bool     `json:"ended"`
	Failure string   `json:"failure"`
}

// Start begins a backup in the background. It is stopped when ctx ends.
func Start(ctx context.Context, h Host, b config.Backup, group string) *Job {
	j := &Job{host: h, id: time.Now().UnixMicro(), done: make(chan struct{})}
	ctx, j.cancel = context.WithCancelCause(ctx)
	go func() {
		defer close(j.done)
		defer j.cancel(nil)
		j.err = j.run(ctx, b, group)
	}()
	return j
}

func (j *Job) run(ctx context.Context, b config.Backup, group string) error {
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	read := make(chan struct{})
	go func() {
		defer close(read)
		j.read(r)
	}()
	var words []string
	for _, word := range b.Program {
		words = append(words, shellescape.Quote(word))
	}
	// systemd sets no HOME, and restic needs one for its cache.
	env := slices.Concat([]string{"HOME=/root", "PATH=/usr/bin"}, j.host.Env, []string{"HA_BACKUP_GROUP=" + group, "HA_BACKUP_COMMAND=" + strings.Join(words, " ")})
	result := proc.Run(ctx, proc.Command{
		Path: "/bin/sh", Args: []string{"-c", script, b.Mirror}, Env: env, Dir: "/", Stdout: w, Stderr: w,
		Timeout: b.Timeout, Grace: grace, KillLeftovers: true, DieWithCaller: true,
		Start: func(cmd *exec.Cmd) error {
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGTERM} // It still leads a process group.
			cmd.ExtraFiles = []*os.File{r}                                                   // Without a reader, SIGPIPE would end the cleanup after the daemon has gone.
			err := j.host.Start(cmd)
			if err == nil {
				j.setPID(cmd.Process.Pid)
			}
			return err
		},
	})
	j.setPID(0)
	killSession(result.Group)
	_ = w.Close()
	select {
	case <-read:
	case <-time.After(time.Second): // A process that has left the session still has the pipe.
	}
	return result.Failure()
}

// killSession also reaches the programs that timeout(1) or a shell has put into process groups of their own.
func killSession(leader int) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, _ := strconv.Atoi(e.Name())
		if session, err := unix.Getsid(pid); err == nil && leader > 1 && session == leader {
			group, _ := unix.Getpgid(pid)
			proc.SignalGroup(group, syscall.SIGKILL)
		}
	}
}

func (j *Job) setPID(pid int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.pid = pid
}

// read keeps only the beginning of a long line. The rest could begin in the middle of a secret, and hide it from Clean.
func (j *Job) read(r io.Reader) {
	in, size := bufio.NewReaderSize(r, longestLine), 0
	for continued := false; ; {
		line, more, err := in.ReadLine()
		if err != nil {
			return
		}
		if text := string(line); !continued && strings.TrimSpace(text) != "" {
			j.mu.Lock()
			j.lines = append(j.lines[max(len(j.lines)-keptLines+1, 0):], text)
			j.count++
			j.mu.Unlock()
		}
		if continued, size = more, size+len(line)+1; size > bytesPerPause {
			size = 0
			time.Sleep(5 * time.Millisecond)
		}
	}
}

// Cancel asks the program to stop, and does not wait.
func (j *Job) Cancel(why string) { j.cancel(errors.New(why)) }

// KillAt kills the program unless it has ended by the deadline.
func (j *Job) KillAt(deadline time.Time) {
	select {
	case <-j.done:
	case <-time.After(time.Until(deadline)):
		j.mu.Lock()
		defer j.mu.Unlock()
		killSession(j.pid)
	}
}

// Ended reports whether the backup has a result.
func (j *Job) Ended() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

// Progress returns the state, with the kept lines whose number is greater than after.
func (j *Job) Progress(after int) Progress {
	p := Progress{ID: j.id, Ended: j.Ended()}
	j.mu.Lock()
	defer j.mu.Unlock()
	p.Count = j.count
	for i, line := range j.lines {
		if j.count-len(j.lines)+i >= after {
			p.Lines = append(p.Lines, j.host.Clean(line))
		}
	}
	if p.Ended && j.err != nil {
		p.Failure = j.err.Error()
		if exit, ok := errors.AsType[*exec.ExitError](j.err); ok && exit.Exited() && len(j.lines) > 0 {
			p.Failure += ": " + wording.Abridge(j.host.Clean(j.reason()), 500)
		}
	}
	return p
}

// refusal matches drbdadm's refusal of a snapshot. That snapshot is gone, and the operator cannot add an option.
var refusal = regexp.MustCompile(`^drbdadm: view \S+ snapshot \S+ (.*); add --allow-.*`)

// reason returns the last line, or restic's error, which a few lines of advice follow.
func (j *Job) reason() string {
	for _, line := range j.lines[max(len(j.lines)-4, 0):] {
		if strings.HasPrefix(line, "Fatal: ") {
			return line
		}
	}
	return refusal.ReplaceAllString(j.lines[len(j.lines)-1], "the snapshot $1")
}
