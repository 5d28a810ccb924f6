package simworld

import (
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// TwoPrimariesMutations are the rules that RunTwoPrimaries must miss when they are taken out.
var TwoPrimariesMutations = []Mutation{
	{"a write that is to be made again counts as done", "D2 D3 D6", noRetry},
	{"a write of the peer is not held back", "D2 D3 D6 contract", noHolding},
	{"a flush does not wait for the other disk", "D8 D1", flushAlone},
}

func noRetry(m *mutant) {
	m.event = func(ev replica.Event) replica.Event {
		if p, ok := ev.(replica.Packet); ok && p.Cmd == wire.CmdRetryWrite {
			p.Cmd = wire.CmdWriteAck
			return p
		}
		return ev
	}
}

// noHolding lets both nodes take their own write for the one that stays.
func noHolding(m *mutant) {
	m.event = func(ev replica.Event) replica.Event {
		switch e := ev.(type) {
		case replica.Up:
			e.Resolve = true
			return e
		case replica.Packet:
			if e.Cmd == wire.CmdSuperseded {
				e.Cmd = wire.CmdWriteAck
			}
			return e
		}
		return ev
	}
}

// flushAlone answers a flush when the own disk is through with it.
func flushAlone(m *mutant) {
	var asked *replica.Request
	byDisk, answered := map[uint64]replica.Request{}, map[uint64]bool{}
	var due []replica.Action
	m.event = func(ev replica.Event) replica.Event {
		asked = nil
		switch e := ev.(type) {
		case replica.Request:
			if e.Op == replica.Flush {
				asked = &e
			}
		case replica.DiskDone:
			if r, ok := byDisk[e.ID]; ok && e.OK && !answered[r.ID] {
				answered[r.ID] = true
				due = append(due, replica.Complete{Vol: r.Vol, ID: r.ID})
			}
		}
		return ev
	}
	m.action = func(a replica.Action, out func(replica.Action), _ func(replica.Event)) {
		for _, c := range due {
			out(c)
		}
		due = nil
		if d, ok := a.(replica.Disk); ok && d.Op == replica.Flush && asked != nil {
			byDisk[d.ID] = *asked
		}
		if c, ok := a.(replica.Complete); ok {
			if answered[c.ID] {
				return
			}
			answered[c.ID] = true
		}
		out(a)
	}
}
