package simworld

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/sim"
)

// theme is a corner that random faults seldom reach, because it takes several of them at the
// right time. A run with a theme has all that, and its other faults.
type theme struct {
	name string
	// adjust changes what the seed drew.
	adjust func(p *params, w *world)
	// visit goes to the corner; it is called again and again.
	visit func(w *world)
	// blows are drawn from when a volume enters one of the states.
	states []wire.ConnState
	blows  []func(n *node, nr int)
	often  bool // more than twice as many blows
}

// themed is how many of the runs have a theme.
const themed = 0.5

var themes = []theme{
	{name: "both disks", visit: (*world).bothDisks},
	{name: "Primary without a disk", visit: (*world).disklessPrimary,
		states: []wire.ConnState{wire.Connected, wire.WFConnection}, blows: []func(*node, int){(*node).loseDisk, (*node).findDisk, cutsShortly, resets}},
	{name: "slow flushes", adjust: func(p *params, w *world) { p.disk.Flushes, p.disk.MDFlushes = true, true }, visit: (*world).slowFlushes,
		states: []wire.ConnState{wire.SyncSource, wire.SyncTarget, wire.Connected}, blows: []func(*node, int){flushesSlowly, flushesSlowly, flushesSlowly, cutsShortly, resets}},
	{name: "faults in each state", states: []wire.ConnState{
		wire.WFConnection, wire.WFReportParams, wire.Connected, wire.WFBitMapS, wire.WFBitMapT, wire.WFSyncUUID, wire.SyncSource, wire.SyncTarget, wire.PausedSyncS, wire.PausedSyncT, wire.Ahead, wire.Behind},
		blows: []func(*node, int){(*node).loseDisk, (*node).loseDisk, (*node).findDisk, cutsShortly, resets, failsShortly, flushesSlowly, (*node).starve, cutsPower, killsDaemon}},
	{name: "errors in a resync", adjust: func(p *params, w *world) { p.reset, p.netcut = max(p.reset, 3), max(p.netcut, 1) },
		states: []wire.ConnState{wire.SyncSource, wire.SyncTarget, wire.WFBitMapS, wire.WFBitMapT}, blows: []func(*node, int){failsShortly, failsShortly, (*node).loseDisk, resets}},
	{name: "little memory", adjust: func(p *params, w *world) {
		p.netRoom, p.depth, p.net.MaxBuffers = 8<<10, 16, 32
		p.think = 50 * time.Millisecond
	}, visit: (*world).littleMemory},
}

// darkness is a theme, too: the caches of the disks are slow, and the power fails on either machine or both.
var darkness = theme{name: "power cuts behind flushes", adjust: func(p *params, w *world) {
	p.think, p.burst, p.depth = 20*time.Millisecond, 0, min(p.depth, 4)
	p.reads, p.flushes, p.trims, p.lossy = 10, 20, 0, true
	p.disk.ALExtents = 61 // a wait for one ends an epoch
	p.disk.Flushes, p.disk.MDFlushes = true, true
}, visit: (*world).darkens}

// darkens cuts the power of the Secondary while its disk takes long to flush, and that of the Primary before, at the
// same time, after that, or not at all.
func (w *world) darkens() {
	a, b := w.nodes[0], w.nodes[1]
	if b.app != nil {
		a, b = b, a
	}
	for _, v := range b.vols {
		v.disk.flushes = w.Between(20*time.Millisecond, time.Second)
	}
	off := func(n *node) func() {
		return func() {
			if !w.calm {
				n.powerOff(w.Between(time.Second, 5*time.Second))
			}
		}
	}
	at := w.Between(100*time.Millisecond, time.Second)
	w.After(at, off(b))
	if w.Chance(0.6) {
		w.After(max(0, at+w.Between(-50*time.Millisecond, 100*time.Millisecond)), off(a))
	}
	w.After(at+time.Second, func() {
		for _, v := range b.vols {
			v.disk.flushes = 0
		}
	})
}

// drawTheme draws the theme of a run, by numbers of its own: what else the seed draws is
// the same with and without.
func (w *world) drawTheme() {
	if sim.NewWorld(w.seed ^ 0xda12c).Chance(0.1) {
		w.theme = &darkness
		w.theme.adjust(&w.p, w)
		w.strict = w.seed%2 == 0
		return
	}
	own := sim.NewWorld(^w.seed)
	if !own.Chance(themed) {
		return
	}
	w.theme = &themes[own.Intn(len(themes))]
	if w.theme.adjust != nil {
		w.theme.adjust(&w.p, w)
	}
}

// scheduleTheme visits the corner of the run until the world becomes calm.
func (w *world) scheduleTheme() {
	if w.theme == nil || w.theme.visit == nil {
		return
	}
	w.After(w.Between(time.Second, 12*time.Second), func() {
		if w.calm || len(w.bad) > 0 {
			return
		}
		w.theme.visit(w)
		w.scheduleTheme()
	})
}

