package rehearse

import (
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/heartbeatd/monitor"
	"example.org/classicha.git/heartbeatd/quorum"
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
	down  bool          // it has lost power or hangs, so its DRBD does not answer
	spoke bool          // it has sent a sign of life
	lost  string        // the node that it declared dead last
	core  *cluster.Node // nil: heartbeat does not run
	run   int           // counts its starts
	has   []int         // how many resources of each group are there

	unplugged []cluster.LostCarrier // virtual IPs whose interface has no carrier here

	known    map[string]uint64 // what the daemon keeps on the disk
	left     []cluster.LeftRunning
	promises map[string]cluster.Promise
	copies   cluster.CopyRecords
	mind     quorum.Mind
	lines    *cluster.Quorum
	asker    quorum.Asker
}

func (m *machine) serves(g int) bool {
	r := len(m.w.s.Config.Groups[g].Resources)
	if !m.on || m.hangs || m.has[g] < r || m.unreachable(g) {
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
	m.on, m.hangs = true, false
	m.setDown(false)
	m.start(cluster.Saved{})
}

func (m *machine) start(saved cluster.Saved) {
	m.run++
	c := m.w.s.Config
	c.Node, c.Generation, c.Known, c.Left = m.name, uint64(100+m.run), map[string]uint64{}, m.left
	c.Promises, c.Copies = m.promises, m.copies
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
	m.event(cluster.Mirrors{List: m.mirrors()})
	m.event(cluster.Carriers{Lost: m.unplugged})
}

// mirrors are healthy while the peer's machine runs. Replication is assumed to have a link of its own.
func (m *machine) mirrors() (list []cluster.MirrorView) {
	connection, peerDisk := "Connected", "UpToDate"
	if len(m.w.nodes) == 2 && m.w.nodes[1-m.i].down {
		connection, peerDisk = "WFConnection", "DUnknown"
	}
	for _, g := range m.w.s.Config.Groups {
		for _, r := range g.Resources {
			if spec := catalog.DescribeWord(r); spec.Kind == catalog.Mirror {
				list = append(list, cluster.MirrorView{Group: g.Key, Name: spec.Mirror, Connection: connection, Disk: "UpToDate", PeerDisk: peerDisk})
			}
		}
	}
	return list
}

// setDown records whether the machine has stopped answering, and lets its peers see that in their mirrors.
func (m *machine) setDown(down bool) {
	if m.down == down {
		return
	}
	m.down = down
	for _, o := range m.w.nodes {
		if len(o.mirrors()) > 0 {
			o.later(0, func() { o.event(cluster.Mirrors{List: o.mirrors()}) })
		}
	}
}

// off takes the power, and with it everything that ran.
func (m *machine) off() {
	m.on, m.hangs, m.core = false, false, nil
	m.setDown(true)
	m.run++
	m.tick.Cancel()
	for g := range m.has {
		if m.has[g] > 0 {
			m.has[g] = 0
			m.w.changed(g)
		}
	}
}

// hang stops everything on the machine but the cards, which go on having its addresses.
func (m *machine) hang() {
	m.hangs = true
	m.setDown(true)
	for g := range m.has {
		if m.has[g] > 0 {
			m.w.changed(g)
		}
	}
	run := m.run
	if m.w.s.Watchdog > 0 {
		m.w.After(m.w.s.Watchdog, func() {
			if m.run == run && m.hangs {
				m.w.tell(m, false, "is reset by its watchdog")
				m.reboots()
			}
		})
	}
}

func (m *machine) wake() {
	m.hangs = false
	m.setDown(!m.on)
	for g := range m.has {
		if m.has[g] > 0 {
			m.w.changed(g)
		}
	}
	m.event(cluster.Tick{})
}

// later does something on this machine, unless its daemon has ended by then.
func (m *machine) later(d time.Duration, do func()) {
	run := m.run
	m.w.After(d, func() {
		if m.run == run && m.on && !m.hangs {
			do()
		}
	})
}

func (m *machine) event(ev cluster.Event) {
	if m.core == nil || m.hangs {
		return
	}
	run := m.run
	for _, a := range slices.Clone(m.core.Step(m.clock.Read(m.w.Now()), ev)) {
		m.carryOut(a)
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

func (m *machine) carryOut(a cluster.Action) {
	w := m.w
	switch a := a.(type) {
	case cluster.Send:
		m.send(a)
	case cluster.Echo:
		if len(m.unplugged) == 0 { // Ping nodes are assumed to be on the clients' network.
			m.later(moment, func() { m.event(cluster.Packet{Link: a.Node, Frame: a.Frame}) })
		}
	case cluster.Log:
		m.log(a)
	case cluster.Remember:
		if m.known == nil {
			m.known = map[string]uint64{}
		}
		m.known[a.Node] = a.Generation
	case cluster.RememberPromises:
		m.promises = a.Of
	case cluster.RememberLeft:
		m.left = a.List
	case cluster.Run:
		m.scripts(a)
	case cluster.Ask:
		m.check(a)
	case cluster.Fence:
		w.reset(m, a)
	case cluster.ProbeFence:
		off := !w.nodes[slices.Index(w.s.Config.Nodes, a.Node)].on
		m.later(moment, func() { m.event(cluster.FenceDone{Node: a.Node, ID: a.ID, OK: true, Off: off}) })
	case cluster.StoreCopies:
		m.copies = a.Records
		m.later(moment, func() { m.event(cluster.CopiesStored{OK: true}) })
	case cluster.AskWitness:
		m.asker.Word = a.Word
		m.toWitness(m.asker.Ask(a.ID, a.Do))
	case cluster.KeepMind:
		m.later(moment, func() {
			m.mind = a.Mind
			m.event(cluster.MindKept{ID: a.ID, OK: true})
		})
	case cluster.QuorumTaken:
		is := w.s.Config.Quorum
		m.lines = &is
	case cluster.Emergency:
		w.tell(m, true, "resets itself: %s", a.Reason)
		m.reboots()
	case cluster.Exit:
		m.core = nil
		m.run++
		w.tell(m, false, "heartbeat has stopped")
	case cluster.Reexec:
		m.core = nil
		m.run++
		m.later(moment, func() { m.start(a.Saved) })
	}
}

func (m *machine) send(a cluster.Send) {
	m.spoke = m.spoke || a.Type == "status"
	for _, medium := range m.w.s.Config.Links {
		serial := strings.HasPrefix(medium, "/dev")
		frame := a.Datagram
		if serial {
			frame = a.Line
		}
		for _, to := range m.w.nodes {
			if to != m || !serial {
				m.w.net.Send(medium, m.i, to.i, frame)
			}
		}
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

// reset plays the STONITH device of a node.
func (w *World) reset(by *machine, a cluster.Fence) {
	i := slices.Index(w.s.Config.Nodes, a.Node)
	w.tell(by, false, "fences %s", a.Node)
	by.later(resetTime, func() {
		if was := w.nodes[i]; was.on {
			w.tell(was, false, "is fenced")
			w.resets++
			was.reboots()
		}
		by.event(cluster.FenceDone{Node: a.Node, ID: a.ID, OK: true, Result: "OK"})
	})
}

// check asks a monitored service.
func (m *machine) check(a cluster.Ask) {
	mon := m.w.s.Config.Monitors[a.Monitor]
	m.later(moment, func() {
		ev := cluster.Answered{Monitor: a.Monitor, ID: a.ID}
		if m.w.broken[place{m.i, mon.Group, mon.Resource}] {
			ev.Answer, ev.Reason = monitor.Bad, "it does not work"
		}
		m.event(ev)
	})
}

func (m *machine) toWitness(r quorum.Request) {
	w := m.w
	if !w.witness {
		return
	}
	answer := w.baton.Handle(r, "1")
	m.later(2*travel, func() {
		if id, again := m.asker.Hear(answer); again != nil {
			m.toWitness(*again)
		} else if id != 0 {
			m.event(cluster.WitnessSaid{ID: id, Holder: answer.Holder, Waiting: answer.Waiting})
		}
	})
}

// scripts plays a job.
func (m *machine) scripts(a cluster.Run) {
	w, at := m.w, time.Duration(0)
	step := func(d time.Duration, do func()) {
		if w.hurry {
			d = min(d, moment)
		}
		at += d
		m.later(at, do)
	}
	start := func(g, r int) {
		res := w.s.Config.Groups[g].Resources[r]
		took, note := m.took(res, "start")
		step(0, func() { w.tell(m, false, "%s start%s", words(res), note) })
		step(took, func() {
			m.has[g] = max(m.has[g], r+1)
			w.changed(g)
		})
	}
	stop := func(g, r int) {
		res := w.s.Config.Groups[g].Resources[r]
		took, note := m.took(res, "stop")
		step(0, func() {
			w.tell(m, false, "%s stop%s", words(res), note)
			m.has[g] = min(m.has[g], r+1)
		})
		step(took, func() {
			m.has[g] = min(m.has[g], r)
			w.changed(g)
		})
	}
	for _, g := range a.Groups {
		count := len(w.s.Config.Groups[g].Resources)
		switch a.Kind {
		case cluster.Acquire:
			step(0, func() { m.event(cluster.GroupChanged{Group: g, State: cluster.GroupStarting}) })
			for r := m.has[g]; r < count; r++ {
				start(g, r)
			}
			step(0, func() { m.event(cluster.GroupChanged{Group: g, State: cluster.GroupRunning}) })
		case cluster.Release:
			for r := m.has[g] - 1; r >= 0; r-- {
				stop(g, r)
			}
			step(0, func() { m.event(cluster.GroupChanged{Group: g, State: cluster.GroupStopped}) })
		case cluster.Restart:
			for r := count - 1; r >= a.From; r-- {
				stop(g, r)
			}
			for r := a.From; r < count; r++ {
				start(g, r)
			}
		}
	}
	step(0, func() { m.event(cluster.JobDone{Job: a.Job}) })
}

// words is a resource as a command line has it.
func words(resource string) string { return strings.ReplaceAll(resource, "::", " ") }

// took is how long a script runs, and why one thinks so.
func (m *machine) took(resource, op string) (time.Duration, string) {
	if m.w.s.Took != nil {
		if d, ok := m.w.s.Took(resource, op); ok {
			return d, "  (" + Seconds(d) + " when last measured)"
		}
	}
	d := time.Second
	switch kind := catalog.DescribeWord(resource).Kind; {
	case kind == catalog.VirtualIP, kind == catalog.Route:
		d = 200 * time.Millisecond
	case kind.IsStorage():
		d = 500 * time.Millisecond
	}
	return d, ""
}
