package carrier

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file chooses a group whose monitored virtual IP has lost carrier for a failover, and explains why when it
// cannot. A group moves only to a node that is known to have carrier.

const (
	lookEvery = 500 * time.Millisecond // with many groups a look at every step would cost too much
	retry     = 30 * time.Second       // after a failover that did not happen or did not last; doubled each time
	retryMax  = 15 * time.Minute
)

// NextFailover returns a group that should move now and its target, and counts that as an attempt. It returns only one,
// because the policy has to see its own request first. It needs no deadline: what it waits for is a peer's next status.
func (t *Tracker) NextFailover() (group, to int, ok bool) {
	now := t.cluster.Now()
	if len(t.lost) == 0 && !t.Unsteady() || now.Before(t.lookAt) || !t.cluster.JobsIdle() {
		return 0, 0, false
	}
	for g := range t.Groups {
		l := t.acute(g)
		if l == nil || now.Before(l.retryAt) || !t.cluster.Watched(g) || t.obstacle(g) != "" {
			continue
		}
		to, ok := t.cluster.SwitchTarget(g, func(node int) bool { return t.better(node, g) && t.settled(node, g) })
		if !ok {
			continue
		}
		fault := "has no carrier"
		if t.lost[g] == nil {
			fault = "keeps losing its carrier"
		}
		t.log.Logf(model.Warn, "group %s fails over to %s: interface %s %s on %s", t.Groups[g].Label(), t.Nodes[to], l.located()[0].Interface, fault, t.Node())
		for _, moved := range t.cluster.Together(g) {
			if l := t.acute(moved); l != nil {
				l.retryAt = now.Add(min(retry<<min(l.tries, 10), retryMax))
				l.tries++
			}
		}
		return g, to, true
	}
	if len(t.lost) > 0 { // The time between two flaps may be shorter.
		t.lookAt = now.Add(lookEvery)
	}
	return 0, 0, false
}

// acute returns the loss for which a group may move now, or nil.
func (t *Tracker) acute(g int) *loss { return cmp.Or(t.lost[g], t.flapping(g)) }

// delay returns how long a group must be without carrier before it moves. It is zero if no monitor asks for that.
func (l *loss) delay() (delay time.Duration) {
	for _, m := range l.monitors {
		if m.Action == monitor.Failover {
			delay = max(delay, Settle, time.Duration(m.Fall)*time.Second)
		}
	}
	return delay
}

// obstacle says why a group without carrier does not move, and what the operator can do. It returns "" if only time is
// needed. The text has to stay below 70 bytes, so that it survives the limit on troubles.
func (t *Tracker) obstacle(g int) string {
	switch l := t.acute(g); {
	case len(t.Others) == 0:
		return "there is no other node"
	case !t.cluster.CanSwitch():
		return "a failover needs auto_failback on or off in ha.cf"
	case t.cluster.Maintenance():
		return "no failover in maintenance mode"
	case l.delay() == 0 && len(l.monitors) > 0:
		return "its monitor's action is not failover: run hb standby"
	case l.delay() == 0:
		return `a failover needs "monitor all" in haext.cf`
	case t.cluster.FailoverForbidden():
		return `no failover with "emergency exit": run hb standby`
	}
	if t.acute(g).unreplicated {
		return "no switchover while the replication has no carrier either"
	}
	if !t.cluster.PeerHasData(g) {
		return "no failover: the peer's DRBD disk may not be up to date"
	}
	obstacle := "no failover: no other node has carrier and can run the group"
	for _, node := range t.Others {
		switch {
		case !t.cluster.Active(node) || t.cluster.InMaintenance(node) || !t.cluster.Allowed(node, g):
		case t.better(node, g):
			return ""
		case !t.Known(node):
			obstacle = "the peer does not report its carrier: check it, run hb standby"
		}
	}
	return obstacle
}

// better reports whether a node has carrier for the group and for all groups that move with it. A node on which one of
// them has failed before gets a single attempt, because the group is unreachable here anyway.
func (t *Tracker) better(node, g int) bool {
	groups := t.cluster.Together(g)
	if !t.Known(node) || t.Lacks(node, groups...) {
		return false
	}
	return t.acute(g).tries == 0 || !slices.ContainsFunc(groups, func(o int) bool { return t.cluster.Marked(node, o) })
}

// settled reports whether a node has been better for the whole delay. That takes a recent status from after the delay
// and no gap before it: the node may have lost its carrier together with us, or be cut off from us.
func (t *Tracker) settled(node, g int) bool {
	l := t.lost[g]
	if l == nil {
		return t.spared(node, g)
	}
	credit := min(l.earlier, l.delay()-lookEvery) // The peer needs a moment to report a loss of its own.
	since := model.Later(l.since.Add(-credit), t.regained(node, t.cluster.Together(g)))
	at, complete := t.cluster.LastStatus(node)
	return complete && t.cluster.Now().Sub(at) <= t.keepalive && !at.Before(since.Add(l.delay()))
}

// Troubles lists the groups that clients cannot reach on this node, then the interfaces that keep this node from
// taking a group.
func (t *Tracker) Troubles() (list []problem.Trouble) {
	if len(t.lost) == 0 {
		return nil
	}
	var standby []problem.Trouble
	for g, group := range t.Groups {
		if lost := t.unreachable(g); len(lost) > 0 {
			var addresses []string
			for _, a := range lost {
				addresses = append(addresses, a.Address)
			}
			text := fmt.Sprintf("address %s is gone from %s: %s (no carrier on %s; %s)",
				model.OfGroup(strings.Join(addresses, " and "), group.Label()), t.Node(), model.PlaceDown, lost[0].Interface, cmp.Or(t.obstacle(g), "a failover is pending"))
			list = append(list, problem.Trouble{Kind: "carrier_lost", Subject: group.Key, Critical: true, Text: text})
		}
		if t.lost[g] == nil || t.cluster.Running(g) || !t.cluster.Allowed(t.Self, g) {
			continue
		}
		for _, a := range t.lost[g].addresses {
			if warning := standbyTrouble(a, t.Node()); !slices.ContainsFunc(standby, func(o problem.Trouble) bool { return o.Subject == warning.Subject }) {
				standby = append(standby, warning)
			}
		}
	}
	return append(list, standby...)
}

func standbyTrouble(a model.LostCarrier, node string) problem.Trouble {
	t := problem.Trouble{Kind: "standby_no_carrier", Subject: cmp.Or(a.Interface, a.Address)}
	what := "virtual IP"
	if a.Resource == noResource {
		what = "address"
	}
	t.Text = fmt.Sprintf("interface %s of %s is down or has no carrier: %s %s would be unreachable after a failover (check the cable and the switch port)", a.Interface, node, what, a.Address)
	if a.Interface == "" {
		t.Text = fmt.Sprintf("no interface of %s has a network for virtual IP %s: a failover would not work (bring the interface up, or name it in haresources)", node, a.Address)
	}
	return t
}
