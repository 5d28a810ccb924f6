package availability

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

// verbRow is a line of make bench-verbs. Its scripts run on serv-a, and only the second one is measured.
type verbRow struct {
	name, prepare, script string
	unit                  string // The outage is that of this unit on serv-a. Without it, it is that of PostgreSQL's client.
}

const (
	backHome = "hb move -y postgresql serv-a; hb status --wait"
	allIdle  = "hb status --wait --timeout=600"
)

// adding returns the rows of a service with that many files. The service has a check, so that the status is OK.
func adding(name, disk, ip string, port, files int) []verbRow {
	unit := fmt.Sprintf(`printf '[Service]\nExecStart=/usr/bin/python3 -m http.server -d /run %d\nStateDirectory=%s\n' >/etc/systemd/system/%[2]s.service; systemctl daemon-reload`, port, name)
	size := fmt.Sprintf(", %d files", files)
	return []verbRow{
		{name: "add" + size, unit: name,
			prepare: fmt.Sprintf("%s\nssh serv-b sh <<'END'\n%[1]s\nEND\nsystemctl start %s; cd /var/lib/%[2]s; %s; sync; sleep 3", unit, name, makeFiles(files)),
			script:  fmt.Sprintf("hb add -y %s --disk=%s:/var/lib/%[1]s --vip=%[3]s/24", name, disk, ip)},
		{name: "stop" + size, script: "hb stop -y " + name},
		{name: "start" + size, script: "hb start -y " + name},
		{name: "drill" + size, prepare: allIdle, script: "ssh serv-b hb drill -y " + name},
		{name: "remove" + size, prepare: allIdle, script: "hb remove -y " + name, unit: name},
	}
}

// makeFiles fills the working directory with small files, a hundred in each directory.
func makeFiles(n int) string {
	return fmt.Sprintf("for d in $(seq %d); do mkdir $d; for f in $(seq 100); do echo $d $f >$d/$f; done; done", n/100)
}

func verbRows() []verbRow {
	const limit = "tc qdisc replace dev eth1 root tbf rate 100mbit burst 256k latency 20ms"
	applying := func(files int) verbRow {
		return verbRow{name: fmt.Sprintf("apply, %d files", files), script: "hb apply -y",
			prepare: fmt.Sprintf("mkdir -p /srv/%d; cd /srv/%[1]d; %s; echo same /srv/%[1]d >>/etc/ha.d/haext.cf", files, makeFiles(files))}
	}
	return slices.Concat([]verbRow{
		{name: "witness", script: "hb witness -y " + witnessAddress},
		{name: "status", prepare: allIdle, script: "hb status"},
		{name: "check", script: "hb check --peer=all"},
		{name: "timeline", script: "hb timeline"},
		{name: "report", script: "hb report /tmp/report.tgz"},
		{name: "tune", script: "hb tune -y"},
		{name: "maint", script: "hb maint on; hb maint off"},
		{name: "restart", prepare: allIdle, script: "hb restart -y postgresql"},
		{name: "move", prepare: allIdle, script: "hb move -y postgresql"},
		{name: "rolling", prepare: backHome, script: "hb rolling -y true"},
		{name: "rekey", prepare: backHome, script: "hb rekey -y"},
		{name: "move, 300 MiB dirty at 100 Mbit/s", script: "hb move -y postgresql",
			prepare: allIdle + "; " + limit + "; dd if=/dev/zero of=/var/lib/postgresql/burst bs=1M count=300"},
		{name: "apply, one line", script: "hb apply -y", prepare: "tc qdisc del dev eth1 root; hb status --wait; " + backHome +
			"; rm /var/lib/postgresql/burst; echo metrics 127.0.0.1:9664 >>/etc/ha.d/haext.cf"},
		{name: "undo", script: "hb undo -y"},
		applying(400), applying(4400),
	}, adding("small", "/dev/sdc", "192.0.2.21", 8081, 100), adding("large", "/dev/sdd", "192.0.2.22", 8082, 50000))
}

