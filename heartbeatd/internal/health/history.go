package health

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

const (
	// outageLimit is how long a group may be unavailable during a transition before that is more than BUSY. It covers the
	// two pauses of 10 s that Heartbeat makes at startup.
	outageLimit = 30 * time.Second
	// transitionLimit is the same for a transition during which all groups run.
	transitionLimit = time.Minute
)

// History knows how long the transitions of a View have lasted. The zero value knows of none.
type History struct {
	now   time.Time
	since map[condition]time.Time
}

// condition is something that is normal for a moment and a problem if it lasts.
type condition struct {
	what  conditionKind
	group string
}

type conditionKind uint8

const (
	inTransition conditionKind = iota
	unavailable
	runsTwice
)

var unsettled = condition{what: inTransition}

// Observe returns the history that follows h when the cluster is seen as v at the given time.
func (h History) Observe(now time.Time, v cluster.View) History {
	next := History{now: now, since: map[condition]time.Time{}}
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
		note(condition{unavailable, g.Key}, g.State != "running" || g.Check == cluster.CheckPending)
		note(condition{runsTwice, g.Key}, len(g.AlsoOn) > 0)
	}
	return next
}

func (h History) age(c condition) time.Duration {
	if since, ok := h.since[c]; ok {
		return h.now.Sub(since)
	}
	return 0
}
