package peer

import (
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/peer/meet"
	"example.org/classicha.git/drbdd/peer/tlskeys"
	"example.org/classicha.git/drbdd/wire"
)

// sessionWithIdlePeer returns a session of n, and the other end of its meta socket, which nobody reads.
func sessionWithIdlePeer(t *testing.T, n *node, encrypted bool) (*Session, *net.TCPConn) {
	t.Helper()
	l := listenOnLoopback(t)
	var own, peers [2]*tlsHandshake
	for i := range own {
		conn, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetWriteBuffer(256 << 10)
		own[i], peers[i] = &tlsHandshake{conn: conn, role: tlskeys.Client}, &tlsHandshake{conn: accept(t, l), role: tlskeys.Server}
	}
	if encrypted {
		var wg sync.WaitGroup
		for keys, h := range map[*tlskeys.Config][2]*tlsHandshake{derivedKeys(t, "a", "b"): own, derivedKeys(t, "b", "a"): peers} {
			wg.Go(func() {
				if got := (&Config{TLS: keys}).secure(t.Context(), h[0], h[1]); !got.OK {
					t.Error(got.Text)
				}
			})
		}
		wg.Wait()
	}
	s, err := newSession(&n.cfg, n, meet.Established{Dialect: wire.Dialect{Version: 101}}, own[0].conn, own[1].conn)
	if err != nil {
		t.Fatal(err)
	}
	if encrypted {
		s.encrypt(own[0], own[1])
	}
	s.start()
	t.Cleanup(func() { s.Close(); _ = peers[0].conn.Close(); s.Wait() })
	return s, peers[1].conn
}

// Close abandons a batch that waits for room, and leaves the meta socket open. The socket has room again just before the
// next batch. In clear text that batch would continue half a packet, and with TLS the sender would panic.
func TestNothingFollowsAnAbandonedBatch(t *testing.T) {
	for name, encrypted := range map[string]bool{"clear": false, "tls": true} {
		t.Run(name, func(t *testing.T) {
			a, _ := two(t, func(a, _ *Config) { a.Timeout = 20 * time.Millisecond })
			s, meta := sessionWithIdlePeer(t, a, encrypted)
			for range 100000 {
				s.Send(wire.MetaSocket, 0, wire.CmdPing, nil, nil, nil, 0)
			}
			makeRoom := func() {
				_ = meta.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
				_, _ = io.Copy(io.Discard, meta)
			}
			s.Send(wire.MetaSocket, 0, wire.CmdPing, nil, nil, makeRoom, 0)
			s.Flush()
			s.Send(wire.MetaSocket, 0, wire.CmdPingAck, nil, nil, nil, 1)
			s.Flush()
			a.wait("stalled")
			s.Close()
			a.wait("down")
			if a.count("sent") > 0 {
				t.Error("a packet was sent after earlier ones had been dropped")
			}
		})
	}
}
