package control

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"

	"example.org/classicha.git/internal/unixsock"
)

// Listen makes the socket at path, for root only; its directory is made if it is
// not there. A socket that nobody listens on any more is replaced.
func Listen(path string) (net.Listener, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	l, err := unixsock.Listen(path, 0o600) // who came in before it had that mode is still asked for its user
	if errors.Is(err, unixsock.ErrInUse) {
		return nil, fmt.Errorf("cannot listen on %s: another drbdd is using this socket", path)
	}
	if err != nil {
		return nil, unwrapped("listen on "+path, err)
	}
	return l, nil
}

func unwrapped(what string, err error) error {
	if sys, ok := errors.AsType[*os.SyscallError](err); ok {
		err = sys.Err
	}
	return fmt.Errorf("%s: %w", what, err)
}

// rootOnly asks the kernel who is at the other end.
func rootOnly(conn net.Conn) error {
	cred, err := unixsock.Peer(conn)
	if err != nil {
		return err
	}
	if cred.Uid != 0 && int(cred.Uid) != os.Geteuid() {
		return fmt.Errorf("user %d (process %d) is not root", cred.Uid, cred.Pid)
	}
	return nil
}

// isClosed tells whether the other end closed the connection.
func isClosed(err error) bool {
	return errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET)
}
