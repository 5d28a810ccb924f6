package peer

import (
	"bytes"
	"net"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/tests/kit/testkit"
)

var newest = wire.Dialect{Version: 101}

// rawPeer returns a session of n, and the other end of its data socket.
func rawPeer(t *testing.T) (n *node, s *Session, data *net.TCPConn) {
	t.Helper()
	n = newNode(t, "n", Config{Pool: newPool(t), Ring: newRing(t)})
	s, data, meta := pair(t, &n.cfg, n, newest)
	t.Cleanup(func() {
		_, _ = data.Close(), meta.Close()
		s.Wait()
	})
	return n, s, data
}

func writeAll(t *testing.T, c net.Conn, b []byte) {
	t.Helper()
	if _, err := c.Write(b); err != nil {
		t.Fatal(err)
	}
}

// awaitLowWater waits until the data socket has that threshold. Without a ring the threshold is always 1.
func awaitLowWater(t *testing.T, s *Session, want int) {
	t.Helper()
	if !ringed {
		want = 1
	}
	got := 0
	if !testkit.Poll(testkit.Timeout, func() bool {
		s.in[0].conn.fd(func(fd int) { got, _ = unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVLOWAT) })
		return got == want
	}) {
		t.Fatalf("SO_RCVLOWAT is %d, want %d", got, want)
	}
}

// The last byte of a large packet wakes the receiver, and so does a short packet after it.
func TestLowWaterDelaysNoPacket(t *testing.T) {
	n, s, data := rawPeer(t)
	payload := block(1<<20, 3)
	large := newest.Append(nil, &wire.Packet{Cmd: wire.CmdData, Body: wire.Data{}, Payload: payload})
	const first = 1000
	writeAll(t, data, large[:first])
	awaitLowWater(t, s, len(large)-first)
	writeAll(t, data, large[first:len(large)-1])
	writeAll(t, data, large[len(large)-1:])
	if got := n.received(1)[0].packet.Payload; !bytes.Equal(got, payload) {
		t.Error("the payload has changed")
	}
	awaitLowWater(t, s, 1)
	writeAll(t, data, newest.Append(nil, &wire.Packet{Cmd: wire.CmdUnplugRemote}))
	n.received(2)
}

// A connection that ends in the middle of a large packet is noticed, although the threshold is never reached.
func TestLowWaterDelaysNoDisconnect(t *testing.T) {
	for name, end := range map[string]func(*net.TCPConn){"shutdown": func(c *net.TCPConn) { _ = c.CloseWrite() }, "reset": reset} {
		t.Run(name, func(t *testing.T) {
			n, s, data := rawPeer(t)
			large := newest.Append(nil, &wire.Packet{Cmd: wire.CmdData, Body: wire.Data{}, Payload: block(256<<10, 3)})
			writeAll(t, data, large[:1000])
			awaitLowWater(t, s, len(large)-1000)
			writeAll(t, data, large[1000:2000])
			end(data)
			if e := n.wait("down"); e.cause != wire.BrokenPipe {
				t.Errorf("the session ended with %+v, want BrokenPipe", e)
			}
		})
	}
}

// Packets that are larger than the receive buffer arrive, although the socket can never hold the rest of one.
func TestLowWaterWithSmallBuffers(t *testing.T) {
	a, b := two(t, func(ca, cb *Config) { ca.SndBuf, cb.RcvBuf = 32<<10, 32<<10 })
	sa, _ := up(t, a, b)
	const count = 4
	for range count {
		sa.SendData(0, wire.CmdData, wire.Data{}, block(1<<20, 1), nil, 0)
		sa.Send(wire.DataSocket, 0, wire.CmdUnplugRemote, nil, nil, nil, 0)
		sa.Flush()
	}
	b.received(2 * count)
}

// Flush writes a large batch itself as far as the socket has room, and returns although the peer reads nothing.
func TestFlushWritesWithoutBlocking(t *testing.T) {
	n, s, data := rawPeer(t)
	s.out[0].conn.fd(func(fd int) { _ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, 64<<10) })
	if err := data.SetReadBuffer(64 << 10); err != nil {
		t.Fatal(err)
	}
	s.SendData(0, wire.CmdData, wire.Data{}, block(512, 1), nil, 1)
	s.SendData(0, wire.CmdData, wire.Data{}, block(1<<20, 1), nil, 2)
	s.Flush()
	if got := n.count("sent"); got != 1 {
		t.Errorf("%d packets were sent when Flush returned, want only the small one", got)
	}
	if s.QueuedBytes(wire.DataSocket) == 0 {
		t.Error("nothing is left for the writer")
	}
}
