package availability

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/tests/internal/figures"
	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
)

// The rows of the comparison. All but the last are events.
const (
	switchover        = "switchover"
	kill9             = "postmaster-kill"
	standbyPower      = "standby-power"
	activePower       = "active-power"
	activeHang        = "active-hang"
	pgbenchPower      = "active-power-pgbench"
	pgbenchSwitchover = "switchover-pgbench"
	activeCords       = "active-cords"
	largeWAL          = "large-wal"
	largeWALCords     = "large-wal-cords"
	waiterReset       = "waiting-client"
)

// The events with a large WAL are last, because they change the settings of PostgreSQL.
var rows = []string{switchover, pgbenchSwitchover, kill9, standbyPower, activeHang, activePower, pgbenchPower, activeCords, largeWAL, largeWALCords, waiterReset}

func losesBMC(event string) bool { return event == activeCords || event == largeWALCords }

// writeWAL updates a table of 50 MB until a crash recovery would have to replay 1 GiB, and fails if it would not.
const writeWAL = `sql() { runuser -u postgres -- psql -qAtX -v ON_ERROR_STOP=1 "$@"; }
cd /
sql -c "ALTER SYSTEM SET max_wal_size = '8GB'" -c "ALTER SYSTEM SET checkpoint_timeout = '1h'" -c 'SELECT pg_reload_conf()' \
	-c "CREATE TABLE IF NOT EXISTS bulk AS SELECT repeat('x', 1000) AS pad FROM generate_series(1, 50000)" -c CHECKPOINT
for round in $(seq 30); do
	sql -c "UPDATE bulk SET pad = repeat(md5('$round'), 31)" -c 'VACUUM (TRUNCATE false) bulk'
	bytes=$(sql -c 'SELECT pg_current_wal_flush_lsn() - redo_lsn FROM pg_control_checkpoint()')
	[ "$bytes" -lt 1073741824 ] || exit 0
done
echo "only $bytes bytes of WAL would be replayed"; exit 1`

const (
	pgbench = "PGDATABASE=shop PGPASSWORD=shop-secret PGTARGETSESSIONATTRS=read-write pgbench -U shop -h "
	// waiterLimit is how long a waiting client is watched after the service has returned.
	waiterLimit = 3 * time.Second
	// cordsLimit is how long a stack may take to recover without the BMC of the lost node. Some never do.
	cordsLimit = 100 * time.Second
	// settleTime passes between a stack's recovery and the next event. A daemon that has just started may be more patient.
	settleTime = 10 * time.Second
	// quietFor is the part of an outage in which no other lab boots, runs pgbench or begins an event.
	quietFor = 6 * time.Second
)

// contest is the lab of one stack.
type contest struct {
	*cluster
	stack   stack
	cpu     *sync.Mutex
	results map[string][]time.Duration
	refused map[string][]float64 // These are the failed new connections in each switchover.
}

// TestRivals measures the outage of the same events with heartbeatd, Pacemaker and Patroni. It fails only if a stack
// loses a commit or does not recover after the repair.
func TestRivals(t *testing.T) {
	if option("RUNS") == "" {
		t.Skip("make bench-rivals runs it")
	}
	machines.Require(t)
	debs, cpu := machines.BuildPackages(t, option("COMMIT")), new(sync.Mutex)
	var contests []*contest
	var labs errgroup.Group
	labs.SetLimit(number(t, cmp.Or(option("PARALLEL"), "3")))
	for _, s := range stacks() {
		c := &contest{stack: s, cpu: cpu, results: map[string][]time.Duration{}, refused: map[string][]float64{}}
		contests = append(contests, c)
		labs.Go(func() error { t.Run(s.name, func(t *testing.T) { c.compete(t, debs) }); return nil })
	}
	must(t, labs.Wait())
	fmt.Print("\nMedians and ranges in seconds:\n\n| stack | ", strings.Join(rows, " | "), " |\n", strings.Repeat("|---", 1+len(rows)), "|\n")
	for _, c := range contests {
		fmt.Print("| ", c.stack.name)
		for _, row := range rows {
			fmt.Print(" | ", summary(row, slices.Sorted(slices.Values(c.results[row]))))
			if counts := c.refused[row]; counts != nil {
				fmt.Print("; failed connections: ", counts)
			}
			c.publish(row)
		}
		fmt.Println(" |")
	}
}

