package quorum

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/seeds"
)

// This test explores all states of two nodes and a witness with one group: cuts, crashes, boots, planned stops, resets, a
// witness that is lost and comes back. No state may have the group on both nodes. Time is not in it: that who has to stop
// has stopped when the wait of the other is over is a condition of "waited", and is proved by the clocks (see Limit).

var maxNum = flag.Uint64("num", 3, "greatest number of a level that TestNeverBoth explores")

type modelNode struct {
	Mind
	up, run, dead, waited bool // dead: the other was declared dead; waited: long enough to start its group
	heard, lately         bool // since the other was declared dead; both took part in this run
	he                    Mind
	disk                  Mind // what a boot finds; it differs from Mind only on the node with the sick disk
}

type modelState struct {
	n    [2]modelNode
	conn bool
	w    [2]bool // the witness is heard
	r    uint8   // the baton: 0 free, else the number of its holder + 1
	late [2]bool // a message that gives it back is still on its way

	// Faults that are explored by runs of their own, since all of them together make too many states.
	sick    [2]bool // writes of this node may fail
	forgets bool    // the witness may restart with any holder in its file

	waiting  bool    // the witness has restarted and cannot vote yet
	notAlone [2]bool // what it has heard since

	bucket *storeModel // If it is set, store replaces r, late, waiting and notAlone.
	store  uint32
}

// set changes the state of a node whose disk works.
func (m *modelNode) set(next Mind) { m.Mind, m.disk = next, next }

// ask gives a request to the real Baton, and reports the holder that the answer names.
func (s *modelState) ask(x int, do Op) uint8 {
	if s.bucket != nil {
		return s.toBucket(storeEvent{what: "request", x: x, do: do, word: s.n[x].Word})
	}
	names := modelNames
	b := Baton{Holder: names[s.r]}
	if s.waiting {
		b = Recovering(b.Holder)
		for i, heard := range s.notAlone {
			if heard {
				b.notAlone[names[i+1]] = true
			}
		}
	}
	a := b.Handle(Request{Node: names[x+1], Do: do, Number: 1, Word: s.n[x].Word.String()}, "")
	s.r, s.waiting, s.notAlone = uint8(slices.Index(names[:], b.Holder)), b.Waiting(), [2]bool{b.notAlone["1"], b.notAlone["2"]}
	return uint8(slices.Index(names[:], a.Holder))
}

// rule is one that a test leaves out.
type rule int

const (
	allRules rule = iota
	outBeforeGoodbye
	firstBothThenTheOther
	levelsStepByStep
	askAtLevelZeroOnly
	waitForTheOther
	batonBeforeTakeOver
	ordersInOrder
	resetWithBatonOnly
	writtenBeforeDone
	waitAfterRestart
	onlyHarmlessDisks
	rules
)

