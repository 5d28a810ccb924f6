package replica

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/replica/internal/invariants"
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/random"
)

// Resource is one resource: volumes that share a connection. One owner; no locks.
type Resource struct {
	name   string
	strict bool // see epoch.go
	opts   ResourceOptions
	dice   random.Source

	sched   sched.Scheduler
	out     []Action
	lastID  uint64
	disks   map[uint64]diskIO
	metas   map[uint64]func(ok bool)
	helpers map[uint64]func(code int)
	sent    map[uint64]func()
	waiting []waiter // for the next change of a state

	vols []*volume // by number

	evict      eviction
	scrubEvery time.Duration
	records    bool     // see Config.RecordFailures
	unrecorded int      // volumes with the hold FailureNotRecorded
	withheld   []Action // see withhold

	discardCosts discardCosts

	checker *checker // nil except in tests and simulations

	// What follows is of the connection.
	net                    *NetOptions
	cs                     wire.ConnState // StandAlone ... WFReportParams; volumes go on from there
	peer                   session
	tl                     transferLog
	susp, suspNod, suspFen bool
	cw                     *clusterChange // under way
	cwQueue                []func()
	noDataFails            bool // resume-io: I/O without data is not frozen again
	fencing                bool // the handler runs
	fenceWaits             []fenceWait
	fenceDue               bool         // a Primary lost its peer, and no result counted since
	fenceFirst             bool         // that peer was Primary, too: it is not looked for before the handler has ended
	fenceFailed            bool         // the handler is tried again: fenceCode was its last word
	fenceCode              int          // of a handler that failed
	fenceAgain             *sched.Timer // calls it again
	fenceHinted            bool         // RetryFencing came while the handler ran
	sessions               uint64
	dialing                bool // the peer is looked for as soon as the disks are settled
	changes                uint64
	onStandAlone           []func() // commands that wait for it

	retireAfter time.Duration // see Config
}

// New makes a resource without volumes. The seed feeds its random numbers
// (generation identifiers): it has to differ each time.
func New(cfg Config, seed uint64) *Resource {
	r := &Resource{
		name: cfg.Name, strict: cfg.StrictOrder, opts: cfg.Options, dice: random.Source(seed),
		disks: map[uint64]diskIO{}, metas: map[uint64]func(bool){},
		helpers: map[uint64]func(int){}, sent: map[uint64]func(){},
	}
	r.records, r.evict = cfg.RecordFailures, eviction{r: r, limit: cfg.EvictAfter}
	r.retireAfter = cfg.RetireAfter
	if cfg.EvictAfter > 0 {
		r.sched.After(0, r.evict.sample)
	}
	r.scrubEvery = cfg.ScrubEvery
	r.tl.reset()
	if invariants.Enabled {
		r.checker = newChecker(r)
	}
	return r
}

// Step takes an event and returns what is to be done, in order. The slice is
// valid until the next Step.
func (r *Resource) Step(now time.Time, ev Event) []Action {
	r.out = r.out[:0]
	if r.checker != nil {
		r.checker.beforeStep(ev)
	}
	r.sched.Advance(now)
	switch e := ev.(type) {
	case Request:
		r.request(e)
	case DiskDone:
		r.diskDone(e)
	case MetaDone:
		r.metaDone(e)
	case Packet:
		r.packet(e)
	case Sent:
		if f := r.sent[e.Token]; f != nil {
			delete(r.sent, e.Token)
			f()
		}
	case Up:
		r.up(e)
	case Down:
		r.down(e)
	case GiveUp:
		r.giveUp(e)
	case Stalled:
		r.stalled(e)
	case HandlerDone:
		if f := r.helpers[e.ID]; f != nil {
			delete(r.helpers, e.ID)
			f(e.Code)
		}
	case Command:
		r.command(e)
	case SumsDone:
		r.sumsDone(e)
	case DiscardCost:
		r.setDiscardCost(e)
	case Capacity:
		r.capacity(e)
	case Tick:
	}
	r.settle()
	for _, v := range r.vols {
		v.publishSeen()
	}
	if p, ok := ev.(Packet); r.peer.owed == 0 && !(ok && p.More) {
		r.promise()
	}
	if r.checker != nil {
		r.checker.afterStep(ev)
	}
	return r.out
}

