package hbservice

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/audit"
)

var tcpTables = []string{"/proc/net/tcp", "/proc/net/tcp6"}

// The states of a socket in those tables.
const tcpEstablished, tcpListening = "01", "0A"

// endpoint is an address at which a process accepts connections.
type endpoint struct{ network, address string }

// mainPID returns the main process of a service, or 0 if it does not run.
func mainPID(host *audit.Host, in audit.Instance) (int, error) {
	if host.Show != nil && in.Unit == nil {
		return 0, errors.New("systemd does not show its unit")
	}
	if pid, _ := strconv.Atoi(in.Unit["MainPID"]); pid > 0 || in.Unit != nil && in.Unit["ActiveState"] != "active" {
		return pid, nil
	}
	// An init script has started it. Processes in other network namespaces belong to containers.
	pattern := regexp.MustCompile("^(" + in.Row.Process + ")$")
	network, _ := os.Readlink("/proc/self/ns/net")
	entries, err := os.ReadDir("/proc")
	found := 0
	for _, e := range entries {
		pid, _ := strconv.Atoi(e.Name())
		p := readProcess(pid)
		if !pattern.MatchString(p.name) || p.state == "Z" || pattern.MatchString(readProcess(p.parent).name) {
			continue
		}
		if own, _ := os.Readlink("/proc/" + e.Name() + "/ns/net"); own != network && own != "" {
			continue
		}
		if found != 0 {
			return 0, errors.New("several processes are named " + p.name)
		}
		found = pid
	}
	return found, err
}

type process struct {
	name, state string
	parent      int
}

// readProcess returns the zero value for a process that does not exist.
func readProcess(pid int) (p process) {
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if open, end := bytes.IndexByte(data, '('), bytes.LastIndexByte(data, ')'); open >= 0 && end > open {
		p.name = string(data[open+1 : end])
		_, _ = fmt.Sscan(string(data[end+1:]), &p.state, &p.parent)
	}
	return p
}

// endpoints returns the sockets on which a process listens, Unix sockets first. None leads to another host.
func endpoints(pid int) ([]endpoint, error) {
	dir := fmt.Sprintf("/proc/%d/", pid)
	files, err := os.ReadDir(dir + "fd")
	if err != nil {
		return nil, err
	}
	inodes := map[string]bool{}
	for _, f := range files {
		link, _ := os.Readlink(dir + "fd/" + f.Name())
		if inode, ok := strings.CutPrefix(link, "socket:["); ok {
			inodes[strings.TrimSuffix(inode, "]")] = true
		}
	}
	var list []endpoint
	table, _ := os.ReadFile("/proc/net/unix")
	for _, name := range unixListeners(string(table), inodes) {
		// The service may have a /tmp of its own.
		for _, file := range []string{name, dir + "root" + name} {
			if _, err := os.Stat(file); err == nil || name[0] == '@' {
				list = append(list, endpoint{"unix", file})
				break
			}
		}
	}
	own, err := net.InterfaceAddrs()
	for _, name := range tcpTables {
		f, err := os.Open(name)
		if err != nil {
			continue
		}
		for _, at := range tcpListeners(f, inodes) {
			isLocal := at.Addr().IsLoopback() || slices.ContainsFunc(own, func(a net.Addr) bool { return strings.HasPrefix(a.String(), at.Addr().String()+"/") })
			if e := (endpoint{"tcp", at.String()}); isLocal && !slices.Contains(list, e) {
				list = append(list, e)
			}
		}
		_ = f.Close()
	}
	return list, err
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

// tcpListeners returns the addresses of the listening sockets with these inodes in /proc/net/tcp or tcp6, with loopback
// addresses for a wildcard. It stops at the first connection, because the kernel lists the listeners first.
func tcpListeners(table io.Reader, inodes map[string]bool) (list []netip.AddrPort) {
	loopback := netip.AddrFrom4([4]byte{127, 0, 0, 1})
	for lines := bufio.NewScanner(table); lines.Scan(); {
		f := strings.Fields(lines.Text())
		if len(f) < 10 || f[3] == tcpEstablished {
			break
		}
		var raw []byte
		var port uint16
		if _, err := fmt.Sscanf(f[1], "%X:%X", &raw, &port); err != nil || f[3] != tcpListening || !inodes[f[9]] {
			continue
		}
		for i := 0; i+4 <= len(raw); i += 4 {
			binary.NativeEndian.PutUint32(raw[i:], binary.BigEndian.Uint32(raw[i:]))
		}
		switch addr, ok := netip.AddrFromSlice(raw); {
		case addr == netip.IPv6Unspecified():
			list = append(list, netip.AddrPortFrom(netip.IPv6Loopback(), port), netip.AddrPortFrom(loopback, port))
		case addr.IsUnspecified():
			list = append(list, netip.AddrPortFrom(loopback, port))
		case ok:
			list = append(list, netip.AddrPortFrom(addr.Unmap(), port))
		}
	}
	return list
}
