package health

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// plannedLimit is the longest time by which a verb delays an alert. The verb may hang, and a node may have a stale note.
const plannedLimit = 2 * time.Minute

// A verb may restart drbdd, on one node after the other. That causes these problems, for less than restartLimit.
var restartKinds = []string{model.KindMirrorSuspended, model.KindMirrorDisconnected, model.KindMirrorUnknown}

const restartLimit = 30 * time.Second

func (a *Alerter) noteRunning(v cluster.View) {
	running := map[string]bool{}
	for _, g := range v.Groups {
		running[g.Key] = a.hasRun[g.Key] || works(g)
	}
	a.hasRun = running
}

// planned reports whether a problem is a step of a running verb. A verb changes one node after the other, so their files
// differ for a while, and one of them knows a new group before that can start.
func (a *Alerter) planned(now time.Time, e *episode, v cluster.View) bool {
	allAlive := !slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Status == "dead" })
	switch {
	case !a.VerbNoted, now.Sub(e.since) > plannedLimit:
		return false
	case slices.ContainsFunc(Of(v).Problems, func(p cluster.Problem) bool { return p.Kind == KindInterrupted }):
		return false
	case e.Kind == kindGroupStopped, e.Kind == kindGroupUnavailable, e.Kind == kindGroupSlow:
		return !a.hasRun[e.Subject] && allAlive
	case slices.Contains(restartKinds, e.Kind):
		return now.Sub(e.since) < restartLimit && allAlive
	}
	return e.Severity != Critical && problem.Of(e.Kind).Is(problem.LeftByVerb)
}
