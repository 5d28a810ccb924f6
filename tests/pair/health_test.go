package pair

import (
	"errors"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// alertFiles make each node write its alerts into /var/log/alerts.
var alertFiles = map[string]string{
	"haext.cf": "alert /bin/sh -c 'echo $HA_alert_event $HA_alert_resource >>/var/log/alerts'\n",
}

// expectHealth waits until hb_mon -s has this exit code and text on the given nodes.
func (c *cluster) expectHealth(code int, text string, nodes ...*rig.Node) {
	c.t.Helper()
	for _, n := range nodes {
		c.Wait(limit, n.Name()+" reports "+text, func() bool {
			r := n.RunFor(limit, "hb_mon", "-s")
			return r.Code == code && strings.Contains(r.Out, text)
		})
	}
}

// expectAlert waits for an alert of a node about r0, and clears the node's list.
func (c *cluster) expectAlert(n *rig.Node, event string) {
	c.t.Helper()
	c.Wait(limit, n.Name()+" sends the alert "+event, func() bool {
		sent, _ := os.ReadFile(n.LogPath("alerts"))
		return strings.Contains(string(sent), event+" r0\n")
	})
	c.Must(os.Truncate(n.LogPath("alerts"), 0))
}

// TestHealthWhileFencingFails: the standby dies and cannot be fenced, so writes on the active node wait.
func TestHealthWhileFencingFails(t *testing.T) {
	c := newCluster(t, options{short: true, files: alertFiles})
	active, standby := c.active()
	c.expectHealth(0, "OK: ", active, standby)
	broken := active.LogPath("fence-is-broken")
	c.Must(os.WriteFile(broken, nil, 0o644))
	c.cut(standby)
	c.expectHealth(2, "I/O on r0 is suspended on "+active.Name()+" until the peer is fenced", active)
	c.expectAlert(active, "mirror_io_suspended")
	c.Must(os.Remove(broken))
	c.expectHealth(1, "WFConnection", active)
	c.restart(standby)
	c.expectAlert(active, "mirror_recovered")
	c.verdict()
}

// TestHealthOfSickDisks: a hanging disk on the active node is an outage, and a failed disk on the standby is a warning.
func TestHealthOfSickDisks(t *testing.T) {
	c := newCluster(t, options{files: alertFiles})
	active, standby := c.active()
	disk := map[*rig.Node]*rig.CrashDisk{c.A: c.disk[0], c.B: c.disk[1]}

	disk[active].Stall(true)
	defer disk[active].Stall(false)
	c.expectHealth(2, "no request completes", active, standby)
	c.expectAlert(standby, "mirror_io_suspended")
	disk[active].Stall(false)
	c.expectAlert(active, "mirror_recovered")

	disk[standby].Bad(0, disk[standby].Size(), true, true, errors.New("bad sector"))
	c.expectHealth(1, "Diskless", active, standby)
	c.expectAlert(active, "mirror_disk_failed")
	disk[standby].Mend()
	standby.Do("drbdadm", "--", "--force", "create-md", "r0")
	standby.Do("drbdadm", "attach", "r0")
	c.expectAlert(active, "mirror_recovered")
	c.expectHealth(0, "OK: ", active, standby)
	c.verdict()
}