// verbCost counts the CPU time and the processes of both nodes, so it includes their daemons.
type verbCost struct {
	wall, cpu, outage time.Duration
	processes         int // It includes threads.
}

// TestVerbCost prints what each verb costs in this tree and in COMMIT. It fails if a verb fails.
func TestVerbCost(t *testing.T) {
	if option("VERBS") == "" {
		t.Skip("make bench-verbs runs it")
	}
	machines.Require(t)
	commits := slices.Compact([]string{"", option("COMMIT")})
	lines, names := map[string]string{}, []string{"init"}
	for _, row := range verbRows() {
		names = append(names, row.name)
	}
	for _, commit := range commits {
		t.Run("commit="+commit, func(t *testing.T) {
			options := machines.SiteOptions{DiskSize: 768 << 20, Witness: true, SpareDisks: true, SpareSize: 1 << 30}
			c := &cluster{t: t, Site: machines.NewSite(t, newImage(t, machines.BuildPackages(t, commit)), options)}
			c.shareKeys()
			c.run("serv-a", createDatabase)
			rows := append([]verbRow{{name: "init", script: setup("F").initCommand(), unit: "postgresql@*"}}, verbRows()...)
			for _, row := range rows {
				cost := c.costOf(row)
				lines[row.name] += fmt.Sprintf("\t%.1f\t%.1f\t%d\t%.1f\t", cost.wall.Seconds(), cost.cpu.Seconds(), cost.processes, cost.outage.Seconds())
				if c.client == nil {
					c.client = startClient(t, setup("F").serviceAddress(), dialer{c.Network, connectTimeout, answerTimeout}, commitInterval)
				}
			}
		})
	}
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	_, _ = fmt.Fprintf(w, "this tree, then %s%s\n", option("COMMIT"), strings.Repeat("\twall s\tCPU s\tprocesses\toutage s\t", len(commits)))
	for _, name := range names {
		_, _ = fmt.Fprintln(w, name+lines[name])
	}
	must(t, w.Flush())
}

func (c *cluster) costOf(row verbRow) verbCost {
	c.run("serv-a", row.prepare)
	before, start := c.usage(), time.Now()
	c.run("serv-a", row.script)
	wall, after := time.Since(start), c.usage()
	cost := verbCost{wall: wall, cpu: after.cpu - before.cpu, processes: after.processes - before.processes}
	if row.unit != "" {
		cost.outage = c.downtime(row.unit, start)
	} else if c.await(time.Minute, "true") {
		cost.outage = c.client.outage(start)
	}
	return cost
}

func (c *cluster) usage() (sum verbCost) {
	for _, m := range c.Nodes() {
		var usec int64
		var pid int
		_, err := fmt.Sscan(m.Must(c.t, "sh", "-c", "sed -n 's/^usage_usec //p' /sys/fs/cgroup/cpu.stat; cat /proc/sys/kernel/ns_last_pid"), &usec, &pid)
		must(c.t, err)
		sum.cpu, sum.processes = sum.cpu+time.Duration(usec)*time.Microsecond, sum.processes+pid
	}
	return sum
}

// downtime is the time from the first stop of a unit on serv-a to its last start.
func (c *cluster) downtime(unit string, since time.Time) time.Duration {
	var stopped, started float64
	for line := range strings.Lines(c.Machine("serv-a").Journal("-o", "short-unix", "-u", unit, fmt.Sprint("--since=@", since.Unix()))) {
		var at float64
		if _, _ = fmt.Sscan(line, &at); strings.Contains(line, ": Stopping ") && stopped == 0 {
			stopped = at
		} else if strings.Contains(line, ": Started ") {
			started = at
		}
	}
	if stopped == 0 || started < stopped {
		c.t.Fatalf("the journal has no stop and start of %s", unit)
	}
	return time.Duration((started - stopped) * float64(time.Second))
}
