package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/internal/plan"
)

// This file is what this node knows of each group of haresources: what it does here, and what became of it here before.

// groupHere is one of them. Its state has one door, become.
type groupHere struct {
	state  GroupState
	reason string  // why it failed, or does not run
	failed failure // the last one

	tried []string // nodes that could not start it, until one does

	interrupted bool // GroupStarting without a job: a killed daemon left it incomplete (interrupted.go)
	parked      bool // A stopped line has left the group to the operator (stopped.go).

	absent          []plan.Absent // These resources of the running group have not been started (absent.go).
	completingSince time.Time     // The last start of absent resources began at this time.
	retry           backoff       // This delays the next start after a failed one.

	evacuation evacuation
	lack       lack
}

// backoff spaces the repetitions of a start that keeps failing.
type backoff struct {
	failures int
	at       time.Time
}

const (
	firstRetry   = 30 * time.Second
	longestRetry = 10 * time.Minute
)

func (b *backoff) failed(now time.Time) {
	b.at = now.Add(min(firstRetry<<min(b.failures, 10), longestRetry))
	b.failures++
}

// become: why tells what keeps it from running; "" is nothing.
func (g *groupHere) become(s GroupState, why string) { g.state, g.reason = s, why }

// moves: a script is about to change it. Why it failed before stays until that has ended.
func (g *groupHere) moves(s GroupState) { g.become(s, g.reason) }

// initHere takes over the groups that run already.
func (n *Node) initHere(saved Saved) {
	n.here = make([]groupHere, len(n.cfg.Groups))
	n.jobs.counts = map[int]int{}
	n.jobs.gate = startGate{n: n, groups: make([]gatedGroup, len(n.here))}
	for i, g := range n.cfg.Groups {
		if saved.Lines != nil && saved.Lines[i].Parked {
			n.here[i].parked = true
		} else if saved.Lines != nil && saved.Lines[i].Stopped {
			n.stoppedByHand([]int{i})
		}
		if !saved.runs(i, g.Key) || n.cfg.NoResources {
			continue
		}
		n.here[i].become(GroupRunning, "")
		if saved.Lines != nil {
			n.here[i].absent = slices.Clone(saved.Lines[i].Absent)
		}
		for _, s := range saved.Stuck {
			if s.Group == g.Key {
				n.here[i].become(GroupStuck, s.Reason)
				n.here[i].failed = failure{s.Time, s.Reason}
			}
		}
	}
}

// savedStuck is what initHere has to be told of failed stops.
func (n *Node) savedStuck() (list []SavedStuck) {
	if n.mutated(forgetStuck) {
		return nil
	}
	for _, g := range n.groupsIn(GroupStuck) {
		list = append(list, SavedStuck{Group: n.cfg.Groups[g].Key, Time: n.here[g].failed.at, Reason: n.here[g].reason})
	}
	return list
}

func (n *Node) allGroups() []int {
	all := make([]int, len(n.here))
	for g := range all {
		all[g] = g
	}
	return all
}

// groupsIn lists the groups that are in one of these states here.
func (n *Node) groupsIn(states ...GroupState) (list []int) {
	for g := range n.here {
		if slices.Contains(states, n.here[g].state) {
			list = append(list, g)
		}
	}
	return list
}

// groupsLeft are those that the next run has to stop before another node gets them.
func (n *Node) groupsLeft() []int {
	return slices.DeleteFunc(n.groupsIn(GroupRunning, GroupStuck, GroupStarting), func(g int) bool {
		return n.here[g].state == GroupStarting && !n.here[g].interrupted
	})
}

// runs: something of the group is here, or may be.
func (s GroupState) runs() bool { return s != GroupStopped && s != GroupFailed }
