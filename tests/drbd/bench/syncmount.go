//go:build linux

package main

import (
	"fmt"
	"time"
)

const mariadbSocket = "--socket=" + mountPoint + "/socket"

// syncStages measure what the mount option sync costs a database on the same file system.
var syncStages = []stage{{
	part: "sync", title: "PostgreSQL with the mount option sync", size: 640 * mib, mirrorsOnly: true,
	needs: postgresStage.needs, prepare: startPostgres, finish: stopPostgres,
	jobs: []job{
		withSync(pgbenchJob("sync-pg1", "pgbench, 1 client", 1)),
		withSync(pgbenchJob("sync-pg8", "pgbench, 8 clients", 8)),
		withSync(timedJob("sync-pg-load", "bulk load with its checkpoint", "rows/s", 200000, func(p *pair) {
			p.postgres("pgbench", "-h", pgData, "--initialize", "--scale=2", "postgres")
			p.postgres("psql", "-h", pgData, "-c", "CHECKPOINT")
		})),
		withSync(timedJob("sync-upload", "a file in writes of 8k, with a final fsync", megabytes, 4.096, func(p *pair) {
			p.do(p.A, "dd", "if=/dev/urandom", "of="+mountPoint+"/upload", "bs=8k", "count=500", "conv=fsync")
		})),
	},
}, {
	part: "sync", title: "MariaDB with the mount option sync", size: 640 * mib, mirrorsOnly: true,
	needs: []string{"mkfs.ext4", "mariadbd", "mariadb-slap"}, prepare: startMariaDB, finish: stopMariaDB,
	jobs: []job{
		withSync(insertJob("sync-maria1", "inserts, 1 client", 1)),
		withSync(insertJob("sync-maria8", "inserts, 8 clients", 8)),
		withSync(timedJob("sync-maria-load", "bulk load with its flush", "rows/s", 200000, func(p *pair) {
			p.do(p.A, "mariadb", mariadbSocket, "test", "-e", "CREATE OR REPLACE TABLE bulk SELECT seq, repeat('x', 100) AS pad FROM seq_1_to_200000; FLUSH TABLES bulk FOR EXPORT")
		})),
	},
}, {
	part: "sync-writes", title: "a directory with sync_writes", size: 640 * mib, mirrorsOnly: true,
	needs: append([]string{"chattr"}, postgresStage.needs...), prepare: startPostgres, finish: stopPostgres,
	jobs: []job{
		withFlag(scriptJob("flag-small", "uploads of 20 kB", "files/s", 200,
			`for i in $(seq 200); do dd if=/dev/zero of=part bs=20000 count=1 status=none; mv part $i; done`)),
		withFlag(scriptJob("flag-large", "an upload of 100 MB in writes of 64k", megabytes, 100, `dd if=/dev/zero of=large bs=64k count=1526 status=none`)),
		withFlag(scriptJob("flag-log", "appended log lines", "lines/s", 1000, `for i in $(seq 1000); do echo "a line of a log"; done >>log`)),
		withFlag(pgbenchJob("flag-pg8", "pgbench beside it, 8 clients", 8)),
	},
}}

const uploadDir = mountPoint + "/www"

func scriptJob(name, title, unit string, amount float64, script string) job {
	return timedJob(name, title, unit, amount, func(p *pair) { p.do(p.A, "sh", "-ec", `cd "$0"; `+script, uploadDir) })
}

// withFlag compares a job with itself before uploadDir has the inode flag that sync_writes sets.
func withFlag(j job) job {
	run := j.run
	j.yardstick = "no flag"
	j.run = func(p *pair) sample {
		const empty = `rm -rf "$0"; mkdir "$0"; chattr "$1" "$0"; sync -f "$0"`
		p.do(p.A, "sh", "-ec", empty, uploadDir, "-S")
		without := run(p)
		p.do(p.A, "sh", "-ec", empty, uploadDir, "+S")
		start := p.usage()
		s := run(p)
		s.yardstick, s.used = without.value, p.usage().since(start)
		return s
	}
	return j
}

func withSync(j job) job {
	run := j.run
	j.yardstick = "no sync"
	j.run = func(p *pair) sample {
		without := run(p)
		p.do(p.A, "mount", "-o", "remount,sync", mountPoint)
		start := p.usage()
		s := run(p)
		s.yardstick, s.used = without.value, p.usage().since(start)
		p.do(p.A, "mount", "-o", "remount,async", mountPoint)
		return s
	}
	return j
}

func timedJob(name, title, unit string, amount float64, work func(*pair)) job {
	return job{name: name, title: title, unit: unit, run: func(p *pair) sample {
		start := time.Now()
		work(p)
		return sample{value: amount / time.Since(start).Seconds(), ops: amount}
	}}
}

func insertJob(name, title string, clients int) job {
	return timedJob(name, title, "TPS", float64(500*clients), func(p *pair) {
		p.do(p.A, "mariadb-slap", mariadbSocket, "--create-schema=test", "--query=INSERT INTO orders VALUES (uuid())",
			fmt.Sprint("--concurrency=", clients), fmt.Sprint("--number-of-queries=", 500*clients))
	})
}

func startMariaDB(p *pair) {
	makeFileSystem(p)
	p.do(p.A, "sh", "-ec", `cd "$0"; mkdir -p db/test
		setsid mariadbd --no-defaults --user=root --datadir="$0/db" --skip-grant-tables --skip-networking --pid-file="$0/pid" "$1" >/dev/null 2>&1 &
		for _ in $(seq 60); do sleep 0.5; ! mariadb "$1" test -e 'CREATE TABLE orders (item text)' || exit 0; done; exit 1`, mountPoint, mariadbSocket)
}

func stopMariaDB(p *pair) {
	p.do(p.A, "sh", "-ec", `kill "$(cat "$0/pid")"; for _ in $(seq 60); do sleep 0.5; ! umount "$0" || exit 0; done; exit 1`, mountPoint)
}
