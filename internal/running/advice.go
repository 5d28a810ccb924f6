package running

import (
	"fmt"
)

// Restart describes a daemon that is to be replaced by its installed program.
type Restart struct {
	Daemon  string // heartbeatd or drbdd
	Systemd bool
	Idle    bool // the node is known to run no group
}

// Switchover is the step of the advice that moves the groups to the peer.
const Switchover = "run hb standby"

// Advice says how to restart the daemon without harm. The table in docs/reference/packages.md must agree with it.
func (r Restart) Advice() string {
	const moveGroups = "if this node runs groups, " + Switchover + " and wait until the peer runs them all; then "
	run := fmt.Sprintf("run %q", r.command())
	if r.Daemon == "heartbeatd" && !r.Idle {
		return moveGroups + run
	}
	return run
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
