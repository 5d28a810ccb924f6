package health

import "time"

// Outages says for how long each group that runs nowhere has been unavailable. A daemon passes it on in a reload.
// Otherwise the next incarnation would take an old outage for a part of its own start.
type Outages map[string]time.Duration

// Outages returns those of the last verdict.
func (h History) Outages() Outages {
	list := Outages{}
	for group := range h.nowhere {
		list[group] = h.age(condition{unavailable, group})
	}
	return list
}

// Resume returns the history with which a daemon begins after a reload.
func Resume(now time.Time, outages Outages) History {
	h := History{now: now, since: map[condition]time.Time{}, nowhere: map[string]bool{}, resumed: true}
	for group, age := range outages {
		h.since[condition{unavailable, group}], h.nowhere[group] = now.Add(-age), true
	}
	return h
}
