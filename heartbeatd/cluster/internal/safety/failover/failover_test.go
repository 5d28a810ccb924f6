package failover_test

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/coretest"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

type rig = *coretest.Rig

func TestDeathOfAPeer(t *testing.T) {
	nothing := func(rig) {}
	agentEnds := func(ok bool, idOffset uint64) func(rig) {
		return func(r rig) { r.Failover.AgentEnded("b", r.FenceID+idOffset, fencing.Result{OK: ok}, "") }
	}
	later := func(r rig) { r.Wait(time.Minute); r.Failover.FenceTimers() }
	for name, c := range map[string]struct {
		before, after func(rig)
		want          string
	}{
		"the agent runs":           {nothing, nothing, "fence"},
		"it succeeds":              {nothing, agentEnds(true, 0), "fence, take over"},
		"another one succeeds":     {nothing, agentEnds(true, 1), "fence"},
		"it fails":                 {nothing, func(r rig) { agentEnds(false, 0)(r); later(r) }, "fence, fence"},
		"the operator confirms":    {nothing, func(r rig) { r.Failover.ConfirmOff(r.Peer) }, "fence, take over"},
		"no device":                {func(r rig) { r.Config.Fencing = false }, nothing, "take over"},
		"the peer held nothing":    {func(r rig) { r.PeerHolds = false }, nothing, "take over"},
		"maintenance":              {func(r rig) { r.Life.Maintenance.Since = r.Clock.Now }, later, ""},
		"shutdown":                 {func(r rig) { r.Life.Phase = lifecycle.Releasing }, later, ""},
		"its groups are unmanaged": {func(r rig) { r.Peer.Report.Maintenance.Left = true }, later, ""},
		"no majority":              {func(r rig) { r.Config.Quorum.Policy = quorum.Stop; r.Wait(time.Minute) }, later, ""},
	} {
		r := coretest.New(3)
		r.Config.Fencing, r.PeerHolds = true, true
		c.before(r)
		coretest.Lose(r.Peer)
		r.Failover.PeerDied(r.Peer)
		c.after(r)
		if got := strings.Join(r.Effects, ", "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
