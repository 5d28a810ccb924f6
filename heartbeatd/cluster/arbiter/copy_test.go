package arbiter_test

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

func TestSuspendedDaemonDoesNotStretchALease(t *testing.T) {
	stopped := time.Unix(100, 0)
	c := arbiter.Tracking{Now: stopped.Add(time.Minute), Lease: 25 * time.Second, PeerLease: 25 * time.Second}
	c.Observe(stopped, arbiter.PeerUpToDate, false)
	c.Receive(stopped, arbiter.Report{Lead: arbiter.Level}, stopped)
	c.Fenced(stopped)
	c.Delayed(stopped.Add(-time.Second), c.Now)
	if c.Obstacle() == "" || !c.PeerLeaseEnd().After(c.Now) {
		t.Errorf("events that were queued during the suspension count from its start: %+v", c)
	}
}

func TestHandlerThatOutlivesTheDisconnectHasNoEffect(t *testing.T) {
	for _, dead := range []bool{false, true} {
		m := arbiter.Mirror{Dead: dead, FenceDevice: true}
		m.Tracking = &arbiter.Tracking{Copy: arbiter.Copy{Disk: arbiter.PeerUpToDate, Primary: true}}
		if d := m.Decide(); d.Verdict != arbiter.Refuse {
			t.Errorf("dead=%t: %+v", dead, d)
		}
	}
}

func TestCedes(t *testing.T) {
	for _, c := range []struct {
		arbiter.Copy
		want bool
	}{
		{arbiter.Copy{Record: arbiter.Current, Disk: arbiter.NeverMet}, false},
		{arbiter.Copy{Record: arbiter.Stale, Disk: arbiter.NeverMet}, true},
		{arbiter.Copy{Record: arbiter.Stale, Disk: arbiter.Unusable}, true},
		{arbiter.Copy{Record: arbiter.Stale, Disk: arbiter.DiskUnknown}, true},
		{arbiter.Copy{Record: arbiter.Stale, Disk: arbiter.PeerUpToDate}, false},
		{arbiter.Copy{Record: arbiter.Stale, Disk: arbiter.PeerBehind}, true},
		{arbiter.Copy{Record: arbiter.Stale, Disk: arbiter.PeerUnknown, Primary: true}, false},
		{arbiter.Copy{Record: arbiter.Reverted, Disk: arbiter.PeerBehind}, true},
	} {
		if got := c.Cedes(); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestOfTwoCopiesThatAreAheadOnlyASinglePrimaryIsNotBarred(t *testing.T) {
	for _, primary := range [][2]bool{{false, false}, {true, false}, {false, true}, {true, true}} {
		now := time.Unix(100, 0)
		var pair [2]arbiter.Copy
		for i := range pair {
			pair[i].Observe(now, arbiter.PeerBehind, primary[i])
		}
		for turn := range 12 {
			now = now.Add(time.Second)
			from, to := turn%2, 1-turn%2
			r := arbiter.Report{Lead: pair[from].Lead, Barred: pair[from].Record.Bars()}
			if r.Lead == arbiter.Withdrawn {
				r.Lead = arbiter.LeadUnknown
			}
			pair[to].Receive(now, r, now)
			if free := primary[to] && !primary[from]; turn >= 6 && pair[to].Record.Bars() == free {
				t.Errorf("Primary %v, turn %d: copy %d has the record %q", primary, turn, to, pair[to].Record)
			}
		}
	}
}
