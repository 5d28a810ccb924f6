package world

import (
	"reflect"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/daemon/daemontest"
)

// watches is what one incarnation of the daemon has reported about the mirrors and the carrier.
type watches struct {
	reader   daemontest.MirrorReader
	mirrors  cluster.Mirrors
	carriers *cluster.Carriers
	clients  []int // The daemon looks for clients of these groups.
	readings int   // Each reading cancels the one that was scheduled.
}

func (h *heart) readCarriers() {
	w := h.m.w
	var now cluster.Carriers
	if k := &w.cables; min(k.ethIn[h.m.i], k.ethOut[h.m.i]) > k.carrier[h.m.i] {
		now.Links = []string{eth}
		for g := range w.pairs {
			now.Lost = append(now.Lost, model.LostCarrier{Group: g, Resource: 2, Interface: eth})
			if k.repl[0] > 0 && k.repl[1] > 0 || w.c.Setup == Rented {
				now.Replication = append(now.Replication, g)
			}
		}
	}
	if !reflect.DeepEqual(&now, h.carriers) {
		h.carriers = &now
		h.event(now)
	}
}

// probeBalancer reports the contact with the load balancer once in each keepalive.
func (h *heart) probeBalancer() {
	if h.m.w.reachable(h.m) {
		h.event(cluster.BalancerReached{})
	}
	h.after(h.m.w.base.Keepalive, h.probeBalancer)
}

func (h *heart) lookClosely() {
	h.reader.LookClosely()
	h.soon(h.pollMirrors)
}

func (h *heart) pollMirrors() {
	if h.m.w.pairs[0].State(h.m.i).Asleep {
		h.after(daemontest.DrbddLimit, h.readMirrors)
	} else {
		h.readMirrors()
	}
}

// readMirrors reports any change, and schedules the next reading.
func (h *heart) readMirrors() {
	report, wait := h.askDrbdd()
	h.readings++
	reading := h.readings
	h.after(wait, func() {
		if h.readings == reading {
			h.pollMirrors()
		}
	})
	if !reflect.DeepEqual(report, h.mirrors) {
		h.mirrors = report
		h.event(report)
	}
}

func (h *heart) askDrbdd() (report cluster.Mirrors, wait time.Duration) {
	now := h.m.clock.Read(h.m.w.Now())
	var answer control.Answer
	for g, p := range h.m.w.pairs {
		if s := p.State(h.m.i); !s.Running || s.Asleep {
			return h.reader.Unanswered(now, s.Running)
		}
		view := *p.View(h.m.i)
		view.Name = name(g)
		answer.Resources = append(answer.Resources, control.Resource{View: view})
	}
	report, wait = h.reader.Answered(now, answer)
	for g := range min(len(report.List), len(h.m.w.pairs)) { // drbdd's shell remembers that, and not its core.
		report.List[g].SplitBrain = report.List[g].SplitBrain || h.m.w.pairs[g].SawSplit(h.m.i) && !report.List[g].Connected()
	}
	return report, wait
}

// clientServed is called when a client of group g has got an answer from this machine.
func (h *heart) clientServed(g int) {
	if slices.Contains(h.clients, g) {
		h.event(cluster.ClientArrived{Group: g})
	}
}
