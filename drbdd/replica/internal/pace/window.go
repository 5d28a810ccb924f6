package pace

import (
	"math/bits"
	"time"
)

// maxQueue is the longest that requests may queue behind each other, unless the round trip is more than twice as long.
// On a slow link, a longer queue would delay state changes and the first write of an application by many seconds.
const maxQueue = 100 * time.Millisecond

// meter measures the answers to requests. A request that takes longer than the fastest one has waited in a queue.
type meter struct {
	arrived int64         // blocks, in this turn
	average float64       // blocks per turn, in about the last second
	latency time.Duration // of the fastest request in this turn
	last    time.Duration // of the latest request
	base    time.Duration // of the fastest request of the resync: the round trip and the time of both disks
	hasBase bool
}

func (m *meter) add(blocks int64, latency time.Duration) {
	if m.arrived == 0 || latency < m.latency {
		m.latency = latency
	}
	if !m.hasBase || latency < m.base {
		m.base, m.hasBase = latency, true
	}
	m.arrived, m.last = m.arrived+blocks, latency
}

func (m *meter) nextTurn() {
	m.average += (float64(m.arrived) - m.average) / 10
	m.arrived = 0
}

// queues reports whether the disks or the link were full in this turn. A larger window would then only add delay.
func (m meter) queues() bool { return m.latency > m.base+m.base/2 }

// congested reports whether the queue was too long even without an application.
func (m meter) congested() bool { return m.queues() && m.latency > m.base+maxQueue }

// window is the number of blocks that may be in flight. It changes once per turn. In its methods, behind tells that the
// window has kept the resync from spending its budget.
type window int64

// piece is the size of a request. With several in flight, one is read while another is sent or written. A request has
// 64 KiB as soon as two of them fit, because smaller ones waste CPU time. A power of two keeps the requests aligned.
func (w window) piece() int64 {
	const small, largest = 16, 256
	n := min(max(1, min(w/2, small), w/8), largest)
	return 1 << (bits.Len64(uint64(n)) - 1)
}

// withoutApplication is the next window while only speed matters.
func (w window) withoutApplication(m meter, behind bool) window {
	switch {
	case m.congested():
		return w.drained(m)
	case behind:
		return w + window(m.arrived)
	}
	return w
}

// besideApplication is the next window while the latency of writes matters. It grows to fill a link with a long round
// trip, where that delays nothing, and if the resync is starved: slower than its guaranteed rate.
func (w window) besideApplication(m meter, behind, starved bool) window {
	switch {
	case m.congested():
		return w.drained(m)
	case behind && (starved || !m.queues()):
		return w + min(window(m.arrived), w/2+1)
	}
	return w - (w+7)/8
}

// drained is the window at which the queue is just acceptable, at the speed of this turn.
func (w window) drained(m meter) window {
	return min(w, window(float64(m.arrived)*float64(m.base+max(m.base/2, maxQueue))/float64(Turn)))
}
