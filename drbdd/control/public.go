package control

import (
	"context"
	"io"
	"maps"
	"net"
	"slices"
	"time"

	"example.org/classicha.git/internal/unixsock"
)

// Every user may read the state, as with the kernel's DRBD. That has a socket and limits of its own, so that it cannot keep root out.
const (
	publicSuffix = "-status"
	publicConns  = 64
	publicPause  = 2 * time.Millisecond // Each query interrupts the loops of the resources.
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
	go func() { _ = s.serve(l) }()
	return l, nil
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
