// Package unixsock is what the sockets of both programs have in common: how one is
// made, who is at the other end, and lines of bounded length. What stands in the lines
// is the business of each program.
package unixsock

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/pace"
)

// ErrInUse means that somebody answers on the socket.
var ErrInUse = errors.New("another program is listening on this socket")

// Listen makes a socket with that mode. One that nobody listens on any more, as after
// kill -9, is replaced; a file of another kind is not.
func Listen(path string, mode os.FileMode) (*net.UnixListener, error) {
	if fi, err := os.Lstat(path); err == nil && fi.Mode()&(os.ModeSocket|os.ModeSymlink) == 0 {
		return nil, fmt.Errorf("%s exists and is not a socket", path)
	}
	if c, err := net.DialTimeout("unix", path, time.Second); err == nil {
		_ = c.Close()
		return nil, ErrInUse
	} else if errors.Is(err, syscall.ECONNREFUSED) {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, mode); err != nil {
		_ = l.Close()
		return nil, err
	}
	return l, nil
}

// Peer is who is at the other end, as the kernel says.
func Peer(conn net.Conn) (unix.Ucred, error) {
	u, ok := conn.(*net.UnixConn)
	if !ok {
		return unix.Ucred{}, fmt.Errorf("%s is not a unix socket", conn.LocalAddr())
	}
	raw, err := u.SyscallConn()
	if err != nil {
		return unix.Ucred{}, err
	}
	var cred *unix.Ucred
	var asked error
	err = raw.Control(func(fd uintptr) { cred, asked = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	if err = errors.Join(err, asked); err != nil {
		return unix.Ucred{}, fmt.Errorf("get the credentials of the socket's peer: %w", err)
	}
	return *cred, nil
}

// ErrTooLong is a line over its limit.
var ErrTooLong = errors.New("line is too long")

// ReadLine returns the next line with its newline; it never holds more than limit
// bytes. io.EOF is an end before the first byte, io.ErrUnexpectedEOF one in the middle
// of the line.
func ReadLine(r *bufio.Reader, limit int) ([]byte, error) {
	var line []byte
	for {
		part, err := r.ReadSlice('\n')
		if len(line)+len(part) > limit {
			return nil, ErrTooLong
		}
		line = append(line, part...)
		switch {
		case err == nil:
			return line, nil
		case errors.Is(err, bufio.ErrBufferFull):
		case errors.Is(err, io.EOF) && len(line) > 0:
			return nil, io.ErrUnexpectedEOF
		default:
			return nil, err
		}
	}
}

// Accept hands each connection to take, until l is closed. After another error, most
// likely for want of descriptors, it tells failed and lets others go first.
func Accept(ctx context.Context, l *net.UnixListener, take func(*net.UnixConn), failed func(error)) {
	for {
		c, err := l.AcceptUnix()
		switch {
		case err == nil:
			take(c)
		case ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return
		default:
			failed(err)
			pace.Sleep(ctx, 100*time.Millisecond)
		}
	}
}
