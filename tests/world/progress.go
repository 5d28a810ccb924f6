package world

import (
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/sim"
)

// Setups are the clusters of hb_init: with fence devices, a witness, or both.
var Setups = []string{"F", "W", "FW"}

// settleTime is when a new cluster is certainly complete, with its group on serv-a.
const settleTime = 20 * second

// Arbitrated returns a cluster with the settings of hb_init and no faults. The serial line stands for the heartbeats on
// the management network.
func Arbitrated(setup string, seed uint64) Config {
	c := defaults()
	c.Seed, c.Arbitrated, c.Stonith, c.Witness = seed, true, setup != "W", setup != "F"
	s := withWitness() // Every setup boots as quickly as one with a witness, so that it is complete at settleTime.
	c.Fencing, c.PerGroup, c.HandlerTime = replica.ResourceAndStonith, s.ext.PerGroup, s.handler
	c.Keepalive, c.Deadtime, c.Initdead, c.WFC = s.ha.Keepalive, s.ha.Deadtime, s.ha.Initdead, s.bootWait
	return c
}

// Progress is rule X2: from this time until the faults end, no client waits longer than Outage for a durable write.
type Progress struct{ From, Outage time.Duration }

// checkProgress is called for every durable write, and when the faults end.
func (c *client) checkProgress() {
	w, p := c.w, c.w.c.Progress
	if gap := w.Now() - max(c.committed, p.From); p.Outage > 0 && !w.calm && gap > p.Outage {
		w.fail("X2", "group %d has acknowledged no durable write for %s, but the limit is %s: %s", c.g, gap, p.Outage, w.status())
	}
	c.committed = w.Now()
}

// DrawArbitrated returns a cluster of hb_init with several overlapping faults, which are long enough for leases and stop
// times to expire.
func DrawArbitrated(seed uint64) Config {
	r := sim.NewWorld(seed)
	c := Arbitrated(Setups[seed%3], seed)
	c.Serial, c.PerGroup, c.Groups = r.Chance(0.5), r.Chance(0.7), 1+r.Intn(4)/3
	c.StonithFail, c.StonithLate, c.Loss = 0.3*float64(r.Intn(3)/2), 0.3*float64(r.Intn(3)/2), 0.05*float64(r.Intn(4)/3)
	c.Think = second / 2
	kinds := []string{
		"break", "unplug", "unplug", "power off", "pause", "hang drbdd", "kill drbdd", "kill heartbeatd", "stop heartbeatd", "standby", "fail state disk",
		"cut replication", "cut replication", "cut data", "cut everything", "cut everything", "cut heartbeat", "cut management", "cut bmc", "cut witness", "isolate", "cut switch",
	}
	at := settleTime
	for range 2 + r.Intn(4) {
		c.add(r, Fault{At: at, Do: kinds[r.Intn(len(kinds))], For: r.Between(second, 70*second)}, r.Intn(2))
		at += r.Between(0, 35*second) * time.Duration(min(r.Intn(4), 1))
	}
	c.Chaos += 50 * second
	return c
}
