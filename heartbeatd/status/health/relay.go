package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

const kindReloadNeeded = "reload_needed"

// relayAfter keeps what is normal for a moment off the peers, such as links that come up one after the other.
const relayAfter = 2 * time.Second

// Relay gets the warnings that only one node can see into the verdicts of all nodes. The zero value is ready for use.
type Relay struct {
	since map[episodeID]time.Time
	sent  []problem.Trouble
}

// Report takes a View with its verdict. If the result has changed, the core must get it before the next call of Merge.
func (r *Relay) Report(now time.Time, v cluster.View) (report cluster.HostTroubles, changed bool) {
	report.Source = "verdict"
	since := map[episodeID]time.Time{}
	for _, p := range Of(v).Problems {
		if p.Node != v.Node || p.Severity != Warning || !problem.Of(p.Kind).Is(problem.Relayed) {
			continue
		}
		id := idOf(p)
		if since[id] = cmp.Or(r.since[id], now); now.Sub(since[id]) < relayAfter {
			continue
		}
		t := problem.Trouble{Kind: p.Kind, Subject: p.Subject, Text: p.Text, Fact: p.Fact, Output: p.Output, Remedy: p.Remedy}
		if problem.Of(p.Kind).Is(problem.Anonymous) {
			where := "on " + v.Node + ", "
			t.Text, t.Fact = where+p.Text, where+cmp.Or(p.Fact, p.Text)
		}
		report.List = append(report.List, t)
	}
	changed = !slices.Equal(report.List, r.sent)
	r.since, r.sent = since, report.List
	return report, changed
}

// Merge prepares a View for its verdict. It removes the core's copy of the last Report, and the peers' reports of what
// this node sees too.
func (r *Relay) Merge(v *cluster.View) {
	dropStaleNotes(v)
	for _, sent := range r.sent {
		if i := slices.IndexFunc(v.Troubles, func(t problem.Trouble) bool {
			return t.Node == v.Node && t.Kind == sent.Kind && t.Subject == sent.Subject
		}); i >= 0 {
			if w := slices.Index(v.Warnings, v.Troubles[i].Text); w >= 0 {
				v.Warnings = slices.Delete(v.Warnings, w, w+1)
			}
			v.Troubles = slices.Delete(v.Troubles, i, i+1)
		}
	}
	for i, t := range slices.Backward(v.Troubles) {
		// Without such a warning, this node has worded the trouble itself.
		if w := slices.Index(v.Warnings, t.Node+": "+t.Text); w >= 0 && seenLocally(v, t) {
			v.Troubles, v.Warnings = slices.Delete(v.Troubles, i, i+1), slices.Delete(v.Warnings, w, w+1)
		}
	}
}

// seenLocally reports whether this node has found the problem itself that a peer relays.
func seenLocally(v *cluster.View, t problem.Trouble) bool {
	if !problem.Of(t.Kind).Is(problem.Relayed) || t.Kind == kindReloadNeeded {
		return false
	}
	if node, _, _ := strings.Cut(t.Subject, " "); node == v.Node { // Each end of a link has the other end in its subject.
		t.Subject = t.Node + t.Subject[len(node):]
	}
	same := func(own problem.Trouble) bool {
		return own.Kind == t.Kind && own.Subject == t.Subject
	}
	return slices.ContainsFunc(v.Causes, same)
}
