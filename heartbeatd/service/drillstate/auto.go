package drillstate

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"path"
	"regexp"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// This file has the rules of auto=yes: when a change asks for a drill, and when a real start says more than a drill.

const (
	// calmTime keeps an automatic drill away from a boot, a switchover, a verb and the previous drill.
	calmTime = 30 * time.Second
	// A node can run burst drills of a group in a row, and then one in each refill time.
	burst, refill = 20, 5 * time.Minute
	// A result no longer counts as a test when a change has waited for its drill this long.
	untestedAfter = 3 * time.Minute
)

// Inputs are what the daemon knows besides the View.
type Inputs struct {
	// Stamps cover the host, the compared files, the settings on the mirror, and the ports of the active node. A stamp is 0
	// while it is unknown.
	Stamps [4]uint32
	Busy   string // A package manager or a verb is running.
}

const portsStamp = 3 // This is an index of Inputs.Stamps.

// role is what the node does with a group.
type role uint8

const (
	unknown role = iota
	standby
	starting // The node has become the owner, and the group has not been healthy yet.
	owner
)

// realStart is a healthy start on this node, after which no change has been noticed. It refutes only one failure: that of the
// drill before it, or else of a first drill within a day. Another failure shows a change in a place that is not watched.
type realStart struct {
	at      time.Time
	refutes string
}

var numbers = regexp.MustCompile(`[0-9][0-9a-fx]*`)

// failure identifies the reason of a failed drill, without its times, PIDs and addresses.
func (r Result) failure() string {
	return string(r.Fault) + ": " + numbers.ReplaceAllString(r.Reason, "")
}

// Wait returns why an automatic drill of the group with this index cannot begin yet, or "".
func Wait(v *cluster.View, group int) string {
	if why := Obstacle(v, group); why != "" {
		return why
	}
	for _, m := range v.Mirrors {
		if m.Group == v.Groups[group].Key && (m.Disk != "UpToDate" || m.PeerDisk != "UpToDate") {
			return "the mirror " + m.Name + " is not in sync"
		}
	}
	return ""
}

// observeSpace postpones the drills while a file system of the group is full, because they would blame the standby for that.
// One that has failed before the owner's report arrived is repeated afterwards.
func (t *Tracker) observeSpace(now time.Time, v *cluster.View) {
	for _, p := range v.Troubles {
		mounts := func(r config.Resource) bool { return path.Clean(r.Spec().FS.Dir) == p.Subject }
		if p.Kind != proof.KindFull || !slices.ContainsFunc(t.Group.Resources, mounts) {
			continue
		}
		if t.obstacle = "the file system " + p.Subject + " is full"; t.last.Outcome == Failed {
			t.need(now)
		}
	}
}

// observeLinks postpones the drills while a client link of this node is down, because the sandbox would lack that network.
// A drill follows when the link is back: one that was running when it went down says nothing.
func (t *Tracker) observeLinks(now time.Time, v *cluster.View) {
	if slices.ContainsFunc(v.Troubles, func(p problem.Trouble) bool { return p.Kind == "standby_no_carrier" && p.Node == v.Node }) {
		t.obstacle = "a client link of this node is down"
		t.need(now)
	}
}

func (t *Tracker) observeChanges(now time.Time, stamps [4]uint32) {
	for i, stamp := range stamps {
		if stamp != 0 && t.stamps[i] != 0 && stamp != t.stamps[i] {
			t.started = realStart{}
			if t.need(now); i == portsStamp {
				t.portsChanged = now
			}
		}
		t.stamps[i] = cmp.Or(stamp, t.stamps[i])
	}
	if t.last.began().After(t.needed) && !t.last.Ended.After(now) {
		t.neededSince = time.Time{}
	}
}

func (t *Tracker) need(now time.Time) { t.needed, t.neededSince = now, cmp.Or(t.neededSince, now) }

