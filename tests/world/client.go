package world

import "time"

// client is a client of a group's address: it changes records, one request at a time,
// and goes on when it is answered or has waited long enough.
type client struct {
	w      *World
	g      int
	ledger *ledger
	found  *machine // where its packets for the address go: who announced it last
	last   uint64   // number of the last attempt
	gone   bool

	committed time.Duration // when the last durable write was acknowledged
	longest   time.Duration // This is the longest wait for one since Progress.From.
	reconnect func()        // It gives the last request up, as after a TCP reset.
}

// clientPatience is how long it waits for an answer.
const clientPatience = 2 * time.Second

func newClient(w *World, g int) *client {
	c := &client{w: w, g: g, reconnect: func() {}}
	c.ledger = newLedger(c)
	return c
}

// think waits a while, and asks for something.
func (c *client) think() {
	c.w.After(c.w.Between(c.w.c.Think/4, 2*c.w.c.Think), func() {
		if !c.gone && c.w.err() == nil {
			c.ask()
		}
	})
}

func (c *client) ask() {
	w := c.w
	s := c.server()
	if s == nil {
		c.think()
		return
	}
	c.last++
	record, number, sync := w.Intn(records), c.last, w.Chance(0.7) || w.c.Timed
	over := false
	next := func() {
		if !over {
			over = true
			c.think()
		}
	}
	w.After(clientPatience, next)
	if w.init != nil {
		c.reconnect = next
	}
	run := s.app.run
	w.After(w.Between(100*time.Microsecond, time.Millisecond), func() {
		s.m.post(func() {
			if s.app.run != run || !s.app.ready || s.app.hung || !s.vip || !s.m.power {
				return
			}
			overtaken := s.m.clockPause.overtaken && s.m.peer().services[c.g].fs.mounted
			s.app.change(record, number, sync, func() {
				if sync && overtaken {
					w.fail("X1", "%s acknowledges a write of group %d after its pause, although its peer has taken over", s.m, c.g)
				}
				if w.reachable(s.m) {
					w.stats.Acked++
					s.m.heart.clientServed(c.g)
					w.acknowledged(s, sync)
					if sync {
						c.checkProgress()
					}
					next()
				}
			})
		})
	})
}

// server is who answers for the address now.
func (c *client) server() *service {
	w := c.w
	answers := func(m *machine) bool {
		return m != nil && w.reachable(m) && m.services[c.g].vip && m.services[c.g].app.ready
	}
	if !answers(c.found) {
		c.found = nil
		for _, m := range w.machines {
			if answers(m) && !m.asleep() { // A paused machine answers no ARP request.
				c.found = m
			}
		}
	}
	if c.found == nil {
		return nil
	}
	return c.found.services[c.g]
}
