package crash

import (
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/internal/pgsnap"
)

// TestSnapshotsUnderPgbench recovers PostgreSQL from DRBD_SNAPSHOTS snapshots of the standby.
func TestSnapshotsUnderPgbench(t *testing.T) {
	count := pgsnap.Count(t, 0)
	if count == 0 {
		t.Skip("set DRBD_SNAPSHOTS to the number of snapshots")
	}
	need(t, "pgbench", "setpriv", "mkfs.ext4", "e2fsck")
	r := pairWith(t, rig.Options{Conf: databaseConf, Disks: rig.FileDisks(pgsnap.DiskSize), Settings: []string{"poll 0", "snapshot-store r0 /var/log/r0.snap 256M"}})
	on := func(n *rig.Node) pgsnap.Shell {
		return func(text string) string { return n.Do("sh", "-ec", text) }
	}
	pgsnap.Create(on(r.A), "/dev/drbd0")
	pgsnap.Run(t, count, on(r.A), on(r.B))
	r.Equal("sda1", r.A.DeviceSize(0))
}