// observeRole lets a real start outrank later failures only if the last drill has not passed. Otherwise the sandbox
// suits the service, and a new failure shows that something has changed.
func (t *Tracker) observeRole(now time.Time, v *cluster.View, g cluster.GroupView) {
	degraded := func(p problem.Trouble) bool { return p.Kind == model.KindDegraded && p.Subject == g.Key }
	switch {
	case g.Owner != v.Node:
		if t.role != standby {
			t.role, t.neededSince = standby, time.Time{}
			t.need(now)
		}
	case t.role == unknown:
		t.role = owner
	case t.role == owner:
	case g.State == "running" && (g.Check == model.CheckPassed || g.Check == model.CheckNone) && !slices.ContainsFunc(v.Troubles, degraded):
		t.role, t.started = owner, realStart{at: now}
	default:
		t.role = starting
	}
	switch s := &t.started; {
	case t.last.Worked():
		*s = realStart{}
	case s.refutes == "" && t.last.Outcome == Failed && t.last.Ended.Before(s.at.Add(autoMissedAfter)):
		s.refutes = t.last.failure()
	}
}

// Refuted reports whether a real start has shown that the last drill's failure is no obstacle. A start checks no file system,
// and works without the mirror's data and on other ports too.
func (t *Tracker) Refuted() bool {
	return t.started.refutes == t.last.failure() && t.last.Outcome == Failed && !slices.Contains([]Fault{FileSystem, Data, Ports}, t.last.Fault)
}

// comparedOldPorts reports whether the last drill has missed a port that the active node may no longer have, as between
// hb apply and the restart of the service.
func (t *Tracker) comparedOldPorts() bool {
	return t.last.Fault == Ports && t.last.began().Before(t.portsChanged)
}

// nextQuick is when a drill without a check of the file system is due, or zero. A failed drill is repeated, because not
// every repair is noticed.
func (t *Tracker) nextQuick() time.Time {
	switch {
	case !t.Drill.Auto || t.standbySince.IsZero():
		return time.Time{}
	case t.neededSince.IsZero() && t.last.Outcome == Failed && t.last.Fault != FileSystem && !t.Refuted():
		return t.last.Ended.Add(t.last.pause(retryPause))
	}
	return t.neededSince
}

// Begin records that the due drill begins, and reports whether it may leave out the check of the file system.
func (t *Tracker) Begin(now time.Time) (quick bool) {
	t.spent = later(t.spent, now).Add(refill)
	next := t.nextQuick()
	return !next.IsZero() && !next.After(now)
}

// rested limits the rate. An attempt without a verdict is repeated soon only after an abort or another change.
func (t *Tracker) rested(now time.Time) bool {
	pause := calmTime
	if t.attempt.Outcome == NotRun && t.attempt.began().After(t.needed) {
		pause = t.attempt.pause(min(time.Minute<<min(t.futile-1, 4), retryPause))
	}
	return now.Sub(t.readySince) >= calmTime && now.Sub(t.attempt.Ended).Abs() >= pause && t.spent.Sub(now) < burst*refill
}

// tested returns the end of the last drill if that still describes this standby.
func (t *Tracker) tested(now time.Time) time.Time {
	outdated := t.Drill.Auto && !t.neededSince.IsZero() && now.Sub(t.neededSince) > untestedAfter
	if t.standbySince.IsZero() || t.last.Outcome != Passed || t.last.Uncompared != "" || outdated {
		return time.Time{}
	}
	return t.last.Ended
}

// ActiveSockets returns where the group with this index listens on the active node, as far as that is known.
func ActiveSockets(v *cluster.View, group int) (list []cluster.SocketView) {
	if group < len(v.Groups) {
		for _, p := range v.Groups[group].Proofs {
			list = append(list, p.Sockets...)
		}
	}
	return list
}

// StampSockets is the stamp of ActiveSockets.
func StampSockets(v *cluster.View, group int) uint32 {
	if list := ActiveSockets(v, group); len(list) > 0 {
		return crc32.ChecksumIEEE(fmt.Append(nil, list))
	}
	return 0
}
