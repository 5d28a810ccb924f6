package availability

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/internal/testkit"
	"example.org/classicha.git/tests/internal/machines"
)

const nodeMemory = 512 << 20

// overloadScript runs on both nodes. Each busy loop has a session of its own, because the scheduler may group by session.
// The memory hog takes three quarters of the node's memory, and the page cache competes for the rest.
const overloadScript = `load() { systemd-run -q --slice=overload -p OOMScoreAdjust=1000 -p Restart=always sh -c "$1"; }
load 'exec dd if=/dev/zero of=/dev/null bs=384M'
load 'while :; do dd if=/dev/zero of=/root/load bs=1M count=400 conv=fsync status=none; cat /root/load >/dev/null; done'
for dir in /var/tmp /var/lib/postgresql; do
	load "while :; do dd if=/dev/urandom of=$dir/load bs=1M count=16 conv=fsync,notrunc status=none; done"
done
load 'for _ in $(seq $((25 * $(nproc)))); do setsid sh -c "while :; do :; done" & done; wait'`

// TestOverload fails if an overloaded node is declared dead or reset, or if the service is moved or restarted.
func TestOverload(t *testing.T) {
	if option("MINUTES") == "" {
		t.Skip("make overload runs it")
	}
	machines.Require(t)
	c := newCluster(t, newImage(t, machines.BuildPackages(t, "")), setup(cmp.Or(option("SETUP"), "FW")))
	defer c.Report("overload")
	owners, start := c.owners(), time.Now()
	loss := drop("bridge", "forward", "numgen random mod 100 < 5")
	must(t, loss(c, nil, true))
	for _, m := range c.Nodes() {
		m.LimitMemory(t, nodeMemory)
		c.run(m.Name(), overloadScript)
	}
	for minute := range number(t, option("MINUTES")) {
		time.Sleep(time.Minute)
		fmt.Printf("minute %d: the longest time without a commit was %.1f s\n", minute+1, c.client.outage(time.Now().Add(-time.Minute)).Seconds())
		if resets := slices.Concat(c.Nodes()[0].Resets(), c.Nodes()[1].Resets()); len(resets) > 0 || !slices.Equal(c.owners(), owners) {
			t.Fatalf("the virtual IP has moved, or a node was reset: %v", resets)
		}
	}
	must(t, loss(c, nil, false))
	for _, m := range c.Nodes() {
		c.run(m.Name(), "systemctl stop overload.slice")
	}
	journal := c.journals(start)
	for _, text := range []string{"serv-a: is dead", "serv-b: is dead", "Restarting resources", "Releasing resource group"} {
		if n := strings.Count(journal, text); n > 0 {
			t.Errorf("%q was logged %d times", text, n)
		}
	}
	t.Logf("%d late heartbeats, %d disconnects of the mirror", strings.Count(journal, "Late heartbeat: Node serv"), strings.Count(journal, "peer( Secondary -> Unknown )"))
	must(t, c.restore())
	c.checkCommits()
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
