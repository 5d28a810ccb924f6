package clientapi

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"example.org/classicha.git/internal/unixsock"
)

// Every user can run the cl_status of Heartbeat, because it is set-group-ID. Ours shares its file with all other commands, so
// it uses a public socket instead. A client of that socket can only ask what cl_status asks.
const (
	publicConns     = 128
	publicUserConns = 16
	publicLifetime  = 30 * time.Second
	publicPause     = 5 * time.Millisecond
)

// publicPath lies beside the directory of the main socket, which most users cannot enter.
func publicPath(path string) string { return filepath.Dir(path) + "-status" }

func (s *Server) listenPublic() {
	failed := func(err error) { s.opt.Log("WARN", "client API: the socket for all users: "+err.Error()) }
	ln, err := unixsock.Listen(publicPath(s.opt.Path), 0o666)
	if err != nil {
		failed(err)
		return
	}
	s.publicTurn = time.Tick(publicPause)
	s.wg.Go(func() { unixsock.Accept(s.ctx, ln, func(uc *net.UnixConn) { s.start(uc, true) }, failed) })
	s.wg.Go(func() {
		<-s.ctx.Done()
		_ = ln.Close()
	})
}

// hasRoom is called with s.mu held. The two sockets have separate limits.
func (s *Server) hasRoom(c *conn) bool {
	all, own := 0, 0
	for other := range s.all {
		if other.public == c.public {
			if all++; other.cred.Uid == c.cred.Uid {
				own++
			}
		}
	}
	switch {
	case c.public:
		return all < publicConns && own < publicUserConns
	case all < maxConns, all < maxConns+rootConns && c.cred.Uid == 0:
		return true
	}
	c.logf("WARN", "client API: %d connections are open; one of uid %d refused", all, c.cred.Uid)
	return false
}

// connect returns a plain ErrNoDaemon only if it is certain that nothing listens.
func connect(path string, casual bool) (*net.UnixConn, error) {
	if casual && os.Geteuid() != 0 {
		if uc, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: publicPath(path)}); err == nil {
			return uc, nil
		}
	}
	uc, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: path})
	switch {
	case errors.Is(err, os.ErrPermission), errors.Is(err, syscall.EAGAIN):
		return nil, fmt.Errorf("%w: %w", ErrNoDaemon, err)
	case err != nil:
		return nil, ErrNoDaemon
	}
	return uc, nil
}
