package simworld

import (
	"io"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// RunMainline is RunStats in a world where a Secondary behaves like the DRBD of mainline Linux: it does not identify
// itself as drbdd, and it acknowledges a barrier as soon as the writes of the epoch are in the cache of its disk.
// Half of the runs cut the power during slow flushes.
func RunMainline(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	early := func(cfg replica.Config, seed uint64) Core { return &earlyAcker{Core: f(cfg, seed)} }
	return newWorld(seed, early, verbose, func(w *world) {
		w.mainline = true
		if seed%2 == 0 {
			w.theme = &darkness
			darkness.adjust(&w.p, w)
		}
	}).result()
}

// MainlineMutations are the faults that RunMainline must detect.
var MainlineMutations = []Mutation{
	{"a barrier acknowledgement of mainline Linux counts as a flush", "D3 D8", trustBarrierAck},
}

// trustBarrierAck makes a node take its peer for one that flushes before it acknowledges a barrier.
func trustBarrierAck(m *mutant) {
	m.event = func(ev replica.Event) replica.Event {
		if up, ok := ev.(replica.Up); ok {
			up.Dialect.Ordered = true
			return up
		}
		return ev
	}
}

// earlyAcker sends P_BARRIER_ACK in the place of its core, once the barrier has arrived and the core has reported every
// write of the epoch as written. The core still flushes before it handles the next packet, as the kernel does.
type earlyAcker struct {
	Core
	writes []uint64       // block IDs that have arrived since the last barrier and are not written yet
	count  uint32         // all writes since the last barrier
	closed []*closedEpoch // epochs whose barrier has arrived, until the core acknowledges it
}

type closedEpoch struct {
	ack    wire.BarrierAck
	writes []uint64 // not written yet
	sent   bool     // the early acknowledgement
}

// Step implements Core.
func (e *earlyAcker) Step(now time.Time, ev replica.Event) (out []replica.Action) {
	e.see(ev)
	for _, a := range e.Core.Step(now, ev) {
		if e.passes(a) {
			out = append(out, a)
		}
	}
	for _, ep := range e.closed {
		if len(ep.writes) > 0 {
			break
		}
		if !ep.sent {
			ep.sent = true
			out = append(out, replica.Send{Sock: wire.MetaSocket, Cmd: wire.CmdBarrierAck, Body: ep.ack})
		}
	}
	return out
}

func (e *earlyAcker) see(ev replica.Event) {
	switch ev := ev.(type) {
	case replica.Up, replica.Down:
		*e = earlyAcker{Core: e.Core}
	case replica.Packet:
		switch ev.Cmd {
		case wire.CmdData:
			e.writes, e.count = append(e.writes, ev.Body.(wire.Data).BlockID), e.count+1
		case wire.CmdTrim, wire.CmdZeroes:
			e.writes, e.count = append(e.writes, ev.Body.(wire.Trim).BlockID), e.count+1
		case wire.CmdBarrier:
			e.closed = append(e.closed, &closedEpoch{ack: wire.BarrierAck{Number: ev.Body.(wire.Barrier).Number, SetSize: e.count}, writes: e.writes})
			e.writes, e.count = nil, 0
		}
	}
}

// passes follows an action of the core. It returns false for an acknowledgement that was sent early.
func (e *earlyAcker) passes(a replica.Action) bool {
	switch a := a.(type) {
	case replica.HangUp:
		*e = earlyAcker{Core: e.Core}
	case replica.Send:
		if a.Cmd == wire.CmdBarrierAck && len(e.closed) > 0 {
			ep := e.closed[0]
			e.closed = e.closed[1:]
			return !ep.sent
		}
		if a.Cmd == wire.CmdWriteAck || a.Cmd == wire.CmdRSWriteAck {
			written := func(id uint64) bool { return id == a.Body.(wire.BlockAck).BlockID }
			e.writes = slices.DeleteFunc(e.writes, written)
			for _, ep := range e.closed {
				ep.writes = slices.DeleteFunc(ep.writes, written)
			}
		}
	}
	return true
}
