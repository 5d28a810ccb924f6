package page

import (
	"net"
	"net/netip"
	"slices"
	"sync"
)

// maxConns bounds the open connections, and so the memory and descriptors that clients can hold.
const maxConns = 64

// fairListener never makes a new client wait. When maxConns connections are open, it closes the oldest connection of the
// host that has the most. A scrape takes milliseconds, so the ones that go are idle or slow.
type fairListener struct {
	net.Listener

	mu    sync.Mutex
	conns []*fairConn // oldest first
}

type fairConn struct {
	net.Conn
	host netip.Addr
	l    *fairListener
}

func (l *fairListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &fairConn{Conn: conn, l: l}
	if a, ok := conn.RemoteAddr().(*net.TCPAddr); ok {
		c.host = a.AddrPort().Addr()
	}
	if victim := l.add(c); victim != nil {
		_ = victim.Close()
	}
	return c, nil
}

// add returns the connection that has to make room for c, if any.
func (l *fairListener) add(c *fairConn) *fairConn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conns = append(l.conns, c); len(l.conns) <= maxConns {
		return nil
	}
	count := map[netip.Addr]int{}
	for _, c := range l.conns {
		count[c.host]++
	}
	return slices.MaxFunc(l.conns, func(a, b *fairConn) int { return count[a.host] - count[b.host] })
}

func (c *fairConn) Close() error {
	c.l.mu.Lock()
	c.l.conns = slices.DeleteFunc(c.l.conns, func(other *fairConn) bool { return other == c })
	c.l.mu.Unlock()
	return c.Conn.Close()
}
