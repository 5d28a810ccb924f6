package drbd

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Reader turns readings of DRBD into reports for the core. It is the part of a Watch that does no I/O.
type Reader struct {
	uses        []Use
	promoted    []Use // No group names these volumes, which were Primary when DRBD last answered.
	stalls      stallWatch
	pingTimeout time.Duration
	closely     int // So many readings follow each other quickly.
}

// Use adds a DRBD resource that a group promotes.
func (r *Reader) Use(group, resource string) { r.uses = append(r.uses, Use{group, resource}) }

// LookClosely shortens the intervals until a ping of DRBD would have timed out.
func (r *Reader) LookClosely() { r.closely = int((mirrorEvery + r.pingTimeout) / mirrorClose) }

// Answered returns the report for a status of drbdd, and the time until the next reading.
func (r *Reader) Answered(now time.Time, a control.Answer) (cluster.Mirrors, time.Duration) {
	return r.report(now, drbddVolumes(a), nil)
}

// Unanswered does the same for a drbdd that hangs, or that does not run.
func (r *Reader) Unanswered(now time.Time, hangs bool) (cluster.Mirrors, time.Duration) {
	if hangs {
		return r.report(now, nil, errDrbddSilent)
	}
	return r.report(now, nil, errDrbddGone)
}

func (r *Reader) report(now time.Time, volumes []volume, err error) (cluster.Mirrors, time.Duration) {
	stalling := r.stalls.mark(now, volumes)
	r.pingTimeout = longestPingTimeout(volumes)
	report := cluster.Mirrors{List: mirrorViews(r.uses, func() ([]volume, error) { return volumes, err }), PingTimeout: r.pingTimeout}
	report.Unassigned = r.unassigned(volumes, err)
	if r.closely > 0 {
		r.closely--
		return report, mirrorClose
	}
	return report, interval(report, stalling)
}

// unassigned returns the volumes that no group names. A Primary among them stays listed while DRBD does not answer.
func (r *Reader) unassigned(volumes []volume, err error) []model.MirrorView {
	uses := r.promoted
	if err == nil {
		uses, r.promoted = nil, nil
	}
	for _, v := range volumes {
		if !slices.ContainsFunc(r.uses, func(u Use) bool { return u.has(v) }) {
			u := Use{resource: v.name(volumes)}
			if uses = append(uses, u); v.role == "Primary" {
				r.promoted = append(r.promoted, u)
			}
		}
	}
	list := mirrorViews(uses, func() ([]volume, error) { return volumes, err })
	for i := range list {
		list[i].Primary = list[i].Primary || err != nil
	}
	return list
}
