package drillstate

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/wording"
)

// The kinds of problems.
const (
	KindFailed = cluster.KindDrillFailed
	KindMissed = "drill_missed"
)

const (
	// settleTime keeps a scheduled drill away from a start or a switchover.
	settleTime = 10 * time.Second
	// retryPause follows a drill that ended without a verdict.
	retryPause = 10 * time.Minute
	// missedAfter is how long a due drill may be prevented before that is a problem.
	missedAfter, autoMissedAfter = time.Hour, 24 * time.Hour
)

// Obstacle returns why the node of v must not begin or continue a drill of the group with this index, or "".
func Obstacle(v *cluster.View, group int) string {
	if group >= len(v.Groups) {
		return "heartbeat does not manage the group"
	}
	g := v.Groups[group]
	ownerLives := slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == g.Owner && n.Status == "active" })
	switch {
	case v.Shutdown:
		return "heartbeat is stopping"
	case v.Maintenance:
		return v.Node + " is in maintenance mode"
	case !v.Stable || v.Standby != "":
		return "a start, stop, switchover or failover is in progress"
	case g.Owner == v.Node:
		return g.Label() + " runs on this node; run the drill on the standby"
	case g.State != "running" || !ownerLives:
		return g.Label() + " is not running on another node, so this node may have to start it"
	}
	return ""
}

// Tracker follows the drills of one group on this node. It performs no I/O.
type Tracker struct {
	Group config.Group
	Drill config.Drill

	last         Result
	unreadable   error
	standbySince time.Time // zero while this node owns the group
	readySince   time.Time // zero while there is an obstacle
	obstacle     string
	attempt      Result // the last scheduled drill, unless another has left a verdict since
	futile       int    // so many attempts in a row could not run

	role        role
	stamps      [4]uint32
	needed      time.Time // of the last change; a drill must begin after it
	neededSince time.Time // of the first change that no drill has covered, or zero
	spent       time.Time // each drill moves it ahead; see burst
	started     realStart

	portsChanged time.Time // on the active node
}

// Observe takes the cluster state, and what File.Load has returned.
func (t *Tracker) Observe(now time.Time, v *cluster.View, in Inputs, last Result, unreadable error) {
	if !last.Ended.Equal(t.last.Ended) && !last.Ended.Equal(t.attempt.Ended) {
		t.attempt = Result{}
	}
	t.last, t.unreadable, t.obstacle = last, unreadable, Obstacle(v, t.Drill.Group)
	if t.Drill.Auto {
		t.obstacle = cmp.Or(Wait(v, t.Drill.Group), in.Busy)
		t.observeLinks(now, v)
	}
	t.observeSpace(now, v)
	t.standbySince, t.readySince = cmp.Or(t.standbySince, now), cmp.Or(t.readySince, now)
	if t.obstacle != "" {
		t.readySince = time.Time{}
	}
	t.observeChanges(now, in.Stamps)
	if t.Drill.Group >= len(v.Groups) {
		return
	}
	g := v.Groups[t.Drill.Group]
	if t.observeRole(now, v, g); g.Owner == v.Node || g.Disabled {
		t.standbySince, t.attempt, t.neededSince, t.needed = time.Time{}, Result{}, now, now
	}
}

// Attempted records the end of a scheduled drill.
func (t *Tracker) Attempted(r Result) {
	if t.attempt, t.futile = r, t.futile+1; r.Outcome != NotRun {
		t.futile = 0
	}
}

// next is when the next drill is due. It is zero without a schedule, and on the active node.
func (t *Tracker) next(now time.Time) time.Time {
	full := t.nextFull(now)
	if quick := t.nextQuick(); !quick.IsZero() && quick.Before(full) {
		return quick
	}
	return full
}

