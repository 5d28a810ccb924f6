package health

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/internal/wording"
)

// This file says what the cluster is doing about an outage, so that the operator knows whether to wait or to act.

// KindFencePending is the problem of a node whose fencing is waiting, running or being retried.
const KindFencePending = "fence_pending"

// awaitedFencing puts a pending fencing into the summary while a group is stopped, whatever else the summary names.
func (j *judge) awaitedFencing() {
	if !slices.ContainsFunc(j.v.Groups, func(g cluster.GroupView) bool { return g.State == "stopped" || g.State == "failed" }) {
		return
	}
	for _, n := range j.v.Nodes {
		i := slices.IndexFunc(j.found, func(f finding) bool { return f.Kind == KindFencePending && f.Subject == n.Name })
		switch {
		case i >= 0:
			j.found[i].mention = byText
		case n.Status == "dead" && n.FencedBy != "" && n.FencedBy != j.v.Node:
			j.add(byText, KindFencePending, n.Name, n.FencedBy,
				fmt.Sprintf("node %s is being fenced (STONITH) by %s: the failover waits for the result", n.Name, n.FencedBy)).Relayed = true // The fencing node sends the alert.
		}
	}
}

// restarts adds to a failed service that it is being restarted. The stop of a service that hangs can take very long.
func (j *judge) restarts() {
	for i := range j.found {
		f := &j.found[i]
		restart := condition{restarting, f.Subject}
		if f.Kind != "service_failed" || !j.history.holds(restart) {
			continue
		}
		note := " (a restart has been in progress for " + wording.Age(j.history.age(restart)) + ")"
		f.Text += note
		if f.Output != "" {
			f.Output += note
		}
		if f.Detail != "" {
			f.Detail += note
		}
	}
}
