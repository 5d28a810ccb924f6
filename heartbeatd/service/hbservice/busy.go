package hbservice

import (
	"slices"

	"example.org/classicha.git/heartbeatd/network/sockets"
)

// busyReason explains why a service that gave no answer is busy rather than hung, or returns "".
// A restart would disconnect its clients, and the same load would then make it fail on the next node too.
func (p protocol) busyReason(pid int, list []sockets.Endpoint) string {
	switch {
	case hasSuspendedProcess(pid):
	case readProcess(pid).state == "R":
		return "is too busy to answer"
	case p.silentWhenFull && sockets.HasClients(list):
		return "has connected clients, but does not answer a new one; check its limit of workers"
	}
	return ""
}

// hasSuspendedProcess reports whether a signal or a debugger has stopped a process or one of its children.
func hasSuspendedProcess(main int) bool {
	return slices.ContainsFunc(family(processes(), main), process.halted)
}
