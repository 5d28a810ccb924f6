package e2e

import (
	"bytes"
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

const hubAddress = "130.66.201.254"

// relay forwards the replication of a rig on its hub. It records all bytes, and can change one large TLS record.
type relay struct {
	r     *rig.Rig
	wg    sync.WaitGroup
	fault atomic.Pointer[func(record []byte) []byte]
	// refusesTLS makes it close a connection at a handshake record, like a proxy that knows only DRBD's packets.
	refusesTLS atomic.Bool

	mu      sync.Mutex
	streams []*bytes.Buffer
	open    []io.Closer
	closed  bool
}

// relayPorts are the ports on the hub that lead to each node.
var relayPorts = [2]string{"7001", "7002"}

func startRelay(t *testing.T, r *rig.Rig) *relay {
	t.Helper()
	x := &relay{r: r}
	t.Cleanup(x.stop)
	for i, port := range relayPorts {
		ln, err := r.Lab.Listen(hubAddress + ":" + port)
		r.Must(err)
		x.keep(ln)
		x.wg.Go(func() {
			for from, err := ln.Accept(); err == nil; from, err = ln.Accept() {
				x.connect(from, rig.Addr[i]+":7788")
			}
		})
	}
	return x
}

// configure gives both nodes a drbd.conf in which the relay is the peer.
func (x *relay) configure(net string) {
	for i, n := range []*rig.Node{x.r.A, x.r.B} {
		x.r.Must(n.SetConf(strings.Replace(conf(net, ""), rig.Addr[1-i]+":7788", hubAddress+":"+relayPorts[1-i], 1)))
	}
}

func (x *relay) keep(c io.Closer) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.open = append(x.open, c); x.closed {
		_ = c.Close()
	}
}

func (x *relay) stop() {
	x.mu.Lock()
	x.closed = true
	for _, c := range x.open {
		_ = c.Close()
	}
	x.mu.Unlock()
	x.wg.Wait()
}

func (x *relay) connect(from net.Conn, address string) {
	ctx, cancel := context.WithTimeout(context.Background(), soon)
	defer cancel()
	to, err := x.r.Lab.Dial(ctx, address)
	if err != nil {
		_ = from.Close()
		return
	}
	for _, ends := range [][2]net.Conn{{from, to}, {to, from}} {
		x.keep(ends[0])
		x.wg.Go(func() {
			x.forward(ends[0], ends[1])
			_ = ends[1].Close()
		})
	}
}

func (x *relay) forward(from io.Reader, to io.Writer) {
	stream, buf := new(bytes.Buffer), make([]byte, 64<<10)
	x.mu.Lock()
	x.streams = append(x.streams, stream)
	x.mu.Unlock()
	for {
		n, err := from.Read(buf)
		if err != nil || x.refusesTLS.Load() && bytes.Contains(buf[:min(n, 128)], []byte{22, 3, 1}) {
			return
		}
		data := buf[:n]
		x.mu.Lock()
		stream.Write(data)
		x.mu.Unlock()
		if size := firstRecord(data); size > 4096 {
			if fault := x.fault.Swap(nil); fault != nil {
				data = append((*fault)(bytes.Clone(data[:size])), data[size:]...)
			}
		}
		if _, err := to.Write(data); err != nil {
			return
		}
	}
}

// firstRecord returns the size of the complete TLS record with which data begins, or 0.
func firstRecord(data []byte) int {
	if len(data) < 5 || !bytes.HasPrefix(data, []byte{23, 3, 3}) {
		return 0
	}
	if size := 5 + int(data[3])<<8 + int(data[4]); size <= len(data) {
		return size
	}
	return 0
}

// saw reports whether the text has crossed the relay since the last forget.
func (x *relay) saw(text string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, s := range x.streams {
		if bytes.Contains(s.Bytes(), []byte(text)) {
			return true
		}
	}
	return false
}

func (x *relay) forget() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.streams = nil
}
