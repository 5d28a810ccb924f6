package rehearse

import (
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/internal/sim"
)

// machine is a computer, and the daemon on it.
type machine struct {
	w     *World
	i     int
	name  string
	clock sim.Clock
	tick  *sim.Event

	on    bool
	hangs bool          // it does nothing, and keeps what it has
	spoke bool          // it has sent a sign of life
	lost  string        // the node that it declared dead last
	core  *cluster.Node // nil: heartbeat does not run
	run   int           // counts its starts
	has   []int         // how many resources of each group are there

	cancelledIn int // Promotions fail while run has this value.

	unplugged []model.LostCarrier // virtual IPs whose interface has no carrier here
	isolated  bool                // All its cables are pulled.
	supply    supply
	watchdog  *sim.Event
	overdue   []func() // These came due while the machine hung.
	paused    []int    // groups
	replicas  []*replica
	reported  []model.MirrorView
	aborts    map[string]int // It counts the aborted fence operations against each node.

	known    map[string]uint64 // what the daemon keeps on the disk
	left     []model.LeftRunning
	promises map[string]model.Promise
	copies   model.CopyRecords
	counter  uint64
	mind     quorum.Mind
	lines    *model.Quorum
	asker    quorum.Asker
}

func (m *machine) serves(g int) bool {
	r := len(m.w.s.Config.Groups[g].Resources)
	if !m.runs() || m.has[g] < r || m.unreachable(g) || slices.Contains(m.paused, g) || m.writesWait(g) {
		return false
	}
	for i := range r {
		if m.w.broken[place{m.i, g, i}] {
			return false
		}
	}
	return true
}

// boot starts the machine and heartbeat on it.
func (m *machine) boot() {
	m.on, m.hangs, m.supply = true, false, intact
	m.start(model.Saved{})
}

func (m *machine) start(saved model.Saved) {
	m.run++
	c := m.w.s.Config
	c.Node, c.Generation, c.Known, c.Left = m.name, uint64(100+m.run), map[string]uint64{}, m.left
	c.Promises, c.Copies, c.StateCounter = m.promises, m.copies, m.counter
	c.Host, c.FindStrays = m.name, true
	maps.Copy(c.Known, m.known)
	c.UUID = [16]byte{byte(m.i + 1)}
	if m.lines != nil && !m.lines.SameLines(c.Quorum) {
		next := c.Quorum
		c.Quorum, c.NextQuorum = *m.lines, &next
	}
	is := c.Quorum
	m.lines = &is
	c.Quorum.Mind = m.mind
	m.asker = quorum.Asker{Node: m.name, Run: c.Generation}
	m.core = cluster.New(c, uint64(m.i+1), saved)
	m.event(cluster.Tick{})
	m.reported = m.mirrors()
	m.event(cluster.Mirrors{List: m.reported})
	m.event(cluster.Carriers{Lost: m.unplugged})
}

// off takes the power, and with it everything that ran.
func (m *machine) off() {
	m.on, m.hangs, m.core, m.paused, m.overdue = false, false, nil, nil, nil
	m.run++
	m.tick.Cancel()
	m.watchdog.Cancel()
	for g := range m.has {
		if m.has[g] > 0 {
			m.has[g] = 0
			m.w.changed(g)
		}
	}
	for _, r := range m.replicas {
		r.powerOff()
	}
}

// hang stops everything on the machine but the cards, which go on having its addresses.
func (m *machine) hang() {
	m.hangs = true
	m.groupsChanged()
}

func (m *machine) wake() {
	m.hangs = false
	m.groupsChanged()
	m.event(cluster.Tick{})
	for _, do := range m.overdue {
		m.later(0, do)
	}
	m.overdue = nil
}

func (m *machine) runs() bool { return m.on && !m.hangs }

func (m *machine) groupsChanged() {
	for g := range m.has {
		if m.has[g] > 0 {
			m.w.changed(g)
		}
	}
}

// later does something on this machine, unless its daemon has ended by then.
func (m *machine) later(d time.Duration, do func()) {
	run := m.run
	m.w.After(d, func() {
		switch {
		case m.run != run || !m.on:
		case m.hangs:
			m.overdue = append(m.overdue, do)
		default:
			do()
		}
	})
}

// report gives the core the result of an action that takes no time worth mentioning.
func (m *machine) report(ev cluster.Event) { m.later(moment, func() { m.event(ev) }) }

func (m *machine) event(ev cluster.Event) {
	if m.core == nil || m.hangs {
		return
	}
	run := m.run
	for _, a := range slices.Clone(m.core.Step(m.clock.Read(m.w.Now()), ev)) {
		if m.run == run { // An earlier action may have ended the daemon.
			m.carryOut(a)
		}
	}
	if m.run != run || m.core == nil {
		return
	}
	m.tick.Cancel()
	if next := m.core.Next(); !next.IsZero() {
		m.tick = m.w.After(max(m.clock.Until(m.w.Now(), next), time.Microsecond), func() {
			if m.run == run {
				m.event(cluster.Tick{})
			}
		})
	}
}

// reboots: it was reset, and heartbeat starts at boot.
func (m *machine) reboots() {
	m.off()
	run := m.run
	m.w.After(bootTime, func() {
		if m.run == run && !m.on {
			m.w.tell(m, false, "is up again after its reset, and starts heartbeat")
			m.boot()
		}
	})
}

// feedWatchdog restarts the timer, which counts whole seconds. With less than two left, the last timer runs out.
func (m *machine) feedWatchdog(within time.Duration) {
	timeout := m.w.s.Watchdog
	if within > 0 {
		timeout = min(timeout, within.Truncate(time.Second))
	}
	if timeout == 0 || within > 0 && within < arbiter.ShortestWatchdog {
		return
	}
	m.watchdog.Cancel()
	m.watchdog = m.w.After(timeout, func() {
		m.w.tell(m, false, "is reset by its watchdog")
		m.reboots()
	})
}
