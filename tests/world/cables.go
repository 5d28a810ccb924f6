package world

import "time"

// cables are the ways between the machines. eth is each machine's own cable to a switch,
// with the clients behind it; the others are direct.
type cables struct {
	ethIn, ethOut [2]int // how many cuts of this way there are
	serial, repl  [2]int // by the machine that hears nothing

	management [2]int // from a machine to the BMCs and the witness
	bmc        [2]int
	witness    int
	carrier    [2]int // The cut of eth leaves its carrier up.
	balancer   int
	trunk      int // Without it, eth still connects each machine to the clients.

	// These parts are no cables, but fail and are repaired in the same way.
	systemDisk, dataDisk [2]disk
	service              [2]int // The application does not start on this machine.
	slowBMCs             int
}

const (
	eth    = "eth0"
	direct = "eth1"
	serial = "/dev/ttyS0"
)

// cut cuts a way or several for a while; ways are counters of cables.
func (w *World) cut(d time.Duration, what string, ways ...*int) {
	w.note("cut: %s for %s", what, d)
	w.stats.Cuts++
	for _, p := range ways {
		*p++
	}
	w.wire()
	w.After(d, func() {
		if w.calm {
			return // everything was repaired
		}
		w.note("repaired: %s", what)
		for _, p := range ways {
			*p--
		}
		w.wire()
	})
}

// repair ends all cuts.
func (w *World) repair() {
	w.cables = cables{}
	w.wire()
}

// wire tells the networks what the cables are like.
func (w *World) wire() {
	k := &w.cables
	for to := range 2 {
		noEth := k.ethIn[to] > 0 || k.ethOut[1-to] > 0 || k.trunk > 0
		w.net.Path(eth, 1-to, to).Cut = noEth
		w.net.Path(serial, 1-to, to).Cut = k.serial[to] > 0 || k.management != [2]int{}
		cut := k.repl[to] > 0
		if w.c.Shared {
			cut = noEth
		}
		w.net.Path(direct, 1-to, to).Cut = cut
		for _, p := range w.pairs {
			p.Cut(to, cut)
			p.SetDisk(to, k.dataDisk[to].fails > 0, k.dataDisk[to].hangs > 0)
		}
		h := w.machines[to].heart
		h.after(second/10, h.readCarriers)
	}
}

// reachable: a client can talk to a machine.
func (w *World) reachable(m *machine) bool {
	return m.power && w.cables.ethIn[m.i] == 0 && w.cables.ethOut[m.i] == 0 && w.cables.balancer == 0
}
