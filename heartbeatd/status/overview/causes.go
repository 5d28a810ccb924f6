package overview

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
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
	Runbook  string    `json:"runbook,omitempty"` // This is an anchor in the recovery runbook.
	// Public replaces Text for readers who are not authenticated. It never has the output of an operator's program.
	Public string `json:"-"`
}

// compareRanks puts the lowest rank first, and 0 last.
func compareRanks(a, b int) int { return cmp.Compare(cmp.Or(a, math.MaxInt), cmp.Or(b, math.MaxInt)) }

// causes folds the problems of the verdict under their causes.
func (f *facts) causes() []Problem {
	sorted := slices.Clone(f.problems)
	slices.SortStableFunc(sorted, func(a, b cluster.Problem) int { return compareRanks(f.rank(a), f.rank(b)) })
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
	urgency := func(p Problem) int {
		if problem.Of(p.Kind).Is(problem.Foresight) {
			return 2*health.Rank(p.Severity) - 1
		}
		return 2 * health.Rank(p.Severity)
	}
	slices.SortStableFunc(list, func(a, b Problem) int { return urgency(b) - urgency(a) })
}

func (f *facts) fold(cause cluster.Problem, effects []cluster.Problem) Problem {
	slices.SortStableFunc(effects, func(a, b cluster.Problem) int {
		return cmp.Or(compareRanks(problem.Of(a.Kind).Blocker, problem.Of(b.Kind).Blocker), health.Rank(b.Severity)-health.Rank(a.Severity))
	})
	p := f.show(cause)
	if len(effects) > 0 && !f.isolates(cause) && problem.Of(effects[0].Kind).Blocker > 0 { // The outage comes before the repair of the lost node.
		p.Runbook = problem.Of(effects[0].Kind).Runbook
	}
	p.Next = f.next(cause, effects)
	for _, e := range effects {
		p.Severity = worse(p.Severity, e.Severity)
		p.Effects = append(p.Effects, f.show(e))
	}
	return p
}

// isOutage reports whether a problem only says that a group does not run.
func isOutage(p cluster.Problem) bool { return problem.Of(p.Kind).Is(problem.Outage) }

// explains reports whether p is an effect of cause.
func (f *facts) explains(cause, p cluster.Problem) bool {
	return f.isolates(cause) && f.followsFromIsolation(p) || slices.ContainsFunc(problem.Of(cause.Kind).Causes, func(e problem.Effect) bool {
		return (slices.Contains(e.Kinds, p.Kind) || problem.Of(p.Kind).Is(e.Traits)) && f.related(e.When, cause, p)
	})
}

func (f *facts) related(how problem.Relation, cause, p cluster.Problem) bool {
	why := notStarted(f.group(p.Subject))
	switch how {
	case problem.Always:
		return true
	case problem.SameSubject:
		return p.Subject == cause.Subject
	case problem.GroupOfMirror:
		return cmp.Or(f.group(p.Subject).Key, p.Subject) == f.mirror(cause.Subject).Group
	case problem.SameGroup:
		return f.group(p.Subject).Key == f.group(cause.Subject).Key
	case problem.GroupOfUndecided:
		m := f.mirror(cause.Subject)
		return p.Subject == m.Group && m.Undecided > 0
	case problem.Partner:
		return cause.Subject == f.partner()
	case problem.AwaitsFencing:
		return cause.Subject == f.partner() && f.mirror(p.Subject).AwaitsFencing()
	case problem.AwaitsNode:
		return f.recovers(p) || why.Peer == cause.Subject || why.Peer == "" && oneOf(why.Reason, problem.ReasonQuorum, problem.ReasonCopy, problem.ReasonPlacement, problem.ReasonJoining)
	case problem.InMaintenance:
		return why.Reason == problem.ReasonMaintenance && cause.Subject == f.Node
	case problem.Joining:
		return len(f.awaitedNodes()) > 0
	case problem.SameLink:
		return oneOf(cause.Node, p.Node, p.Subject) && f.onlyDeadLink(cause.Subject)
	case problem.ClusterFile:
		return p.Subject != "files"
	}
	return false
}

// onlyDeadLink reports whether no link with another name is down.
func (f *facts) onlyDeadLink(name string) bool {
	return !slices.ContainsFunc(f.Nodes, func(n cluster.NodeView) bool {
		return n.Type != "ping" && slices.ContainsFunc(n.Links, func(l cluster.LinkView) bool { return l.Status != "up" && l.Name != name })
	})
}

// recovers reports whether p is the outage of a group that a node is already starting.
func (f *facts) recovers(p cluster.Problem) bool {
	return isOutage(p) && oneOf(f.group(p.Subject).State, stateStarting, "running")
}

// show puts a problem into words.
func (f *facts) show(p cluster.Problem) Problem {
	shown := Problem{Severity: p.Severity, Kind: p.Kind, Subject: p.Subject, Text: f.describe(p), Public: f.public(p), Runbook: problem.Of(p.Kind).Runbook}
	if reason := f.group(p.Subject).Reason; reason != "" && oneOf(p.Kind, model.KindGroupFailed, model.KindStopFailed) {
		shown.Text += ": " + reason
	}
	return shown
}

// public uses only words that are known to be ours, because no rule recognises every secret in the output of a program.
func (f *facts) public(p cluster.Problem) string {
	const more = ` ("hb status" shows the details)`
	switch {
	case problem.Of(p.Kind).Is(problem.OwnWords):
		return f.describe(p)
	case p.Output != "":
		return strings.TrimRight(p.Fact, ":;, ") + more
	case p.Kind == problem.Other: // Its subject is made from its text.
		return p.Node + " reports a problem" + more
	}
	return p.Node + " reports " + p.Kind + " for " + f.GroupNames().Label(p.Subject) + more
}

// describe says what is wrong, without the remedy.
func (f *facts) describe(p cluster.Problem) string {
	if f.isolates(p) {
		return f.Node + " is cut off: it has no carrier for its clients, and hears no other node"
	}
	text := cmp.Or(p.Fact+p.Output, p.Text)
	switch p.Kind {
	case model.KindNodeDead:
		if f.isDeaf(f.node(p.Subject)) {
			return p.Subject + " is running and its packets arrive, but it does not receive those of " + f.Node
		}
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
		if p.Output != "" {
			return "changes on " + p.Node + " have not been applied: " + p.Output
		}
	case "group_runs_nowhere":
		if g := f.group(p.Subject); g.NotStarted != nil {
			return g.Label() + " is not started: " + cmp.Or(g.NotStarted.Fact, g.NotStarted.Text)
		}
	case model.KindMirrorDisconnected:
		if m := f.mirror(p.Subject); m.Connection != "" && !m.Connected() {
			return "mirror " + m.Name + " is not replicating (" + m.Connection + " on " + f.Node + ")"
		}
	case model.KindMirrorResync:
		text = "mirror " + p.Subject + " has only one current copy until its resync ends"
		if pace := f.mirror(p.Subject).Pace; pace.Rate > 0 {
			text += " (" + pace.String() + ")"
		}
	case model.KindMirrorDiskFailed:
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
