package world

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

// fence is the STONITH device: it takes the power away and gives it back. It may fail, and it
// may be late with its answer.
func (w *World) fence(m *machine, a cluster.Fence) {
	run := m.heart.run
	t := m.peer()
	answer := func(ok bool) {
		if m.heart.run == run {
			m.heart.event(cluster.FenceDone{Node: a.Node, ID: a.ID, OK: ok, Result: "bad"})
		}
	}
	if w.c.Mutation == FenceNotAwaited {
		m.after(0, func() { answer(true) })
		return
	}
	w.After(w.Between(50*time.Millisecond, 1500*time.Millisecond), func() {
		ok := w.calm || !w.Chance(w.c.StonithFail)
		w.note("%s is reset by %s: %v", t, m, ok)
		if ok {
			w.stats.Resets++
			t.off()
			w.booted(t)
			w.After(w.Between(second/2, 3*second), t.on)
		}
		late := time.Duration(0)
		if !w.calm && w.Chance(w.c.StonithLate) {
			late = w.Between(time.Second, 10*time.Second)
		}
		m.after(late, func() { answer(ok) })
	})
}

// agentTimeout is how long fence_ipmilan tries to reach a BMC.
const agentTimeout = 20 * second

// callBMC is one run of an IPMI agent. It waits for the network, and a command that has arrived cannot be taken back.
func (h *heart) callBMC(a cluster.Fence, command func()) {
	w, run, agents, limit := h.m.w, h.run, h.agents, h.m.w.Now()+agentTimeout
	off := false
	end := func(ok bool) {
		if h.run == run {
			h.event(cluster.FenceDone{Node: a.Node, ID: a.ID, OK: ok && h.agents == agents, Off: off})
		}
	}
	var try func()
	try = func() {
		switch {
		case h.agents != agents, w.Now() >= limit:
			end(false)
		case w.cables.management[h.m.i] > 0, w.cables.bmc[1-h.m.i] > 0:
			h.m.after(second/4, try)
		case !w.calm && w.Chance(w.c.StonithFail):
			end(false)
		default:
			w.After(w.Between(50*time.Millisecond, 1500*time.Millisecond), func() {
				command()
				off = !h.m.peer().power
				var late time.Duration
				if !w.calm && w.Chance(w.c.StonithLate) {
					late = w.Between(second, 10*second)
				}
				h.m.after(late, func() { end(true) })
			})
		}
	}
	h.m.after(second/10, try)
}

// fenceInSteps powers the peer off. It comes on again only if this machine survives to send the command.
func (h *heart) fenceInSteps(a cluster.Fence) {
	w, target := h.m.w, h.m.peer()
	h.callBMC(a, func() {
		w.note("%s is powered off by %s", target, h.m)
		w.stats.Resets++
		target.off()
		w.booted(target)
		h.m.after(w.Between(2*second, 4*second), target.on)
	})
}