// settle runs what was put off until the event is processed, and what follows
// from that.
func (r *Resource) settle() {
	r.sched.RunDeferred()
	r.closeIdleEpoch()
}

// Next is when a Tick is wanted; the zero time is never.
func (r *Resource) Next() time.Time { return r.sched.Next() }

func (r *Resource) do(a Action) {
	if r.unrecorded == 0 || !r.withhold(a) {
		r.out = append(r.out, a)
	}
}

// Changes grows whenever View has something new besides counters and progress.
func (r *Resource) Changes() uint64 { return r.changes }

// id returns a number for an action or a block on the wire; never 0 and never
// the one that means resync.
func (r *Resource) id() uint64 { r.lastID++; return r.lastID }

func (r *Resource) volume(nr int) *volume {
	for _, v := range r.vols {
		if v.nr == nr {
			return v
		}
	}
	return nil
}

func (r *Resource) addVolume(v *volume) {
	i, _ := slices.BinarySearchFunc(r.vols, v.nr, func(a *volume, nr int) int { return a.nr - nr })
	r.vols = slices.Insert(r.vols, i, v)
}

// logf logs for the resource.
func (r *Resource) logf(l Level, format string, args ...any) {
	r.do(Log{Level: l, Vol: -1, Text: fmt.Sprintf(format, args...)})
}

// role is the highest role of the volumes.
func (r *Resource) role() wire.Role {
	for _, v := range r.vols {
		if v.st.Role == wire.Primary {
			return wire.Primary
		}
	}
	return wire.Secondary
}

// suspended tells whether application I/O waits.
func (r *Resource) suspended() bool { return r.susp || r.suspNod || r.suspFen }

// helper runs a handler and goes on with its exit code.
func (r *Resource) helper(name string, vol int, f func(code int)) {
	id := r.id()
	if f == nil {
		f = func(int) {}
	}
	r.helpers[id] = f
	r.do(RunHandler{ID: id, Name: name, Vol: vol})
}

// waiter is a request that could not be carried out in a transient state.
type waiter struct {
	try  func() bool  // tells whether it is over
	over *sched.Timer // gives up
}

// retry tries again after each change of a state, until that succeeds or the
// time is over; then gone runs.
func (r *Resource) retry(d time.Duration, try func() bool, gone func()) {
	w := waiter{try: try}
	w.over = r.sched.After(d, func() {
		r.waiting = slices.DeleteFunc(r.waiting, func(x waiter) bool { return x.over == w.over })
		gone()
	})
	r.waiting = append(r.waiting, w)
}

// changed lets those try again that wait for a change of a state.
func (r *Resource) changed() {
	r.changes++
	if len(r.waiting) == 0 {
		return
	}
	r.sched.Soon(func() {
		ws := r.waiting
		r.waiting = nil
		for _, w := range ws {
			if !w.over.Pending() {
				continue
			}
			if w.try() {
				w.over.Stop()
			} else {
				r.waiting = append(r.waiting, w)
			}
		}
	})
}

// stateOf is the state of a volume with what it shares with others.
func (r *Resource) env(v *volume) state.Env {
	e := state.Env{Version: 101, StateSent: r.peer.stateSent, SuspendOnNoData: r.opts.SuspendOnNoData}
	if r.peer.up {
		e.Version = r.peer.dialect.Version
	}
	if r.net != nil {
		e.TwoPrimaries = r.twoPrimaries()
		e.VerifyAlg = r.net.VerifyAlg != ""
	}
	for _, o := range r.vols {
		if o != v && o.st.Peer == wire.Primary {
			e.OtherVolumePeerPrimary = true
		}
	}
	if b := v.dsk; b != nil {
		e.Fencing = state.Fencing(b.opts.Fencing)
		e.CurrentUUID = b.meta.UUIDs().Current
		e.AttachDisk, e.AttachPDisk = b.attachDisk, b.attachPdsk
	}
	v.data.AddTo(&e, v.situation())
	return e
}

// randomUUID is a generation identifier that means nothing else.
func (r *Resource) randomUUID() uint64 {
	for {
		if x := r.dice.Uint64(); x&^1 != 0 && x&^1 != 4 {
			return x
		}
	}
}
