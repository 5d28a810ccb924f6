package world

import (
	"time"

	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/heartbeatd/cluster"
)

// state is a past of the cluster. Its damage lasts until the end of the cell, and names the roles that the nodes have
// once the state is reached.
type state struct {
	name            string
	needs           part
	active, standby damage
	reach           func(w *World, a, b *machine) // The group runs on a when it is called.
}

var states = []state{
	{name: "fresh", reach: func(*World, *machine, *machine) {}},
	{name: "after-power", reach: afterFailover("break")},
	{name: "after-monitor", reach: afterFailover("fail service")},
	{name: "after-carrier", reach: afterFailover("cut eth")},
	{name: "after-switchover", reach: afterFailover("standby")},
	{name: "maintenance", active: unmanaged, reach: func(w *World, a, _ *machine) { w.enterMaintenance(a) }},
	{name: "standby-maintenance", standby: unmanaged, reach: func(w *World, _, b *machine) { w.enterMaintenance(b) }},
	{name: "active-disk-failing", active: noDisk, reach: func(w *World, a, _ *machine) { w.loseDisk(a) }},
	{name: "active-disk-gone", standby: noDisk, reach: func(w *World, a, b *machine) {
		w.loseDisk(a)
		w.awaitService(b)
		w.wait(2 * second)
	}},
	{name: "standby-disk-gone", standby: noDisk, reach: func(w *World, _, b *machine) {
		w.loseDisk(b)
		w.wait(2 * second)
	}},
	{name: "evicted", standby: noDisk, reach: func(w *World, a, b *machine) {
		w.inflict("hang disk", b, forever)
		w.await("the eviction", func() bool { return w.pairs[0].View(a.i).Volumes[0].Delays.Evicted != "" })
		w.awaitService(a)
		w.wait(checkInterval)
	}},
	{name: "resync", standby: stale, reach: func(w *World, _, b *machine) {
		w.pairs[0].SetResyncRate(40)
		w.pairs[0].Invalidate(b.i)
		w.wait(2 * second)
		w.await("the resync", func() bool { return w.pairs[0].State(b.i).Conn == wire.SyncTarget })
	}},
	{name: "witness-down", needs: witness, active: noWitness, standby: noWitness, reach: func(w *World, a, _ *machine) {
		w.inflict("reboot witness", a, forever)
		w.awaitWitnessLoss(a)
		w.awaitWitnessLoss(a.peer())
	}},
	{name: "replication-down", active: noReplication, standby: noReplication | stale, reach: func(w *World, a, b *machine) {
		w.inflict("cut replication", a, forever)
		w.await("the disconnect", func() bool { return !w.pairs[0].State(a.i).Met && !w.pairs[0].State(b.i).Met })
		w.awaitService(a)
		w.wait(checkInterval)
	}},
	{name: "preferred-node-stale", active: noReplication, standby: noReplication | stale, reach: func(w *World, a, b *machine) {
		w.inflict("break", a, forever)
		w.awaitService(b)
		w.inflict("cut replication", a, forever)
		a.broken = false
		a.on()
		w.await("the return of "+a.name, func() bool { return a.heart.core != nil && a.heart.core.View().Stable && w.vote.Holder == "" })
		w.wait(checkInterval)
	}},
	{name: "standby-clients-down", standby: noClients, reach: func(w *World, _, b *machine) { w.loseLink("cut eth", b, eth) }},
	{name: "active-management-down", active: noManagement, reach: func(w *World, a, _ *machine) {
		w.loseLink("cut management", a, serial)
		w.awaitWitnessLoss(a)
	}},
	{name: "standby-management-down", standby: noManagement, reach: func(w *World, _, b *machine) {
		w.loseLink("cut management", b, serial)
		w.awaitWitnessLoss(b)
	}},
	{name: "active-bmc-down", needs: bmc, active: noBMC, reach: func(w *World, a, _ *machine) { w.inflict("cut bmc", a, forever) }},
	{name: "standby-bmc-down", needs: bmc, standby: noBMC, reach: func(w *World, _, b *machine) { w.inflict("cut bmc", b, forever) }},
	{name: "rolling-reboot", standby: dead | stale, reach: func(w *World, a, b *machine) {
		b.heart.event(cluster.Stop{})
		w.await("the end of heartbeatd", func() bool { return b.heart.core == nil })
		w.pairs[0].Disconnect(b.i)
		w.wait(second)
		w.inflict("break", b, forever)
		w.awaitService(a)
	}},
	{name: "rolling-switchover", active: switching, standby: switching, reach: func(w *World, a, _ *machine) {
		w.inflict("standby", a, 0)
		w.await("the switchover", func() bool { return !a.services[0].complete() })
	}},
}

// checkInterval lets the monitor see a healthy service after a suspension, which would otherwise excuse a hang.
const checkInterval = 6 * second

// forever outlasts a cell.
const forever = time.Hour

func (w *World) inflict(what string, m *machine, d time.Duration) {
	w.do(Fault{At: w.Now(), Do: what, On: m.name, For: d})
}

func (w *World) wait(d time.Duration) { w.run(w.Now() + d) }

// await fails the cell unless it gets this step closer to its state.
func (w *World) await(what string, reached func() bool) {
	if !w.until(time.Minute, reached) {
		w.fail("state", "waiting in vain for %s: %s", what, w.status())
	}
}

func (w *World) awaitService(m *machine) {
	since := w.Now()
	w.await("a commit on "+m.name, func() bool { return m.services[0].complete() && w.clients[0].committed > max(since, w.Now()-second/2) })
}

// awaitOK waits until an operator would take the cluster for redundant.
func (w *World) awaitOK() {
	whole := func(m *machine) bool { return m.heart.mirrors.List[0].Whole() }
	w.await("a healthy cluster", func() bool {
		return w.good() && w.vote.Holder == "" && whole(w.machines[0]) && whole(w.machines[1])
	})
	w.wait(w.Between(2*second, 3*second))
}

func afterFailover(fault string) func(w *World, a, b *machine) {
	return func(w *World, a, b *machine) {
		w.inflict(fault, a, forever)
		w.awaitService(b)
		w.repair()
		a.broken = false
		a.on()
		b.heart.event(cluster.Cleanup{ID: 1})
		w.awaitOK()
		w.awaitService(b)
	}
}

func (w *World) enterMaintenance(m *machine) {
	m.heart.maintain(true)
	w.await("maintenance mode", m.heart.inMaintenance)
	w.wait(2 * second)
}

func (w *World) loseDisk(m *machine) {
	w.inflict("fail disk", m, forever)
	w.await("the detach", func() bool { return w.pairs[0].State(m.peer().i).Pdsk == wire.Diskless })
	w.awaitService(w.byRole(w.machines)[active])
}

func (w *World) loseLink(fault string, m *machine, link string) {
	w.inflict(fault, m, forever)
	w.wait(2 * w.c.Deadtime)
	w.await("the loss of "+link, func() bool { return w.net.Path(link, m.i, m.peer().i).Cut })
}

func (w *World) awaitWitnessLoss(m *machine) {
	if w.c.Witness {
		w.await("the loss of the witness", func() bool { return m.heart.core.View().Quorum.Witness.Status == "dead" })
		w.wait(w.c.Deadtime)
	}
}
