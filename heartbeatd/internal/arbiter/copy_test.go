package arbiter_test

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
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
		{arbiter.Copy{Record: arbiter.Stale, Disk: arbiter.PeerBehind}, false},
		{arbiter.Copy{Record: arbiter.Stale, Disk: arbiter.PeerUnknown, Primary: true}, false},
		{arbiter.Copy{Record: arbiter.Reverted, Disk: arbiter.PeerBehind}, true},
	} {
		if got := c.Cedes(); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

// A peer that has lost only its state directory counts as reverted too, and may have the newest data.
func TestRevertedPeerBarsOnlyACopyWithoutWritesOfItsOwn(t *testing.T) {
	now := time.Unix(100, 0)
	for disk, want := range map[arbiter.Disk]bool{arbiter.PeerBehind: false, arbiter.NeverMet: true, arbiter.PeerUnknown: true} {
		c := arbiter.Copy{Record: arbiter.Current}
		c.Observe(now, disk, false)
		c.Receive(now, arbiter.Report{Lead: arbiter.Ahead}, time.Time{})
		c.Receive(now, arbiter.Report{Lead: arbiter.Ahead, Barred: true, Reverted: true}, now)
		if c.Record.Bars() != want {
			t.Errorf("disk %d: the record is %q", disk, c.Record)
		}
	}
}
