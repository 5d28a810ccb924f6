//go:build linux

package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

const (
	mountPoint = "/run/data"
	pgData     = mountPoint + "/pg"
)

var filesStage = stage{
	part: "fs", title: "ext4", size: 640 * mib, needs: []string{"mkfs.ext4"},
	prepare: makeFileSystem, finish: unmount,
	jobs: []job{{name: "files", title: "ext4, small files with fsync", unit: "files/s", run: func(p *pair) sample {
		r := p.smallFiles(fmt.Sprint(p.runs), p.each)
		return sample{value: float64(r.Files) / r.Took.Seconds(), ops: float64(r.Files)}
	}}},
}

var postgresStage = stage{
	part: "fs", title: "PostgreSQL on ext4", size: 640 * mib, needs: []string{"mkfs.ext4", "pg_ctlcluster"},
	prepare: startPostgres, finish: stopPostgres,
	jobs: []job{pgbenchJob("pgbench1", "pgbench, 1 client", 1), pgbenchJob("pgbench8", "pgbench, 8 clients", 8)},
}

// makeFileSystem initializes everything at once, so that ext4 has no work left for the background.
func makeFileSystem(p *pair) { p.mountNew(p.A) }

func (p *pair) mountNew(n *rig.Node) {
	p.do(n, "mkfs.ext4", "-q", "-F", "-b", "4096", "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=0", p.device)
	p.do(n, "mkdir", mountPoint)
	p.do(n, "mount", p.device, mountPoint)
}

func unmount(p *pair) { p.do(p.A, "umount", mountPoint) }

// smallFiles creates files in a new directory of the file system.
func (p *pair) smallFiles(dir string, d time.Duration) (r filesResult) {
	p.inNode(p.A, &r, "files", filepath.Join(mountPoint, dir), d.String())
	return r
}

func startPostgres(p *pair) {
	makeFileSystem(p)
	p.do(p.A, "install", "-d", "-o", "postgres", pgData)
	p.postgres("initdb", "--no-sync", pgData)
	p.postgres("pg_ctl", "start", "--wait", "-D", pgData, "-l", pgData+"/log",
		"-o", "-k "+pgData+" -c listen_addresses= -c max_wal_size=160MB -c autovacuum=off")
	p.postgres("pgbench", "-h", pgData, "--initialize", "--scale=2", "postgres")
	p.postgres("psql", "-h", pgData, "-c", "CHECKPOINT")
	p.do(p.A, "sync", "-f", mountPoint)
}

func stopPostgres(p *pair) {
	p.postgres("pg_ctl", "stop", "--wait", "-D", pgData, "-m", "fast")
	unmount(p)
}

// postgres runs a program of PostgreSQL as its user.
func (p *pair) postgres(program string, args ...string) string {
	return p.postgresOn(p.A, program, args...)
}

func (p *pair) postgresOn(n *rig.Node, program string, args ...string) string {
	servers, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if len(servers) == 0 {
		p.Fatalf("there is no server in /usr/lib/postgresql; install the package postgresql")
	}
	path := filepath.Join(filepath.Dir(servers[len(servers)-1]), program)
	return p.do(n, append([]string{"setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", path}, args...)...)
}

// pgbenchJob runs twice as long as other jobs, because pgbench counts whole seconds and its start is slow.
func pgbenchJob(name, title string, clients int) job {
	return job{name: name, title: title, unit: "TPS", run: func(p *pair) sample {
		s, err := parsePgbench(p.postgres("pgbench", "-h", pgData, "--no-vacuum", "--protocol=prepared", "--skip-some-updates",
			fmt.Sprint("--client=", clients), fmt.Sprintf("--time=%.0f", max(1, 2*p.each.Seconds())), "postgres"))
		p.Must(err)
		return s
	}}
}

var pgbenchResult = regexp.MustCompile(`(?s)actually processed: ([1-9]\d{0,14})\n.*\ntps = (\d{1,15}\.\d+) `)

func parsePgbench(out string) (sample, error) {
	m := pgbenchResult.FindStringSubmatch(out)
	if m == nil {
		return sample{}, fmt.Errorf("pgbench reports no transactions:\n%s", out)
	}
	ops, _ := strconv.ParseFloat(m[1], 64) // The pattern matches valid numbers only.
	tps, _ := strconv.ParseFloat(m[2], 64)
	return sample{value: tps, ops: ops}, nil
}
