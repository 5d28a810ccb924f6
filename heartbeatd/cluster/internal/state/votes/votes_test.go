package votes_test

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/coretest"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

type rig = *coretest.Rig

func withQuorum() rig {
	r := coretest.New(3)
	r.Config.Quorum.Policy = quorum.Stop
	return r
}

func receive(r rig, promise, hears string) bool {
	return r.Votes.ReceiveStatus(r.Peer, message.New("hbd_quorum", promise+" "+quorum.Mind{}.String(), "hbd_hears", hears))
}

func TestMajority(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(rig)
		mayStart bool
	}{
		"one peer is dead":              {func(r rig) { coretest.Lose(r.Peer) }, true},
		"both are dead":                 {func(r rig) { coretest.Lose(r.Peer); coretest.Lose(r.Roster.Others[1]) }, false},
		"one is dead, and one has left": {func(r rig) { coretest.Lose(r.Peer); r.Roster.Others[1].Apply(member.ShutdownDone) }, false},
		"nothing is confirmed":          {func(r rig) { r.Wait(time.Minute) }, false},
		"a peer knows no quorum":        {func(r rig) { r.Wait(time.Minute); r.Votes.ReceiveStatus(r.Peer, message.New()) }, true},
	} {
		r := withQuorum()
		if c.change(r); r.Votes.MayStart() != c.mayStart {
			t.Errorf("%s: MayStart is %v", name, !c.mayStart)
		}
	}
}

func TestWaitForALostPeer(t *testing.T) {
	const never = 0
	for promise, want := range map[string]time.Duration{
		"stop 10000 0":   11100 * time.Millisecond,
		"stop 30000 0":   33 * time.Second,
		"stop 1000 0":    11100 * time.Millisecond, // The longer time of this node applies.
		"stop 10000 2":   never,                    // The peer is in maintenance mode.
		"freeze 10000 0": never,
	} {
		r := withQuorum()
		receive(r, promise, "a>1.1")
		if at := r.Votes.StoppedBy(r.Peer); at.IsZero() != (want == never) || want != never && at.Sub(r.Clock.Now) != want {
			t.Errorf("%s: the peer has stopped by %v, want a wait of %v", promise, at, want)
		}
	}
}

func TestOnlyMutualContactIsASignOfLife(t *testing.T) {
	for hears, alive := range map[string]bool{"c>1.1 a>1.2": true, "c>1.1": false, "a>2.1": false, "": false} {
		r := withQuorum()
		receive(r, "stop 10000 0", "a>1.1")
		if got := receive(r, "stop 10000 0", hears); got != alive || slices.Contains(r.Effects, "dead") == alive {
			t.Errorf("the peer hears %q: got %v and %q", hears, got, r.Effects)
		}
	}
}
