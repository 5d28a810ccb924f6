package world

import (
	"fmt"
	"io"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/simworld"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/sim"
)

// records is how many blocks the application of a group keeps.
const records = 8

// World is one run.
type World struct {
	*sim.World
	c      Config
	init   *settings // It is nil in a classic cluster.
	out    io.Writer
	bad    []error
	stats  Stats
	missed *Violation

	net            *sim.Net // of heartbeat
	media          []string
	base           model.Config
	keys           *message.Keys
	cables         cables
	vote           quorum.Baton // of the witness
	witnessBoots   int
	witnessResumes time.Duration // Requests wait until then for a witness that is paused.
	machines       [2]*machine
	pairs          []*simworld.Pair // by group
	clients        []*client        // by group

	healthy  [2]bool                  // X3 forbids a reset of these machines.
	unaided  bool                     // After the repair, the operator overrides nothing.
	calm     bool                     // no more faults
	quiet    bool                     // nothing moves any more, the clients have gone
	commands bool                     // somebody moved resources by hand, or a start failed
	wrong    map[[2]int]time.Duration // when a machine last wrongly declared the other dead
	helped   time.Duration            // when the administrator last did something
	apart    []time.Duration          // by group: since when the disks have not been in sync
}

// Stats counts what happened, for those who want to know whether the world is hard enough.
type Stats struct {
	Resets, Takeovers, Moves, GivenUp, Reboots int
	Acked, Verified, Forks, Handlers, Stuck    int
	PowerCuts, Kills, Cuts, Pauses             int
	Virtual                                    time.Duration
	Exceptions                                 sim.Tally // including those of the replication checkers
}

// Violation is a broken promise.
type Violation struct {
	At   time.Duration
	Rule string
	Text string
}

func (v *Violation) Error() string {
	return fmt.Sprintf("%.3fs: %s: %s", v.At.Seconds(), v.Rule, v.Text)
}

// Run lives through a configuration with its faults. The error is a *Violation here or one
// of package simworld. With out it is written what happens, and a panic is not caught.
func Run(c Config, out io.Writer) (Stats, error) {
	w := newWorld(c, out)
	return w.play(w.live)
}

func (w *World) play(story func()) (st Stats, err error) {
	if w.out == nil {
		defer func() {
			if p := recover(); p != nil {
				st, err = w.stats, &Violation{w.Now(), "panic", fmt.Sprint(p)}
			}
		}()
	}
	story()
	w.stats.Virtual = w.Now()
	for _, p := range w.pairs {
		w.stats.Exceptions.Add(*p.Stats().Exceptions)
	}
	return w.stats, w.err()
}

func newWorld(c Config, out io.Writer) *World {
	if c.Setup == Rented {
		c.Serial, c.Direct, c.Shared = false, false, true
	}
	w := &World{World: sim.NewWorld(c.Seed), c: c, init: settingsOfInit()[c.Setup], out: out, wrong: map[[2]int]time.Duration{}}
	w.stats.Exceptions = sim.Tally{}
	w.keys = &message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.CRC}}}
	if c.Signed {
		w.keys.ByNum[1] = message.Key{Method: message.SHA1, Secret: []byte("world")}
	}
	w.cluster()
	factory := func(cfg replica.Config, seed uint64) simworld.Core { return replica.New(cfg, seed) }
	var options func(*replica.NetOptions, *replica.DiskOptions)
	if s := w.init; s != nil {
		factory = func(cfg replica.Config, seed uint64) simworld.Core {
			cfg.RecordFailures, cfg.EvictAfter = true, s.evictAfter
			return replica.New(cfg, seed)
		}
		options = func(net *replica.NetOptions, disk *replica.DiskOptions) { *net, *disk = s.net, s.disk }
	}
	for g := range c.Groups {
		g := g
		w.clients = append(w.clients, newClient(w, g))
		w.pairs = append(w.pairs, simworld.NewPair(w.World, simworld.Setup{
			Factory: factory, Options: options,
			Seed: c.Seed, Out: out, Protocol: c.Protocol, Fencing: c.Fencing, Rate: c.Rate, Records: records,
			ClusterBars: w.init != nil, QuickHandlers: c.Timed,
			WriteState:     func(i int, done func(ok bool)) { w.machines[i].writeState(done) },
			Barred:         func(i int) bool { return w.machines[i].heart.barred(g) },
			Paused:         func(i int) bool { return w.machines[i].services[g].paused() },
			LeaseStretched: func(i int) bool { return w.machines[i].leaseStretched(g) },
			FencePeer:      func(i int, done func(code int)) { w.machines[i].fencePeer(g, done) },
			Emergency:      func(i int, reason string) { w.machines[i].reboot(reason) },
			Forked:         func(f simworld.Fork) { w.forked(g, f) },
			Lost:           func(i, record int) { w.clients[g].ledger.lost(i, record, w.Now()) },
			Paired:         func() { w.clients[g].ledger.paired(); w.forgetLoneWrites(g) },
		}))
	}
	for i := range w.machines {
		w.machines[i] = newMachine(w, i)
		for _, p := range w.pairs {
			p.SetClock(i, w.machines[i].clock)
		}
	}
	return w
}

