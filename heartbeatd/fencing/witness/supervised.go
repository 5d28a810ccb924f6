package witness

import (
	"errors"
	"net"
	"os"
	"time"

	"example.org/classicha.git/internal/sdnotify"
)

const (
	hangTimeout = 20 * time.Second
	feedEvery   = hangTimeout / 4
)

// supervisedConn makes systemd restart a witness that no longer reads its requests.
type supervisedConn struct {
	net.PacketConn
	systemd sdnotify.Socket
	feedAt  time.Time
}

func (c *supervisedConn) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		if now := time.Now(); !now.Before(c.feedAt) {
			c.feedAt = now.Add(feedEvery)
			c.systemd.Watch(hangTimeout)
			_ = c.SetReadDeadline(c.feedAt) // The read reports a closed socket.
		}
		if n, from, err := c.PacketConn.ReadFrom(b); !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, from, err
		}
	}
}
