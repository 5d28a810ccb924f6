package sockets

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"
)

// Listener is a listening TCP socket, or a UDP socket that is not connected.
type Listener struct {
	At    netip.AddrPort
	Inode string
	UDP   bool
	Queue int // For TCP, this many connections wait to be accepted.
}

// Listening returns the listeners of all processes.
func Listening() []Listener {
	return append(tcpListeners(), readListeners([]string{"/proc/net/udp", "/proc/net/udp6"}, true)...)
}

// tcpListeners reads /proc only as a fallback, because the kernel then walks its whole table of connections.
func tcpListeners() []Listener {
	if list, err := diagListeners(); err == nil {
		return list
	}
	return readListeners(tcpTables, false)
}

func readListeners(tables []string, udp bool) (list []Listener) {
	for _, name := range tables {
		if f, err := os.Open(name); err == nil { //nolint:gosec // The names are constant.
			list = append(list, parseListeners(f, udp)...)
			_ = f.Close()
		}
	}
	return list
}

// parseListeners stops at the first TCP connection, because the kernel lists the listeners first.
func parseListeners(table io.Reader, udp bool) (list []Listener) {
	state := tcpListening
	if udp {
		state = udpUnconnected
	}
	for lines := bufio.NewScanner(table); lines.Scan(); {
		f := strings.Fields(lines.Text())
		if len(f) < 10 || f[3] == tcpEstablished && !udp {
			break
		}
		var raw []byte
		var port uint16
		var unsent, queue int
		if _, err := fmt.Sscanf(f[1]+" "+f[4], "%X:%X %X:%X", &raw, &port, &unsent, &queue); err != nil || f[3] != state {
			continue
		}
		for i := 0; i+4 <= len(raw); i += 4 {
			binary.NativeEndian.PutUint32(raw[i:], binary.BigEndian.Uint32(raw[i:]))
		}
		if addr, ok := netip.AddrFromSlice(raw); ok {
			list = append(list, Listener{netip.AddrPortFrom(addr.Unmap(), port), f[9], udp, queue})
		}
	}
	return list
}
