package pair

import (
	"strings"
	"testing"
)

// The active node loses its client cable. The service must stay while the replication cable is out too, because the
// standby's data is stale then, and must move once the standby has caught up.
func TestClientCableWithAndWithoutReplication(t *testing.T) {
	c := newCluster(t, options{files: map[string]string{"haext.cf": "monitor IPaddr2\n"}})
	a, b := c.active()
	// With these times DRBD reports a connection without carrier as established for longer than the failover waits.
	a.Do("drbdadm", "net-options", "--ping-int=60", "--timeout=300", "--connect-int=31", "r0")
	c.Must(a.Cable(1, false))
	c.Must(a.Cable(0, false))
	c.Wait(limit, "the reason why the service stays", func() bool {
		return strings.Contains(strings.Join(strings.Fields(a.Run("hb_mon", "-s").Out), " "), "the replication has no carrier either")
	})
	c.Must(a.Cable(1, true))
	c.movedTo(b)
	c.Must(a.Cable(0, true))
	c.verdict()
}
