package overview

import (
	"slices"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/internal/status/health"
)

// This file has the causes for which a node has no View.

const (
	kindNoCluster = "no_cluster"
	kindNoAccess  = "no_access"
	kindBootWait  = "boot_waits_for_peer"
)

const startCommand = "systemctl start heartbeat"

func absent(kind, node, text string, next ...Step) Problem {
	return Problem{Severity: health.Critical, Kind: kind, Subject: node, Text: text, Next: next}
}

// NoCluster is the cause on a machine without a configuration.
func NoCluster(node, file string) Problem {
	p := absent(kindNoCluster, node, file+" does not exist",
		Step{"To set up a cluster", "hb init"}, Step{"To join an existing cluster, run on one of its nodes", "hb node add " + word(node)})
	p.Severity = health.Warning
	return p
}

// NoAccess is the cause for a user who may not ask the daemon.
func NoAccess(node string) Problem {
	p := absent(kindNoAccess, node, "only root and members of the group haclient may read the status", Step{"Run", "sudo hb status"})
	p.Severity = health.Warning
	return p
}

// NotRunning is the cause on a node whose daemon has not been started, or has ended.
func NotRunning(node string) Problem {
	return absent("daemon_not_running", node, "heartbeat is not running on "+node,
		Step{"To start it, run on " + node, startCommand}, Step{"If it does not start", "hb check"})
}

// NoAnswer is the cause on a node whose daemon exists, but gives no current View.
func NoAnswer(node, text string) Problem {
	return absent("daemon_hung", node, text, Step{"To see its state and its last messages, run on " + node, "systemctl status heartbeat"})
}

// NoSocket is the cause on a node whose daemon runs, but has no control socket.
func NoSocket(node string) Problem {
	p := absent("no_control_socket", node, "heartbeat on "+node+" is still starting, or it is the original Heartbeat", Step{"If this lasts, run", "cl_status hbstatus -v"})
	p.Severity = health.Warning
	return p
}

// BootWait is the cause while DRBD's boot script, which has this PID, waits for the peer. disks has the states of the
// local disks. The command that forces them is offered only if each is known to hold a complete copy.
func BootWait(node, pid string, disks []string) Problem {
	text := "heartbeat has not started on " + node + ", because DRBD is waiting for the peer"
	if i := slices.IndexFunc(disks, arbiter.NoCopy); i >= 0 {
		return absent(kindBootWait, node, text+"; a local disk is "+disks[i]+" and holds no usable copy", Step{Text: "Start the peer"}, restoreStep)
	}
	if slices.Contains(disks, "Outdated") {
		text += ", which has newer data (a local disk is Outdated)"
	} else {
		text += ", which may have newer data"
	}
	other := Step{"Or accept the loss of its last writes: make sure that it is powered off, and run on " + node, "drbdadm primary --force all && kill " + pid}
	if len(disks) == 0 || slices.ContainsFunc(disks, func(d string) bool { return !oneOf(d, "UpToDate", "Consistent", "Outdated") }) {
		other = Step{"It is unknown whether the local disks hold a usable copy. To see their state, run as root on " + node, "drbdadm dstate all"}
	}
	return absent(kindBootWait, node, text, Step{Text: "Start the peer"}, other)
}

// Starting is the cause in a daemon that has not made its first View yet.
func Starting() Problem {
	return Problem{Severity: health.Busy, Kind: "node_starting", Text: "heartbeat is starting"}
}

// MayImprove reports whether there is a problem, and waiting for its end makes sense.
func (s Status) MayImprove() bool {
	return len(s.Problems) > 0 && !oneOf(s.Problems[0].Kind, kindNoCluster, kindNoAccess)
}
