package world

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

// This file has the BMCs, and the daemon's side of stonith_sequence status-off-on.

const (
	agentTimeout = 20 * second // For this long, fence_ipmilan tries to reach a BMC.
	slowPowerOff = 8 * second  // A slow BMC needs this long to cut the power.
	powerOnPause = 10 * second // These two are those of heartbeatd/fencing/fencer.
	powerOnLimit = 5 * time.Minute
)

// agents is the state of the fence agents on one machine.
type agents struct {
	abort     func()        // It ends the call that the core has started last.
	fencing   bool          // A power-off is running, so there is no power-on.
	powerDue  time.Duration // The peer must be powered on, unless this time has passed. It is on the disk.
	fenceTime time.Duration // The last power-off of a running peer took this long. It is on the disk.
}

// callBMC is one run of an IPMI agent, which the returned function kills. The agent waits for the network. A command that
// has arrived is carried out after the given time, whatever becomes of its sender.
func (h *heart) callBMC(takes time.Duration, command func(), done func(ok bool)) (kill func()) {
	w, run, limit, over := h.m.w, h.run, h.m.w.Now()+agentTimeout, false
	end := func(ok bool) {
		if !over && h.run == run {
			over = true
			done(ok)
		}
	}
	var try func()
	try = func() {
		switch {
		case over, w.Now() >= limit:
			end(false)
		case w.cables.management[h.m.i] > 0, w.cables.bmc[1-h.m.i] > 0:
			h.after(second/4, try)
		case !w.calm && w.Chance(w.c.StonithFail):
			end(false)
		default:
			w.After(takes+w.Between(50*time.Millisecond, w.c.BMCTime), func() {
				command()
				var late time.Duration
				if !w.calm && w.Chance(w.c.StonithLate) {
					late = w.Between(second, 10*second)
				}
				h.m.after(late, func() { end(true) })
			})
		}
	}
	h.after(second/10, try)
	return func() { end(false) }
}

func (h *heart) askPower(a cluster.ProbeFence) {
	off := false
	h.abort = h.callBMC(0, func() {
		off = !h.m.peer().power
	}, func(ok bool) {
		h.event(cluster.FenceDone{Node: a.Node, ID: a.ID, OK: ok, Off: ok && off})
	})
}

// powerOff fences the peer, and powers it on again after a success or an abort.
func (h *heart) powerOff(a cluster.Fence) {
	w, target, began, aborted := h.m.w, h.m.peer(), h.m.w.Now(), false
	var takes time.Duration
	if target.power {
		takes = second // The agent waits before it checks the result.
		if w.cables.slowBMCs > 0 {
			takes = slowPowerOff
		}
	}
	h.fencing = true
	kill := h.callBMC(takes, func() {
		w.stats.Resets++
		w.checkReset(target, "it is powered off by its peer")
		target.off()
		w.booted(target)
	}, func(ok bool) {
		h.fencing = false
		if ok && takes > 0 {
			h.fenceTime = w.Now() - began
			h.reportFenceTime()
		}
		if ok || aborted {
			h.powerDue = w.Now() + powerOnLimit
			h.restorePower()
		}
		h.event(cluster.FenceDone{Node: a.Node, ID: a.ID, OK: ok})
	})
	h.abort = func() {
		aborted = true
		kill()
	}
}

func (h *heart) reportFenceTime() {
	if h.fenceTime > 0 {
		h.event(cluster.FenceTime{Node: h.m.peer().name, Took: h.fenceTime})
	}
}

func (h *heart) restorePower() {
	switch {
	case h.m.w.Now() >= h.powerDue:
	case h.fencing:
		h.after(powerOnPause, h.restorePower)
	default:
		h.callBMC(second, h.m.peer().on, func(ok bool) {
			if ok {
				h.powerDue = 0
			} else {
				h.after(powerOnPause, h.restorePower)
			}
		})
	}
}