// live runs the world from its first start to its end.
func (w *World) live() {
	w.note("%+v", w.c)
	w.firstStart()
	for _, f := range w.c.Faults {
		f := f
		w.After(f.At-w.Now(), func() { w.do(f) })
	}
	w.run(max(w.c.Chaos, w.Now()))
	for _, c := range w.clients {
		c.checkProgress()
	}
	w.heal()
}

// firstStart is the day on which the pair was set up: the disks are declared to be
// equal, then heartbeat starts on both machines.
func (w *World) firstStart() {
	for _, m := range w.machines {
		m.power = true
		for _, p := range w.pairs {
			p.Start(m.i)
		}
	}
	synced := func() bool {
		all := true
		for _, p := range w.pairs {
			all = p.SkipSync() && all
		}
		return all
	}
	if !w.until(time.Minute, synced) {
		w.fail("live", "the first sync has no end: %s", w.status())
		return
	}
	for _, m := range w.machines {
		m.after(w.Between(0, 500*time.Millisecond), m.heart.start)
	}
	for _, c := range w.clients {
		c.think()
	}
}

// run lets time pass until t, or until something is wrong.
func (w *World) run(t time.Duration) {
	for w.Now() < t && w.err() == nil {
		w.RunUntil(min(t, w.Now()+50*time.Millisecond))
	}
}

// until lets time pass until f holds, at most for d.
func (w *World) until(d time.Duration, f func() bool) bool {
	for end := w.Now() + d; w.err() == nil && w.Now() < end; {
		if f() {
			return true
		}
		w.run(w.Now() + 100*time.Millisecond)
	}
	return w.err() == nil && f()
}

// err is the first thing that was wrong.
func (w *World) err() error {
	if len(w.bad) > 0 {
		return w.bad[0]
	}
	for _, p := range w.pairs {
		if err := p.Err(); err != nil {
			return err
		}
	}
	return nil
}

// fail notes a violation. The first one ends the run.
func (w *World) fail(rule, format string, args ...any) {
	v := &Violation{w.Now(), rule, fmt.Sprintf(format, args...)}
	w.bad = append(w.bad, v)
	w.note("VIOLATION %s: %s", v.Rule, v.Text)
}

// except returns applies, and counts the exception if it does. The name must have a row in docs/specs/invariants.md.
func (w *World) except(name string, applies bool) bool {
	if applies {
		w.stats.Exceptions[name]++
		w.note("exception %s applies", name)
	}
	return applies
}

// note writes a line of the trace.
func (w *World) note(format string, args ...any) {
	if w.out != nil {
		fmt.Fprintf(w.out, "%12.6f %s\n", w.Now().Seconds(), fmt.Sprintf(format, args...))
	}
}

// Add adds the numbers of another run.
func (s *Stats) Add(o Stats) {
	s.Resets, s.Takeovers, s.Moves = s.Resets+o.Resets, s.Takeovers+o.Takeovers, s.Moves+o.Moves
	s.GivenUp, s.Reboots, s.Stuck = s.GivenUp+o.GivenUp, s.Reboots+o.Reboots, s.Stuck+o.Stuck
	s.Acked, s.Verified, s.Forks, s.Handlers = s.Acked+o.Acked, s.Verified+o.Verified, s.Forks+o.Forks, s.Handlers+o.Handlers
	s.PowerCuts, s.Kills, s.Cuts, s.Pauses = s.PowerCuts+o.PowerCuts, s.Kills+o.Kills, s.Cuts+o.Cuts, s.Pauses+o.Pauses
	s.Virtual += o.Virtual
	if s.Exceptions == nil {
		s.Exceptions = sim.Tally{}
	}
	s.Exceptions.Add(o.Exceptions)
}
