package model

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/cluster/plan"
)

// Saved is what a run hands to the next when the daemon executes itself again with
// its resources running (SIGHUP with a changed ha.cf). The zero value is a normal start.
type Saved struct {
	Held   Class    // classes held (two nodes)
	Took   Class    // those of them that were taken over from a dead node
	Groups []string // keys of the groups that run
	Found  bool     // nobody handed them over: their scripts say that they run

	Stuck       []SavedStuck   // those of Groups that could not be stopped
	Interrupted []string       // those of Groups that a killed daemon has left partly started or stopped
	Services    []SavedService // with failures that count
	Dead        []string       // nodes that people know to be dead

	FailedStops  []SavedFailedStop // of groups that run again here, and on other nodes
	FailedStarts []SavedStuck      // groups whose last start failed here

	Maintenance Maintenance
	Idle        []string  // in maintenance: keys of groups that are held and do not run (three nodes and more)
	Confirmed   time.Time // when the last status was sent that others got

	PerGroup bool     // two nodes were placing each group on its own
	Away     []string // keys of groups that this node has given up on purpose
	Pinned   []string // keys of groups that do not fail back from here

	UsedGeneration uint64 // a peer has seen this generation of the node, so the next one must be higher; 0: none

	// Of a changed haresources:
	Changed   []string // keys of groups that run here, and have more resources now
	New       []string // keys of groups that no other node can know of yet
	Moved     []string // keys of groups that another node may run by the file as it was
	Leftovers bool     // something runs here that no group has any more

	LeftoverIDs []string // These are the identities of those resources.
	// Lines has an entry for each line of haresources. It decides where keys are ambiguous, and may be nil.
	Lines []plan.LineState

	// A reload sets these. They name the dead peers that run nothing, and those that may still run groups.
	// A peer that counts as down only for lack of a fence device is in both.
	Down, Lost []string
	// Single says that the cluster had no other node before the reload.
	Single bool
	// StopTimeExtended says that the peers have confirmed the longer stop time of a reload.
	StopTimeExtended bool
}

// Runs reports whether line i, whose key is given, runs on this node.
func (s Saved) Runs(i int, key string) bool {
	return slices.Contains(s.Groups, key) && (s.Lines == nil || s.Lines[i].Runs)
}

// SavedStuck is a failed start or stop that a daemon hands over when it restarts in place.
type SavedStuck struct {
	Group  string // its key
	Time   time.Time
	Reason string
}

// SavedFailedStop is a failed stop that is still reported after a restart in place.
type SavedFailedStop struct {
	Node string
	SavedStuck
}

// SavedService is what a daemon that restarts in place hands over about a monitored service that has failed. Without
// it, a reload would let a service that is broken everywhere move again.
type SavedService struct {
	Group, Resource string // the group's key, and the resource's word
	Memory          monitor.Memory
	Reason          string
	Marked          bool   // the group was given up here
	Stopped         string // the first resource of the group that a failed start has left stopped; "": none
	// Failing is set if a monitor has failed and has not passed since. It counts the monitors of the resource from 1.
	Failing int
}
