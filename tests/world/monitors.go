package world

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file answers the core's questions about resources and ping nodes.

// readyTimeout is how long the check of PostgreSQL waits for a server that hangs.
const readyTimeout = 3 * second

func (h *heart) check(a cluster.Ask) {
	m := h.m.w.base.Monitors[a.Monitor]
	s := h.m.services[m.Group]
	answer := func(result monitor.Answer) {
		if result != monitor.Good {
			h.readMirrors()
		}
		h.event(cluster.Answered{Monitor: a.Monitor, ID: a.ID, Answer: result})
	}
	h.soon(func() {
		switch r := s.chain[m.Resource]; {
		case m.OwnCheck && s.app.hung:
			h.after(readyTimeout, func() { answer(monitor.Bad) })
		case r.status():
			answer(monitor.Good)
		case r == s.app:
			answer(monitor.Crashed)
		default:
			answer(monitor.Bad)
		}
	})
}

// processEnded notifies the monitor that holds the main process of the group's unit.
func (h *heart) processEnded(s *service) {
	i := slices.IndexFunc(h.m.w.base.Monitors, func(m model.Monitor) bool { return m.Group == s.g && s.chain[m.Resource] == s.app && !m.OwnCheck })
	h.after(second/4, func() { h.event(cluster.Answered{Monitor: i, Answer: monitor.Bad}) })
}

func (h *heart) probe(a cluster.Probe) {
	h.soon(func() {
		stopped := func(r model.ResourceAt) bool { return !h.m.services[r.Group].chain[r.Resource].status() }
		h.event(cluster.Probed{ID: a.ID, Running: slices.DeleteFunc(slices.Clone(a.Resources), stopped)})
	})
}

func (h *heart) ping(a cluster.Echo) {
	if h.m.w.reachable(h.m) {
		h.soon(func() { h.event(cluster.Packet{Link: a.Node, Frame: a.Frame}) })
	}
}
