package statusport

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/status/metrics"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/internal/metrics/page"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/proc"
)

// The stand-in is this program under another name. It gets the listening socket from a daemon that leaves, and gives it to
// the next one, so that no connection is refused.

const (
	standInName = "ha-standin"
	statusEvery = time.Second
	statusLimit = 20 * time.Second
	recallLimit = 2 * time.Second

	portDescriptor, recallDescriptor = 3, 4
)

// Scripts is what the stand-in needs to get the status of a resource, and to notice another daemon.
type Scripts struct {
	ConfDir, ControlSocket string
	Env                    []string
}

// standIn is the standard input of the process. It is no argument, because haresources may have passwords.
type standIn struct {
	Scripts
	View   cluster.View
	Groups []resource.Group

	stopped []atomic.Bool // by group
}

// Leave starts the stand-in if a load balancer may depend on the port. v is the daemon's last View.
func (p *Port) Leave(v cluster.View, s Scripts, start func(*exec.Cmd) error) error {
	l := p.listener.Load()
	if l == nil || len(p.Conf.AtNode) == 0 && p.checks.Load() == 0 {
		return nil
	}
	v.Shutdown = false // The groups stay.
	p.last.Store(&v)
	job, err := proc.MemFile("stand-in")
	if err != nil {
		return err
	}
	defer func() { _ = job.Close() }()
	if err := json.NewEncoder(job).Encode(standIn{Scripts: s, View: v, Groups: p.Groups}); err != nil {
		return err
	} else if _, err := job.Seek(0, io.SeekStart); err != nil {
		return err
	}
	_ = os.Remove(p.StandInSocket)
	recalls, err := net.ListenUnix("unix", &net.UnixAddr{Name: p.StandInSocket})
	if err != nil {
		return err
	}
	recalls.SetUnlinkOnClose(false)
	defer func() { _ = recalls.Close() }()
	port, portErr := duplicate(l)
	socket, socketErr := duplicate(recalls)
	defer func() { _, _ = port.Close(), socket.Close() }()
	if err := errors.Join(portErr, socketErr, os.Chmod(p.StandInSocket, 0o600)); err != nil {
		return err
	}
	cmd := &exec.Cmd{Path: "/proc/self/exe", Args: []string{standInName}, Env: s.Env, Dir: "/", Stdin: job, ExtraFiles: []*os.File{port, socket},
		SysProcAttr: &syscall.SysProcAttr{Setsid: true}}
	if err := start(cmd); err != nil {
		return err
	}
	return cmd.Process.Release()
}

// duplicate replaces the method File, whose result makes the shared socket blocking when a child gets it. This daemon
// could then hang in Accept.
func duplicate(l syscall.Conn) (f *os.File, err error) {
	raw, err := l.SyscallConn()
	if err != nil {
		return nil, err
	}
	failed := raw.Control(func(fd uintptr) {
		var dup int
		if dup, err = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0); err == nil {
			f = os.NewFile(uintptr(dup), "listener")
		}
	})
	return f, errors.Join(failed, err)
}

// recall takes the port from a stand-in, and waits until that has ended. It returns nil if there is none.
func recall(socket string) *net.TCPListener {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket})
	if err != nil {
		return nil
	}
	defer func() { _, _ = conn.Close(), os.Remove(socket) }()
	_ = conn.SetDeadline(time.Now().Add(recallLimit))
	rights := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, _ := conn.ReadMsgUnix(make([]byte, 1), rights)
	messages, _ := unix.ParseSocketControlMessage(rights[:n])
	if len(messages) == 0 {
		return nil
	}
	fds, _ := unix.ParseUnixRights(&messages[0])
	if len(fds) == 0 {
		return nil
	}
	f := os.NewFile(uintptr(fds[0]), "listener")
	defer func() { _ = f.Close() }()
	_, _ = io.Copy(io.Discard, conn)
	l, _ := net.FileListener(f)
	tcp, _ := l.(*net.TCPListener)
	return tcp
}

func init() {
	if len(os.Args) != 1 || os.Args[0] != standInName {
		return
	}
	_ = os.WriteFile("/proc/self/comm", []byte(standInName), 0)
	var s standIn
	if json.NewDecoder(os.Stdin).Decode(&s) != nil || s.run() != nil {
		os.Exit(1)
	}
	os.Exit(0)
}

func (s *standIn) run() error {
	unix.CloseOnExec(portDescriptor)
	unix.CloseOnExec(recallDescriptor)
	port, socket := os.NewFile(portDescriptor, "port"), os.NewFile(recallDescriptor, "recalls")
	defer func() { _, _ = port.Close(), socket.Close() }()
	recalls, err := net.FileListener(socket)
	if err != nil {
		return err
	}
	ctx, end := context.WithCancel(context.Background())
	defer end()
	go func() {
		defer end()
		conn, _ := recalls.Accept()
		if daemon, ok := conn.(*net.UnixConn); ok { // The end of this process closes it.
			_, _, _ = daemon.WriteMsgUnix([]byte{0}, unix.UnixRights(portDescriptor), nil)
		}
	}()
	s.stopped = make([]atomic.Bool, len(s.Groups))
	go func() {
		defer end()
		s.watch(ctx)
	}()
	served := page.Page{Active: s.active, Log: func(bool, string) {},
		Listen: func(context.Context) (net.Listener, error) { return net.FileListener(port) },
		Text:   func(context.Context) string { return metrics.Down() }}
	served.Serve(ctx)
	return nil
}

// active answers as the daemon did at its end, as long as the group runs.
func (s *standIn) active(group string, _ netip.AddrPort, _ netip.Addr) (string, bool) {
	answer := overview.ActiveHere(s.View, group)
	if g, err := overview.FindGroup(s.View.Groups, group); err == nil && s.stopped[g].Load() {
		answer = overview.Inactive
	}
	return string(answer), answer == overview.Active
}

// watch gets the status of the resources. It returns when a daemon of 0.6.0 runs, which does not ask for the port.
func (s *standIn) watch(ctx context.Context) {
	quiet := []string{"HA_LOGFILE=/dev/null", "HA_DEBUGLOG=/dev/null", "HA_LOGFACILITY=none", "HA_LOGD=no"}
	runner, err := resource.New(resource.Options{HaDir: s.ConfDir, Node: s.View.Node, Env: append(s.Env, quiet...), StatusTimeout: statusLimit})
	if err != nil {
		return
	}
	isStopped := func(r resource.Resource) bool {
		running, _, _ := runner.Status(ctx, r)
		return !running && ctx.Err() == nil
	}
	for seen := 0; seen < 3 && pace.Sleep(ctx, statusEvery); {
		for g, group := range s.Groups {
			if s.View.Groups[g].Owner == s.View.Node {
				s.stopped[g].Store(slices.ContainsFunc(group.Resources, isStopped))
			}
		}
		if conn, err := new(net.Dialer).DialContext(ctx, "unix", s.ControlSocket); err == nil {
			_, seen = conn.Close(), seen+1
		}
	}
}
