package health

import (
	"cmp"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// Events of alerts about the verdict. A problem of a mirror has its kind as the event if its rule says so.
const (
	EventProblem         model.AlertEvent = "problem"
	EventResolved        model.AlertEvent = "resolved"
	EventMirrorRecovered model.AlertEvent = "mirror_recovered"
)

// A problem alerts when it has lasted for a while, so that what the cluster repairs at once wakes nobody. It is resolved
// when it has been gone for a while, so that a flapping one alerts once.
const (
	criticalAfter = 2 * time.Second
	mirrorAfter   = 3 * time.Second
	warningAfter  = 10 * time.Second
	resolvedAfter = 5 * time.Second
)

// KindAlertsBroken is the problem of a node that cannot run an alert program. Its peers then send its warnings.
const KindAlertsBroken = "alert_undeliverable"

// Alerter turns successive verdicts into alerts. The zero value is ready for use.
type Alerter struct {
	// VerbNoted says that this node has the note which a verb of hb keeps on all nodes while it works.
	VerbNoted bool

	hasRun  map[string]bool            // by group
	open    []*episode                 // the oldest first
	repairs map[string]reportedRepairs // by mirror
}

// episode is one problem from when it appears until it is resolved.
type episode struct {
	cluster.Problem
	sent  string    // the worst severity that was sent, or ""
	since time.Time // when it got its severity
	gone  time.Time // since when it is known to be over; zero while it lasts or nothing is known
}

type episodeID struct{ kind, subject, node string }

func isMirror(p cluster.Problem) bool { return problem.Of(p.Kind).Is(problem.OfMirror) }

// idOf leaves the node out for a mirror and an overdue or suspect backup, whose problem stays the same when another node starts to report it.
func idOf(p cluster.Problem) episodeID {
	if problem.Of(p.Kind).Is(problem.OfMirror | problem.Shared) {
		return episodeID{p.Kind, p.Subject, ""}
	}
	return episodeID{p.Kind, p.Subject, p.Node}
}

// Step takes the View at the given time, with its verdict, and returns the alerts that this node has to send.
func (a *Alerter) Step(now time.Time, v cluster.View) (alerts []cluster.Alert) {
	present := a.update(now, Of(v).Problems)
	a.noteRunning(v)
	var resolved []*episode
	a.open = slices.DeleteFunc(a.open, func(e *episode) bool {
		switch {
		case present[e]:
			if due := e.due(); !due.IsZero() && !now.Before(due) && !a.planned(now, e, v) {
				e.sent = e.Severity
				alerts = append(alerts, e.alert(v))
			}
			return false
		case e.sent == "":
			return true
		case !knownOver(e.Problem, v):
			e.gone = time.Time{}
			return false
		}
		if e.gone = cmp.Or(e.gone, now); now.Sub(e.gone) < resolvedAfter {
			return false
		}
		resolved = append(resolved, e)
		return true
	})
	for _, e := range resolved {
		alert := e.resolution(v)
		if !slices.Contains(alerts, alert) {
			alerts = append(alerts, alert)
		}
		if alert.Event == EventMirrorRecovered { // It ends all problems of the mirror.
			a.open = slices.DeleteFunc(a.open, func(o *episode) bool { return isMirror(o.Problem) && o.Subject == e.Subject })
		}
	}
	return append(alerts, a.repairAlerts(now, v)...)
}

// update opens an episode for each new problem, and returns the episodes whose problem is present.
func (a *Alerter) update(now time.Time, problems []cluster.Problem) map[*episode]bool {
	byID, present := map[episodeID]*episode{}, map[*episode]bool{}
	for _, e := range a.open {
		byID[idOf(e.Problem)] = e
	}
	for _, p := range problems {
		if p.Severity == Busy || problem.Of(p.Kind).Alert == problem.Silent {
			continue
		}
		e := byID[idOf(p)]
		if e == nil {
			e = &episode{}
			byID[idOf(p)], a.open = e, append(a.open, e)
		}
		if present[e] { // The verdict has the worst one first.
			continue
		}
		if e.Severity != p.Severity {
			e.since = now
		}
		e.Problem, e.gone, present[e] = p, time.Time{}, true
	}
	return present
}

// due is when this node sends an alert for a problem that lasts. It is zero if there is nothing to send.
func (e *episode) due() time.Time {
	switch {
	case e.sent != "" && Rank(e.sent) >= Rank(e.Severity):
		return time.Time{}
	case e.Severity == Critical:
		return e.since.Add(criticalAfter)
	case e.Relayed && problem.Of(e.Kind).Alert != problem.ByEveryNode:
		return time.Time{}
	case problem.Of(e.Kind).Alert == problem.OwnEvent:
		return e.since.Add(mirrorAfter)
	case problem.Of(e.Kind).Alert == problem.AtOnce:
		return e.since
	}
	return e.since.Add(warningAfter)
}

// worseKinds has the problems that end by becoming another one.
var worseKinds = map[string]string{proof.KindExpiring: proof.KindExpired, proof.KindMaybeUnmirrored: proof.KindUnmirrored}

// knownOver reports whether there is evidence that a problem, which the verdict no longer has, is over. The problems of a
// node also vanish when it dies, and a lost connection is followed by a resync.
func knownOver(p cluster.Problem, v cluster.View) bool {
	if isMirror(p) && p.Severity != Critical {
		return mirrorHealthy(p.Subject, v)
	}
	if slices.ContainsFunc(Of(v).Problems, func(o cluster.Problem) bool { return o.Kind == worseKinds[p.Kind] && o.Subject == p.Subject }) {
		return false
	}
	if p.Kind == model.KindLinkDead {
		p.Node = p.Subject
	}
	if g := groupOf(p, v); g != nil && !works(*g) && !StoppedOnPurpose(*g) || awaitsProof(p, v) {
		return false
	}
	return !slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == p.Node && n.Status == "dead" })
}

