package hlog

import (
	"errors"
	"net"
	"os"
	"syscall"
	"time"

	"example.org/classicha.git/internal/fdwait"
	"golang.org/x/sys/unix"
)

// syslogTimeout bounds a write to a syslog daemon that does not read.
const syslogTimeout = 500 * time.Millisecond

// syslogMax is the longest message sent when the socket refuses a longer one.
const syslogMax = 2000

// SyslogSocket is where the syslog daemon listens.
const SyslogSocket = "/dev/log"

// SyslogIsStalled reports whether the queue of the syslog socket is full, so that a program such as logger would block.
func SyslogIsStalled(path string) bool { return SyslogStaysStalled(path, 0) }

// SyslogStaysStalled is SyslogIsStalled for a queue that is still full after a wait. The queue may hold as few as ten
// messages, so a burst fills it for a moment.
func SyslogStaysStalled(path string, wait time.Duration) bool {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	if unix.Connect(fd, &unix.SockaddrUnix{Name: path}) != nil {
		return false
	}
	writable, err := fdwait.Ready(fd, unix.POLLOUT, wait)
	return err == nil && !writable
}

// syslogWriter sends each line as one message to the local syslog socket. Go's
// log/syslog cannot be used: it always writes `tag[pid]: text`. After a restart
// of the syslog daemon it connects again and repeats the line that failed.
type syslogWriter struct {
	path   string
	conn   net.Conn
	stream bool
	// stalled means that the last write timed out. Until the daemon reads again, lines are dropped without waiting, so that
	// the log files keep up.
	stalled bool
}

// Write sends one message.
func (w *syslogWriter) Write(p []byte) (int, error) {
	if w.stalled && SyslogIsStalled(w.path) {
		return 0, os.ErrDeadlineExceeded
	}
	if w.conn != nil {
		err := w.send(p)
		if err == nil {
			return len(p), nil
		}
		w.Close()
		if isTimeout(err) {
			return 0, err // it lives but does not read: repeating would wait again
		}
	}
	if err := w.dial(); err != nil {
		return 0, err
	}
	if err := w.send(p); err != nil {
		w.Close()
		return 0, err
	}
	return len(p), nil
}

func (w *syslogWriter) dial() error {
	c, err := net.Dial("unixgram", w.path)
	if err == nil {
		w.conn, w.stream = c, false
		return nil
	}
	c, err2 := net.DialTimeout("unix", w.path, syslogTimeout)
	if err2 != nil {
		return err
	}
	w.conn, w.stream = c, true
	return nil
}

func (w *syslogWriter) send(p []byte) error {
	_ = w.conn.SetWriteDeadline(time.Now().Add(syslogTimeout))
	if w.stream { // messages on a stream end with NUL
		p = append(p[:len(p):len(p)], 0)
	}
	_, err := w.conn.Write(p)
	if errors.Is(err, syscall.EMSGSIZE) && len(p) > syslogMax {
		_, err = w.conn.Write(p[:syslogMax])
	}
	w.stalled = isTimeout(err)
	return err
}

// Close closes the connection; the next Write makes a new one.
func (w *syslogWriter) Close() {
	if w.conn != nil {
		w.conn.Close()
		w.conn = nil
	}
}

func isTimeout(err error) bool {
	var ne net.Error
	return errors.As(err, &ne) && ne.Timeout()
}
