package hbservice

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// busyReason explains why a service that gave no answer is busy rather than hung, or returns "".
// A restart would disconnect its clients, and the same load would then make it fail on the next node too.
func (p protocol) busyReason(pid int, list []endpoint) string {
	switch {
	case hasSuspendedProcess(pid):
	case readProcess(pid).state == "R":
		return "is too busy to answer"
	case p.silentWhenFull && hasClients(list):
		return "has connected clients, but does not answer a new one; check its limit of workers"
	}
	return ""
}

// hasSuspendedProcess reports whether a signal or a debugger has stopped a process or one of its children.
func hasSuspendedProcess(main int) bool {
	entries, _ := os.ReadDir("/proc")
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		pid, _ := strconv.Atoi(e.Name())
		p := readProcess(pid)
		return (pid == main || p.parent == main) && strings.EqualFold(p.state, "T")
	})
}

// hasClients reports whether a connection to one of the ports has been accepted and is still established.
// Hung workers lose theirs when the clients give up.
func hasClients(list []endpoint) bool {
	for _, name := range tcpTables {
		table, _ := os.ReadFile(name)
		for port := range acceptedPorts(string(table)) {
			if slices.ContainsFunc(list, func(e endpoint) bool { return strings.HasSuffix(e.address, fmt.Sprint(":", port)) }) {
				return true
			}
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
