package gate_test

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/coretest"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/gate"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Each change happens while the start is queued.
func TestQueuedStart(t *testing.T) {
	type rig = *coretest.Rig
	lost := func(r rig) { r.PeerHolds = true; coretest.Lose(r.Peer) }
	for name, c := range map[string]struct {
		change func(rig)
		reason gate.Reason
		effect string
	}{
		"nothing":                {func(rig) {}, "", "runs"},
		"a clone":                {func(r rig) { r.Life.Withdrawn = "clone" }, problem.ReasonNameConflict, "dropped"},
		"shutdown":               {func(r rig) { r.Life.Phase = lifecycle.Releasing }, problem.ReasonShutdown, "dropped"},
		"maintenance":            {func(r rig) { r.Life.Maintenance.Since = r.Clock.Now }, problem.ReasonMaintenance, "dropped"},
		"a stopped line":         {func(r rig) { r.Config.Groups[0].Disabled = true }, problem.ReasonStoppedLine, "deferred"},
		"not joined":             {func(r rig) { r.Life.Joined = false }, problem.ReasonJoining, "deferred"},
		"no quorum":              {func(r rig) { r.Config.Quorum.Policy = quorum.Stop; r.Wait(time.Minute) }, problem.ReasonQuorum, "waits"},
		"the peer holds it":      {func(r rig) { r.PeerHolds = true }, problem.ReasonOwner, "deferred"},
		"the peer is lost":       {lost, problem.ReasonLostPeer, "deferred"},
		"its fencing has failed": {func(r rig) { lost(r); r.Peer.RequestFence(r.Clock.Now).Failed = true }, problem.ReasonFailedFence, "deferred"},
		"it is fenced":           {func(r rig) { lost(r); r.Peer.Apply(member.ConfirmedDown) }, "", "runs"},
	} {
		r := coretest.New(2)
		r.Gate.Start([]int{0}, false, nil)
		c.change(r)
		effect := "dropped"
		switch j := r.Groups.NextJob(r.Gate.HoldsBack); {
		case j == nil:
			effect = "waits"
		case len(j.Admit(j.Groups)) > 0:
			effect = "runs"
		case r.Groups.Here[0].Deferred:
			effect = "deferred"
		}
		if reason := r.Gate.Blocker(0).Reason; reason != c.reason || effect != c.effect {
			t.Errorf("%s: got %q and %q, want %q and %q", name, reason, effect, c.reason, c.effect)
		}
	}
}

// The last request counts, also if the gate is closed when an earlier start has its turn.
func TestDeferredStartDoesNotOvertakeAStop(t *testing.T) {
	for requests, deferred := range map[string]bool{"start": true, "start stop": false, "stop start": true, "start stop start": true, "start start stop": false} {
		r := coretest.New(2)
		r.PeerHolds = true
		for _, request := range strings.Fields(requests) {
			if request == "start" {
				r.Gate.Start([]int{0}, false, nil)
			} else {
				r.Groups.Enqueue(model.Release, []int{0}, false, nil)
			}
		}
		for range strings.Fields(requests) {
			r.Groups.NextJob(r.Gate.HoldsBack).TakeTurn()
		}
		if got := r.Groups.Here[0].Deferred; got != deferred {
			t.Errorf("%s: deferred is %t, want %t", requests, got, deferred)
		}
	}
}