func (s *modelState) next(broken rule, add func(what string, x int, t modelState)) {
	c := *s
	c.conn = !s.conn
	add("link", 0, c)
	if s.bucket != nil {
		s.nextInBucket(add)
	}
	for r := uint8(0); s.forgets && s.bucket == nil && r < 3; r++ {
		c := *s
		c.r, c.late, c.notAlone, c.waiting = r, [2]bool{}, [2]bool{}, broken != waitAfterRestart
		add("the witness restarts with another file", 0, c)
	}
	for x := range 2 {
		y := 1 - x
		me, he := s.n[x], s.n[y]
		do := func(what string, f func(c *modelState, m *modelNode)) {
			c := *s
			f(&c, &c.n[x])
			for z := range c.n {
				if s.bucket != nil && s.n[z].up && !c.n[z].up {
					c.toBucket(storeEvent{what: "crash", x: z})
				}
			}
			add(what, x, c)
			for z, sick := range s.sick { // The same step without the write, and the write without the step.
				was, next := s.n[z], c.n[z].Mind
				if !sick || !c.n[z].up || next == was.Mind || c.n[z].disk != next {
					continue
				}
				unwritten, failed := c, *s
				unwritten.n[z].disk, failed.n[z].disk = was.disk, next
				if was.MayPrecedeDisk(next, was.disk.Harmless() || broken == onlyHarmlessDisks) {
					add(what+", only in memory", x, unwritten)
				} else {
					add(what+": the write is reported as failed, but is on the disk", x, failed)
				}
			}
		}
		if s.bucket == nil || x == 0 && *maxNum > 3 { // A request to a bucket can be postponed for ever, so only the levels need this.
			do("witness link", func(c *modelState, m *modelNode) { c.w[x] = !c.w[x] })
		}
		if s.late[x] {
			do("the baton is given back late", func(c *modelState, m *modelNode) {
				c.late[x] = false
				if c.r == uint8(x+1) {
					c.r = 0
				}
			})
		}
		off := func(m *modelNode) { *m = modelNode{Mind: m.disk, disk: m.disk} }
		if !me.up {
			do("boot", func(c *modelState, m *modelNode) { m.up = true })
			continue
		}
		do("crash", func(c *modelState, m *modelNode) {
			off(m)
			if broken == writtenBeforeDone { // the level was not on the disk yet
				m.set(Mind{Word: m.Word})
			}
		})
		if s.waiting && s.w[x] {
			do("send its state to the witness", func(c *modelState, m *modelNode) {
				op := Look
				if m.Word == Alone {
					op = Take
				}
				c.late[x] = false
				c.ask(x, op)
			})
		}
		together := s.conn && he.up
		switch {
		case together && (he.dead || me.dead): // heard again: nobody is dead any more
			do("return", func(c *modelState, m *modelNode) { m.dead, m.waited = false, false })
		case together:
			do("hear", func(c *modelState, m *modelNode) {
				m.heard, m.he = true, he.Mind
				m.lately = m.lately || m.Word == Both && he.Word == Both
			})
		case !me.dead:
			do("declare dead", func(c *modelState, m *modelNode) { m.dead, m.heard, m.waited, m.he = true, false, false, Mind{} })
		}
		// A planned stop; the goodbye is heard, or lost on the way.
		if me.Word == Both {
			gone := func(m *modelNode) {
				was := m.Mind
				off(m)
				if broken != outBeforeGoodbye {
					m.set(was.Left())
				}
			}
			do("leave unheard", func(c *modelState, m *modelNode) { gone(m) })
			if together && !he.dead && !me.dead && he.Word == Both {
				do("leave", func(c *modelState, m *modelNode) {
					gone(m)
					o := &c.n[y]
					o.set(o.Won())
					o.dead, o.waited, o.heard, o.he = true, true, false, Mind{}
				})
			}
		}
		if !me.dead && me.heard {
			lost := !s.w[0] || !s.w[1]
			want := me.Met(me.he, x == 0, lost)
			if broken == firstBothThenTheOther && me.Word == Out && me.he.Word == Alone {
				want = me.Mind
				want.Word = Both
			}
			if broken == levelsStepByStep && lost && want.Level == Between {
				want.Level = Nobody
			}
			// A node takes part again only if the peer has heard it recently, so the peer's wait cannot be over. Only a
			// witness that has lost its state relies on that.
			late := s.forgets && me.Word == Alone && want.Word == Both && he.waited
			if want != me.Mind && !late {
				do(fmt.Sprint(me.Mind, " -> ", want), func(c *modelState, m *modelNode) { m.set(want) })
			}
			if me.Word == Both && me.he.Word == Both && s.r == uint8(x+1) && s.w[x] {
				do("give the baton back", func(c *modelState, m *modelNode) { c.late[x] = true })
			}
			// The ordinary protocol: one of the two runs it, as long as they hear each other.
			if together && !he.dead && he.heard {
				if !me.run && !he.run && !me.Yields(me.he, x == 0) {
					do("start together", func(c *modelState, m *modelNode) { m.run = true })
				}
				if me.run {
					do("hand over", func(c *modelState, m *modelNode) { m.run = false })
				}
			}
		}
		if !me.dead {
			continue
		}
		if (me.MayAsk() || broken == askAtLevelZeroOnly && me.Word == Both) && s.w[x] {
			for _, lost := range []bool{false, true} { // the answer
				do(fmt.Sprint("ask for the baton, answer lost: ", lost), func(c *modelState, m *modelNode) {
					if broken != ordersInOrder {
						c.late[x] = false // the witness takes no order that is older than this one
					}
					switch holder := c.ask(x, Take); {
					case lost, holder == 0:
					case holder == uint8(x+1):
						m.set(m.Won())
					default:
						m.set(m.Refused())
					}
				})
			}
		}
		// A reset. Who has not heard the other in this run does not shoot back.
		if me.Takes() || me.Keeps() && me.lately || broken == resetWithBatonOnly {
			do("reset the other", func(c *modelState, m *modelNode) {
				off(&c.n[y])
				m.set(m.Won())
				m.waited = true
			})
		}
		if me.run && !me.Keeps() {
			do("stop without the baton", func(c *modelState, m *modelNode) { m.run = false })
		}
		if !me.waited && (broken == waitForTheOther || !he.up || !he.run || he.Keeps()) {
			do("waited", func(c *modelState, m *modelNode) { m.waited = true })
		}
		if !me.run && me.waited && (me.Takes() || broken == batonBeforeTakeOver && me.Word == Both) {
			do("take over", func(c *modelState, m *modelNode) { m.run = true })
		}
	}
}

