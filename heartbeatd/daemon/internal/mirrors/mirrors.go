// Package mirrors passes the core's hints about a silent node to drbdd. Without them, drbdd notices a dead peer only after
// ping-int: until then writes wait, and a promotion is refused while the dead peer seems to be Primary.
package mirrors

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/drbd"
)

// Watch adds the hints to a drbd.Watch. No hint blocks its caller.
type Watch struct {
	*drbd.Watch
	ctx      context.Context
	drbdConf func() config.Mirrors
	probing  atomic.Bool // A hint about a dead node is on its way.
}

// New returns a Watch whose hints end with ctx.
func New(ctx context.Context, o drbd.Options) *Watch {
	return &Watch{Watch: drbd.NewWatch(o), ctx: ctx, drbdConf: o.Conf}
}

// Suspect has drbdd ping its peers, and then watches the mirrors closely. The pings for a dead node are repeated, so
// they go only to that node.
func (w *Watch) Suspect(a cluster.Suspect) {
	if a.Dead && !w.probing.CompareAndSwap(false, true) {
		return // The last hint is still under way.
	}
	go func() {
		if a.Dead {
			w.hintAbout(a.Node, control.HintSilent)
			w.probing.Store(false)
		} else {
			w.hint("", control.HintSilent)
		}
		w.LookClosely()
	}()
}

// Fenced reports a confirmed fence. A resource with a floating peer gets only a ping.
func (w *Watch) Fenced(node string) {
	go func() {
		w.hint("", control.HintRetryFencing)
		w.hintAbout(node, control.HintFenced)
	}()
}

// QuorumChanged reports that this node has quorum without a lost node.
func (w *Watch) QuorumChanged() { go w.hint("", control.HintRetryFencing) }

// RecallStandby carries out cluster.RecallStandby.
func (w *Watch) RecallStandby(resource string) { go w.hint(resource, control.HintRecallStandby) }

// hintAbout gives a hint for the resources that are replicated to a node.
func (w *Watch) hintAbout(node, hint string) {
	for resource, hint := range hintsAbout(w.drbdConf(), node, hint) {
		w.hint(resource, hint)
	}
}

// hintsAbout chooses the hint for each resource. If drbd.conf does not show whether the peer is that node, the resource
// gets only a ping.
func hintsAbout(conf config.Mirrors, node, hint string) map[string]string {
	hints := map[string]string{}
	for _, m := range conf.List {
		named := slices.ContainsFunc(m.Hosts, func(host string) bool { return strings.EqualFold(host, node) })
		switch {
		case !m.Here:
		case m.Floating:
			hints[m.Name] = control.HintSilent
		case named && !m.Stacked: // The hosts of a stacked resource take turns at one end of its connection.
			hints[m.Name] = hint
		}
	}
	return hints
}

// hint gives drbdd a hint for one resource, or for all. With the kernel's DRBD, or a drbdd that is busy, DRBD's own
// timeouts apply.
func (w *Watch) hint(resource, hint string) {
	ctx, cancel := context.WithTimeout(w.ctx, drbd.CallLimit)
	defer cancel()
	_, _ = control.Call(ctx, control.Path(), control.Probe(resource, hint))
}
