//go:build linux

package main

import (
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

// This file compares the mirror with PostgreSQL's own synchronous streaming. Both use TLS, as Debian and hb_init do.

const (
	streamingYardstick = "streaming"
	encrypted          = ` tls yes; cram-hmac-alg sha1; shared-secret "8c1f5e07b94a23d6e7015fa9c48b32d0716ea5f9";`
	bulkMB             = 48
	serverOptions      = "-k " + pgData + " -c max_wal_size=512MB -c min_wal_size=256MB -c checkpoint_timeout=1h -c autovacuum=off -c listen_addresses="
)

func streamingStage(delay time.Duration) stage {
	st := stage{
		part: "streaming", title: fmt.Sprintf("PostgreSQL beside its synchronous streaming (the subject raw), %v of added delay", delay),
		size: gib, streaming: true, delay: delay, needs: append([]string{"openssl"}, postgresStage.needs...),
		prepare: startReplicated, finish: stopReplicated,
	}
	for _, j := range append([]job{{name: "bulk", title: "bulk load", unit: megabytes, run: bulkLoad}}, postgresStage.jobs...) {
		st.jobs = append(st.jobs, job{
			name: fmt.Sprintf("%s-%dms", j.name, delay.Milliseconds()), title: fmt.Sprintf("%s, %v of delay", j.title, delay),
			unit: j.unit, yardstick: streamingYardstick, run: func(p *pair) sample { defer p.settle(); return j.run(p) },
		})
	}
	return st
}

func (p *pair) sql(n *rig.Node, statements ...string) string {
	args := []string{"-XAtq", "-v", "ON_ERROR_STOP=1", "-h", pgData}
	for _, s := range statements {
		args = append(args, "-c", s)
	}
	return strings.TrimSpace(p.postgresOn(n, "psql", args...))
}

func startReplicated(p *pair) {
	startPostgres(p)
	p.sql(p.A, "CREATE TABLE bulk (n int, t text)")
	p.do(p.A, "sh", "-ec", "cd "+pgData+`; echo host replication all 192.0.2.2/32 trust >>pg_hba.conf
		openssl req -x509 -nodes -subj /CN=a -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout server.key -out server.crt
		chown postgres server.*`)
	options := serverOptions
	if p.raw {
		options += "192.0.2.1 -c ssl=on -c synchronous_standby_names=walreceiver"
	}
	p.postgres("pg_ctl", "restart", "--wait", "-D", pgData, "-l", pgData+"/log", "-o", options)
	if p.raw {
		p.mountNew(p.B)
		p.do(p.B, "install", "-d", "-m", "700", "-o", "postgres", pgData)
		p.postgresOn(p.B, "pg_basebackup", "-R", "-c", "fast", "-D", pgData, "-d", "host=192.0.2.1 sslmode=require sslrootcert=/none sslcert=/none")
		p.do(p.B, "sh", "-c", "rm -f "+pgData+"/.s.PGSQL*")
		p.postgresOn(p.B, "pg_ctl", "start", "--wait", "-D", pgData, "-l", pgData+"/log", "-o", serverOptions)
	}
	bulkLoad(p) // The WAL files exist from now on, as after some use.
	p.settle()
}

func stopReplicated(p *pair) {
	stopPostgres(p)
	if p.raw {
		p.postgresOn(p.B, "pg_ctl", "stop", "--wait", "-D", pgData, "-m", "fast")
		p.do(p.B, "umount", mountPoint)
	}
}

// bulkLoad counts the commit and the primary's checkpoint. Afterwards, each page that pgbench changes gets its full-page write.
func bulkLoad(p *pair) sample {
	start, before := time.Now(), p.usage()
	p.sql(p.A, fmt.Sprintf("INSERT INTO bulk SELECT n, repeat('x', 996) FROM generate_series(1, %d) n", bulkMB*1000), "CHECKPOINT")
	s := sample{value: bulkMB / time.Since(start).Seconds(), ops: bulkMB, used: p.usage().since(before)}
	p.sql(p.A, "TRUNCATE bulk", "CHECKPOINT", "UPDATE pgbench_accounts SET abalance = 0 WHERE aid % 40 = 0")
	return s
}

// settle checks that the standby is synchronous, and waits for it, so that the next job does not pay for its work.
func (p *pair) settle() {
	if p.raw {
		p.Wait(limit, "the synchronous standby has replayed the WAL", func() bool {
			return strings.HasSuffix(p.sql(p.A, "SELECT sync_state = 'sync', replay_lsn >= pg_current_wal_flush_lsn() FROM pg_stat_replication"), "t|t")
		})
		p.sql(p.B, "CHECKPOINT")
		p.do(p.B, "sync", "-f", mountPoint)
	}
	p.do(p.A, "sync", "-f", mountPoint)
}
