// Package pgsnap takes snapshots on a standby while pgbench runs on the Primary, and recovers PostgreSQL from each.
// It also runs that load through faults that PostgreSQL must not notice.
package pgsnap

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
)

// DiskSize is enough for the database.
const DiskSize = 256 << 20

// Shell runs a script with sh -e on a node, and returns its output. It ends the test if the script fails.
// /mnt and /run must belong to that node alone.
type Shell func(script string) string

const prelude = `cd /
PATH=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1):$PATH
export PGDATA=/mnt/pg PGHOST=/run/pg PGUSER=postgres LC_ALL=C
owner() { setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
start() {
	install -d -o postgres $PGHOST
	rm -f $PGDATA/postmaster.pid $PGHOST/log
	owner pg_ctl -s -t 300 -l $PGHOST/log start || { cat $PGHOST/log; exit 1; }
}
stop() {
	owner pg_ctl -s -t 300 -m fast stop # it returns before the server has exited
	for i in $(seq 100); do ! umount /mnt 2>/dev/null || return 0; sleep 0.1; done
	umount /mnt
}
count() { psql -XAtc 'select count(*) from pgbench_history'; }
`

// create makes the database on $device. The small WAL causes frequent checkpoints, so snapshots also cut writes to the data files.
const create = `mkfs.ext4 -q -F -b 4096 -E nodiscard $device 248M
mount $device /mnt
install -d -o postgres $PGDATA
owner initdb --data-checksums --no-sync --no-locale --auth=trust --wal-segsize=1
cat >>$PGDATA/postgresql.conf <<END
listen_addresses = ''
unix_socket_directories = '$PGHOST'
dynamic_shared_memory_type = sysv
shared_buffers = 8MB
min_wal_size = 4MB
max_wal_size = 8MB
recovery_init_sync_method = syncfs
END
start
psql -Xqc 'create extension amcheck'
pgbench -q -i -s 1
stop`

const load = `mount /dev/drbd0 /mnt
start
setsid pgbench -n -c 4 -R 200 -T 3600 >/run/pg/bench 2>&1 </dev/null &
`

// progress waits for a new commit and prints the number of commits.
const progress = `before=$(count)
for i in $(seq 300); do
	now=$(count)
	[ $now = $before ] || { echo $now; exit; }
	sleep 0.1
done
cat /run/pg/bench; exit 1`

// consistent checks the database. Each commit adds the same amount to four tables.
const consistent = `pg_amcheck --heapallindexed --parent-check postgres
sums=$(psql -XAtc 'select sum(abalance) from pgbench_accounts union select sum(bbalance) from pgbench_branches
	union select sum(tbalance) from pgbench_tellers union select sum(delta) from pgbench_history')
[ $(echo "$sums" | wc -l) = 1 ] || { echo "the balances differ: $sums"; exit 1; }
`

// check prints the number of commits in the snapshot $name.
const check = `device=$(drbdadm view r0 $name)
mount $device /mnt
start
trap 'owner pg_ctl -s -m immediate stop' EXIT
grep -q 'automatic recovery in progress' $PGHOST/log
` + consistent + `count
trap - EXIT
stop
out=$(e2fsck -fn $device 2>&1) || { echo "$out"; exit 1; }
drbdadm view-close r0 $device
drbdadm snapshot-delete r0 $name`

// Count returns DRBD_SNAPSHOTS, or fallback if that is not set.
func Count(t *testing.T, fallback int) int {
	t.Helper()
	if given := os.Getenv("DRBD_SNAPSHOTS"); given != "" {
		return number(t, given)
	}
	return fallback
}

func number(t *testing.T, text string) int {
	t.Helper()
	n, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// Create makes the database on a device or an image of DiskSize, and leaves room for internal metadata.
func Create(sh Shell, device string) { sh(prelude + "device=" + device + "\n" + create) }

// Run needs a connected resource r0 with protocol C that holds the result of Create.
// Each snapshot is checked under load, after the next one was
// taken. It must have every commit that was visible before it was taken, and none that began afterwards.
func Run(t *testing.T, snapshots int, primary, standby Shell) {
	t.Helper()
	const clients = 4 // each can have a commit that is on disk but not visible yet
	primary(prelude + load)
	var least, most []int
	for i := range snapshots + 1 {
		if i < snapshots {
			least = append(least, number(t, primary(prelude+progress)))
			standby(fmt.Sprint("drbdadm snapshot r0 s", i))
			most = append(most, number(t, primary(prelude+"count"))+clients)
		}
		if k := i - 1; k >= 0 {
			got := number(t, standby(fmt.Sprintf("%sname=s%d\n%s", prelude, k, check)))
			if got < least[k] || got > most[k] {
				t.Fatalf("snapshot %d has %d commits; want %d to %d", k, got, least[k], most[k])
			}
			t.Logf("snapshot %d is clean and has %d commits", k, got)
		}
	}
	primary(prelude + "stop")
}