// pack makes one number of a state; 0 is none.
func (s *modelState) pack() (k uint64) {
	add := func(v uint64, bits int) { k = k<<bits | v }
	bit := func(bs ...bool) {
		for _, b := range bs {
			k <<= 1
			if b {
				k |= 1
			}
		}
	}
	mind := func(m Mind) { add(uint64(m.Word), 2); add(uint64(m.Level), 2); add(m.Number, 3) }
	bit(true, s.conn, s.w[0], s.w[1], s.late[0], s.late[1], s.waiting, s.notAlone[0], s.notAlone[1])
	add(uint64(s.r), 2)
	if s.bucket != nil {
		k = 1<<22 | uint64(s.store)
		bit(s.conn, s.w[0])
	}
	for x, n := range s.n {
		if s.sick[x] {
			mind(n.disk)
		}
		bit(n.up, n.run, n.dead, n.waited, n.heard, n.lately)
		mind(n.Mind)
		mind(n.he)
	}
	return k
}

// ways remembers from which state each one was reached first. It is a map of its own since the test spends its time here.
type ways struct {
	slots [][2]uint64 // a state, and the one before it
	count int
}

func (w *ways) slot(k uint64) *[2]uint64 {
	mask := uint64(len(w.slots) - 1)
	for i := k * 0x9e3779b97f4a7c15 >> 20 & mask; ; i = (i + 1) & mask {
		if s := &w.slots[i]; s[0] == k || s[0] == 0 {
			return s
		}
	}
}

// add returns false for a state that is known.
func (w *ways) add(k, from uint64) bool {
	if 2*w.count >= len(w.slots) {
		old := w.slots
		w.slots = make([][2]uint64, max(1<<16, 4*len(old)))
		for _, s := range old {
			if s[0] != 0 {
				*w.slot(s[0]) = s
			}
		}
	}
	s := w.slot(k)
	if s[0] == k {
		return false
	}
	*s = [2]uint64{k, from}
	w.count++
	return true
}

