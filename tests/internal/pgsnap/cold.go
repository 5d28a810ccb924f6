package pgsnap

import (
	"fmt"
	"strings"
	"testing"
)

// This file has the steps of a test that damages data which PostgreSQL does not use at the time.

const coldTable = `mount /dev/drbd0 /mnt
start
psql -Xq -v ON_ERROR_STOP=1 <<END
create table cold (id int primary key, filler text) with (autovacuum_enabled = off);
insert into cold select i, repeat(md5(i::text), 8) from generate_series(1, 100000) i;
vacuum freeze cold;
END
file=$(psql -XAtc "select pg_relation_filepath('cold')")
stop
debugfs -R "blocks /pg/$file" /dev/drbd0 2>/dev/null
mount /dev/drbd0 /mnt
start`

// StartWithColdTable adds a table that pgbench does not use to the result of Create on /dev/drbd0, and returns its 4 KiB blocks.
func StartWithColdTable(t *testing.T, sh Shell) (blocks []int64) {
	for word := range strings.FieldsSeq(sh(prelude + coldTable)) {
		blocks = append(blocks, int64(number(t, word)))
	}
	return blocks
}

// Rate runs pgbench at full speed, and returns the transactions per second.
func Rate(t *testing.T, sh Shell, seconds int) int {
	return number(t, sh(prelude+fmt.Sprintf(`pgbench -n -c 4 -T %d >$PGHOST/bench; sed -n 's/^tps = \([0-9]*\).*/\1/p' $PGHOST/bench`, seconds)))
}

// Stop stops PostgreSQL and unmounts the device.
func Stop(sh Shell) { sh(prelude + "stop") }

// Check runs pg_checksums and pg_amcheck on the stopped database on /dev/drbd0.
func Check(sh Shell) {
	sh(prelude + "mount /dev/drbd0 /mnt\nowner pg_checksums --check\nstart\n" + consistent + "stop")
}