func (t *Tracker) nextFull(now time.Time) time.Time {
	if t.standbySince.IsZero() || !t.Drill.Scheduled() {
		return time.Time{}
	}
	last := cmp.Or(t.last.FullFrom, t.last.Ended)
	if last.After(now) { // The clock was set back.
		last = time.Time{}
	}
	if t.Drill.Every > 0 {
		return later(last.Add(t.Drill.Every), t.standbySince)
	}
	from := later(last, t.standbySince).In(now.Location())
	for day := from.Day(); ; day++ {
		if at := time.Date(from.Year(), from.Month(), day, t.Drill.At.Hour, t.Drill.At.Minute, 0, 0, from.Location()); at.After(from) {
			return at
		}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// MostDue returns the group whose scheduled drill should begin now, or nil. The one that has waited longest comes first.
func MostDue(now time.Time, trackers []*Tracker) (first *Tracker) {
	for _, t := range trackers {
		if t.due(now) && (first == nil || t.next(now).Before(first.next(now))) {
			first = t
		}
	}
	return first
}

func (t *Tracker) due(now time.Time) bool {
	next := t.next(now)
	if next.IsZero() || t.readySince.IsZero() || now.Before(next) {
		return false
	}
	if t.Drill.Auto {
		return t.rested(now)
	}
	return now.Sub(t.readySince) >= settleTime && (t.attempt.Ended.Equal(t.last.Ended) || now.Sub(t.attempt.Ended) >= retryPause)
}

// View returns the group's entry in the status. A group without a schedule and a result has none.
func (t *Tracker) View(now time.Time) (cluster.DrillView, bool) {
	reason := cmp.Or(t.last.Reason, t.last.Uncompared)
	if t.Refuted() {
		reason += " (but a real start has worked, and nothing has changed since)"
	} else if t.last.Outcome == "" {
		reason = t.attempt.Reason
	}
	return cluster.DrillView{
		Group: t.Group.Key, Home: t.Group.Home, Result: cmp.Or(string(t.last.Outcome), "none"), Reason: reason,
		Ended: t.last.Ended, TookMS: t.last.TookMS, Next: t.next(now), Auto: t.Drill.Auto, Tested: t.tested(now),
	}, t.Drill.Scheduled() || t.last.Outcome != ""
}

// Troubles returns the warnings. The active node has none: its monitors say more than an old drill.
func (t *Tracker) Troubles(now time.Time, node string) (list []problem.Trouble) {
	if t.standbySince.IsZero() {
		return nil
	}
	add := func(kind, text, output string) {
		found := problem.Trouble{Node: node, Kind: kind, Subject: t.Group.Key,
			Text: fmt.Sprintf("the standby drill of %s on %s %s", redact.Text(t.Group.Label()), node, text)}
		if found = found.Quote(": ", output); kind == KindMissed { // The cause of a failure needs all the room.
			found = found.Advise(problem.InBrackets, "run hb drill --standby there")
		}
		list = append(list, found)
	}
	limit := missedAfter + t.Drill.Timeout
	if t.Drill.Auto {
		limit = autoMissedAfter
	}
	if t.last.Outcome == Failed && !t.Refuted() && !t.comparedOldPorts() {
		add(KindFailed, "failed "+roughAge(now.Sub(t.last.Ended)), t.last.Reason)
	}
	switch next := t.next(now); {
	case t.unreadable != nil:
		add(KindMissed, "has an unknown result", t.unreadable.Error())
	case t.attempt.Outcome == NotRun && !t.Drill.Auto:
		add(KindMissed, "could not run", t.attempt.Reason)
	case !next.IsZero() && now.Sub(next) > limit:
		add(KindMissed, "was due "+roughAge(now.Sub(next)), cmp.Or(t.obstacle, t.attempt.Reason, "it has not finished yet"))
	}
	return list
}

// roughAge changes at most once a minute, because each change of a problem is sent to the peers.
func roughAge(d time.Duration) string {
	if d < time.Minute {
		return "just now"
	}
	return wording.Age(d.Truncate(time.Minute)) + " ago"
}
