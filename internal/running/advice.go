package running

import (
	"fmt"
	"os"
	"strings"
)

// Restart describes a daemon that is to be replaced by its installed program.
type Restart struct {
	Daemon             string // heartbeatd or drbdd
	Running, Installed string // as Versions returns them; empty if unknown
	Kernel             string // as Kernel returns it
	Systemd            bool
	Idle               bool // the node is known to run no group
}

// Switchover is the step of the advice that moves the groups to the peer.
const Switchover = "run hb standby"

// Advice says how to restart the daemon without harm. The table in docs/reference/packages.md must agree with it.
func (r Restart) Advice() string {
	const moveGroups = "if this node runs groups, " + Switchover + " and wait until the peer runs them all; then "
	run := fmt.Sprintf("run %q", r.command())
	switch {
	case r.Daemon == "heartbeatd" && !r.Idle:
		return moveGroups + run
	case r.Daemon == "heartbeatd" || r.keepsDevices():
		return run
	}
	// A mirror can be in use outside any group.
	run += " only while all mirrors are Secondary here, because drbdd 0.1.0 cannot keep a device across a restart before Linux 6.9"
	if r.Idle {
		return run
	}
	return moveGroups + run
}

func (r Restart) command() string {
	switch {
	case r.Daemon == "heartbeatd" && r.Systemd:
		return "systemctl restart heartbeat"
	case r.Daemon == "heartbeatd":
		return "/etc/init.d/heartbeat restart"
	case r.Systemd:
		return "systemctl restart drbdd"
	}
	return "setsid drbdd --reexec &"
}

// keepsDevices reports whether the kernel resends FUSE requests, or both versions of drbdd have the request journal.
func (r Restart) keepsDevices() bool {
	return atLeast(r.Kernel, 6, 9) || atLeast(r.Running, 0, 2) && atLeast(r.Installed, 0, 2)
}

func atLeast(version string, major, minor int) bool {
	var x, y int
	_, err := fmt.Sscanf(version, "%d.%d", &x, &y)
	return err == nil && (x > major || x == major && y >= minor)
}

// Kernel returns the release of the running kernel, or "" if that is unknown.
func Kernel() string {
	text, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	return strings.TrimSpace(string(text))
}
