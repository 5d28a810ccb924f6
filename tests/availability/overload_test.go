package availability

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/figures"
	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
)

const nodeMemory = 512 << 20

// overloadScript runs on both nodes. Each busy loop has a session of its own, because the scheduler may group by session.
// The memory hog takes three quarters of the node's memory, and the page cache competes for the rest.
const overloadScript = `load() { systemd-run -q --slice=overload -p OOMScoreAdjust=1000 -p Restart=always sh -c "$1"; }
load 'exec dd if=/dev/zero of=/dev/null bs=384M'
load 'while :; do dd if=/dev/zero of=/root/load bs=1M count=400 conv=fsync status=none; cat /root/load >/dev/null; done'
for dir in /var/tmp $(findmnt -no TARGET /var/lib/postgresql); do
	load "while :; do dd if=/dev/urandom of=$dir/load bs=1M count=16 conv=fsync,notrunc status=none; done"
done
load 'for _ in $(seq $((25 * $(nproc)))); do setsid sh -c "while :; do :; done" & done; wait'`

// TestOverload fails if an overloaded node is declared dead or reset, if the service is moved or restarted,
// or if a proof of the status gives a false warning. With a witness, outages of the whole network follow under the same load.
func TestOverload(t *testing.T) {
	if option("MINUTES") == "" {
		t.Skip("make overload runs it")
	}
	machines.Require(t)
	s, minutes := setup(cmp.Or(option("SETUP"), "FW")), number(t, option("MINUTES"))
	c := newCluster(t, newImage(t, machines.BuildPackages(t, option("COMMIT"))), s)
	defer c.Report("overload")
	if minutes > 1 {
		c.printIdleCost()
	}
	owners, start := c.owners(), time.Now()
	for _, m := range c.Nodes() {
		m.LimitMemory(t, nodeMemory)
	}
	c.overload(true)
	must(t, c.onBoth(func(m *machines.Machine) error { return shell(m, "touch /etc/asks-for-a-drill") }))
	samples := map[string]int{}
	for minute := range minutes {
		c.sampleStatus(time.Minute, samples)
		fmt.Printf("minute %d: the longest time without a commit was %.1f s\n", minute+1, c.client.outage(time.Now().Add(-time.Minute)).Seconds())
		fmt.Printf("minute %d: the samples of the status so far had %v\n", minute+1, samples)
		if resets := slices.Concat(c.Nodes()[0].Resets(), c.Nodes()[1].Resets()); len(resets) > 0 || !slices.Equal(c.owners(), owners) {
			t.Fatalf("the virtual IP has moved, or a node was reset: %v", resets)
		}
	}
	c.overload(false)
	journal := c.journals(start)
	for _, text := range []string{"serv-a: is dead", "serv-b: is dead", "Restarting resources", "Releasing resource group"} {
		if n := strings.Count(journal, text); n > 0 {
			t.Errorf("%q was logged %d times", text, n)
		}
	}
	t.Logf("%d late heartbeats, %d disconnects of the mirror", strings.Count(journal, "Late heartbeat: Node serv"), strings.Count(journal, "peer( Secondary -> Unknown )"))
	must(t, c.restore())
	if s.hasWitness() {
		lengths := []time.Duration{4, 7, 10, 13, 30}
		if s.isRented() {
			lengths[0] = 6 // The shortest one is a second above deadtime.
		}
		for _, seconds := range lengths {
			c.surviveOutage(seconds * time.Second)
		}
	}
	c.checkCommits()
}

func (c *cluster) overload(on bool) {
	must(c.t, drop("bridge", "forward", "numgen random mod 100 < 5")(c, nil, on))
	script := "systemctl stop overload.slice"
	if on {
		script = overloadScript
	}
	must(c.t, c.onBoth(func(m *machines.Machine) error { _, err := m.Try("sh", "-ec", script); return err }))
}

var pauseLines = regexp.MustCompile(`paused in \d+ ms|continues because`)