func works(g cluster.GroupView) bool {
	return g.State == "running" && !slices.Contains([]model.CheckResult{model.CheckPending, model.CheckRetrying, model.CheckFailed}, g.Check)
}

func groupOf(p cluster.Problem, v cluster.View) *cluster.GroupView {
	if i := slices.IndexFunc(v.Groups, func(g cluster.GroupView) bool { return g.Key == p.Subject }); i >= 0 {
		return &v.Groups[i]
	}
	return nil
}

func mirrorHealthy(name string, v cluster.View) bool {
	return slices.ContainsFunc(v.Mirrors, func(m model.MirrorView) bool { return m.Name == name && m.Whole() }) &&
		!slices.ContainsFunc(Of(v).Problems, func(p cluster.Problem) bool { return isMirror(p) && p.Subject == name })
}

func (e *episode) alert(v cluster.View) cluster.Alert {
	a := cluster.Alert{Event: EventProblem, Node: e.Node, Resource: e.Subject, Kind: e.Kind, Severity: e.Severity, Reason: e.Text}
	if problem.Of(e.Kind).Alert == problem.OwnEvent {
		a.Event = model.AlertEvent(e.Kind)
	}
	if groupOf(e.Problem, v) != nil {
		a.Group, a.Resource = e.Subject, ""
	}
	if i := slices.IndexFunc(v.Mirrors, func(m model.MirrorView) bool { return m.Name == e.Subject }); i >= 0 && isMirror(e.Problem) {
		a.Group, a.Resource = v.Mirrors[i].Group, e.Subject
	}
	return a
}

func (e *episode) resolution(v cluster.View) cluster.Alert {
	a := e.alert(v)
	a.Event, a.Severity, a.Reason = EventResolved, OK, "resolved: "+e.Text
	if isMirror(e.Problem) && mirrorHealthy(e.Subject, v) {
		a.Event, a.Kind, a.Node = EventMirrorRecovered, string(EventMirrorRecovered), v.Node
		a.Reason = "mirror " + e.Subject + " has recovered: both disks are UpToDate"
	}
	return a
}
