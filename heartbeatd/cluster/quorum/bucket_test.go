package quorum

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// This file puts a bucket in the place of the witness in the exploration of explore_test.go. The nodes run the real
// Bucket.Step. A write arrives at any later time or never, also after its node has crashed.

var modelNames = [...]string{"", "1", "2"}

// store is the object, the writes on their way to it, and what each node knows.
type store struct {
	object Object
	stamp  string
	flying [2]Object // Each is conditional on the present object. Only one can succeed, so one for each node is enough.
	node   [2]Bucket
	beaten [2]Object // These writes have lost against another one. A faulty store accepts them after a deletion.
}

// storeEvent is a request of a node, or an event of the store itself.
type storeEvent struct {
	what    string
	x       int
	do      Op
	word    Word
	earlier bool // A new write is lost, so the node's earlier write remains on its way.
	holder  string
}

type storeResult struct {
	id     uint32
	holder uint8
	done   bool
}

// storeModel numbers the states of the store, and remembers the transitions between them.
type storeModel struct {
	states []store
	ids    map[store]uint32
	steps  []map[storeEvent]storeResult
	faults []storeEvent
	broken string
}

func bucketStart(broken string, faults ...storeEvent) modelState {
	m := &storeModel{ids: map[store]uint32{}, faults: faults, broken: broken}
	first := Bucket{Seen: Version{1, "a"}}
	s := modelStart()
	s.forgets = len(faults) > 0
	s.bucket, s.store = m, m.id(store{object: Object{Counter: 1}, stamp: "a", node: [2]Bucket{first, first}})
	return s
}

// id keeps only the order of the counters, and forgets what can have no further effect. That makes the model finite.
func (m *storeModel) id(s store) uint32 {
	counters := []*uint64{&s.object.Counter}
	for x := range s.node {
		n := &s.node[x]
		if n.base != (Version{s.object.Counter, s.stamp}) {
			n.base = Version{}
		}
		if n.sent != s.object && n.sent != s.flying[x] || n.sent.Holder != modelNames[x+1] {
			n.sent = Object{}
		}
		counters = append(counters, &s.flying[x].Counter, &s.beaten[x].Counter, &n.Seen.Counter, &n.sent.Counter, &n.base.Counter)
	}
	if s.object != s.node[0].sent && s.object != s.node[1].sent {
		s.object.Writer, s.object.Run = "", 0
	}
	order := []uint64{0}
	for _, c := range counters {
		order = append(order, *c)
	}
	order = slices.Compact(slices.Sorted(slices.Values(order)))
	for _, c := range counters {
		*c = uint64(slices.Index(order, *c))
	}
	id, known := m.ids[s]
	if !known {
		id = uint32(len(m.states))
		m.ids[s], m.states, m.steps = id, append(m.states, s), append(m.steps, map[storeEvent]storeResult{})
	}
	return id
}

// replace changes the object, so that all writes on their way will fail. Each upload has a stamp that no node has seen.
func (s *store) replace(o Object) {
	s.object, s.stamp, s.flying = o, "a", [2]Object{}
	for x := range s.node {
		s.node[x].Seen.Stamp, s.node[x].base = "b", Version{}
	}
}

func (m *storeModel) apply(s *store, ev storeEvent) (a Answer) {
	n := &s.node[ev.x]
	switch ev.what {
	case "request":
		if m.broken == "a vote needs a write of this incarnation" && s.object.Holder == modelNames[ev.x+1] && n.base.Counter == 0 {
			n.sent = s.object
		}
		if m.broken == "stamps are compared" && n.Seen.Counter == s.object.Counter {
			n.Seen.Stamp = s.stamp
		}
		var next Object
		a, next = n.Step(s.object, s.stamp, Request{Node: modelNames[ev.x+1], Run: 1, Do: ev.do, Word: ev.word.String()})
		if !a.Done && (!ev.earlier || s.flying[ev.x].Counter == 0) {
			s.flying[ev.x] = next
		}
	case "a write arrives":
		other := s.flying[1-ev.x]
		if s.flying[ev.x].Counter != 0 {
			s.replace(s.flying[ev.x])
		}
		switch m.broken {
		case "writes are conditional":
			s.flying[1-ev.x] = other
		case "If-Match fails on a missing object":
			s.beaten[1-ev.x] = other
		}
	case "crash":
		*n = Bucket{Seen: n.Seen}
	case deletion:
		s.replace(Object{})
		s.flying, s.beaten = s.beaten, [2]Object{}
	case knownRestore:
		s.replace(Object{Counter: min(s.node[0].Seen.Counter, s.node[1].Seen.Counter), Holder: ev.holder})
	case unknownRestore:
		s.replace(Object{Counter: max(s.node[0].Seen.Counter, s.node[1].Seen.Counter)})
	default:
		panic(ev.what)
	}
	return a
}

func (m *storeModel) step(id uint32, ev storeEvent) storeResult {
	r, known := m.steps[id][ev]
	if !known {
		s := m.states[id]
		a := m.apply(&s, ev)
		r = storeResult{m.id(s), uint8(slices.Index(modelNames[:], a.Holder)), a.Done}
		m.steps[id][ev] = r
	}
	return r
}

