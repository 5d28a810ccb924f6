package overview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/status/health"
	"example.org/classicha.git/internal/wording"
)

// Problem is a problem of the verdict. Each one appears once in a Status: as a cause, or among the effects of one.
type Problem struct {
	Severity string    `json:"severity"` // For a cause, this includes its effects.
	Kind     string    `json:"kind"`
	Subject  string    `json:"subject"`
	Text     string    `json:"text"`
	Next     []Step    `json:"next,omitempty"`
	Effects  []Problem `json:"effects,omitempty"`
}

// causeKinds lists the kinds that can explain others. A kind can only be explained by an earlier one, so there are no cycles.
var causeKinds = []string{
	cluster.KindMirrorSplitBrain, cluster.KindMirrorDiskFailed, cluster.KindNodeDead, "heartbeat_late", cluster.KindMaintenance,
	cluster.KindMirrorNoData, cluster.KindMirrorSuspended, cluster.KindSlowCopy, "carrier_lost", "address_lost",
	cluster.KindStopFailed, cluster.KindGroupFailed, "stopped_by_operator", "service_failed", "reload_needed", "node_starting",
	cluster.KindMirrorDifferences, "standby_no_carrier",
}

// blockerKinds say why the loss of a node is not followed by a failover. The most specific one comes first.
var blockerKinds = []string{"generation_behind", "cannot_decrypt", "witness_vote_elsewhere", "witness_not_informed", "takeover_blocked", health.KindFencePending, "waiting_for_peer"}

// position returns the index of a kind in a list. Other kinds come after all of them.
func position(kinds []string, kind string) int {
	if i := slices.Index(kinds, kind); i >= 0 {
		return i
	}
	return len(kinds)
}

// causes folds the problems of the verdict under their causes.
func (f *facts) causes() []Problem {
	sorted := slices.Clone(f.problems)
	slices.SortStableFunc(sorted, func(a, b cluster.Problem) int { return position(causeKinds, a.Kind) - position(causeKinds, b.Kind) })
	var families [][]cluster.Problem // Each has a cause and then its effects.
	for _, p := range sorted {
		i := slices.IndexFunc(families, func(family []cluster.Problem) bool {
			return slices.ContainsFunc(family, func(cause cluster.Problem) bool { return f.explains(cause, p) })
		})
		if i < 0 {
			i, families = len(families), append(families, nil)
		}
		families[i] = append(families[i], p)
	}
	list := make([]Problem, len(families))
	for i, family := range families {
		list[i] = f.fold(family[0], family[1:])
	}
	sortProblems(list)
	return list
}

func sortProblems(list []Problem) {
	slices.SortStableFunc(list, func(a, b Problem) int { return health.Rank(b.Severity) - health.Rank(a.Severity) })
}

func (f *facts) fold(cause cluster.Problem, effects []cluster.Problem) Problem {
	slices.SortStableFunc(effects, func(a, b cluster.Problem) int {
		return cmp.Or(position(blockerKinds, a.Kind)-position(blockerKinds, b.Kind), health.Rank(b.Severity)-health.Rank(a.Severity))
	})
	p := Problem{Severity: cause.Severity, Kind: cause.Kind, Subject: cause.Subject, Text: f.describe(cause), Next: f.next(cause, effects)}
	for _, e := range effects {
		p.Severity = worse(p.Severity, e.Severity)
		p.Effects = append(p.Effects, Problem{Severity: e.Severity, Kind: e.Kind, Subject: e.Subject, Text: f.describe(e)})
	}
	return p
}

// isOutage reports whether a problem only says that a group does not run.
func isOutage(p cluster.Problem) bool {
	return oneOf(p.Kind, "group_runs_nowhere", "group_unknown", "group_unavailable", "group_slow", "group_moving")
}

func isSymptom(p cluster.Problem) bool {
	return isOutage(p) || oneOf(p.Kind, "service_failed", "service_unknown", "check_retrying")
}

// explains reports whether p is an effect of cause.
func (f *facts) explains(cause, p cluster.Problem) bool {
	same := p.Subject == cause.Subject
	if p.Kind == "transition" {
		return isOutage(cause) || oneOf(cause.Kind, cluster.KindNodeDead, "node_starting", "node_stopping")
	}
	switch cause.Kind {
	case cluster.KindNodeDead, "heartbeat_late":
		return f.followsLoss(cause.Subject, p)
	case cluster.KindMaintenance:
		return isOutage(p) && notStarted(f.group(p.Subject)).Reason == "maintenance" && cause.Subject == f.Node
	case cluster.KindMirrorSplitBrain, cluster.KindSlowCopy:
		return same && oneOf(p.Kind, cause.Kind, cluster.KindMirrorDisconnected, cluster.KindMirrorUnknown)
	case cluster.KindMirrorDifferences:
		m := f.mirror(cause.Subject)
		return m.Undecided > 0 && p.Subject == m.Group && oneOf(p.Kind, cluster.KindBackupFailed, cluster.KindBackupOverdue)
	case cluster.KindUnreadableBlocks, cluster.KindScrubChanged, cluster.KindScrubOverdue:
		return same && p.Kind == cause.Kind
	case cluster.KindMirrorDiskFailed:
		return same && oneOf(p.Kind, cause.Kind, cluster.KindMirrorNoData, cluster.KindSlowCopy)
	case cluster.KindMirrorSuspended, cluster.KindMirrorNoData:
		return same && oneOf(p.Kind, cluster.KindMirrorUnknown, cluster.KindMirrorDisconnected, cluster.KindSlowCopy) ||
			isSymptom(p) && p.Subject == f.mirror(cause.Subject).Group
	case "carrier_lost", "address_lost", cluster.KindStopFailed, cluster.KindGroupFailed, "stopped_by_operator", "service_failed":
		return same && (isSymptom(p) || oneOf(p.Kind, "last_start_failed", "group_barred"))
	case "node_starting":
		return len(f.awaitedNodes()) > 0 &&
			(isOutage(p) || oneOf(p.Kind, cause.Kind, cluster.KindStraysUnchecked, cluster.KindMirrorDisconnected, "transition_stalled"))
	case "standby_no_carrier":
		return p.Kind == cluster.KindLinkDead && oneOf(cause.Node, p.Node, p.Subject) && f.onlyDeadLink(cause.Subject)
	case "reload_needed":
		return p.Kind == cause.Kind || p.Kind == cluster.KindDrift && p.Subject != "files"
	}
	return false
}

