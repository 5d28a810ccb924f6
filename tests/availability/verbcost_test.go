package availability

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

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
	runs, err := strconv.Atoi(option("RUNS"))
	must(t, err)
	commits := slices.Compact([]string{"", option("COMMIT")})
	for part := range strings.SplitSeq(option("VERBS"), ",") {
		if verbParts[part] == nil {
			t.Fatalf("PARTS has %q; the parts are %v", part, slices.Sorted(maps.Keys(verbParts)))
		}
		rows := append([]verbRow{
			{name: "init", script: setup("F").initCommand(), unit: "postgresql@*"},
			{name: "witness", script: "hb witness -y " + witnessAddress},
		}, verbParts[part]...)
		lines := make([]string, len(rows))
		for _, commit := range commits {
			image, costs := newImage(t, machines.BuildPackages(t, commit)), make([][]verbCost, len(rows))
			for range runs {
				t.Run(part+",commit="+commit, func(t *testing.T) { measureVerbs(t, image, rows, costs) })
			}
			for i := range rows {
				lines[i] += medianCost(costs[i])
			}
		}
		w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
		_, _ = fmt.Fprintf(w, "this tree, then %s%s\n", option("COMMIT"), strings.Repeat("\twall s\tCPU s\tprocesses\toutage s\t", len(commits)))
		for i, row := range rows {
			_, _ = fmt.Fprintln(w, row.name+lines[i])
		}
		must(t, w.Flush())
	}
}

// measureVerbs builds a cluster, and appends the cost of each row to its list.
func measureVerbs(t *testing.T, image *machines.System, rows []verbRow, costs [][]verbCost) {
	options := machines.SiteOptions{DiskSize: 768 << 20, Witness: true, SpareDisks: true, SpareSize: 2 << 30, VarSize: 4 << 30}
	c := &cluster{t: t, Site: machines.NewSite(t, image, options)}
	c.shareKeys()
	c.run("serv-a", createDatabase)
	for i, row := range rows {
		costs[i] = append(costs[i], c.costOf(row))
		t.Log(row.name, medianCost(costs[i][len(costs[i])-1:]))
		if c.client == nil {
			c.client = startClient(t, setup("F").serviceAddress(), dialer{c.Network, connectTimeout, answerTimeout}, commitInterval)
		}
	}
}

// medianCost returns the cells of a row. They are empty if a verb has failed before it in each run.
func medianCost(runs []verbCost) string {
	if len(runs) == 0 {
		return "\t\t\t\t\t"
	}
	median := func(of func(verbCost) float64) float64 {
		var values []float64
		for _, run := range runs {
			values = append(values, of(run))
		}
		slices.Sort(values)
		return values[len(values)/2]
	}
	return fmt.Sprintf("\t%.1f\t%.1f\t%.0f\t%.1f\t", median(func(c verbCost) float64 { return c.wall.Seconds() }),
		median(func(c verbCost) float64 { return c.cpu.Seconds() }), median(func(c verbCost) float64 { return float64(c.processes) }),
		median(func(c verbCost) float64 { return c.outage.Seconds() }))
}

func (c *cluster) costOf(row verbRow) verbCost {
	c.run("serv-a", row.prepare)
	if row.event != "" {
		must(c.t, c.Event(row.event))
		for _, m := range c.Nodes() {
			m.AwaitBoot(c.t)
		}
		c.shareKeys()
	}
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

// downtime is the time from the first stop of a unit on serv-a to the beginning of its last start. A simple
// service logs only the end of that start, which follows at once.
func (c *cluster) downtime(unit string, since time.Time) time.Duration {
	var stopped, started float64
	start := ": Started "
	for line := range strings.Lines(c.Machine("serv-a").Journal("-o", "short-unix", "-u", unit, fmt.Sprint("--since=@", since.Unix()))) {
		var at float64
		if _, _ = fmt.Sscan(line, &at); strings.Contains(line, ": Stopping ") && stopped == 0 {
			stopped = at
		} else if strings.Contains(line, ": Starting ") {
			started, start = at, ": Starting "
		} else if strings.Contains(line, start) {
			started = at
		}
	}
	if stopped == 0 || started < stopped {
		c.t.Fatalf("the journal has no stop and start of %s", unit)
	}
	return time.Duration((started - stopped) * float64(time.Second))
}
