package pgsnap

import "testing"

// undisturbed fails if PostgreSQL or a client has noticed a fault. It then mounts the device again, so that the checks
// do not read a cache, and prints the number of commits.
const undisturbed = `if grep -E 'PANIC|ERROR|aborted|recovery' $PGHOST/log $PGHOST/bench; then exit 1; fi
stop
out=$(e2fsck -fn /dev/drbd0 2>&1) || { echo "$out"; exit 1; }
mount /dev/drbd0 /mnt
start
` + consistent + `count
stop`

// Survive causes a fault several times under pgbench, on a /dev/drbd0 that holds the result of Create.
// The same clients must commit again after each fault, and the database must be intact at the end.
func Survive(t *testing.T, faults int, primary Shell, fault func()) {
	t.Helper()
	commits := number(t, primary(prelude+load+progress))
	for i := range faults {
		fault()
		commits = number(t, primary(prelude+progress))
		t.Logf("%d commits after fault %d", commits, i+1)
	}
	if got := number(t, primary(prelude+undisturbed)); got < commits {
		t.Errorf("the database has %d commits, want at least %d", got, commits)
	}
}