// toBucket applies an event, and returns the holder that an answer names.
func (s *modelState) toBucket(ev storeEvent) uint8 {
	r := s.bucket.step(s.store, ev)
	s.store = r.id
	return r.holder
}

// nextInBucket adds the events of the store, and the requests that cannot change the state of a node.
func (s *modelState) nextInBucket(add func(what string, x int, t modelState)) {
	try := func(ev storeEvent) {
		c := *s
		if c.toBucket(ev); c.store != s.store {
			add(cmp.Or(string(ev.do), ev.what), ev.x, c)
		}
	}
	for _, fault := range s.bucket.faults {
		try(fault)
	}
	for x, me := range s.n {
		try(storeEvent{what: "a write arrives", x: x})
		if !me.up || !s.w[x] {
			continue
		}
		ops := []Op{Look}
		switch {
		case me.Word == Alone, me.dead && me.MayAsk():
			ops = append(ops, Take)
		case !me.dead && me.heard && me.Word == Both && me.he.Word == Both:
			ops = append(ops, Free)
		}
		for _, op := range ops {
			try(storeEvent{what: "request", x: x, do: op, word: me.Word})
			try(storeEvent{what: "request", x: x, do: op, word: me.Word, earlier: true})
		}
	}
}

// checkRecovery makes sure that two nodes in contact bring each state of the store back to a free vote.
func (m *storeModel) checkRecovery(t *testing.T) {
	t.Helper()
	for _, s := range m.states {
		start := s
		var a [2]Answer
		for i := range 16 {
			a[i%2] = m.apply(&s, storeEvent{what: "request", x: i % 2, do: Free, word: Both})
			m.apply(&s, storeEvent{what: "a write arrives", x: i % 2})
		}
		if free := (Answer{Run: 1, Number: 1, Done: true}); a[0] != free || a[1] != free {
			t.Fatalf("from %+v, the nodes end with the answers %+v", start, a)
		}
	}
}

var lostObject = flag.Bool("lost-object", false, "also explore a bucket whose object is deleted or restored; make sim does")

const (
	deletion       = "the object is deleted"
	knownRestore   = "a copy that both nodes have read is restored"
	unknownRestore = "a copy that one node has not read is restored"
)

func TestNeverBothWithBucket(t *testing.T) {
	var faults []storeEvent
	if *lostObject {
		faults = []storeEvent{{what: deletion}, {what: knownRestore}, {what: knownRestore, holder: "1"}, {what: knownRestore, holder: "2"}}
	}
	start := bucketStart("", faults...)
	exploreAll(t, start)
	start.bucket.checkRecovery(t)
}

// The first two rows are rules of Bucket. The test of a store looks for the next two, and the last is a stated limit.
func TestEachRuleOfBucketIsNeeded(t *testing.T) {
	for rule, faults := range map[string][]storeEvent{
		"a vote needs a write of this incarnation": nil,
		"stamps are compared":                      {{what: knownRestore}},
		"writes are conditional":                   nil,
		"If-Match fails on a missing object":       {{what: deletion}},
		"only known copies are restored":           {{what: unknownRestore}},
	} {
		if faults != nil && !*lostObject {
			continue
		}
		if way, states := explore(bucketStart(rule, faults...), allRules, nil); way == nil {
			t.Errorf("without the rule %q, nothing happens in %d states", rule, states)
		} else {
			t.Logf("without the rule %q:\n  %s", rule, strings.Join(way, "\n  "))
		}
	}
}

// A late request for the vote would otherwise keep the peer from winning it.
func TestLaterRequestCancelsLateWrite(t *testing.T) {
	var b Bucket
	free := Object{Counter: 7}
	if a, next := b.Step(free, "s", Request{Node: "a", Do: Take, Word: "both"}); a.Done || next.Holder != "a" {
		t.Fatalf("got %+v and %+v, want a write that takes the vote", a, next)
	}
	a, next := b.Step(free, "s", Request{Node: "a", Do: Look, Word: "both"})
	if got, want := fmt.Sprint(a.Done, next), fmt.Sprint(false, Object{Counter: 8, Writer: "a"}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// An idle node writes only now and then to let the object show a revert, because each write costs money.
func TestBucketKeepsTheStateCounter(t *testing.T) {
	o, writes := Object{Counter: 1}, 0
	look := func(b *Bucket, counter uint64) Answer {
		for {
			a, next := b.Step(o, "", Request{Node: "a", Do: Look, Word: "both", StateCounter: counter})
			if a.Done {
				return a
			}
			o, writes = next, writes+1
		}
	}
	var running, reverted Bucket
	for counter := range uint64(70) {
		look(&running, counter)
	}
	if a := look(&reverted, 5); a.StateCounter != 60 || writes != 2 {
		t.Errorf("a reverted node reads %d after %d writes, want 60 after 2", a.StateCounter, writes)
	}
}
