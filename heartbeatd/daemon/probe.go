package daemon

import (
	"context"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/drbd"
)

// This file passes the core's hints about a silent node to drbdd. Without them, drbdd notices a dead peer only after
// ping-int: until then writes wait, and a promotion is refused while the dead peer seems to be Primary.

// suspect has drbdd ping its peers, and then watches the mirrors closely. The pings for a dead node are repeated, so
// they go only to that node.
func (d *Daemon) suspect(a cluster.Suspect) {
	if a.Dead && !d.probing.CompareAndSwap(false, true) {
		return // The last hint is still under way.
	}
	go func() {
		if a.Dead {
			d.hintAbout(a.Node, control.HintSilent)
			d.probing.Store(false)
		} else {
			d.hint("", control.HintSilent)
		}
		d.mirrors.LookClosely()
	}()
}

// wasFenced reports a confirmed fence to dopd and drbdd. A resource with a floating peer gets only a ping.
func (d *Daemon) wasFenced(node string) {
	if d.dopd != nil {
		d.dopd.Reset(node)
	}
	go func() {
		d.hint("", control.HintRetryFencing)
		d.hintAbout(node, control.HintFenced)
	}()
}

// mayContinue reports to dopd and drbdd that this node has quorum without a lost node.
func (d *Daemon) mayContinue() {
	if d.dopd != nil {
		d.dopd.QuorumChanged()
	}
	go d.hint("", control.HintRetryFencing)
}

// hintAbout gives a hint for the resources that are replicated to a node.
func (d *Daemon) hintAbout(node, hint string) {
	for resource, hint := range hintsAbout(sysenv.Mirrors(d.paths.Conf), node, hint) {
		d.hint(resource, hint)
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
func (d *Daemon) hint(resource, hint string) {
	ctx, cancel := context.WithTimeout(d.ctx, drbd.CallLimit)
	defer cancel()
	_, _ = control.Call(ctx, control.Path(), control.Probe(resource, hint))
}
