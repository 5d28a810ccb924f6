package world

import "time"

// fault is one column of the matrix.
type fault struct {
	name       string
	needs      part
	activeOnly bool   // The fault has no meaning on the standby, or hits no node in particular.
	own, peer  damage // It does this to the node and to its peer.
	class      class
	strike     func(w *World, m *machine, d time.Duration)
}

// class is a row in the table of limits, for a fault of the active node.
type class int

const (
	ofNode class = iota
	ofLink
	hungService
	sitePower
)

const allCables = noClients | noReplication | noManagement

var matrixFaults = []fault{
	{name: "power", own: switchedOff, strike: lasting("power off")},
	{name: "power-and-bmc", own: dead | noBMC, strike: lasting("unplug")},
	{name: "hang", own: hung, strike: lasting("pause")},
	{name: "pause", own: frozen, strike: lasting("pause vm")},
	{name: "suspend", own: frozen, strike: lasting("suspend vm")},
	{name: "all-cables", own: allCables, peer: noReplication, strike: lasting("isolate")},
	{name: "data-cables", own: noClients | noReplication, peer: noReplication, strike: lasting("cut data")},
	{name: "client-cable", own: noClients, strike: lasting("cut eth")},
	{name: "management-cable", own: noManagement, class: ofLink, strike: lasting("cut management")},
	{name: "disk-error", own: noDisk, strike: lasting("fail disk")},
	{name: "disk-hang", own: noDisk, strike: lasting("hang disk")},
	{name: "controller-error", own: noDisk | noSystemDisk, strike: lasting("fail controller")},
	{name: "controller-hang", own: noDisk | noSystemDisk, strike: lasting("hang controller")},
	{name: "daemons-crash", own: daemonFault, strike: lasting("crash daemons")},
	{name: "drbdd-hang", own: daemonFault, strike: func(w *World, m *machine, d time.Duration) {
		w.inflict("hang drbdd", m, d)
		m.after(unitWatchdog, func() { m.killDrbdd(restartTime) })
	}},
	{name: "heartbeatd-hang", own: unfed, strike: func(w *World, m *machine, _ time.Duration) { w.inflict("kill heartbeatd", m, unitWatchdog) }},
	{name: "rack", needs: witness, own: dead | noWitness, peer: noWitness, strike: lasting("rack")},
	{name: "returns-alone", own: rebooted, peer: dead | noBMC, class: sitePower, strike: func(w *World, m *machine, d time.Duration) {
		w.inflict("unplug", m.peer(), d)
		w.inflict("power off", m, second)
	}},

	{name: "oom", activeOnly: true, own: crashed, strike: lasting("oom")},
	{name: "service-fails", activeOnly: true, own: crashed | noService, strike: lasting("fail service")},
	{name: "service-hangs", activeOnly: true, own: crashed, class: hungService, strike: lasting("hang service")},
	{name: "replication-cable", activeOnly: true, own: noReplication, peer: noReplication, class: ofLink, strike: lasting("cut replication")},
	{name: "witness", activeOnly: true, needs: witness, own: noWitness, peer: noWitness, class: ofLink, strike: lasting("reboot witness")},
	{name: "witness-pause", activeOnly: true, needs: witness, own: noWitness, peer: noWitness, class: ofLink, strike: lasting("pause witness")},
	{name: "partition", activeOnly: true, own: partitioned, peer: partitioned, class: ofLink, strike: lasting("partition")},
	{name: "slow-bmc", activeOnly: true, needs: bmc, own: partitioned | slowBMC | unmeasured, peer: partitioned | slowBMC, class: ofLink, strike: lasting("slow bmcs", "partition")},
	{name: "measured-slow-bmc", activeOnly: true, needs: bmc, own: partitioned | slowBMC, peer: partitioned | slowBMC, class: ofLink,
		strike: func(w *World, m *machine, d time.Duration) {
			m.heart.fenceTime = slowPowerOff + w.c.BMCTime
			m.heart.reportFenceTime()
			w.wait(second)
			lasting("slow bmcs", "partition")(w, m, d)
		}},
}

// unitWatchdog is the time after which systemd kills a daemon that hangs.
const unitWatchdog = 10 * second

func lasting(names ...string) func(*World, *machine, time.Duration) {
	return func(w *World, m *machine, d time.Duration) {
		for _, name := range names {
			w.inflict(name, m, d)
		}
	}
}
