package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/internal/wording"
)

const (
	kindGroupStopped     = "group_runs_nowhere"
	kindGroupUnknown     = "group_unknown"
	kindGroupSlow        = "group_slow"
	kindGroupUnavailable = "group_unavailable"
)

func (j *judge) groups() {
	for _, g := range j.v.Groups {
		nodes := FailedOn(g, j.v.Node)
		switch where := strings.Join(nodes, " and "); g.State {
		case "running":
			j.secondOwner(g)
			j.checks(g)
		case "failed":
			j.add(byText, model.KindGroupFailed, g.Key, nodes[0], fmt.Sprintf("group %s failed on %s", g.Label(), where))
		case "stuck":
			j.add(byText, model.KindStopFailed, g.Key, nodes[0], fmt.Sprintf("group %s cannot be stopped on %s", g.Label(), where))
		case "starting", "stopping":
			j.moving(g, g.State+" on "+nodes[0])
		default:
			j.stopped(g)
		}
	}
}

// FailedOn returns the nodes on which a group has failed, its owner first. A group without an owner failed on this node.
func FailedOn(g cluster.GroupView, thisNode string) []string {
	nodes := []string{cmp.Or(g.Owner, thisNode)}
	for _, n := range g.FailedOn {
		if n != nodes[0] {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// secondOwner judges a group that several nodes report as running. The report of the previous owner may be one heartbeat
// old, so the group counts as running twice only after two heartbeats.
func (j *judge) secondOwner(g cluster.GroupView) {
	if len(g.AlsoOn) == 0 {
		return
	}
	m, severity := byCount, Busy
	if j.history.age(condition{runsTwice, g.Key}) > j.reportTime() {
		m, severity = byText, Critical
	}
	j.add(m, model.KindGroupTwice, g.Key, j.v.Node,
		fmt.Sprintf("group %s runs on %s and on %s", g.Label(), g.Owner, strings.Join(g.AlsoOn, " and "))).Severity = severity
}

// checks judges the evidence that a running group works. The active node reports failed and unknown checks as troubles.
func (j *judge) checks(g cluster.GroupView) {
	switch {
	case j.v.Recovering(g):
		j.moving(g, "recovering on "+g.Owner)
	case g.Check == model.CheckPending:
		j.moving(g, "waiting for its first successful check on "+g.Owner)
	case g.Check == model.CheckRetrying:
		j.add(byText, "check_retrying", g.Key, g.Owner, fmt.Sprintf("the last check of group %s failed on %s and is being repeated", g.Label(), g.Owner))
	case g.Check == model.CheckUnknown && g.Assumed:
		j.add(ifOnlyCause, "check_not_reported", g.Key, g.Owner,
			fmt.Sprintf("the health of group %s is unknown: %s does not report the results of monitors", g.Label(), g.Owner))
	}
}

// moving judges a group on which a node is working. BUSY has the exit code of OK, so it is only for a short transition
// that began in a healthy cluster. After a failure, or when the daemon has just started, the outage may be much older
// than the transition.
func (j *judge) moving(g cluster.GroupView, doing string) {
	node, text := cmp.Or(g.Owner, j.v.Node), fmt.Sprintf("group %s is %s", g.Label(), doing)
	switch age := j.history.age(condition{unavailable, g.Key}); {
	case g.Disabled && age <= transitionLimit:
		j.add(byCount, "group_moving", g.Key, node, text)
	case age > j.history.slowAfter(g):
		// The problem is this node's own, so that it stays the same one while the group changes its owner.
		slow := j.add(byText, kindGroupSlow, g.Key, j.v.Node, fmt.Sprintf("group %s has been unavailable for %s and is %s", g.Label(), wording.Age(age), doing))
		if j.v.Recovering(g) { // The check has confirmed that clients are refused.
			slow.Severity = Critical
		}
	case g.State == "stopped" && waitsForInitdead(j.v):
		j.add(byText, kindGroupUnavailable, g.Key, node, text+whyStopped(j.v)).Severity = Critical
	case !j.history.degraded && !j.history.holds(condition{neverAvailable, g.Key}):
		j.add(byCount, "group_moving", g.Key, node, text)
	case g.State == "running":
		j.add(byText, kindGroupUnavailable, g.Key, node, text)
	default:
		j.add(byCount, kindGroupUnavailable, g.Key, node, text)
	}
}

// waitsForInitdead reports whether a daemon that has just started has heard no peer, although it would have heard a running one by now.
func waitsForInitdead(v cluster.View) bool {
	peers := slices.DeleteFunc(slices.Clone(v.Nodes), func(n cluster.NodeView) bool { return n.Type == "ping" || n.Name == v.Node })
	alone := len(peers) > 0 && !slices.ContainsFunc(peers, func(n cluster.NodeView) bool { return n.LastMS >= 0 })
	return alone && (v.Status == "init" || v.Status == "up") && v.Now.Sub(v.Started).Milliseconds() > 2*v.KeepaliveMS
}

// stopped judges a group that no node runs or starts. A transition excuses that for outageLimit.
func (j *judge) stopped(g cluster.GroupView) {
	if g.Disabled {
		return
	}
	if peer := lostVoteHolder(j.v); peer != "" {
		j.add(byText, kindGroupUnknown, g.Key, j.v.Node,
			fmt.Sprintf("the state of group %s is unknown: %s has the vote of the witness and may run it, but %s cannot reach %s", g.Label(), peer, j.v.Node, peer))
		return
	}
	gap := condition{betweenOwners, g.Key}
	changesOwner := j.history.holds(gap) && j.history.age(gap) <= j.reportTime()
	inTransition := changesOwner || !j.v.Stable || j.v.Shutdown || g.NotStarted != nil && g.NotStarted.Reason == problem.ReasonParkedPeer
	if inTransition && !j.history.nowhere[g.Key] && j.history.age(condition{unavailable, g.Key}) <= outageLimit {
		j.moving(g, "waiting to be started")
		return
	}
	text := fmt.Sprintf("group %s runs nowhere", g.Label()) + whyStopped(j.v)
	if peer := unfencedOwner(g); peer != "" {
		text = fmt.Sprintf("group %s is not known to run anywhere (%s may still run it)", g.Label(), peer)
	}
	j.add(byText, kindGroupStopped, g.Key, j.v.Node, text)
}

// awaitsPeer reports whether only a message of a live peer may be missing, as between the stop and the start of a switchover.
func awaitsPeer(g cluster.GroupView) bool {
	return g.NotStarted != nil && slices.Contains([]string{problem.ReasonPending, problem.ReasonOwner, problem.ReasonMissingReport}, g.NotStarted.Reason)
}

// reportTime is how long a peer may take to report a change.
func (j *judge) reportTime() time.Duration {
	return 2 * time.Duration(j.v.KeepaliveMS) * time.Millisecond
}

// unfencedOwner returns the silent peer that may still run group g because it has not been fenced, or else "".
func unfencedOwner(g cluster.GroupView) string {
	if why := g.NotStarted; why != nil && slices.Contains([]string{problem.ReasonFencing, problem.ReasonFailedFence, problem.ReasonConnectedDRBD, problem.ReasonLostPeer}, why.Reason) {
		return why.Peer
	}
	return ""
}

// lostVoteHolder returns the peer if it is not heard and has won the vote of the witness against this node, or else "".
func lostVoteHolder(v cluster.View) string {
	q := v.Quorum
	if q == nil || q.Witness == nil || q.Have {
		return ""
	}
	for _, n := range v.Nodes {
		if unheard := n.Status == "dead" || n.LastMS < 0; unheard && n.Name == q.Witness.Baton && n.Name != v.Node && !n.Left && !n.Reset {
			return n.Name
		}
	}
	return ""
}

func whyStopped(v cluster.View) string {
	if i := slices.IndexFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Maintenance != nil && !n.Maintenance.Left }); i >= 0 {
		return fmt.Sprintf(" (\"hb maint off\" on %s lets it start)", v.Nodes[i].Name)
	}
	if v.Status == "init" || v.Status == "up" {
		return fmt.Sprintf(" (%s is waiting for the other nodes until initdead expires)", v.Node)
	}
	return ""
}

func groupCount(v cluster.View) string {
	if len(v.Groups) == 0 {
		return ""
	}
	running := 0
	var disabled []string
	for _, g := range v.Groups {
		if g.State == "running" {
			running++
		} else if StoppedOnPurpose(g) {
			disabled = append(disabled, "group "+g.Label())
		}
	}
	text := fmt.Sprintf(", %d of %s running", running, wording.Count(len(v.Groups), "group", "groups"))
	switch len(disabled) {
	case 0:
		return text
	case 1:
		return text + " (" + disabled[0] + " is stopped on purpose)"
	}
	return fmt.Sprintf("%s (%d are stopped on purpose)", text, len(disabled))
}

// StoppedOnPurpose reports whether a stopped line of haext.cf has taken effect for g.
func StoppedOnPurpose(g cluster.GroupView) bool { return g.Disabled && g.State == "stopped" }