// strikes lets a fault follow a change of a state, at once or a little later.
func (n *node) strikes(nr int, old, now seen) {
	w := n.w
	t := w.theme
	if t == nil || w.calm || w.outside != nil || old.conn == now.conn && old.disk == now.disk || !slices.Contains(t.states, now.conn) {
		return
	}
	if !w.Chance(0.15) && (!t.often || !w.Chance(0.3)) {
		return
	}
	blow := t.blows[w.Intn(len(t.blows))]
	m := n
	if w.Chance(0.5) {
		m = n.peer()
	}
	w.After([]time.Duration{0, w.Between(0, time.Millisecond), w.Between(0, 300*time.Millisecond), w.Between(0, 3*time.Second)}[w.Intn(4)], func() {
		if !w.calm && len(w.bad) == 0 {
			blow(m, nr)
		}
	})
}

// bothDisks: one disk is lost, then the other, with the link or without, and each comes back
// at its own time. Perhaps the power ends that.
func (w *world) bothDisks() {
	nr := w.Intn(len(w.vols))
	n := w.nodes[w.Intn(2)]
	between := w.short()
	if w.Chance(0.6) {
		w.cutNet(between + w.short()) // neither hears of the other's loss in time
	}
	n.loseDisk(nr)
	w.After(between, func() {
		if w.calm {
			return
		}
		n.peer().loseDisk(nr)
		if w.Chance(0.2) {
			w.cutNet(w.short())
		}
	})
	if w.Chance(0.3) {
		w.After(w.Between(0, 8*time.Second), func() {
			if !w.calm {
				w.nodes[w.Intn(2)].powerOff(w.Between(time.Second, 5*time.Second))
			}
		})
	}
}

// disklessPrimary: the Primary loses its disk, and is left alone with that for a while.
func (w *world) disklessPrimary() {
	for _, n := range w.nodes {
		if n.app != nil {
			n.loseDisk(w.Intn(len(w.vols)))
		}
	}
}

// slowFlushes: the caches of the disks are slower than every patience.
func (w *world) slowFlushes() {
	flushesSlowly(w.nodes[w.Intn(2)], w.Intn(len(w.vols)))
	if w.Chance(0.5) {
		resets(w.nodes[0], 0) // a resync will follow
	}
}

// littleMemory: a node has no buffers left to read what the peer sends, and its disk is slow.
func (w *world) littleMemory() {
	n := w.nodes[w.Intn(2)]
	if w.Chance(0.5) {
		n.slowDisk()
	}
	n.starve(0)
}

// short is a time that may be none.
func (w *world) short() time.Duration {
	return []time.Duration{0, w.Between(0, 10*time.Millisecond), w.Between(0, time.Second), w.Between(0, 5*time.Second)}[w.Intn(4)]
}

// loseDisk takes a disk away, by a command or an error, and has it attached again.
func (n *node) loseDisk(nr int) {
	w := n.w
	v := n.vols[nr]
	if n.core == nil || n.asleep() || !v.attached {
		return
	}
	if w.Chance(0.6) {
		v.taken = w.Now()
		n.command(replica.DetachCmd{Vol: nr, Force: w.Chance(0.7)}, nil)
	} else {
		failsShortly(n, nr)
	}
	w.After(w.Between(0, 10*time.Second), func() {
		if !w.calm {
			n.findDisk(nr)
		}
	})
}

// troubled tells that the disk had an error a moment ago, or was taken away.
func (v *nodeVol) troubled() bool {
	last := max(v.disk.lastErr, v.taken)
	return last > 0 && v.disk.n.w.Now()-last <= 10*time.Second
}

// findDisk attaches a disk that was lost.
func (n *node) findDisk(nr int) {
	if x := n.vol(nr); x != nil && x.Disk == wire.Diskless && n.ready && !n.asleep() {
		n.attach(nr, nil)
	}
}

// starve lets a node read nothing from the data socket for a while: it has no buffers.
func (n *node) starve(int) {
	w := n.w
	d := w.Between(10*time.Millisecond, 4*time.Second)
	n.starved = w.Now() + d
	w.at(noBuffers)
	w.note("%s: no buffers until %s", n, n.starved)
	w.After(d, w.kick)
}

// failsShortly makes a disk fail for so long that it is lost.
func failsShortly(n *node, nr int) {
	w := n.w
	v := n.vols[nr]
	w.note("%s vol %d: disk errors", n, nr)
	switch w.Intn(4) {
	case 0:
		v.disk.readErr = 1
	case 1:
		v.disk.writeErr = 1
	case 2:
		v.meta.fail = 1
	case 3:
		v.disk.readErr, v.disk.writeErr, v.meta.fail = 0.5, 0.5, 0.5
	}
	w.After(w.Between(0, time.Second), func() { v.disk.readErr, v.disk.writeErr, v.meta.fail = 0, 0, 0 })
}

// flushesSlowly makes the flushes of a disk take long, up to a minute.
func flushesSlowly(n *node, nr int) {
	w := n.w
	d := n.vols[nr].disk
	d.flushes = w.Between(time.Second, time.Minute)
	w.note("%s vol %d: a flush takes %s", n, nr, d.flushes)
	w.After(w.Between(100*time.Millisecond, 10*time.Second), func() { d.flushes = 0 })
}

func cutsShortly(n *node, _ int) { n.w.cutNet(n.w.Between(0, 4*time.Second)) }
func cutsPower(n *node, _ int)   { n.powerOff(n.w.Between(time.Second, 10*time.Second)) }
func killsDaemon(n *node, _ int) { n.kill(n.w.Between(10*time.Millisecond, 2*time.Second)) }

func resets(n *node, _ int) {
	if n.end != nil {
		n.end.c.reset()
	}
}
