package sockets

import (
	"encoding/binary"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// DiagMessage is struct inet_diag_msg of sock_diag(7).
type DiagMessage [72]byte

// EachTCP visits the TCP sockets whose state has its bit set in states. It needs the kernel module tcp_diag.
// The request TCPDIAG_GETSOCK lists both families in one pass over the kernel's table.
func EachTCP(states uint32, visit func(m *DiagMessage)) error {
	const tcpDiagGetSock = 18
	var body [60]byte // struct inet_diag_req
	binary.NativeEndian.PutUint32(body[52:], states)
	request := nl.NewNetlinkRequest(tcpDiagGetSock, unix.NLM_F_DUMP)
	request.AddRawData(body[:])
	return request.ExecuteIter(unix.NETLINK_SOCK_DIAG, tcpDiagGetSock, func(m []byte) bool {
		if len(m) >= len(DiagMessage{}) {
			visit((*DiagMessage)(m))
		}
		return true
	})
}

// diagListeners returns the TCP listeners in the order of tcpTables.
func diagListeners() ([]Listener, error) {
	byFamily := map[byte][]Listener{}
	err := EachTCP(1<<unix.BPF_TCP_LISTEN, func(m *DiagMessage) { byFamily[m[0]] = append(byFamily[m[0]], m.listener()) })
	return append(byFamily[unix.AF_INET], byFamily[unix.AF_INET6]...), err
}

func (m *DiagMessage) listener() Listener {
	const port, source, queue, inode = 4, 8, 56, 68 // These are offsets.
	addr := netip.AddrFrom4([4]byte(m[source:]))
	if m[0] == unix.AF_INET6 {
		addr = netip.AddrFrom16([16]byte(m[source:])).Unmap()
	}
	return Listener{
		At:    netip.AddrPortFrom(addr, binary.BigEndian.Uint16(m[port:])),
		Inode: fmt.Sprint(binary.NativeEndian.Uint32(m[inode:])),
		Queue: int(binary.NativeEndian.Uint32(m[queue:])),
	}
}