func (c *contest) publish(row string) {
	if times := c.results[row]; losesBMC(row) && slices.Contains(times, cordsLimit) {
		figures.RecordDown("rivals", row, c.stack.name)
	} else {
		figures.RecordTimes(times, "rivals", row, c.stack.name)
	}
	figures.Record(c.refused[row], "rivals", "failed logins in "+row, c.stack.name)
}

func summary(row string, sorted []time.Duration) string {
	switch n := len(sorted); {
	case n == 0:
		return "–"
	case row == waiterReset && sorted[n/2] >= waiterLimit:
		return "no reset"
	case losesBMC(row) && sorted[n-1] >= cordsLimit:
		return fmt.Sprintf("no recovery in %.0f s", cordsLimit.Seconds())
	default:
		return fmt.Sprintf("%.2f (%.2f to %.2f)", (sorted[(n-1)/2]+sorted[n/2]).Seconds()/2, sorted[0].Seconds(), sorted[n-1].Seconds())
	}
}

// alone keeps the other labs from loading the host while f runs.
func (c *contest) alone(f func()) {
	c.cpu.Lock()
	defer c.cpu.Unlock()
	f()
}

func (c *contest) compete(t *testing.T, debs []string) {
	selected, err := regexp.Compile(option("FAULT"))
	must(t, err)
	events := slices.DeleteFunc(slices.Clone(rows), func(row string) bool {
		return row == waiterReset || !selected.MatchString(row)
	})
	if len(events) == 0 {
		t.Skip("FAULT selects no event of this stack")
	}
	options := machines.SiteOptions{DiskSize: 768 << 20, Witness: c.stack.witness}
	if slices.Contains(events, largeWAL) || slices.Contains(events, largeWALCords) {
		options.DiskSize = 4 << 30
	}
	c.boot(t, debs, options)
	defer c.Report(c.stack.name)
	runs := number(t, option("RUNS"))
	if strings.HasSuffix(c.stack.name, "-tuned") {
		runs = max(min(runs, 3), runs/2+1) // Their short polling intervals have fewer phases to cover.
	}
	for _, event := range events {
		for run := range runs {
			c.measureEvent(event, (float64(run)+rand.Float64())/float64(runs))
			if losesBMC(event) && c.results[event][run] >= cordsLimit {
				break
			}
		}
	}
}

func (c *contest) boot(t *testing.T, debs []string, options machines.SiteOptions) {
	c.cluster = &cluster{t: t}
	c.alone(func() {
		c.Site = machines.NewSite(t, c.stack.image(c.cluster, debs), options)
	})
	defer func() {
		if t.Failed() {
			c.Report(c.stack.name)
		}
	}()
	c.alone(func() { c.stack.install(c.cluster) })
	c.client = startClient(t, c.stack.hosts, dialer{c.Network, 100 * time.Millisecond, time.Second}, 50*time.Millisecond)
	c.stack.awaitReady(c.cluster)
	c.alone(func() { c.run("client", pgbench+c.stack.hosts+" -i -s 2") })
	must(t, c.onBoth(func(m *machines.Machine) error { return shell(m, "sync -f /var") }))
}

