package quorum

import (
	"fmt"
	"strconv"
	"strings"
)

// Word is what a node of two keeps on its disk about the other one.
type Word uint8

const (
	Out   Word = iota // the other acts alone: this node runs nothing until it hears it again. Also of a new node
	Both              // the other takes part: to go on without it this node needs the baton
	Alone             // this node acts alone; also after a boot, without asking
)

func (w Word) String() string { return [...]string{"out", "both", "alone"}[w] }

// Level says what a split means while the word is both.
type Level uint8

const (
	Decides Level = iota // the baton decides
	Between              // nobody may ask; who is cut off stops
	Nobody               // the witness is away. Nobody may ask; who serves goes on, nobody takes over
)

// Mind is what a node keeps on its disk. It is there before the node acts on it or sends it, except as MayPrecedeDisk allows.
type Mind struct {
	Word   Word
	Level  Level
	Number uint64 // of the level: never used twice, odd ones belong to the second node of ha.cf
}

// raise is the number for a level that nobody has had.
func (m Mind) raise(level Level, he Mind, first bool) Mind {
	n := max(m.Number, he.Number) + 1
	if n%2 == 0 != first {
		n++
	}
	m.Level, m.Number = level, n
	return m
}

// Met is the mind that a node has to write next while the two hear each other and tell each other their minds; the same
// one if there is nothing to do. first: it is the first node of ha.cf. lost: one of them does not hear the witness.
func (m Mind) Met(he Mind, first, lost bool) Mind {
	same := m.Level == he.Level && m.Number == he.Number
	newer := he.Number > m.Number
	want := Decides
	if lost {
		want = Nobody
	}
	switch {
	case m.Word == Alone && he.Word == Alone: // a person said that the other was off, or nobody asked it
		if !first {
			m.Word = Out
		}
	case m.Word == Alone && he.Word == Out:
		switch {
		case m.Level != want || newer:
			return m.raise(want, he, first)
		case same:
			m.Word = Both // the other follows when it has heard that
		}
	case m.Word == Both && he.Word == Alone:
		m.Word = Out // it went on without this node, which never knew
	case m.Word == Out && he.Word == Out: // both are new, or were stopped at the same time
		m.Word = Both
		return m.raise(Between, he, first)
	case m.Word == Both && he.Word == Out && newer:
		return m.raise(Between, he, first) // it has had a level that this node never heard of
	case m.Word == Out && newer:
		m.Level, m.Number = he.Level, he.Number
	case m.Word == Out && he.Word == Both && same:
		m.Word = Both
	case m.Word == Both && he.Word == Both:
		return m.level(he, first, lost)
	}
	return m
}

// level lets the first node lead: one step at a time, each after the other node has copied the last one.
func (m Mind) level(he Mind, first, lost bool) Mind {
	newer := he.Number > m.Number
	same := m.Level == he.Level && m.Number == he.Number
	switch {
	case !first && newer:
		m.Level, m.Number = he.Level, he.Number
	case first && newer:
		return m.raise(Between, he, first) // the other led in the meantime
	case first && same && lost && m.Level < Nobody:
		return m.raise(m.Level+1, he, first)
	case first && !lost && m.Level == Between && he.Level == Decides:
		return m.raise(Decides, he, first) // The peer never followed, perhaps because it cannot write its disk.
	case first && same && !lost && m.Level > Decides:
		return m.raise(m.Level-1, he, first)
	}
	return m
}

// Yields: a node that hears the other one has to write first that it is out. It starts nothing before.
func (m Mind) Yields(he Mind, first bool) bool {
	return m.Word != Out && m.Met(he, first, false).Word == Out
}

// MayAsk: the other one is lost, and the baton decides who goes on.
func (m Mind) MayAsk() bool { return m.Word == Both && m.Level == Decides }

// Keeps: a node that has lost the other one may go on with what it runs.
func (m Mind) Keeps() bool { return m.Word == Alone || m.Word == Both && m.Level == Nobody }

// Takes: it may also start what the other one ran, once that has surely stopped.
func (m Mind) Takes() bool { return m.Word == Alone }

// Won is the mind of who got the baton, or knows for certain that the other one is off or has left.
func (m Mind) Won() Mind { m.Word = Alone; return m }

// Refused is the mind of who did not get it.
func (m Mind) Refused() Mind { m.Word = Out; return m }

// Left is the mind of a node that has stopped everything and says goodbye. Who is alone stays so: it is the first to serve.
func (m Mind) Left() Mind {
	if m.Word == Both {
		m.Word = Out
	}
	return m
}

// String is the form on the disk and in messages: WORD LEVEL NUMBER.
func (m Mind) String() string {
	return fmt.Sprintf("%s %d %x", m.Word, m.Level, m.Number)
}

// ParseMind reads what String wrote.
func ParseMind(s string) (m Mind, ok bool) {
	f := strings.Fields(s)
	if len(f) != 3 {
		return Mind{}, false
	}
	level, err1 := strconv.ParseUint(f[1], 10, 8)
	number, err2 := strconv.ParseUint(f[2], 16, 62)
	for w := Out; w <= Alone; w++ {
		if f[0] == w.String() && err1 == nil && err2 == nil && Level(level) <= Nobody {
			return Mind{Word: w, Level: Level(level), Number: number}, true
		}
	}
	return Mind{}, false
}
