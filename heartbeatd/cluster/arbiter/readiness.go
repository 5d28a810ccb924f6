package arbiter

import (
	"fmt"
	"time"
)

// FenceAnswerLasts is how long the answer of a fence device counts as evidence that the device works.
const FenceAnswerLasts = 12 * time.Minute

// Readiness is what one node knows about a future failover of a running group.
type Readiness struct {
	Now time.Time
	// These count the nodes other than the owner. Each count is a part of the one before it.
	Allowed, Available, Fit int

	Barred       bool // This node is the owner, and would not move the group if its service failed.
	LosesData    bool // A takeover by this standby could lose acknowledged writes.
	DataStays    bool // A service of the owner keeps data outside the mirror.
	PortUnusable bool // A port of the group is blocked or in use on the standby.
	Unfenced     bool // A mirror of the group would write alone without asking the cluster.
	LacksVote    bool // The survivors would have no quorum.

	NeedsFence  bool      // This standby could take over only by fencing the owner.
	FenceAnswer time.Time // A fence device of the owner last answered at this time.
}

// Gap is the reason why a failover would not work. The nodes exchange its number, so new values go at the end.
type Gap uint8

// These are the gaps.
const (
	NoGap Gap = iota
	NoStandby
	StandbyAway
	StandbyUnfit
	StaleCopy
	NoVote
	NoFence
	Barred
	PortUnusable
	DataStays
	Unfenced
)

// Decide returns the gap. If there is none, it also returns the time of the oldest evidence.
func (r Readiness) Decide() (Gap, time.Time) {
	for gap, holds := range [...]bool{
		NoStandby: r.Allowed == 0, StandbyAway: r.Available == 0, StandbyUnfit: r.Fit == 0, StaleCopy: r.LosesData, NoVote: r.LacksVote,
		NoFence: r.NeedsFence && r.Now.Sub(r.FenceAnswer) > FenceAnswerLasts, Barred: r.Barred, PortUnusable: r.PortUnusable, DataStays: r.DataStays,
		Unfenced: r.Unfenced,
	} {
		if holds {
			return Gap(gap), time.Time{} //nolint:gosec // The index is a Gap.
		}
	}
	if r.NeedsFence {
		return NoGap, r.FenceAnswer
	}
	return NoGap, r.Now
}

var gapTexts = map[Gap]string{
	StandbyAway:  "a failure of %s, because no standby is available",
	StandbyUnfit: "a failure of %s, because the standby is not ready to run it",
	StaleCopy:    "a failure of %s, because the standby's copy may not be current",
	NoVote:       "a crash of %s, because the standby would have no quorum",
	NoFence:      "a crash of %s, because no fence device for that node answers",
	Barred:       "a service failure on %s, because no standby would accept the group",
	PortUnusable: "a failure of %s, because its port is blocked or in use on the standby",
	DataStays:    "a failure of %s, because its data is not on the mirror",
	Unfenced:     `the isolation of %s, because its mirror would write alone without asking the cluster (see "hb check")`,
}

// Fault names the fault that a group on the node owner would not survive, and the reason.
func (g Gap) Fault(owner string) string {
	if text, known := gapTexts[g]; known {
		return fmt.Sprintf(text, owner)
	}
	return "a failure of " + owner
}
