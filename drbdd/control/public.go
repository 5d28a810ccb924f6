package control

import (
	"context"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/internal/unixsock"
)

// Every user may read the state, as with the kernel's DRBD. That has a socket and limits of its own, so that it cannot keep root out.
const (
	publicSuffix    = "-status"
	publicConns     = 128
	publicUserConns = 16
	publicPause     = 2 * time.Millisecond // Each query interrupts the loops of the resources.
)

// ServePublic answers the queries of all users beside the socket at path, until its result is closed.
func ServePublic(path string, handle Handler) (io.Closer, error) {
	l, err := unixsock.Listen(path+publicSuffix, 0o666)
	if err != nil {
		return nil, unwrapped("listen on "+path+publicSuffix, err)
	}
	s := &server{
		handle: readOnly(handle), conns: make(chan struct{}, publicConns), followers: make(chan struct{}, publicConns/4),
		readLimit: readLimit, writeLimit: writeLimit, allowed: func(net.Conn) error { return nil },
	}
	go func() { _ = s.serve(&fairListener{Listener: l, server: s, open: map[uint32]int{}}) }()
	return l, nil
}

// fairListener limits the connections of each user, so that one cannot keep the others out.
type fairListener struct {
	net.Listener
	server *server
	mu     sync.Mutex
	open   map[uint32]int
}

func (l *fairListener) count(uid uint32, change int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open[uid] += change
	return l.open[uid]
}

func (l *fairListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		user, _ := unixsock.Peer(conn) // Unknown users share one limit.
		conn = countedConn{conn, sync.OnceFunc(func() { l.count(user.Uid, -1) })}
		if l.count(user.Uid, 1) <= publicUserConns {
			return conn, nil
		}
		l.server.refuse(conn, "drbdd is busy: too many requests of this user are in progress")
	}
}

type countedConn struct {
	net.Conn
	release func()
}

func (c countedConn) Close() error {
	c.release()
	return c.Conn.Close()
}

func readOnly(handle Handler) Handler {
	turn := time.Tick(publicPause)
	return func(ctx context.Context, req Request, reply func(Answer) error) {
		if !IsQuery(req.Cmd) {
			_ = reply(Answer{Error: ErrPermission, Last: true})
			return
		}
		<-turn
		handle(ctx, req, func(a Answer) error {
			a.Resources = slices.Clone(a.Resources)
			for i := range a.Resources {
				a.Resources[i].Net = maps.Clone(a.Resources[i].Net)
				delete(a.Resources[i].Net, "shared-secret")
			}
			return reply(a)
		})
	}
}
