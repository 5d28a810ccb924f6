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
