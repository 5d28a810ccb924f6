package overview

import (
	"cmp"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
)

// This file has the causes for which a node has no View.

const (
	kindNoCluster = "no_cluster"
	kindNoAccess  = "no_access"
	kindBootWait  = "boot_waits_for_peer"
)

const startCommand = "systemctl start heartbeat"

// absent returns a cause with the steps of its row, followed by more.
func absent(kind, node, text string, more ...Step) Problem {
	f := facts{View: cluster.View{Node: node}}
	p := cluster.Problem{Severity: problem.Of(kind).Severity, Kind: kind, Subject: node, Node: node, Text: text}
	cause := f.show(p)
	cause.Next = append(f.stepsOf(kind, p), more...)
	return cause
}

// NoCluster is the cause on a machine without a configuration.
func NoCluster(node, file string) Problem { return absent(kindNoCluster, node, file+" does not exist") }

// NoAccess is the cause for a user who may not ask the daemon.
func NoAccess(node string) Problem {
	return absent(kindNoAccess, node, "only root and members of the group haclient may read the status")
}

// NotRunning is the cause on a node whose daemon has not been started, or has ended.
func NotRunning(node string) Problem {
	return absent("daemon_not_running", node, "heartbeat is not running on "+node)
}

// UnknownHost is the cause on a host whose name is not in ha.cf. former is its name there, or "" if that is not known.
func UnknownHost(host, former string) Problem {
	return absent("host_name_unknown", host, "heartbeat cannot start, because the host name "+host+" is not a node in ha.cf",
		Step{Text: "Give the host its name in ha.cf again", Command: "hostnamectl set-hostname " + cmp.Or(former, "NAME")},
		Step{Text: "heartbeat then starts by itself, unless it was stopped. To see that, run", Command: "hb status"})
}

// NoAnswer is the cause on a node whose daemon exists, but gives no current View.
func NoAnswer(node, text string) Problem { return absent("daemon_hung", node, text) }

// NoSocket is the cause on a node whose daemon runs, but has no control socket.
func NoSocket(node string) Problem {
	return absent("no_control_socket", node, "heartbeat on "+node+" is still starting, or it is the original Heartbeat")
}

// BootWait is the cause while DRBD's boot script, which has this PID, waits for the peer. disks has the states of the
// local disks. The command that forces them is offered only if each is known to hold a complete copy.
func BootWait(node, pid string, disks []string) Problem {
	text := "heartbeat has not started on " + node + ", because DRBD is waiting for the peer"
	if i := slices.IndexFunc(disks, arbiter.NoCopy); i >= 0 {
		return absent(kindBootWait, node, text+"; a local disk is "+disks[i]+" and holds no usable copy", restoreStep)
	}
	if slices.Contains(disks, "Outdated") {
		text += ", which has newer data (a local disk is Outdated)"
	} else {
		text += ", which may have newer data"
	}
	other := Step{"Or accept the loss of its last writes: make sure that it is powered off, and run on " + node, "drbdadm primary --force all && kill " + pid, node}
	if len(disks) == 0 || slices.ContainsFunc(disks, func(d string) bool { return !oneOf(d, "UpToDate", "Consistent", "Outdated") }) {
		other = Step{"It is unknown whether the local disks hold a usable copy. To see their state, run as root on " + node, "drbdadm dstate all", node}
	}
	return absent(kindBootWait, node, text, other)
}

// Starting is the cause in a daemon that has not made its first View yet.
func Starting() Problem {
	const text = "heartbeat is starting"
	return Problem{Severity: health.Busy, Kind: "node_starting", Text: text, Public: text}
}

// MayImprove reports whether there is a problem, and waiting for its end makes sense.
func (s Status) MayImprove() bool {
	return len(s.Problems) > 0 && !oneOf(s.Problems[0].Kind, kindNoCluster, kindNoAccess)
}

// Settled reports whether the cluster is as healthy as its setup allows.
func (s Status) Settled() bool {
	return s.Severity == health.OK || len(s.Problems) > 0 && !slices.ContainsFunc(s.Problems, func(p Problem) bool { return !problem.Of(p.Kind).Is(problem.Standing) })
}
