package world

import (
	"fmt"
	"time"

	"example.org/classicha.git/internal/sim"
)

// settleTime is when a new cluster is certainly complete, with its group on serv-a.
const settleTime = 20 * second

// Arbitrated returns a cluster with the settings of hb_init and no faults. The serial line stands for the heartbeats on
// the management network.
func Arbitrated(setup string, seed uint64) Config {
	c := defaults()
	s := settingsOfInit()[setup]
	c.Seed, c.Setup, c.Stonith, c.Witness = seed, setup, s.core.Fencing, s.core.Quorum.Witness != ""
	c.Fencing, c.PerGroup, c.HandlerTime, c.BMCTime = s.disk.Fencing, s.core.PerGroup, s.handler, second/2
	c.Keepalive, c.Deadtime, c.Initdead, c.WFC, c.DegrWFC = s.core.Keepalive, s.core.Deadtime, s.core.Initdead, s.wfc, s.degrWFC
	return c
}

// Progress is rule X2: from this time until the faults end, no client waits longer than Outage for a durable write.
type Progress struct{ From, Outage time.Duration }

// checkProgress is called for every durable write, and when the faults end.
func (c *client) checkProgress() {
	w, p := c.w, c.w.c.Progress
	gap := w.Now() - max(c.committed, p.From)
	c.longest = max(c.longest, gap)
	if p.Outage > 0 && !w.calm && gap > p.Outage {
		w.fail("X2", "group %d has acknowledged no durable write for %s, but the limit is %s: %s", c.g, gap, p.Outage, w.status())
	}
	c.committed = w.Now()
}

// miss notes the first violation of X2 or X3 in a cell. The run continues, so that safety and recovery are still checked.
func (w *World) miss(rule, format string, args ...any) {
	v := &Violation{w.Now(), rule, fmt.Sprintf(format, args...)}
	w.note("VIOLATION %s: %s", v.Rule, v.Text)
	if w.missed == nil {
		w.missed = v
	}
}

// checkReset is rule X3. It is called when the cluster or a watchdog takes the power of a machine.
func (w *World) checkReset(m *machine, reason string) {
	w.note("%s: reset: %s", m, reason)
	if w.healthy[m.i] && m.power {
		w.miss("X3", "%s is healthy, but is reset: %s", m, reason)
	}
}

// DrawArbitrated returns a cluster of hb_init with several overlapping faults, which are long enough for leases and stop
// times to expire.
func DrawArbitrated(seed uint64) Config {
	return DrawSetup(Setups[seed%uint64(len(Setups))], seed)
}

// DrawSetup is DrawArbitrated for one setup.
func DrawSetup(setup string, seed uint64) Config {
	r := sim.NewWorld(seed)
	c := Arbitrated(setup, seed)
	c.Serial, c.PerGroup, c.Groups = r.Chance(0.5), r.Chance(0.7), 1+r.Intn(4)/3
	c.StonithFail, c.StonithLate, c.Loss = 0.3*float64(r.Intn(3)/2), 0.3*float64(r.Intn(3)/2), 0.05*float64(r.Intn(4)/3)
	c.Think, c.BMCTime, c.Direct = second/2, 3*second/2, r.Chance(0.3)
	kinds := []string{
		"break", "unplug", "unplug", "power off", "pause", "hang drbdd", "kill drbdd", "kill heartbeatd", "stop heartbeatd", "standby", "fail state disk",
		"cut replication", "cut replication", "cut data", "cut everything", "cut everything", "cut heartbeat", "cut management", "cut bmc", "cut witness", "isolate", "cut switch",
		"fail disk", "hang disk", "fail controller", "hang controller", "hang state disk", "rack", "reboot witness", "slow bmcs",
		"oom", "crash daemons", "fail service", "hang service", "cut eth", "partition", "maintenance", "maintenance",
		"pause vm", "pause vm", "suspend vm", "suspend vm", "pause witness", "flap data", "flap data",
	}
	if setup == Rented {
		kinds = append(kinds, "drop eth", "drop eth", "drop eth", "cut eth in", "cut eth out", "stop balancer", "stop balancer")
	}
	c.drawLongFaults(r, kinds)
	return c
}

func (c *Config) drawLongFaults(r *sim.World, kinds []string) {
	at := settleTime
	for range 2 + r.Intn(4) {
		c.add(r, Fault{At: at, Do: kinds[r.Intn(len(kinds))], For: r.Between(second, 70*second)}, r.Intn(2))
		at += r.Between(0, 35*second) * time.Duration(min(r.Intn(4), 1))
	}
	c.Chaos += 50 * second
}
