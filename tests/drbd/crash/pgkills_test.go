package crash

import (
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/internal/pgsnap"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestKillUnderPgbench kills the Primary's drbdd while PostgreSQL commits, with the request journal of kernels before
// Linux 6.9.
func TestKillUnderPgbench(t *testing.T) {
	need(t, "pgbench", "setpriv", "mkfs.ext4", "e2fsck")
	t.Parallel()
	const patience = 8 * time.Minute // An emulated machine needs minutes for initdb.

	force := os.Getenv(testkit.SystemEnv) != "guest" // In a guest, drbdd must find out by itself.
	r := pairWith(t, rig.Options{Conf: databaseConf, Disks: rig.FileDisks(pgsnap.DiskSize), Settings: []string{"poll 0"}, Journal: force})
	shell := func(text string) string {
		res := r.A.RunFor(patience, "sh", "-ec", text)
		if res.Code != 0 {
			r.Fatalf("exit code %d\n%s", res.Code, res.Out)
		}
		return res.Out
	}
	pgsnap.Create(shell, "/dev/drbd0")
	pgsnap.Survive(t, crashes(), shell, func() {
		r.A.Kill()
		r.A.Start()
		// The resync yields to pgbench, so the next kill may interrupt it.
		r.Wait(patience, "serv-a is Primary and connected", func() bool { return strings.Contains(r.A.State(0), " Primary/Secondary ") })
	})
	r.A.Expect(primary, patience)
	r.Equal("sda1", r.A.DeviceSize(0))
}
