package lab

import (
	"bytes"
	"net"
	"net/netip"
	"strings"
	"sync"
)

// NameServer answers queries for NODE.test with the node's address on the first segment. It listens on the hub.
type NameServer struct {
	lab    *Lab
	conn   *net.UDPConn
	ended  chan struct{}
	silent sync.Map // of netip.Addr
}

// ServeNames starts a name server. The caller must Close it.
func (l *Lab) ServeNames() (*NameServer, error) {
	s, first := &NameServer{lab: l, ended: make(chan struct{})}, l.opt.Segments[0]
	err := l.hub.do(func() (err error) {
		s.conn, err = net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(first.hostAddr(first.Hub), 53)))
		return err
	})
	if err != nil {
		return nil, err
	}
	go s.serve()
	return s, nil
}

// Ignore makes the server drop all further queries of a node.
func (s *NameServer) Ignore(n *Node) { s.silent.Store(s.address(n), true) }

// Close ends the server.
func (s *NameServer) Close() {
	_ = s.conn.Close()
	<-s.ended
}

func (s *NameServer) address(n *Node) netip.Addr { return s.lab.opt.Segments[0].hostAddr(n.spec.Host) }

func (s *NameServer) serve() {
	defer close(s.ended)
	buf := make([]byte, 1500)
	for {
		n, from, err := s.conn.ReadFromUDPAddrPort(buf)
		if err != nil {
			return
		}
		if _, ignored := s.silent.Load(from.Addr().Unmap()); !ignored {
			_, _ = s.conn.WriteToUDPAddrPort(s.answer(buf[:n]), from)
		}
	}
}

// answer repeats the question and adds at most one A record (RFC 1035, section 4.1).
func (s *NameServer) answer(query []byte) []byte {
	const header, typeA = 12, "\x00\x01"
	if len(query) < header {
		return nil
	}
	name, rest, _ := bytes.Cut(query[header:], []byte{0})
	if len(rest) < 4 {
		return nil
	}
	reply := append([]byte{query[0], query[1], 0x85, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, query[header:header+len(name)+5]...)
	for _, n := range s.lab.Nodes {
		if string(rest[:2]) == typeA && len(name) > 0 && strings.EqualFold(string(name[1:]), n.Name()+"\x04test") {
			reply[7] = 1
			reply = append(reply, 0xc0, header, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4)
			return append(reply, s.address(n).AsSlice()...)
		}
	}
	return reply
}
