package crash

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"example.org/classicha.git/tests/drbd/rig"
)

// engine is a database program. The steps are shell scripts that run on the node that has the file system mounted.
type engine struct {
	name   string
	create string // makes an empty database and leaves it open
	open   string // starts the server, which recovers from a crash
	client string // runs the SQL on its standard input, and ends at the first error
	verify string // the program's own check of an open database
	close  string // stops the server and checks its files
	filler string // SQL for a value of about 1 KiB

	// session is the SQL that a client begins with.
	session func(*rand.Rand) string
	// background is SQL that a second client repeats, so that cuts also hit writes to the data files.
	background string
}

// schema has a row in ledger for each transaction, which also adds its number to one of the accounts.
const schema = `create table ledger(id integer primary key, filler text);
create index by_filler on ledger(filler);
create table accounts(id integer primary key, balance bigint);
insert into accounts values (0,0), (1,0), (2,0), (3,0);`

// transaction is the SQL of transaction id. It prints id after the commit.
func (e engine) transaction(id int) string {
	return fmt.Sprintf("begin; insert into ledger values (%[1]d, %[2]s); update accounts set balance = balance + %[1]d where id = %[1]d %% 4; commit; select %[1]d;\n", id, e.filler)
}

// postgresEnv selects the newest PostgreSQL that is installed the Debian way.
const postgresEnv = `cd /
PATH=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1):$PATH
export PGDATA=` + mnt + `/pg PGHOST=/run/pg PGUSER=postgres
owner() { setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
start() {
	install -d -o postgres $PGHOST
	rm -f $PGDATA/postmaster.pid # after a boot, another process can have that PID
	owner pg_ctl -s -t 120 -l $PGHOST/log start || { cat $PGHOST/log; exit 1; }
}
`

// postgres has the default settings for durability. The template databases are dropped and the
// WAL is small, because every cut reads all files.
var postgres = engine{
	name: "postgresql",
	create: postgresEnv + `install -d -o postgres $PGDATA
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
psql -Xq -v ON_ERROR_STOP=1 <<END
create extension amcheck;
update pg_database set datistemplate = false;
drop database template0;
drop database template1;
END`,
	open:       postgresEnv + "start",
	client:     postgresEnv + "exec psql -XqAt -v ON_ERROR_STOP=1",
	verify:     postgresEnv + "pg_amcheck --heapallindexed --parent-check postgres",
	close:      postgresEnv + "owner pg_ctl -s -t 120 -m fast stop\nowner pg_checksums --check",
	filler:     "repeat(md5(random()::text), 32)",
	session:    func(*rand.Rand) string { return "" },
	background: "checkpoint;\n",
}

const sqliteClient = "sqlite3 -bail " + mnt + "/db"

// sqlite runs with a rollback journal or with a WAL. Only "extra" makes a commit durable in both modes.
var sqlite = engine{
	name:   "sqlite",
	client: "exec " + sqliteClient,
	verify: `result=$(` + sqliteClient + ` 'pragma integrity_check'); echo "$result"; [ "$result" = ok ]`,
	filler: "hex(randomblob(512))",
	session: func(rnd *rand.Rand) string {
		mode := []string{"delete", "wal"}[rnd.IntN(2)]
		return ".output /dev/null\npragma journal_mode = " + mode + "; pragma synchronous = extra; pragma wal_autocheckpoint = 20;\n.output\n"
	},
}

// script runs a step of an engine. The test ends if any command in it fails.
func script(n *rig.Node, text string) {
	if text != "" {
		n.Do("sh", "-ec", text)
	}
}

// query runs SQL and returns what it printed.
func (e engine) query(n *rig.Node, sql string) string {
	return strings.TrimSpace(n.Do("sh", "-ec", "echo \"$1\" | {\n"+e.client+"\n}", "-", sql))
}

// audit returns the number of the last transaction in the database. The test ends unless
// the database has all earlier transactions too, and each of them as a whole.
func (e engine) audit(r *rig.Rig, n *rig.Node) int {
	r.Helper()
	out := e.query(n, "select coalesce(max(id), 0), count(*), (select sum(balance) from accounts) from ledger;")
	field, _, _ := strings.Cut(out, "|")
	last, err := strconv.Atoi(field)
	if want := fmt.Sprintf("%d|%[1]d|%d", last, last*(last+1)/2); err != nil || out != want {
		r.Fatalf("%s: last transaction, rows and sum of the accounts are %q, want %q", n.Name(), out, want)
	}
	return last
}

// fileSystem has the commands that make and check a file system on a device.
type fileSystem struct {
	name        string
	size        int64
	mkfs, check string
	options     string // of mount
}

var (
	ext4 = fileSystem{"ext4", 128 * mib, "mkfs.ext4 -q -b 4096 -E nodiscard", "e2fsck -fn", "defaults"}
	// XFS needs 300 MB. It refuses a UUID that is mounted already, and both nodes share one kernel.
	xfs = fileSystem{"xfs", 304 * mib, "mkfs.xfs -q -K", "xfs_repair -n", "nouuid"}
)

func (f fileSystem) mount(n *rig.Node) {
	script(n, "mkdir -p "+mnt+"; mount -t "+f.name+" -o "+f.options+" /dev/drbd0 "+mnt)
}
