package health

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

const (
	// outageLimit is the longest that a transition excuses an unavailable group. It covers the two pauses of 10 s that
	// Heartbeat makes at startup.
	outageLimit = 30 * time.Second
	// transitionLimit is the same for a transition during which all groups run.
	transitionLimit = time.Minute
)

// History knows how long the transitions of a View have lasted. The zero value knows of none.
type History struct {
	now   time.Time
	since map[condition]time.Time
	// degraded says that the last verdict was worse than BUSY.
	degraded bool
	// explained says that the last verdict had a problem other than the lack of a proof.
	explained bool
	// nowhere lists the groups that ran nowhere according to the last verdict, and for which no transition is an excuse.
	nowhere map[string]bool
	// resumed says that the transition of a reload has not ended yet.
	resumed bool
}

// condition is something that is normal for a moment and a problem if it lasts.
type condition struct {
	what    conditionKind
	subject string
}

type conditionKind uint8

const (
	inTransition conditionKind = iota
	unavailable
	neverAvailable // since this daemon started
	runsTwice
	betweenOwners
	restarting
	unproved   // while no other problem is known
	uncompared // of a node
)

var unsettled = condition{what: inTransition}

// Observe returns the history that follows h when the cluster is seen as v at the given time.
func (h History) Observe(now time.Time, v cluster.View) History {
	next := History{now: now, since: map[condition]time.Time{}, degraded: h.degraded}
	note := func(c condition, holds bool) {
		if holds {
			next.since[c] = now
			if since, ok := h.since[c]; ok {
				next.since[c] = since
			}
		}
	}
	starting := slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Status == "init" || n.Status == "up" })
	note(unsettled, !v.Stable || v.Standby != "" || v.Shutdown || starting)
	for _, g := range v.Groups {
		down, never := g.State != "running" && !StoppedOnPurpose(g) || g.Check == model.CheckPending, condition{neverAvailable, g.Key}
		note(condition{unavailable, g.Key}, down)
		note(never, down && (v.Status == "init" || v.Status == "up" || h.holds(never)))
		note(condition{unproved, g.Key}, lacksProof(g) && !h.explained)
		note(condition{runsTwice, g.Key}, len(g.AlsoOn) > 0)
		note(condition{betweenOwners, g.Key}, awaitsPeer(g))
	}
	for _, n := range v.Nodes {
		note(condition{uncompared, n.Name}, n.FilesPending)
	}
	for _, c := range v.Checks {
		note(condition{restarting, c.Group}, c.State == monitor.Restarting.String())
	}
	if next.resumed = h.resumed && next.holds(unsettled); next.resumed || v.Shutdown {
		next.nowhere = h.nowhere
	}
	return next
}

// After returns the history once the given verdict has been made.
func (h History) After(verdict cluster.Health) History {
	h.degraded = Rank(verdict.Severity) > Rank(Busy)
	h.explained = slices.ContainsFunc(verdict.Problems, func(p cluster.Problem) bool { return !onlyLacksProof(p) })
	h.nowhere = map[string]bool{}
	for _, p := range verdict.Problems {
		if p.Severity == Critical && (p.Kind == kindGroupStopped || p.Kind == model.KindGroupFailed) {
			h.nowhere[p.Subject] = true
		}
	}
	return h
}

func (h History) holds(c condition) bool {
	_, ok := h.since[c]
	return ok
}

// slowAfter is how long a transition excuses that g is unavailable. A transition must not hide an outage for longer than
// a monitor of the group would take to notice one. At startup no monitor has run yet.
func (h History) slowAfter(g cluster.GroupView) time.Duration {
	if g.CheckMS == 0 || h.holds(condition{neverAvailable, g.Key}) {
		return outageLimit
	}
	return min(outageLimit, time.Duration(g.CheckMS)*time.Millisecond)
}

func (h History) age(c condition) time.Duration {
	if since, ok := h.since[c]; ok {
		return h.now.Sub(since)
	}
	return 0
}
