package proof

import (
	"cmp"
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
)

// Objection is a known reason against a switchover. The operator can override it, and no failover depends on it.
type Objection struct {
	Reason string // This is empty if there is no objection.
	forced string // This says what --force accepts.
}

// ObjectionTo returns the most serious objection to a switchover of a group to another node.
func ObjectionTo(v *cluster.View, g cluster.GroupView, target string) Objection {
	if why := Unmirrored(v, g); why != "" {
		return Objection{why, "without that data"}
	}
	for _, u := range g.Unfit {
		if u.Node == target {
			return Objection{cmp.Or(u.Reason, target+" cannot run it"), "anyway"}
		}
	}
	return Objection{cmp.Or(StandbyLacks(v, g, target), OtherVersion(v, g, target), unreachableAt(v, g, target)), "anyway"}
}

// StandbyLacks returns the text about an account or a route that a group would lack on a standby, or "".
func StandbyLacks(v *cluster.View, g cluster.GroupView, standby string) string {
	for _, t := range v.Troubles {
		if (t.Kind == KindOwnerMissing || t.Kind == KindNoStandbyRoute) && t.Subject == g.Key && t.Node == standby {
			return t.Text
		}
	}
	return ""
}

// unreachableAt returns why clients or their load balancer would not reach a group at the target's own address. For a
// virtual IP the same finding is only a hint, because a firewall may admit just that address.
func unreachableAt(v *cluster.View, g cluster.GroupView, target string) string {
	if slices.ContainsFunc(g.Resources, func(word string) bool { return catalog.DescribeWord(word).VIP.IP.IsValid() }) {
		return ""
	}
	for _, t := range v.Troubles {
		blocked := t.Kind == KindBlockedOnStandby && t.Subject == g.Key && (t.Node == g.Owner || t.Node == target)
		if blocked || t.Kind == "status_port_closed" && t.Subject == target {
			return t.Text
		}
	}
	return ""
}

// Refusal returns the error of a command that has --force, or nil.
func (o Objection) Refusal(g cluster.GroupView) error {
	if o.Reason == "" {
		return nil
	}
	return fmt.Errorf("group %s stays on %s: %s; use --force to switch over %s", g.Label(), g.Owner, o.Reason, o.forced)
}