// surviveOutage fails if an outage of the whole network resets an overloaded node or moves the service. The load begins
// anew, because it soon makes the standby's copy stale, and the active node would then continue without a pause.
func (c *cluster) surviveOutage(length time.Duration) {
	owners, began := c.owners(), time.Now()
	c.overload(true)
	time.Sleep(2 * steady)
	// The kernel ends the outage, because this process may be late by seconds.
	must(c.t, c.Shell(fmt.Sprintf(`nft 'add table bridge outage; delete table bridge outage; add table bridge outage;
		add set bridge outage lost { type ether_type; flags timeout; elements = { ip timeout %v }; };
		add chain bridge outage lose { type filter hook prerouting priority 0; }; add rule bridge outage lose ether type @lost drop'`, length)))
	time.Sleep(length + steady)
	back := testkit.Poll(time.Minute, func() bool { return slices.Equal(c.owners(), owners) })
	if resets := slices.Concat(c.Nodes()[0].Resets(), c.Nodes()[1].Resets()); !back || len(resets) > 0 {
		c.t.Fatalf("an outage of %v has moved the service or reset a node: %v", length, resets)
	}
	c.overload(false)
	journal := c.journals(began)
	fmt.Printf("an outage of %v has reset no node: %q\n", length, pauseLines.FindAllString(journal, -1))
	if !strings.Contains(journal, ": is dead") {
		c.t.Errorf("no node has noticed the outage of %v", length)
	}
	must(c.t, readmit(c, nil, false))
	must(c.t, c.restore())
}

// printIdleCost prints the CPU time that both daemons and their children use without a client.
func (c *cluster) printIdleCost() {
	const period = 4 * time.Minute // It includes several tests of the fence devices.
	used := func(m *machines.Machine, unit string) time.Duration {
		var microseconds int64
		_, err := fmt.Sscanf(m.Must(c.t, "cat", "/sys/fs/cgroup/system.slice/"+unit+".service/cpu.stat"), "usage_usec %d", &microseconds)
		must(c.t, err)
		return time.Duration(microseconds) * time.Microsecond
	}
	var heartbeatd, drbdd [2]time.Duration
	for i, m := range c.Nodes() {
		heartbeatd[i], drbdd[i] = used(m, "heartbeat"), used(m, "drbdd")
	}
	c.client.rest(period)
	percent := func(d time.Duration) float64 { return 100 * d.Seconds() / period.Seconds() }
	for i, m := range c.Nodes() {
		h, d := percent(used(m, "heartbeat")-heartbeatd[i]), percent(used(m, "drbdd")-drbdd[i])
		fmt.Printf("idle cost of the %s node: %.2f%% of a core (heartbeatd %.2f%%, drbdd %.2f%%)\n", roleOf(m, c.owners()[0]), h+d, h, d)
		figures.Record([]float64{h + d}, "idle", fmt.Sprint(roleOf(m, c.owners()[0])))
	}
}

var proofKinds = regexp.MustCompile(`^(storage_|port_|proof_|drill_|failover_|service_not_listening|standby_cannot_start)`)

// slowWrite is how long a write may take before the status warns.
const slowWrite = 25 * time.Second

// sampleStatus counts the severities and the kinds of problems that the nodes report. A failed proof fails the test,
// unless it reports slow storage and the client has had no commit for as long.
func (c *cluster) sampleStatus(period time.Duration, samples map[string]int) {
	answered := false
	for end := time.Now().Add(period); time.Now().Before(end); time.Sleep(2 * time.Second) {
		for _, m := range c.Nodes() {
			r := readReport(m)
			answered = answered || r.Severity != ""
			samples[cmp.Or(r.Severity, "no answer")]++
			if r.Severity == "OK" && time.Since(c.client.last()) > time.Minute {
				samples["OK, but no commit has met the client's timeout for a minute"]++
			}
			for _, p := range r.withEffects() {
				if p.Kind == "storage_slow" && c.client.outage(time.Now().Add(-3*slowWrite)) > slowWrite {
					samples["storage_slow, confirmed by the client"]++
				} else if samples[p.Kind]++; samples[p.Kind] == 1 && proofKinds.MatchString(p.Kind) {
					c.t.Errorf("%s: %s has the false warning %s: %s", time.Now().UTC().Format(time.TimeOnly), m.Name(), p.Kind, p.Text)
				}
			}
		}
	}
	if !answered {
		c.t.Errorf("no node has shown its status for %v", period)
	}
}

// checkCommits fails the test if the database lacks an acknowledged row.
func (c *cluster) checkCommits() {
	var lost int
	var err error
	_ = testkit.Wait(time.Minute, "the rows are read", func() bool { lost, err = c.client.lost(); return err == nil })
	if lost > 0 || err != nil {
		c.t.Errorf("%d commits are lost (%v)", lost, err)
	}
}
