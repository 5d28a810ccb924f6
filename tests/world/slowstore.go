package world

import (
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file follows heartbeatd/fencing/bucket with a store that needs nearly its whole timeout for each request. An answer
// takes a read, and also a write and another read if the holder of the vote changes.

const storeDelay = 1490 * time.Millisecond

type storeState uint8

const (
	storeIdle storeState = iota
	storeReading
	storeWriting // Another request of the core cannot cancel that.
)

// slowStore is one daemon's work on its requests.
type slowStore struct {
	ask   cluster.AskWitness // This is the last request of the core.
	state storeState
	round int // It grows when the core asks for something else.
}

func (h *heart) askSlowStore(a cluster.AskWitness) {
	s := &h.slowStore
	if a.Do != s.ask.Do || a.Word != s.ask.Word {
		if s.round++; s.state == storeReading {
			s.state = storeIdle
		}
	}
	if s.ask = a; s.state == storeIdle {
		h.serveSlowStore()
	}
}

func (h *heart) serveSlowStore() {
	w, s := h.m.w, &h.slowStore
	ask, round := s.ask, s.round
	read := func(then func()) {
		s.state = storeReading
		sent := h.reachesWitness()
		h.after(storeDelay, func() {
			switch {
			case s.round != round:
			case sent && h.reachesWitness():
				then()
			default:
				h.serveSlowStore()
			}
		})
	}
	deliver := func(a quorum.Answer) {
		s.state = storeIdle
		h.event(cluster.WitnessSaid{ID: s.ask.ID, Holder: a.Holder, Waiting: a.Waiting, StateCounter: a.StateCounter})
	}
	read(func() {
		changes := ask.Do == quorum.Take && w.vote.Holder == "" || ask.Do == quorum.Free && w.vote.Holder == h.m.name
		if !changes {
			deliver(h.exchange(ask))
			return
		}
		s.state = storeWriting
		h.after(storeDelay, func() {
			if !h.reachesWitness() {
				h.serveSlowStore()
			} else if a := h.exchange(ask); s.round == round {
				read(func() { deliver(a) })
			} else {
				h.serveSlowStore()
			}
		})
	})
}

// exchange applies a request to the vote. A bucket has no challenge, so that of the witness is answered at once.
func (h *heart) exchange(ask cluster.AskWitness) quorum.Answer {
	w := h.m.w
	for r := h.asker.Ask(ask.ID, ask.Do); ; {
		a := w.vote.Handle(r, strconv.Itoa(w.witnessBoots))
		_, again := h.asker.Hear(a)
		if again == nil {
			return a
		}
		r = *again
	}
}
