package cluster

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Some seeds have no_quorum in their haext.cf, and two nodes then a witness. Their clocks are wrong by up to ten per cent, and
// a group never runs twice, whoever believes whom to be dead. They have dice of their own, so that the other seeds stay as
// they are.

type simQuorum struct {
	rng         *rand.Rand
	baton       quorum.Baton // what the witness has on its disk, and in its memory
	other       quorum.Baton // that of another witness, which a changed haext.cf may name
	run         int          // counts its starts
	off         bool
	pausedUntil time.Duration   // Requests wait for the witness until then.
	cut         []time.Duration // until then nothing passes between a node and the witness
	sick        *simNode        // its hb_quorum cannot be written

	reverts bool   // A node is reverted, and the witness has no faults.
	counter uint64 // This is the highest state counter that has reached the witness.
}

// quorumMutations can only be noticed here.
var quorumMutations = []mutation.Rule{mutation.HearingIsEnough, mutation.TakeAtOnce, mutation.IgnoreRefusal, mutation.GoOnAlone, mutation.GoOnUnasked, mutation.TakeLinesAtOnce, mutation.CountWhoLeft, mutation.JoinUnheard, mutation.StopCounts}

// TestSimulationBucket covers the timing of the requests. Package quorum explores the reads and writes of the object.
func TestSimulationBucket(t *testing.T) { runSimulation(t, newBucketWorld) }

func newBucketWorld(seed uint64, m mutation.Rule, tracing bool) *simWorld {
	w := newSimWorld(seed, m, tracing)
	w.poll = 20 * time.Second
	return w
}

// In this seed, a machine is reloaded with "no_quorum freeze" just after a pause in which it has lost the vote.
func TestAChangeOfNoQuorumDoesNotOverruleTheVote(t *testing.T) {
	if w := newBucketWorld(1799423639, mutation.None, false).play(); len(w.errs) > 0 {
		t.Error(w.errs[0])
	}
}

func (w *simWorld) drawQuorum() {
	wanted := slices.Contains(quorumMutations, w.mutation) || quorumScenes[w.mutation] != nil
	if len(w.nodes) < 2 || w.seed%5 != 2 && !wanted && w.poll == 0 || w.base.AutoFailback == model.FailbackLegacy {
		return
	}
	q := &simQuorum{rng: rand.New(rand.NewPCG(w.seed, 2)), cut: make([]time.Duration, len(w.nodes))}
	w.quorum = q
	w.base.FenceDelay, w.liars = 0, false // the rules of a duel are for nodes that nobody decides between
	w.boards = slices.DeleteFunc(w.boards, func(d fence.Device) bool {
		return slices.ContainsFunc(d.Params, func(p fence.Param) bool { return p.Name == "lies" })
	})
	c := &w.base.Quorum
	c.Policy = quorum.Stop
	if q.rng.IntN(4) == 0 && !wanted {
		c.Policy = quorum.Freeze
	}
	c.Time = 5*time.Second + time.Duration(q.rng.IntN(15))*time.Second
	if len(w.nodes) == 2 {
		c.Witness, c.Poll = "gw", w.poll
		q.reverts = w.seed%4 == 1 && w.mutation == mutation.None
	}
	if wanted {
		w.base.Fencing, c.Time = false, 5*time.Second
	}
	for _, n := range w.nodes {
		n.mind.Word = quorum.Out
		n.clock.Drift = (q.rng.Float64() - 0.5) * 0.094
	}
}

// checkRight is Q1, for a DRBD Primary whose writes would be lost.
func (w *simWorld) checkRight(n *simNode) {
	if w.quorum == nil || n.core == nil {
		return
	}
	lost := func(a, b *simNode) bool {
		p := a.core.roster.Nodes[b.i]
		return p.DeclaredDead() && !p.ShutDown()
	}
	for _, o := range w.nodes {
		if o != n && !lost(n, o) {
			return
		}
	}
	for _, o := range w.nodes {
		if o == n || !n.core.votes.Enforced() {
			continue
		}
		mine := n.core.votes.RightWithout(n.core.roster.Nodes[o.i])
		switch {
		case w.base.Quorum.Witness == "":
			if mine > quorum.Nothing {
				w.fail("Q1: %s hears nobody, and may go on without %s", n.name, o.name)
			}
		case o.core == nil || !lost(o, n):
		default:
			other := o.core.votes.RightWithout(o.core.roster.Nodes[n.i])
			both := min(mine, other) > quorum.Nothing && (mine == quorum.Inherits || other == quorum.Inherits)
			if both && !w.except(exceptions{fencingDecides: w.base.Fencing}) {
				w.fail("Q1: %s and %s may both go on without the other", n.name, o.name)
			}
		}
	}
}

// watchdogTime is after how long without a sign of the daemon the machine is reset.
func (w *simWorld) watchdogTime() time.Duration {
	return w.base.Deadtime.Truncate(time.Second) + time.Second
}

