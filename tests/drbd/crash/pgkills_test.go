package crash

import (
	"os"
	"testing"
	"time"

	"example.org/classicha.git/internal/testkit"
	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/internal/pgsnap"
)

// TestKillUnderPgbench kills the Primary's drbdd while PostgreSQL commits, with the request journal of kernels before
// Linux 6.9.
func TestKillUnderPgbench(t *testing.T) {
	need(t, "pgbench", "setpriv", "mkfs.ext4", "e2fsck")
	t.Parallel()
	force := os.Getenv(testkit.SystemEnv) != "guest" // In a guest, drbdd must find out by itself.
	r := pairWith(t, rig.Options{Conf: databaseConf, Disks: rig.FileDisks(pgsnap.DiskSize), Settings: []string{"poll 0"}, Journal: force})
	shell := func(text string) string {
		res := r.A.RunFor(15*time.Minute, "sh", "-ec", text) // An emulated machine needs minutes for initdb.
		if res.Code != 0 {
			r.Fatalf("exit code %d\n%s", res.Code, res.Out)
		}
		return res.Out
	}
	pgsnap.Create(shell, "/dev/drbd0")
	pgsnap.Survive(t, crashes(), shell, func() {
		r.A.Kill()
		r.A.Start()
		r.A.Expect(primary, syncLimit)
	})
	r.Equal("sda1", r.A.DeviceSize(0))
}
