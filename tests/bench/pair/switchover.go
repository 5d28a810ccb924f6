//go:build linux

package main

import (
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab"
)

const ownSteps = "the service's own stop, unmount, mount and start"

// switchover measures the client's outage in each kind of switchover, and what the same steps take on one node.
func switchover(mode, haext string) {
	var t table
	withCluster(setup{haCf: "auto_failback on\n", haext: haext, fencing: "dont-care"}, func(c cluster) {
		c.startCluster()
		measure := func(event string, from, to *rig.Node, begin func() error) {
			time.Sleep(time.Second) // The announcements of the virtual IP and other background work end.
			began := time.Now()
			t.add(event, c.outage(from, to, begin))
			c.printTrace(event, began)
		}
		for range *runs {
			t.add(ownSteps, c.restartByHand(c.A))
			measure("hb_standby", c.A, c.B, func() error { return c.A.Standby("all") })
			c.settle(c.B, c.A)
			measure("hb_takeover", c.B, c.A, func() error { return c.A.Takeover("all") })
			c.settle(c.A, c.B)
			measure("shutdown", c.A, c.B, func() error { return c.A.Stop(patient) })
			measure("failback", c.B, c.A, c.A.Node.Start)
			c.settle(c.A, c.B)
		}
	})
	t.print("outage of a switchover, " + mode)
	for _, event := range t.rows[1:] {
		fmt.Printf("  overhead of %s: %d ms\n", event, (t.median(event) - t.median(ownSteps)).Milliseconds())
	}
}

// restartByHand times the steps that no cluster can avoid, under the load of the same client.
func (c cluster) restartByHand(n *rig.Node) time.Duration {
	time.Sleep(time.Second)
	client := c.client()
	defer client.Stop()
	return c.timed(n, service+" stop; umount "+mount+"; "+mountCommand+"; "+service+" start")
}

// outage is the time from the last answer of one node to the first answer of the other.
func (c cluster) outage(from, to *rig.Node, begin func() error) time.Duration {
	client := c.client()
	defer client.Stop()
	began := c.firstAnswer(client, from, time.Time{}).Done
	c.Must(begin())
	first := c.firstAnswer(client, to, began)
	var last lab.Shot
	for _, s := range client.Shots() {
		if s.OK() && strings.Contains(s.Body, from.Name()) {
			last = s
		}
	}
	return first.Done.Sub(last.Done)
}
