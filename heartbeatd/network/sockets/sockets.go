// Package sockets finds out where processes listen. It sees only the caller's network namespace.
package sockets

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

var tcpTables = []string{"/proc/net/tcp", "/proc/net/tcp6"}

// The states of a socket in those tables.
const tcpEstablished, tcpListening, udpUnconnected = "01", "0A", "07"

// Endpoint is an address at which a process accepts connections, in the form that net.Dial takes.
type Endpoint struct{ Network, Address string }

// Inodes returns the inodes of the sockets that a process has open.
func Inodes(pid int) (map[string]bool, error) {
	dir := fmt.Sprintf("/proc/%d/fd/", pid)
	files, err := os.ReadDir(dir)
	inodes := map[string]bool{}
	for _, f := range files {
		link, _ := os.Readlink(dir + f.Name())
		if inode, ok := strings.CutPrefix(link, "socket:["); ok {
			inodes[strings.TrimSuffix(inode, "]")] = true
		}
	}
	return inodes, err
}

// TCP returns the addresses to which the listening TCP sockets with these inodes are bound. A wildcard stays one.
func TCP(inodes map[string]bool) (list []netip.AddrPort) {
	for _, l := range tcpListeners() {
		if inodes[l.Inode] {
			list = append(list, l.At)
		}
	}
	return list
}

// Endpoints returns the sockets on which a process listens, Unix sockets first. None leads to another host.
func Endpoints(pid int) ([]Endpoint, error) {
	inodes, err := Inodes(pid)
	if err != nil {
		return nil, err
	}
	var list []Endpoint
	table, _ := os.ReadFile("/proc/net/unix")
	for _, name := range unixListeners(string(table), inodes) {
		// The service may have a /tmp of its own.
		for _, file := range []string{name, fmt.Sprintf("/proc/%d/root%s", pid, name)} {
			if _, err := os.Stat(file); err == nil || name[0] == '@' {
				list = append(list, Endpoint{"unix", file})
				break
			}
		}
	}
	own, err := net.InterfaceAddrs()
	for _, at := range TCP(inodes) {
		for _, addr := range LocalAddrs(at.Addr(), own) {
			if e := (Endpoint{"tcp", netip.AddrPortFrom(addr, at.Port()).String()}); !slices.Contains(list, e) {
				list = append(list, e)
			}
		}
	}
	return list, err
}

// LocalAddrs returns the addresses at which this host reaches a socket of its own.
func LocalAddrs(bound netip.Addr, own []net.Addr) []netip.Addr {
	loopback := netip.AddrFrom4([4]byte{127, 0, 0, 1})
	switch {
	case bound == netip.IPv6Unspecified():
		return []netip.Addr{netip.IPv6Loopback(), loopback}
	case bound.IsUnspecified():
		return []netip.Addr{loopback}
	case bound.IsLoopback(), slices.ContainsFunc(own, func(a net.Addr) bool { return strings.HasPrefix(a.String(), bound.String()+"/") }):
		return []netip.Addr{bound}
	}
	return nil
}

// unixListeners returns the names of the listening stream sockets with these inodes in /proc/net/unix.
func unixListeners(table string, inodes map[string]bool) (names []string) {
	for line := range strings.Lines(table) {
		if f := strings.Fields(line); len(f) >= 8 && f[3] == "00010000" && f[4] == "0001" && inodes[f[6]] {
			names = append(names, strings.Join(f[7:], " "))
		}
	}
	return names
}

// HasClients reports whether a connection to one of the ports has been accepted and is still established.
// Hung workers lose theirs when the clients give up.
// Unix sockets count only if there is no other kind, because the processes of a mail server use them among themselves.
func HasClients(list []Endpoint) bool {
	if !slices.ContainsFunc(list, func(e Endpoint) bool { return e.Network != "unix" }) {
		return hasUnixClients(list)
	}
	for _, name := range tcpTables {
		table, _ := os.ReadFile(name)
		for port := range acceptedPorts(string(table)) {
			if slices.ContainsFunc(list, func(e Endpoint) bool { return strings.HasSuffix(e.Address, fmt.Sprint(":", port)) }) {
				return true
			}
		}
	}
	return false
}

func hasUnixClients(list []Endpoint) bool {
	const connected = "03"
	table, _ := os.ReadFile("/proc/net/unix")
	for line := range strings.Lines(string(table)) {
		f := strings.Fields(line)
		if len(f) == 8 && f[5] == connected && f[6] != "0" && slices.ContainsFunc(list, func(e Endpoint) bool { return strings.HasSuffix(e.Address, f[7]) }) {
			return true
		}
	}
	return false
}

// acceptedPorts returns the local ports of the established connections in /proc/net/tcp or tcp6.
// It leaves out those that wait in the queue of a listener, which have no inode yet.
func acceptedPorts(table string) map[uint64]bool {
	ports := map[uint64]bool{}
	for line := range strings.Lines(table) {
		if f := strings.Fields(line); len(f) >= 10 && f[3] == tcpEstablished && f[9] != "0" {
			_, hex, _ := strings.Cut(f[1], ":")
			port, _ := strconv.ParseUint(hex, 16, 16)
			ports[port] = true
		}
	}
	return ports
}
