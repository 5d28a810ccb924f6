package availability

import (
	"slices"

	"example.org/classicha.git/tests/internal/machines"
)

// classicFiles replaces what hb init has written. The waits at boot are shorter than usual, so that a cell outlasts them.
// As hb check advises, the boot does not wait for the direct cable.
const classicFiles = `rm /etc/ha.d/haext.cf
printf '%s\n' 'logfacility local0' 'keepalive 2' 'deadtime 10' 'warntime 6' 'initdead 20' 'bcast eth0 eth2' 'auto_failback on' 'node serv-a serv-b' >/etc/ha.d/ha.cf
echo 'resource r0 { protocol C; startup { wfc-timeout 5; degr-wfc-timeout 5; } syncer { rate 700000K; al-extents 257; }
	device /dev/drbd0; disk /dev/sdb; meta-disk internal;
	on serv-a { address 198.51.100.11:7788; } on serv-b { address 198.51.100.12:7788; } }' >/etc/drbd.conf
printf '[Link]\nRequiredForOnline=no\n' >>/etc/systemd/network/eth1.network
drbdadm adjust r0`

func (c *cluster) useClassicFiles() {
	c.run("serv-a", "drbdadm wait-sync r0")
	for _, script := range []string{"systemctl stop heartbeat", classicFiles, "systemctl start --no-block heartbeat"} {
		c.run("serv-b", script)
		c.run("serv-a", script)
	}
}

// cutsOnly keeps the faults that need no health check, no watchdog and no fence device.
func cutsOnly(list []fault) []fault {
	return slices.DeleteFunc(list, func(f fault) bool {
		return !f.returnsAlone() && !f.is("none", "power", "cords", "reboot", "site-both-return", "client-cable", "data-cables", "all-cables", "replication-cable", "management-cable")
	})
}

// mayFork reports whether both nodes run the group until the repair, as the classic files demand.
func (c cell) mayFork() bool { return c.setup == classic && c.is("all-cables") }

// discardIdleCopy ends a split brain in favour of the node that the cluster has left active.
func (c *cluster) discardIdleCopy() {
	if owners := c.owners(); len(owners) == 1 && shell(owners[0], "hb status --json | grep -q split_brain") == nil {
		_ = c.onBoth(func(m *machines.Machine) error { // restore notices a failure.
			if m == owners[0] {
				return shell(m, "drbdadm connect r0")
			}
			return shell(m, "drbdadm disconnect r0; drbdadm connect --discard-my-data r0")
		})
	}
}