// measureEvent waits for a share of the stack's polling interval first, so that the runs cover all phases of it.
func (c *contest) measureEvent(event string, phase float64) {
	m := c.stack.awaitReady(c.cluster)
	c.setSlowBoot(true)
	var reset <-chan time.Time
	period := time.Second
	switch event {
	case kill9:
		period = cmp.Or(c.stack.polls, period)
	case activePower:
		reset = c.startWaiter()
	case switchover, pgbenchSwitchover:
		defer c.countRefusals(event)()
	}
	time.Sleep(settleTime + time.Duration(phase*float64(period)))

	var start time.Time
	var command errgroup.Group
	back := func() bool {
		moved := !strings.HasPrefix(event, switchover) || c.stack.hosts != virtualIP || !m.HasAddress(virtualIP)
		return moved && time.Since(start) > 2*time.Second && c.client.served(400*time.Millisecond)
	}
	c.alone(func() {
		quiet := quietFor
		switch event {
		case largeWAL, largeWALCords:
			c.run(m.Name(), writeWAL)
			quiet = time.Minute // The replay needs the CPU.
		case drillPower:
			c.run(c.peer(m).Name(), holdDrill)
		case pgbenchPower, pgbenchSwitchover:
			c.run("client", "systemd-run -u load sh -c '"+pgbench+c.stack.hosts+" -n -c 4 -T 60'; sleep 8; systemctl is-active load")
			defer c.run("client", "systemctl stop load || :; systemctl reset-failed")
		}
		start = time.Now()
		command.Go(func() error { return c.cause(event, m) })
		_ = testkit.Wait(quiet, "the service", back) // A longer outage is awaited below.
	})
	must(c.t, command.Wait())
	if losesBMC(event) && testkit.Wait(cordsLimit-time.Since(start), "the service", back) != nil {
		c.record(event, cordsLimit)
		c.restorePower()
		must(c.t, testkit.Wait(3*time.Minute, "the service after the return of the BMC", back))
		c.restorePower() // A pending fence operation may have powered the node off again.
		c.stack.awaitReady(c.cluster)
		c.checkCommits()
		return
	}
	must(c.t, testkit.Wait(3*time.Minute, "the service after "+event, func() bool { return back() && c.client.served(time.Second) }))
	c.record(event, c.client.outage(start))
	if reset != nil {
		returned := c.client.firstAfter(start.Add(time.Second))
		select {
		case at := <-reset:
			c.record(waiterReset, at.Sub(returned))
		case <-time.After(waiterLimit):
			c.record(waiterReset, waiterLimit)
		}
	}
	if event == activeHang { // A stack without fencing has left it hanging.
		must(c.t, m.PowerOff())
	}
	c.repair(event)
}

func (c *contest) cause(event string, m *machines.Machine) error {
	switch event {
	case activeCords, largeWALCords:
		return cords(c.cluster, m, true)
	case switchover, pgbenchSwitchover:
		return c.withPeer(m, c.stack.switchover)
	case kill9:
		return shell(m, "kill -9 $(head -n 1 /var/lib/postgresql/*/main/postmaster.pid)")
	case standbyPower:
		return c.peer(m).PowerOff()
	case activeHang: // Its BMC still says "on".
		return m.Pause(true)
	}
	return m.PowerOff()
}

// repair checks the commits, and boots the node that has lost power.
func (c *contest) repair(event string) {
	c.checkCommits()
	if !strings.HasPrefix(event, switchover) && event != kill9 {
		c.restorePower()
	}
}

func (c *contest) restorePower() {
	c.alone(func() {
		c.setSlowBoot(false)
		must(c.t, c.onBoth(func(m *machines.Machine) error { return cords(c.cluster, m, false) }))
		time.Sleep(3 * time.Second)
	})
}

func (c *contest) record(row string, d time.Duration) {
	c.results[row] = append(c.results[row], d)
	fmt.Printf("%s %s: %s: %.2f s\n", time.Now().UTC().Format(time.TimeOnly), c.stack.name, row, d.Seconds())
}

// countRefusals logs in again and again, with the patience of an ordinary client, until its result is called.
func (c *contest) countRefusals(event string) (stop func()) {
	db := openDatabase(c.t, c.stack.hosts, dialer{c.Network, 30 * time.Second, 30 * time.Second})
	db.SetMaxIdleConns(0)
	ctx, cancel := context.WithCancel(c.t.Context())
	result := make(chan int, 1)
	go func() {
		failed := 0
		for pace.Sleep(ctx, 50*time.Millisecond) {
			if conn, err := db.Conn(context.Background()); err != nil {
				failed++
			} else {
				_ = conn.Close()
			}
		}
		_ = db.Close()
		result <- failed
	}()
	return func() {
		cancel()
		c.refused[event] = append(c.refused[event], float64(<-result))
	}
}

// startWaiter begins a long query, and reports when it gets an error.
func (c *contest) startWaiter() <-chan time.Time {
	db := openDatabase(c.t, c.stack.hosts, dialer{c.Network, time.Second, 10 * time.Minute})
	conn, err := db.Conn(c.t.Context()) // A query on db would be repeated on a new connection.
	must(c.t, err)
	failed := make(chan time.Time, 1)
	go func() {
		_, _ = conn.ExecContext(context.Background(), "SELECT pg_sleep(600)")
		failed <- time.Now()
		_, _ = conn.Close(), db.Close()
	}()
	return failed
}