// onlyDeadLink reports whether no link with another name is down.
func (f *facts) onlyDeadLink(name string) bool {
	return !slices.ContainsFunc(f.Nodes, func(n cluster.NodeView) bool {
		return n.Type != "ping" && slices.ContainsFunc(n.Links, func(l cluster.LinkView) bool { return l.Status != "up" && l.Name != name })
	})
}

// followsLoss reports whether p is to be expected while a node is not heard.
func (f *facts) followsLoss(node string, p cluster.Problem) bool {
	switch p.Kind {
	case health.KindFencePending, "node_being_fenced", "takeover_blocked", "waiting_for_peer", "node_never_heard", "power_on_failed",
		"generation_behind", "witness_vote_elsewhere", "witness_not_informed", "quorum_not_agreed", cluster.KindLinkDead, cluster.KindMaintenance:
		return p.Subject == node
	case "no_quorum", "groups_paused", "cannot_decrypt", "group_unknown", "transition_stalled":
		return true
	case cluster.KindMirrorDisconnected:
		return node == f.partner()
	case cluster.KindMirrorSuspended:
		return node == f.partner() && f.mirror(p.Subject).AwaitsFencing()
	}
	if !isOutage(p) {
		return false
	}
	why := notStarted(f.group(p.Subject))
	return f.recovers(p) || why.Peer == node || why.Peer == "" && oneOf(why.Reason, "no_quorum", "copy_not_current", "not_allowed", "joining")
}

// recovers reports whether p is the outage of a group that a node is already starting.
func (f *facts) recovers(p cluster.Problem) bool {
	return isOutage(p) && oneOf(f.group(p.Subject).State, stateStarting, "running")
}

// describe says what is wrong, without the remedy.
func (f *facts) describe(p cluster.Problem) string {
	text, _ := f.split(p.Text)
	switch p.Kind {
	case cluster.KindNodeDead:
		return describeLoss(f.node(p.Subject), text)
	case "node_starting":
		if f.node(p.Subject).LastMS < 0 && p.Subject != f.Node {
			return f.Node + " has not heard " + p.Subject + " since heartbeat started"
		}
		if awaited := f.awaitedNodes(); len(awaited) > 0 {
			return "heartbeat has started on " + p.Subject + " and waits for " + strings.Join(awaited, " and ")
		}
		return "heartbeat is starting on " + p.Subject
	case "reload_needed":
		if _, files, ok := strings.Cut(text, "loaded the configuration: "); ok {
			return "changes on " + p.Node + " have not been applied: " + files
		}
	case cluster.KindGroupFailed, cluster.KindStopFailed:
		if reason := f.group(p.Subject).Reason; reason != "" {
			return text + ": " + reason
		}
	case "group_runs_nowhere":
		if g := f.group(p.Subject); g.NotStarted != nil {
			why, _ := f.split(g.NotStarted.Text)
			return g.Label() + " is not started: " + why
		}
	case cluster.KindMirrorDisconnected:
		if m := f.mirror(p.Subject); m.Connection != "" && !m.Connected() {
			return "mirror " + m.Name + " is not replicating (" + m.Connection + " on " + f.Node + ")"
		}
	case cluster.KindMirrorResync:
		return "mirror " + p.Subject + " has only one current copy until its resync ends"
	case cluster.KindMirrorDiskFailed:
		if nodes := f.failedDisks(f.mirror(p.Subject)); len(nodes) > 0 && f.partner() != "" {
			return "mirror " + p.Subject + " has lost its disk on " + strings.Join(nodes, " and ")
		}
	}
	return text
}

func describeLoss(n cluster.NodeView, text string) string {
	switch {
	case n.Maintenance != nil && n.Maintenance.Left:
		return text
	case n.Left:
		return "heartbeat was stopped on " + n.Name
	case n.Reset:
		text += " and has been fenced"
	}
	if n.LastMS < 0 {
		return text + " (not heard since heartbeat started)"
	}
	return text + " (last heard " + wording.Age(time.Duration(n.LastMS)*time.Millisecond) + " ago)"
}
