package overview

import (
	"cmp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// Group says whether a resource group serves its clients, and where.
type Group struct {
	Part
	Nodes      []string `json:"nodes"` // The group runs on these nodes.
	VirtualIPs []string `json:"virtual_ips,omitempty"`
	Note       string   `json:"note,omitempty"`
	Proofs     []Proof  `json:"proofs,omitempty"`
}

// Where returns a text such as "up on serv-a".
func (g Group) Where() string {
	switch {
	case g.State == stateStopped:
		return "stopped on purpose"
	case len(g.Nodes) == 0:
		return g.State
	}
	return g.State + " on " + strings.Join(g.Nodes, " and ")
}

const (
	stateDown      = "down"
	stateFailing   = "failing"
	stateSuspended = "suspended"
	stateTwice     = "running twice"
	stateUnreached = "unreachable"
	stateUnknown   = "unknown"
	stateStopping  = "stopping"
	stateStarting  = "starting"
	stateUp        = "up"
	stateStopped   = "stopped"

	stateRecovering = "recovering"
)

// states lists the states of a group, the most alarming first.
var states = []string{stateTwice, stateDown, stateFailing, stateSuspended, stateRecovering, stateUnreached, stateUnknown, stateStopping, stateStarting, stateUp, stateStopped}

// GroupStates returns the states that a group can have, the worst first.
func GroupStates() []string { return slices.Clone(states) }

var stateSeverities = map[string]string{
	stateTwice: health.Critical, stateDown: health.Critical, stateFailing: health.Critical, stateSuspended: health.Critical,
	stateRecovering: health.Warning, stateUnreached: health.Warning, stateUnknown: health.Warning, stateStopping: health.Busy, stateStarting: health.Busy, stateUp: health.OK,
}

// These sum up the states of a group for a command that waits for it.
const (
	Down        = stateDown
	Unreachable = stateUnreached
	Changing    = "changing"
)

var availabilities = map[string]string{
	stateTwice: Down, stateDown: Down, stateFailing: Down, stateSuspended: Down, stateUnreached: Unreachable,
	stateRecovering: Changing, stateStopping: Changing, stateStarting: Changing,
}

// Availabilities returns Down, Unreachable or Changing for each group of v, or "" if nothing is known against it.
func Availabilities(v cluster.View) (list []string) {
	f := facts{v, health.Of(v).Problems}
	for _, g := range v.Groups {
		state, _ := f.groupState(g)
		if state == stateUnknown && g.Check == model.CheckRetrying {
			state = stateRecovering
		} else if state == stateUnknown && f.resourceStopped(g) {
			state = stateFailing
		}
		list = append(list, availabilities[state])
	}
	return list
}

func (f *facts) groups() []Group {
	list := make([]Group, len(f.Groups))
	for i, g := range f.Groups {
		state, note := f.groupState(g)
		list[i] = Group{Part: Part{g.Label(), state, stateSeverities[state]}, Nodes: []string{}, VirtualIPs: virtualIPs(g), Note: note, Proofs: proofsOf(g)}
		if g.Owner != "" && !oneOf(g.State, "stopped", "failed") {
			list[i].Nodes = append([]string{g.Owner}, g.AlsoOn...)
		}
	}
	return list
}

func virtualIPs(g cluster.GroupView) (list []string) {
	for _, word := range g.Resources {
		if ip := catalog.DescribeWord(word).VIP.IP; ip.IsValid() {
			list = append(list, ip.String())
		}
	}
	return list
}

func (f *facts) groupState(g cluster.GroupView) (state, note string) {
	why := notStarted(g)
	switch {
	case health.StoppedOnPurpose(g):
		return stateStopped, "hb start " + word(g.Label())
	case g.State == "running":
		return f.runningState(g)
	case g.State == stateStarting, g.State == stateStopping:
		return g.State, ""
	case g.State == "stuck":
		return stateFailing, "its stop failed"
	case f.isolated():
		return stateUnknown, cmp.Or(f.partner(), "another node") + " may run it"
	case g.State == "failed":
		return stateDown, "its start failed"
	case f.has("group_unknown", g.Key):
		return stateUnknown, f.partner() + " may run it"
	case oneOf(why.Reason, problem.ReasonConnectedDRBD, problem.ReasonUnmanagedPeer, problem.ReasonWaitForPeer):
		return stateUnknown, why.Peer + " may run it"
	case oneOf(why.Reason, problem.ReasonFencing, problem.ReasonFailedFence, problem.ReasonLostPeer):
		return stateDown, "unless " + why.Peer + " still runs it"
	case len(f.awaitedNodes()) > 0:
		return stateDown, "unless " + strings.Join(f.awaitedNodes(), " or ") + " runs it"
	case f.has("group_moving", g.Key):
		return stateStarting, ""
	}
	return stateDown, ""
}

func notStarted(g cluster.GroupView) cluster.NotStartedView {
	if g.NotStarted == nil {
		return cluster.NotStartedView{}
	}
	return *g.NotStarted
}

// runningState judges a group that has been started. It is up only if nothing is known to keep it from working.
func (f *facts) runningState(g cluster.GroupView) (state, note string) {
	outage := first(f.problems, func(p cluster.Problem) bool { return p.Severity == health.Critical && f.interrupts(p, g) })
	switch {
	case outage.Kind == model.KindGroupTwice:
		return stateTwice, ""
	case oneOf(outage.Kind, model.KindMirrorSuspended, "groups_paused"):
		return stateSuspended, ""
	case f.Recovering(g) && oneOf(outage.Kind, "", "group_slow"):
		return stateRecovering, ""
	case outage.Kind != "", g.Check == model.CheckFailed:
		return stateFailing, ""
	case f.node(g.Owner).Status == "dead", f.has("heartbeat_late", g.Owner):
		return stateUnknown, g.Owner + " is silent"
	case g.Check == model.CheckPending, slices.ContainsFunc(f.problems, func(p cluster.Problem) bool { return p.Kind == "announce_pending" && f.announces(g, p) }):
		return stateStarting, ""
	case g.Check == model.CheckRetrying:
		return stateUnknown, "its last check failed"
	case f.resourceStopped(g):
		return stateUnknown, "a resource is not running"
	case f.has(proof.KindNotListening, g.Key), f.has(proof.KindNotAccepting, g.Key):
		return stateUnreached, ""
	case f.has(proof.KindUnreachable, g.Key):
		return stateUp, "the standby cannot reach it"
	case g.Assumed && g.Disabled:
		return stateUnknown, "its stop is not confirmed"
	case g.Assumed:
		return stateUp, "not confirmed"
	case g.Check == model.CheckUnknown && f.node(g.Owner).Maintenance != nil:
		return stateUnknown, "not checked in maintenance"
	case g.Check == model.CheckUnknown:
		return stateUnknown, "its check has no result"
	case g.Failback != nil:
		return stateUp, "will fail back to " + g.Failback.To
	case g.Check == model.CheckNone:
		return stateUp, "not monitored"
	}
	return stateUp, ""
}

// resourceStopped reports whether the proof Service has failed for another reason than a check.
func (f *facts) resourceStopped(g cluster.GroupView) bool {
	return (g.Check == model.CheckNone || g.Check == model.CheckPassed) && !f.has(model.KindDegraded, g.Key) &&
		slices.ContainsFunc(g.Proofs, func(p cluster.ProofView) bool { return p.Name == proof.Service && p.State == proof.Failed })
}

// interrupts reports whether a critical problem keeps the clients of a running group from being served.
func (f *facts) interrupts(p cluster.Problem, g cluster.GroupView) bool {
	switch p.Kind {
	case model.KindMirrorSuspended, model.KindMirrorNoData:
		return f.mirror(p.Subject).Group == g.Key
	case "groups_paused":
		return p.Subject == g.Owner
	case "address_contested":
		return slices.Contains(virtualIPs(g), p.Subject)
	case "announce_failed":
		return f.announces(g, p)
	}
	return f.group(p.Subject).Key == g.Key && !problem.Of(p.Kind).Is(problem.Elsewhere)
}

func (f *facts) announces(g cluster.GroupView, p cluster.Problem) bool {
	return slices.ContainsFunc(f.Announcements, func(a cluster.AnnouncementView) bool { return a.Group == g.Key && a.Subject == p.Subject })
}
