//go:build linux

package main

import (
	"fmt"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

const (
	mountAlone   = "mount alone, with its journal recovery"
	deadToMount  = "from \"is dead\" until the file system is mounted"
	mountCommand = "mount -t ext4 /dev/drbd0 " + mount
)

// failover cuts the power of the active node: first without heartbeatd, to time the mount alone, and then with it.
func failover() {
	var t table
	withCluster(setup{haCf: "auto_failback off\n", fencing: "dont-care"}, func(c cluster) {
		for range *runs {
			t.add(mountAlone, c.mountAfterPowerCut())
		}
		c.startCluster()
		active, standby := c.A, c.B
		for run := range *runs {
			awaitUsualDeadtime(run)
			c.failOver(&t, active, standby)
			if run+1 < *runs {
				c.boot(active)
				c.Must(active.Node.Start())
				active, standby = standby, active
				c.settle(active, standby)
			}
		}
	})
	t.print("failover after a power cut")
	fmt.Printf("  failover after the dead time, as a multiple of the mount alone: %.1f\n", float64(t.median(deadToMount))/float64(t.median(mountAlone)))
}

// fillJournal leaves the same work for each journal recovery.
func fillJournal(n *rig.Node) {
	n.Do("sh", "-ec", "for i in $(seq 20); do dd if=/dev/zero of="+mount+"/file$i bs=4k count=1 conv=fsync status=none; done")
}

func (c cluster) mountAfterPowerCut() time.Duration {
	c.A.Do("sh", "-ec", "drbdadm primary r0; "+mountCommand)
	fillJournal(c.A)
	c.A.Power()
	c.B.Do("drbdadm", "primary", "r0")
	took := c.timed(c.B, mountCommand)
	c.B.Do("sh", "-ec", "umount "+mount+"; drbdadm secondary r0")
	c.boot(c.A)
	return took
}

func (c cluster) failOver(t *table, active, standby *rig.Node) {
	fillJournal(active)
	client := c.client()
	defer client.Stop()
	cut := time.Now()
	active.Power()
	answer := c.firstAnswer(client, standby, cut)
	dead := c.logged(standby, cut, ": is dead")
	promoted := c.logged(standby, cut, "/Filesystem /dev/drbd0")
	mounted := c.logged(standby, cut, "/IPaddr2 "+vip)
	t.add("detection, from the power cut to \"is dead\"", dead.Sub(cut))
	t.add(deadToMount, mounted.Sub(dead))
	t.add("  of that, until the start of Filesystem", promoted.Sub(dead))
	t.add("from \"is dead\" to the first answer", answer.Done.Sub(dead))
	t.add("outage", answer.Done.Sub(cut))
	c.printTrace("failover", dead.Add(-time.Millisecond))
}