// pet sets the watchdog, which goes by the clock of its machine.
func (n *simNode) pet(a Alive) {
	n.bites = 0
	if now := n.w.Now(); a.Within > 0 {
		n.bites = now + n.clock.Until(now, n.clock.Read(now).Add(a.Within))
	}
}

// watchdog resets the machine if the daemon does nothing for so long.
func (n *simNode) watchdog(still time.Duration) {
	limit := n.w.watchdogTime()
	if n.bites > 0 {
		limit = min(limit, n.bites-n.w.Now())
	}
	if n.w.quorum != nil && still > limit {
		boot := n.boot
		n.w.After(limit, func() {
			if n.boot == boot && n.power {
				n.w.note("%s: the watchdog resets it", n.name)
				n.crash(n.w.quorum.between(time.Second, 10*time.Second))
			}
		})
	}
}

func (q *simQuorum) between(a, b time.Duration) time.Duration {
	return a + time.Duration(q.rng.Int64N(int64(b-a)))
}

// quorumFaults take the witness away, often just when a node is lost.
func (w *simWorld) quorumFaults(chaos time.Duration) {
	q := w.quorum
	if q == nil {
		return
	}
	if q.reverts {
		w.planRevert(chaos)
		return
	}
	if scene := quorumScenes[w.mutation]; scene != nil {
		scene(w, chaos)
	} else if w.mutation == mutation.CountWhoLeft {
		w.After(w.base.Initdead+5*time.Second, func() { w.middleLeaves(chaos) })
	} else if slices.Contains(quorumMutations, w.mutation) { // where it can be noticed, to find it soon
		w.After(min(chaos/3, 12*time.Second), func() {
			w.cut(w.nodes[0], true, w.mutation != mutation.HearingIsEnough, true, chaos)
		})
	}
	if w.mutation == mutation.TakeLinesAtOnce {
		w.After(min(chaos/3, 12*time.Second), func() { w.newLines(time.Second) })
	} else if q.rng.IntN(3) == 0 {
		w.After(q.between(0, chaos), func() { w.newLines(chaos / 2) })
	}
	if w.seed%3 == 0 && w.mutation == mutation.None {
		from, n := q.between(0, chaos/2), w.nodes[q.rng.IntN(len(w.nodes))]
		w.After(from, func() { w.note("%s: its disk fails", n.name); q.sick = n })
		w.After(q.between(from+1, chaos), func() { w.note("%s: its disk works again", n.name); q.sick = nil })
	}
	for range q.rng.IntN(5) {
		at := q.between(0, chaos)
		kind, n, d := q.rng.IntN(5), w.nodes[q.rng.IntN(len(w.nodes))], q.between(100*time.Millisecond, 40*time.Second)
		near := q.between(0, 2*w.base.Deadtime)
		w.After(at, func() {
			switch kind {
			case 0:
				w.note("the witness is off for %s", d)
				q.off = true
				w.After(d, func() { q.off, q.run, q.baton = false, q.run+1, quorum.Recovering(q.baton.Holder) })
			case 1:
				w.note("%s: does not reach the witness for %s", n.name, d)
				q.cut[n.i] = w.Now() + d
			case 2:
				w.note("%s: does not reach the witness for %s, and is cut off", n.name, d)
				q.cut[n.i] = w.Now() + d
				w.After(near, func() { w.cut(n, true, true, true, d) })
			case 3:
				w.cut(n, true, true, true, d)
				w.After(near, func() {
					holder := []string{q.baton.Holder, "", n.name}[near%3]
					w.note("the witness restarts, and its file names %q", holder)
					q.run, q.baton = q.run+1, quorum.Recovering(holder)
				})
			case 4:
				w.middleLeaves(d)
			}
		})
	}
}

// middleLeaves: two nodes do not hear each other, and the one that hears both is stopped when either may take over.
func (w *simWorld) middleLeaves(lasts time.Duration) {
	if len(w.nodes) != 3 {
		return
	}
	dice := w.quorum.rng
	middle := dice.IntN(3)
	a, b := (middle+1)%3, (middle+2)%3
	w.note("%s and %s do not hear each other for %s", w.nodes[a].name, w.nodes[b].name, lasts)
	cut := func(on bool) {
		for _, m := range w.media {
			w.net.Path(m, a, b).Cut, w.net.Path(m, b, a).Cut = on, on
		}
	}
	cut(true)
	w.alerts.parted = true
	w.nodes[a].apart[b], w.nodes[b].apart[a] = max(w.nodes[a].apart[b], w.Now()+lasts), max(w.nodes[b].apart[a], w.Now()+lasts)
	w.After(lasts, func() { cut(false) })
	w.After(w.quorum.between(0, quorum.Waits(w.base.Deadtime+w.base.Quorum.Time)+5*time.Second), func() {
		w.note("%s: stop", w.nodes[middle].name)
		w.forgetMoves()
		w.nodes[middle].event(Stop{})
	})
}

