package drill

import (
	"context"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/pace"
)

// This file finds a service that starts and passes its checks with other settings, such as those of its package.

// comparePorts returns false if the drill has failed. The ports of a skipped resource cannot be told from the others.
func (a agent) comparePorts(ctx context.Context, started time.Time) bool {
	if len(a.job.OwnerSockets) == 0 || slices.ContainsFunc(a.job.Steps, func(s step) bool { return s.Skip != "" && s.Spec.RunsProgram() }) {
		return true
	}
	return perform("ports of the services", func() event {
		if lack := awaitSockets(ctx, a.job.OwnerSockets, started); lack != "" {
			return event{Kind: failed, Fault: drillstate.Ports, Text: lack + " (after a change of the ports, run hb restart)", Output: []string{
				"(otherwise compare the service's files on both nodes)",
				`(if it opens that port only with a network, add the port to "proofs_exclude" in haext.cf)`}}
		}
		return event{Kind: succeeded}
	})
}

// awaitSockets allows the grace time of a monitor for opening a port, and shortGrace once the services have chosen theirs.
func awaitSockets(ctx context.Context, want []cluster.SocketView, started time.Time) string {
	for deadline := started.Add(monitor.DefaultRule().Grace); ; {
		var listeners []proof.Listener
		for _, s := range sockets.Listening() {
			listeners = append(listeners, proof.Listener{At: s.At, UDP: s.UDP})
		}
		have := proof.SocketsOf(listeners)
		lack := proof.Lacks(have, want)
		if soon := time.Now().Add(shortGrace); soon.Before(deadline) && hasChosenPorts(have, want) {
			deadline = soon
		}
		if lack == "" || time.Now().After(deadline) || !pace.Sleep(ctx, checkPause/4) {
			return lack
		}
	}
}

// hasChosenPorts reports whether all wanted ports are open, or another one is in the place of a missing one.
func hasChosenPorts(have, want []cluster.SocketView) bool {
	without := func(list, other []cluster.SocketView) []cluster.SocketView {
		return slices.DeleteFunc(slices.Clone(list), func(s cluster.SocketView) bool {
			return slices.ContainsFunc(other, func(o cluster.SocketView) bool { return o.Port == s.Port && o.Protocol == s.Protocol })
		})
	}
	return len(without(want, have)) <= len(without(have, want))
}