// explore returns the way to a state with the group on both nodes; nil: there is none.
func explore(start modelState, broken rule, visit func(s *modelState)) (way []string, states int) {
	limit := *maxNum
	switch { // These faults multiply the states.
	case start.bucket != nil: // With -num=4 and more, the nodes also agree to do without the bucket.
		limit -= 3
	case start.forgets:
		limit -= 2
	case start.sick != [2]bool{}:
		limit--
	}
	var came ways
	came.add(start.pack(), 0)
	queue, spare := []modelState{start}, []modelState(nil)
	for len(queue) > 0 {
		next := spare[:0]
		for _, s := range queue {
			if visit != nil {
				visit(&s)
			}
			from, found := s.pack(), uint64(0)
			s.next(broken, func(_ string, _ int, t modelState) {
				if t.n[0].Number > limit || t.n[1].Number > limit {
					return
				}
				if k := t.pack(); came.add(k, from) {
					next = append(next, t)
					if t.n[0].run && t.n[1].run {
						found = k
					}
				}
			})
			if found != 0 {
				return retrace(start, found, &came, broken), came.count
			}
		}
		queue, spare = next, queue
	}
	return nil, came.count
}

// retrace tells how a state was reached: each step again from the state before it.
func retrace(start modelState, to uint64, came *ways, broken rule) (way []string) {
	var keys []uint64
	for k := to; k != start.pack(); k = came.slot(k)[1] {
		keys = append(keys, k)
	}
	at := start
	for i := len(keys) - 1; i >= 0; i-- {
		done := false
		at.next(broken, func(what string, x int, t modelState) {
			if !done && t.pack() == keys[i] {
				done, at = true, t
				way = append(way, fmt.Sprintf("node%d: %s", x+1, what))
			}
		})
	}
	return way
}

func modelStart() modelState {
	s := modelState{conn: true, w: [2]bool{true, true}}
	for x := range s.n {
		s.n[x] = modelNode{Mind: Mind{Word: Both}, disk: Mind{Word: Both}, up: true}
	}
	return s
}

// healed is what becomes of a state when all is well again: both take part, and nobody has the baton.
func (s modelState) healed() (modelState, bool) {
	s.conn, s.w, s.late = true, [2]bool{true, true}, [2]bool{}
	for range 40 {
		for x := range s.n {
			m, he := &s.n[x], s.n[1-x].Mind
			m.Mind = m.Met(he, x == 0, false)
			if m.Word == Both && he.Word == Both && s.r == uint8(x+1) {
				s.r = 0
			}
		}
	}
	a, b := s.n[0].Mind, s.n[1].Mind
	return s, a == b && a.Word == Both && a.Level == Decides && s.r == 0
}

func TestNeverBoth(t *testing.T) { exploreAll(t, modelStart()) }

func exploreAll(t *testing.T, start modelState) {
	t.Helper()
	seen, stuck := 0, 0
	way, states := explore(start, allRules, func(s *modelState) {
		if seen++; seen%16 != 0 || stuck > 5 {
			return
		}
		if end, ok := s.healed(); !ok {
			stuck++
			t.Errorf("when all is well again, %v and %v end as %v and %v, the baton with %d", s.n[0].Mind, s.n[1].Mind, end.n[0].Mind, end.n[1].Mind, end.r)
		}
	})
	if way != nil {
		t.Fatalf("both nodes run it (%d states seen):\n%s", states, strings.Join(way, "\n"))
	}
	t.Logf("%d states", states)
}

// No state has two owners either when the witness loses its state or a node cannot write its own, and the nodes agree again
// once all is repaired.
func TestNeverBothWithLostState(t *testing.T) {
	seeds.SkipIfQuick(t, "HB")
	for name, fault := range map[string]func(s *modelState){
		"witness":     func(s *modelState) { s.forgets = true },
		"first node":  func(s *modelState) { s.sick[0] = true },
		"second node": func(s *modelState) { s.sick[1] = true },
	} {
		t.Run(name, func(t *testing.T) {
			start := modelStart()
			fault(&start)
			exploreAll(t, start)
		})
	}
}

func TestEachRuleIsNeeded(t *testing.T) {
	for r := allRules + 1; r < rules; r++ {
		start := modelStart()
		start.forgets, start.sick[0] = r == waitAfterRestart, r == onlyHarmlessDisks
		if way, states := explore(start, r, nil); way == nil {
			t.Errorf("without rule %d nothing happens in %d states", r, states)
		} else {
			t.Logf("without rule %d:\n  %s", r, strings.Join(way, "\n  "))
		}
	}
}
