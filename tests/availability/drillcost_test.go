package availability

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/figures"
	"example.org/classicha.git/tests/internal/machines"
)

// TestDrillCost prints what a standby drill costs pgbench and a failover. It fails if a drill fails or a commit is lost.
func TestDrillCost(t *testing.T) {
	if option("RUNS") == "" {
		t.Skip("make bench-drill runs it")
	}
	machines.Require(t)
	all := stacks()
	c := &contest{stack: all[slices.IndexFunc(all, func(s stack) bool { return s.name == "heartbeatd" })], cpu: new(sync.Mutex), results: map[string][]time.Duration{}}
	c.boot(t, machines.BuildPackages(t, ""), machines.SiteOptions{DiskSize: 768 << 20})
	defer c.Report("drill-cost")
	runs, standby := number(t, option("RUNS")), c.peer(c.stack.awaitReady(c.cluster))
	var shares []float64
	for range runs {
		c.run(standby.Name(), "hb_drill --standby --quick") // No automatic drill is due after it.
		before := c.rate()
		c.run(standby.Name(), "rm -f /run/enough; systemd-run -u drills sh -ec 'until [ -e /run/enough ]; do hb_drill --standby; done'")
		during := c.rate()
		c.run(standby.Name(), "touch /run/enough; timeout 100 sh -c 'while systemctl -q is-active drills; do sleep 0.2; done'; ! systemctl is-failed drills")
		after := c.rate()
		fmt.Printf("pgbench keeps %.2f: %.0f TPS before, %.0f during and %.0f after the drills\n", 2*during/(before+after), before, during, after)
		shares = append(shares, 2*during/(before+after))
	}
	figures.Record(shares, "drill", "pgbench")
	for run := range runs {
		c.measureEvent(activePower, float64(run)/float64(runs))
		c.measureEvent(drillPower, float64(run)/float64(runs))
	}
	for _, event := range []string{activePower, drillPower} {
		fmt.Printf("%s: %s s\n", event, summary(event, slices.Sorted(slices.Values(c.results[event]))))
	}
}

const drillPower = "active-power-drill"

// holdDrill returns when PostgreSQL runs in the sandbox. It suspends that server, so that the drill lasts until the failover.
const holdDrill = `systemd-run hb_drill --standby
timeout 30 sh -c 'until pgrep -f "postgres: .*[w]alwriter"; do sleep 0.05; done'; pkill -STOP -x postgres`

func (c *contest) rate() (tps float64) {
	out, code := c.Run(time.Minute, "client", "sh", "-c", pgbench+virtualIP+" -n -c 4 -T 8")
	_, result, _ := strings.Cut(out, "tps = ")
	if _, err := fmt.Sscan(result, &tps); err != nil || code != 0 {
		c.t.Fatal(out)
	}
	return tps
}
