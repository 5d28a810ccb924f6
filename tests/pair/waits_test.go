package pair

import (
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// TestFenceEndsTheConnection: only heartbeatd dies, so replication works until the fence device cuts the power. DRBD's
// own timeouts are the longest possible ones, and neither the failover nor the surviving Primary may wait for them.
func TestFenceEndsTheConnection(t *testing.T) {
	opt := options{
		net:   "net { ping-int 120; ping-timeout 300; timeout 600; socket-check-timeout 5; }",
		files: map[string]string{"haext.cf": "failover per-group\n"}, // The standby is fenced too.
	}
	both(t, opt, func(t *testing.T, c *cluster, victim, other *rig.Node) {
		c.killHeartbeat(victim)
		c.Wait(limit, "the fence", func() bool { return c.wasFenced(victim) && !victim.Up() })
		c.movedTo(other)
		if other.LoggedInTheEnd("the peer was fenced and does not answer a ping") != 1 {
			t.Errorf("drbdd on %s has not dropped the connection because of the fence", other.Name())
		}
	})
}
