package replica

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/wire"
)

// cost is what some requests cause. A write with FUA counts as a flush, because many disks carry it out as one.
type cost struct{ primaryFlushes, secondaryFlushes, barriers int }

// mirror is a Primary and a Secondary whose packets and disk requests arrive at once.
type mirror struct {
	t                  *testing.T
	primary, secondary *Resource
	cost               cost
	open               int // requests that are not completed
	written            uint64
	later              time.Duration // The next event comes so much later than the last one.
}

func newMirror(t *testing.T) *mirror {
	t.Helper()
	return &mirror{t: t, primary: connectedVolume(t, wire.Primary, wire.Secondary).r, secondary: connectedVolume(t, wire.Secondary, wire.Primary).r}
}

type delivery struct {
	to *Resource
	ev Event
}

// run makes the requests of a pattern that many times, and returns what they cost. W is a write, U is a write with
// FUA, and F is a flush. The letters of a word are submitted together, and each word waits for the previous one.
func (m *mirror) run(pattern string, times int) cost {
	m.t.Helper()
	m.cost = cost{}
	for word := range strings.FieldsSeq(strings.Repeat(pattern+" ", times)) {
		var queue []delivery
		for _, letter := range word {
			m.open++
			m.written++
			q := Request{ID: m.written, Op: Flush}
			if letter != 'F' {
				q = Request{ID: m.written, Op: Write, Sector: m.written % 1024 * 8, Size: 4096, Buf: 1, FUA: letter == 'U'}
			}
			queue = append(queue, delivery{m.primary, q})
		}
		if m.deliver(queue); m.open > 0 {
			m.t.Fatalf("%d requests of %q are not completed", m.open, word)
		}
	}
	return m.cost
}

func (m *mirror) deliver(queue []delivery) {
	for ; len(queue) > 0; queue = queue[1:] {
		r, other, flushes := m.primary, m.secondary, &m.cost.primaryFlushes
		if queue[0].to == other {
			r, other, flushes = other, r, &m.cost.secondaryFlushes
		}
		now := r.sched.Now().Add(m.later)
		m.later = 0
		for _, a := range r.Step(now, queue[0].ev) {
			switch a := a.(type) {
			case Disk:
				if a.Op == Flush || a.FUA {
					*flushes++
				}
				queue = append(queue, delivery{r, DiskDone{ID: a.ID, OK: true}})
			case Meta:
				queue = append(queue, delivery{r, MetaDone{ID: a.ID, OK: true}})
			case Send:
				if a.Cmd == wire.CmdBarrier {
					m.cost.barriers++
				}
				queue = append(queue, delivery{other, Packet{Sock: a.Sock, Cmd: a.Cmd, Body: a.Body, Buf: a.Buf, Size: a.Size}})
			case Complete:
				m.open--
			}
		}
	}
}

const warmUp, rounds = 12, 50

func TestFlushesForEachCommit(t *testing.T) {
	for name, c := range map[string]struct {
		pattern string
		want    cost // for one round
	}{
		"write and fdatasync":                {"W F", cost{1, 1, 0}},
		"a second flush has nothing to do":   {"W F F", cost{1, 1, 0}},
		"ext4 fsync on a device without FUA": {"W W F W F", cost{2, 2, 1}},
		"ext4 fsync on a device with FUA":    {"W W F U", cost{2, 2, 1}},
		"group commit":                       {"WWWW F", cost{1, 1, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMirror(t)
			m.run(c.pattern, warmUp)
			want := cost{c.want.primaryFlushes * rounds, c.want.secondaryFlushes * rounds, c.want.barriers * rounds}
			if got := m.run(c.pattern, rounds); got != want {
				t.Errorf("%d times %q cost %+v, want %+v", rounds, c.pattern, got, want)
			}
		})
	}
}

// The Secondary flushes early when an epoch is as long as the last one. An epoch of FUA writes that the timer has ended
// must not make it expect a barrier after the wrong number of writes.
func TestEpochOfFUAWritesDoesNotMisleadTheSecondary(t *testing.T) {
	m := newMirror(t)
	m.run("W W F", warmUp)
	m.run("U", 1)
	m.later = epochTime + time.Millisecond
	m.deliver([]delivery{{m.primary, Tick{}}})
	if got, want := m.run("W W F", 1), (cost{1, 1, 1}); got != want {
		t.Errorf("two writes and a flush cost %+v, want %+v", got, want)
	}
}

func TestWrongGuessCostsOneFlush(t *testing.T) {
	for name, pattern := range map[string]string{"streaming": "W", "deep queue": strings.Repeat("W", 32)} {
		t.Run(name, func(t *testing.T) {
			m := newMirror(t)
			m.run("W F", 100)
			// The Secondary also flushes early once in each epoch, whatever the Primary guesses.
			if got := m.run(pattern, rounds); got.primaryFlushes != 1 || got.secondaryFlushes > 2 {
				t.Errorf("writes without a flush cost %+v, want only the first one to get FUA", got)
			}
		})
	}
}

func TestIrregularFlushesAreNotGuessed(t *testing.T) {
	const pattern, flushes = "W F W F W F W F W F W F W W F", 7
	m := newMirror(t)
	if got := m.run(pattern, rounds); got.primaryFlushes != flushes*rounds {
		t.Errorf("%d flushes of the application caused %d on the Primary", flushes*rounds, got.primaryFlushes)
	}
}
