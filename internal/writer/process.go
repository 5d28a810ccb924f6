package writer

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// maxUnsent bounds the requests that wait for a writer process that does not read them.
const maxUnsent = 4096

// restartPause is the least time between two starts of the writer process. Requests fail in between.
const restartPause = time.Second

var errWriterGone = errors.New("the writer process has ended")

// local carries out requests while no writer process is wanted.
var local = queues{stderr: os.Stderr}

// unfinished counts the requests that have no result yet.
var unfinished atomic.Int64

// current is the writer process of this daemon.
var current struct {
	sync.Mutex
	start     func(*exec.Cmd) error // nil: no process is wanted
	child     *child
	startedAt time.Time
}

// Start starts the writer process, which is this program under another name. start is exec.Cmd.Start or a wrapper of it.
// A process that dies is replaced. After an error, writes happen in goroutines.
func Start(start func(*exec.Cmd) error) error {
	current.Lock()
	defer current.Unlock()
	c, err := startChild(start)
	if err != nil {
		return fmt.Errorf("start the writer process: %w", err)
	}
	current.start, current.child, current.startedAt = start, c, time.Now()
	return nil
}

// Stop waits at most limit for the submitted requests and for the end of the writer process. If the process is still there,
// Stop returns its PID. It then writes the queued log lines as soon as it can, and exits. Later writes happen in goroutines.
func Stop(limit time.Duration) (pid int) { return stop(limit, nil) }

// Abandon is Stop for a process that is about to exit or execute itself again. Later requests fail, because a write in a
// goroutine could block either step.
func Abandon(limit time.Duration) (pid int) {
	return stop(limit, func(*exec.Cmd) error { return errWriterGone })
}

func stop(limit time.Duration, start func(*exec.Cmd) error) (pid int) {
	current.Lock()
	c := current.child
	if current.start = start; start == nil {
		current.child = nil
	}
	current.Unlock()
	if c == nil {
		return 0
	}
	deadline := time.Now().Add(limit)
	Settle(limit)
	c.hangUp()
	select {
	case <-c.ended:
		return 0
	case <-time.After(time.Until(deadline)):
		return c.pid
	}
}

// dispatch passes a request to the writer process, or to a goroutine if none is wanted.
func dispatch(r Request, report func(error)) {
	unfinished.Add(1)
	done := func(err error) {
		report(err)
		unfinished.Add(-1)
	}
	current.Lock()
	if current.child != nil && current.child.gone() && time.Since(current.startedAt) >= restartPause {
		current.startedAt = time.Now()
		go restart(current.start)
	}
	c := current.child
	current.Unlock()
	if c == nil {
		local.submit(r, done)
	} else if err := c.submit(r, done); err != nil {
		done(describe(r, err))
	}
}

func restart(start func(*exec.Cmd) error) {
	c, err := startChild(start)
	if err != nil {
		return
	}
	current.Lock()
	defer current.Unlock()
	if current.child != nil && current.child.gone() {
		current.child = c
	} else {
		c.hangUp()
	}
}

// child is the daemon's end of the connection to a writer process.
type child struct {
	pid    int
	conn   *os.File
	unsent chan numbered
	ended  chan struct{}

	mu     sync.Mutex
	lastID uint64
	open   map[uint64]job // nil once the connection has ended
}

// numbered and reply are the messages between the two processes.
type numbered struct {
	ID uint64
	Request
	Length int `json:",omitempty"` // of Into
}

type reply struct {
	ID    uint64
	Op    string // of the failed system call
	Errno syscall.Errno
	Text  string // of an error that has no number
	Data  []byte `json:",omitempty"`
}

func (r reply) err(path string) error {
	var cause error
	switch {
	case r.Errno != 0:
		cause = r.Errno
	case r.Text == "":
		return nil
	case r.Text == ErrHangs.Error():
		cause = ErrHangs
	case r.Text == ErrReplaced.Error():
		cause = ErrReplaced
	default:
		cause = errors.New(r.Text)
	}
	return &fs.PathError{Op: cmp.Or(r.Op, string(OpWrite)), Path: path, Err: cause}
}

func startChild(start func(*exec.Cmd) error) (*child, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	_ = unix.SetNonblock(fds[0], true) // the runtime's poller serves it, and no thread waits
	ours, theirs := os.NewFile(uintptr(fds[0]), "writer"), os.NewFile(uintptr(fds[1]), "writer")
	defer func() { _ = theirs.Close() }()
	cmd := &exec.Cmd{Path: "/proc/self/exe", Args: []string{processName}, Env: []string{"GOMAXPROCS=1"}, Stdin: theirs,
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true}}
	if StderrIsFile() {
		cmd.Stderr = os.Stderr
	}
	if err := start(cmd); err != nil {
		_ = ours.Close()
		return nil, err
	}
	c := &child{pid: cmd.Process.Pid, conn: ours, unsent: make(chan numbered, maxUnsent), ended: make(chan struct{}), open: map[uint64]job{}}
	go c.send()
	go func() {
		c.receive()
		_ = cmd.Wait()
		close(c.ended)
	}()
	return c, nil
}

func (c *child) submit(r Request, done func(error)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		return errWriterGone
	}
	c.lastID++
	select {
	case c.unsent <- numbered{c.lastID, r, len(r.Into)}:
		c.open[c.lastID] = job{r, done}
		return nil
	default:
		return ErrHangs
	}
}

func (c *child) send() {
	enc := json.NewEncoder(c.conn)
	for r := range c.unsent {
		if enc.Encode(r) != nil {
			c.hangUp()
		}
	}
}

// receive delivers replies until the connection ends, and then fails the requests that have none.
func (c *child) receive() {
	dec := json.NewDecoder(c.conn)
	for {
		var r reply
		if dec.Decode(&r) != nil {
			break
		}
		c.mu.Lock()
		j, ok := c.open[r.ID]
		delete(c.open, r.ID)
		c.mu.Unlock()
		if ok {
			copy(j.Into, r.Data)
			j.done(r.err(j.File.Path))
		}
	}
	c.hangUp()
	c.mu.Lock()
	open := c.open
	c.open = nil
	close(c.unsent)
	c.mu.Unlock()
	for _, j := range open {
		j.done(describe(j.Request, errWriterGone))
	}
}

func (c *child) hangUp() { _ = c.conn.Close() }

func (c *child) gone() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open == nil
}