// newLines is a changed haext.cf, which the nodes read one after the other.
func (w *simWorld) newLines(within time.Duration) {
	q, c := w.quorum, &w.base.Quorum
	switch {
	case w.mutation == mutation.TakeLinesAtOnce:
		c.Time = 40 * time.Second
	case q.rng.IntN(4) == 0:
		c.Policy = quorum.Stop + quorum.Freeze - c.Policy
	case c.Witness == "gw" && q.rng.IntN(2) == 0:
		c.Witness = "gw2"
	default:
		c.Time = 5*time.Second + time.Duration(q.rng.IntN(30))*time.Second
	}
	w.note("haext.cf: no_quorum %s %s, witness %s", c.Policy, c.Time, c.Witness)
	for i, n := range w.nodes {
		if w.mutation == mutation.TakeLinesAtOnce && i > 0 {
			break
		}
		w.After(q.between(0, within), func() {
			w.note("%s: reload", n.name)
			n.event(Reload{})
		})
	}
}

// readLines is what the daemon does with them at its start: those that held last are on its disk.
func (n *simNode) readLines(c *model.Config) {
	if n.w.quorum == nil {
		return
	}
	if n.lines != nil && !n.lines.SameLines(c.Quorum) {
		next := c.Quorum
		c.Quorum, c.NextQuorum = *n.lines, &next
	}
	is := c.Quorum
	n.lines = &is
}

func (n *simNode) askWitness(a AskWitness) {
	n.asker.Word, n.asker.StateCounter = a.Word, a.StateCounter
	n.toWitness(n.core.cfg.Quorum.Witness, n.asker.Ask(a.ID, a.Do))
}

// toWitness brings a request there, sometimes late or twice, and the answer back.
func (n *simNode) toWitness(name string, r quorum.Request) {
	w, q, boot := n.w, n.w.quorum, n.boot
	baton := &q.baton
	if name == "gw2" {
		baton = &q.other
	}
	way := func() time.Duration {
		if !w.heldBack && !q.reverts && q.rng.IntN(20) == 0 {
			return q.between(0, 20*time.Second)
		}
		return q.between(time.Millisecond, 50*time.Millisecond)
	}
	passes := func() bool { return !q.off && (w.heldBack || q.reverts || q.cut[n.i] <= w.Now() && q.rng.IntN(20) > 0) }
	for range 1 + q.rng.IntN(8)/7 {
		w.After(max(q.pausedUntil-w.Now(), 0)+way(), func() {
			if !passes() {
				return
			}
			was := baton.Holder
			a := baton.Handle(r, "run"+string(rune('a'+q.run%26)))
			if a.Done {
				q.counter = max(q.counter, r.StateCounter)
			}
			if was != baton.Holder {
				w.note("the baton of %s: %q -> %q", name, was, baton.Holder)
			}
			w.After(way(), func() {
				if !passes() || n.boot != boot || n.core == nil || n.core.cfg.Quorum.Witness != name {
					return
				}
				id, again := n.asker.Hear(a)
				if again != nil {
					n.toWitness(name, *again)
				} else if id != 0 {
					n.event(WitnessSaid{ID: id, Holder: a.Holder, Waiting: a.Waiting, StateCounter: a.StateCounter})
				}
			})
		})
	}
}

// checkFence: a node that returns from a reset is not reset for having been away.
func (n *simNode) checkFence(t *simNode) {
	justStarted := t.core != nil && n.w.Now()-t.began < 2*n.w.base.Keepalive
	if n.w.quorum != nil && justStarted && !n.w.except(exceptions{restartNotHeard: n.inputs.heard[t.name].generation != t.gen}) {
		n.w.fail("Q3: %s resets %s, which has just started again", n.name, t.name)
	}
}

// checkEmergency: a node that went on alone had the right to, and does not end when the other one is back. One that runs
// nothing needs no reset, unless it has stood still until now: the end of its scripts may be the next thing that it hears.
// Nor can a daemon know that begins in maintenance, with the record of one that was killed while it stopped.
func (n *simNode) checkEmergency() {
	if !slices.Contains(n.active, true) && !n.w.except(exceptions{
		justResumed:            n.paused >= n.w.Now(),
		staleMaintenanceRecord: n.maint.On() && n.began == n.w.Now(),
	}) {
		n.w.fail("Q2: %s resets itself, and runs nothing", n.name)
	}
	if n.joined > 0 && n.w.Now()-n.joined < n.w.base.Keepalive {
		n.w.fail("Q2: %s went on alone, and resets itself when the other node is back", n.name)
	}
}

// keepMind is the disk: a moment later it is there, or the power went before.
func (n *simNode) keepMind(a KeepMind) {
	w, boot := n.w, n.boot
	late := w.quorum.between(time.Millisecond, 100*time.Millisecond)
	ok := w.heldBack || w.quorum.rng.IntN(30) > 0 && w.quorum.sick != n
	w.After(late, func() {
		if n.boot != boot || !n.power {
			return
		}
		if ok {
			w.note("%s: has written %s", n.name, a.Mind)
			if n.mind.Word == quorum.Alone && a.Mind.Word == quorum.Both {
				n.joined = w.Now()
			}
			n.mind = a.Mind
		}
		n.event(MindKept{ID: a.ID, OK: ok})
	})
}
