package rehearse

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

// supply is the state of a machine's power supply.
type supply uint8

const (
	intact    supply = iota
	defective        // The fence device answers, but cannot power the machine on.
	unplugged        // The fence device has no power either.
)

const (
	statusTime   = 300 * time.Millisecond // A fence agent needs this time if it has nothing to switch off.
	agentTimeout = 20 * time.Second       // It tries for this long to reach its device.
)

func (m *machine) reachesDevice(of *machine) bool { return !m.isolated && of.supply != unplugged }

// callDevice plays a fence agent. Once it has reached the device, an abort no longer stops the command.
func (m *machine) callDevice(a cluster.Fence, took time.Duration, command func(target *machine) (off bool)) {
	target, aborts, deadline := m.w.nodes[m.w.nodeOf(a.Node)], m.aborts[a.Node], m.w.Now()+agentTimeout
	m.when(func() bool { return m.reachesDevice(target) || m.aborts[a.Node] != aborts || m.w.Now() >= deadline }, func() {
		if !m.reachesDevice(target) || m.aborts[a.Node] != aborts {
			m.report(cluster.FenceDone{Node: a.Node, ID: a.ID, Result: "bad"})
			return
		}
		m.later(took, func() {
			off := command(target)
			m.event(cluster.FenceDone{Node: a.Node, ID: a.ID, OK: true, Result: "OK", Off: off})
		})
	})
}

func (m *machine) probeFence(a cluster.ProbeFence) {
	m.callDevice(cluster.Fence(a), statusTime, func(target *machine) bool { return !target.on })
}

func (m *machine) fence(a cluster.Fence) {
	w, took := m.w, resetTime
	if w.s.Config.FenceInSteps && !w.nodes[w.nodeOf(a.Node)].on {
		took = statusTime
	}
	if m.reachesDevice(w.nodes[w.nodeOf(a.Node)]) {
		w.tell(m, false, "fences %s", a.Node)
	}
	m.callDevice(a, took, func(target *machine) bool {
		if target.on {
			w.tell(target, false, "is fenced")
			w.resets++
			target.reboots()
			m.report(cluster.FenceTime{Node: a.Node, Took: took})
		} else if w.s.Config.FenceInSteps {
			target.powerOn()
		}
		return false
	})
}

func (m *machine) powerOn() {
	if !m.on && m.supply == intact {
		m.w.tell(m, false, "is powered on")
		m.reboots()
	}
}
