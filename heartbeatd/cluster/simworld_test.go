package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/random"
	"example.org/classicha.git/internal/sim"
	"example.org/classicha.git/tests/kit/tracehash"
)

// simWorld is a cluster in the simulated world: machines with clocks, disks (only the
// generation matters), scripts, power, cables and a fence device.
type simWorld struct {
	*sim.World
	net      *sim.Net
	seed     uint64
	course   course
	nodes    []*simNode
	base     model.Config
	media    []string
	chaos    time.Duration   // when the faults end
	worked   time.Duration   // when a node last did something beside its routine
	planned  time.Duration   // when the last thing is to happen that the world has planned
	heldBack bool            // no more faults
	broken   map[string]bool // node/group: start fails there
	stuck    map[int]bool    // groups that could not be stopped once: only a person can end that
	slow     float64
	stuckP   float64
	hangs    bool // scripts may hang until their limit
	fenceOK  float64
	boards   []fence.Device // the lines of ha.cf: one management board for each machine
	commands bool           // somebody moved resources by hand, or a start failed
	mutation mutation.Rule
	trace    []string
	tracing  bool
	hashes   *tracehash.Trace // nil if the run is not hashed
	trouble  time.Duration    // when something last began or ended that may cost packets everywhere
	lossy    bool             // packets get lost all the time
	errs     []string
	excepted sim.Tally
	recorded []recordedFrame
	false_   map[[2]int]time.Duration // when a node last wrongly declared another dead
	keys     *message.Keys
	reader   frameReader

	services *simServices
	alerts   simAlerts
	poll     time.Duration // If it is set, two nodes have a witness with the timing of a bucket.
	quorum   *simQuorum    // nil: no_quorum ignore
	perGroup *simPerGroup  // nil: no node ever has failover per-group

	simDuel

	scriptDice    random.Source // see simscripts_test.go
	handID        uint64
	hands         map[uint64]func(Verdict)
	byHandStopped map[int]bool // somebody stopped the group, or tried to: nobody starts it again unasked
}

type recordedFrame struct {
	from, to int
	medium   string
	frame    []byte
}

// record keeps frames for later repetition: few of many statuses, and old ones make place.
func (w *simWorld) record(from, to *simNode, medium, t string, frame []byte) {
	p := 0.2
	if t == "status" || transport.IsControl(t) {
		p = 0.02
	}
	if w.heldBack || from == to || !w.Chance(p) {
		return
	}
	r := recordedFrame{from.i, to.i, medium, frame}
	if len(w.recorded) < 300 {
		w.recorded = append(w.recorded, r)
	} else {
		w.recorded[w.Intn(len(w.recorded))] = r
	}
}

type simNode struct {
	w          *simWorld
	i          int
	name       string
	clock      sim.Clock
	core       *Node // nil: the daemon does not run
	boot       int   // counts starts of the daemon
	power      bool
	gen        uint64
	known      map[string]uint64 // on its disk
	paused     time.Duration     // stopped until then
	downAt     time.Duration     // when the power went last
	inbox      []func()
	clockPause simClockPause
	tick       *sim.Timer
	inputs     simInputs

	active    []bool          // group g is or may be active on this machine
	crashed   []bool          // was active when the power went, nobody made sure it is gone
	gone      []bool          // is active, but the network has dropped its address
	watched   []bool          // the daemon looks after its address: since the start, until it begins to stop the group
	deaf      time.Duration   // until then no ping is answered
	silent    time.Duration   // until then the others may miss its packets: it stands still, starts, ...
	apart     []time.Duration // until then packets between this node and that may be lost
	booting   time.Duration   // until then its network is not up yet
	reexec    bool            // the program is executing itself
	second    time.Duration   // in which sends were counted
	numbers   uint64          // of messages, before that second
	spinAt    time.Duration
	spins     int
	noAddress time.Duration // until then the daemon sees that it has none
	maint     simMaintenance
	place     simPlacement
	liars     map[int]bool // boards that are tried last
	used      map[int]int  // the board that a node was reset with last

	mind      quorum.Mind   // on its disk
	lines     *model.Quorum // there, too: no_quorum and witness as they hold
	promises  map[string]model.Promise
	counter   uint64
	reverts   simReverts
	asker     quorum.Asker
	unwritten *model.Unwritten // in /run
	confirmed time.Time        // of a daemon that was killed
	bites     time.Duration    // when the watchdog resets it at the latest; 0: in its usual time
	joined    time.Duration    // when it last took part again after it went on alone
	began     time.Duration    // when its daemon started
}

func (w *simWorld) fail(format string, args ...any) {
	s := fmt.Sprintf("%.3fs ", w.Now().Seconds()) + fmt.Sprintf(format, args...)
	w.errs = append(w.errs, s)
	w.note("VIOLATION %s", s)
}

func (w *simWorld) note(format string, args ...any) {
	if w.tracing {
		w.trace = append(w.trace, fmt.Sprintf("%9.3f ", w.Now().Seconds())+fmt.Sprintf(format, args...))
	}
}

func newSimWorld(seed uint64, m mutation.Rule, tracing bool) *simWorld {
	w := &simWorld{World: sim.NewWorld(seed), seed: seed, course: courseOf(seed), mutation: m, tracing: tracing, excepted: sim.Tally{},
		broken: map[string]bool{}, stuck: map[int]bool{}, false_: map[[2]int]time.Duration{},
		scriptDice: random.Source(seed), hands: map[uint64]func(Verdict){}, byHandStopped: map[int]bool{}}
	w.net = sim.NewNet(w.World, func(to int, medium string, frame []byte) {
		w.nodes[to].event(Packet{Link: medium, Frame: frame})
	})
	return w
}

// draw makes the cluster of this seed.
func (w *simWorld) draw() {
	count := []int{2, 2, 2, 2, 2, 2, 3, 3, 3, 4, 5, 1}[w.Intn(12)]
	if w.perGroup != nil || w.poll > 0 {
		count = 2
	}
	ka := []time.Duration{100, 500, 1000, 1000}[w.Intn(4)] * time.Millisecond
	dead := time.Duration(3+w.Intn(4)) * ka
	dead += ka / 2
	w.keys = &message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.SHA1, Secret: []byte("sim")}}}
	if w.Chance(0.5) {
		w.keys.ByNum[1] = message.Key{Method: message.CRC}
	}
	w.media = []string{"eth0"}
	if w.Chance(0.5) {
		w.media = append(w.media, "/dev/ttyS0")
	}
	c := model.Config{
		Links: w.media, Keepalive: ka, Deadtime: dead, Warntime: dead / 2,
		Initdead: max(2*dead, 5*time.Second), Deadping: dead, MaxRexmitDelay: 250 * time.Millisecond, HopFudge: 1,
		Keys: w.keys, Netstring: w.Chance(0.3), LogBadPack: true,
		AutoFailback: model.Failback(w.Intn(3)), Fencing: w.Chance(0.5),
	}
	if w.Chance(0.3) {
		c.AutoFailback = model.FailbackOn
	}
	if w.perGroup != nil && c.AutoFailback == model.FailbackLegacy {
		c.AutoFailback = model.FailbackOff
	}
	for i := range count {
		c.Nodes = append(c.Nodes, fmt.Sprintf("node%d", i+1))
	}
	for g := range 1 + w.Intn(4) {
		c.Groups = append(c.Groups, model.Group{Home: c.Nodes[w.Intn(count)], Key: fmt.Sprintf("Rsc::%c", 'a'+g), Resources: []string{fmt.Sprintf("Rsc::%c", 'a'+g)}})
	}
	if count == 2 && w.Chance(0.3) {
		c.Ipfail = c.AutoFailback != model.FailbackLegacy
		c.Ping = []model.PingNode{{Name: "10.0.0.254"}, {Name: "gateways", Kind: "ping_group"}}[:1+w.Intn(2)]
	}
	if w.mutation == mutation.IgnoreIsStable { // Only a failback shows it.
		c.AutoFailback = model.FailbackOn
	}
	w.base = c
	w.base.Alerts = w.seed%2 == 0
	w.drawServices()
	w.drawPlacement()
	w.drawBoards()
	w.fenceOK = []float64{1, 1, 0.7, 0.4}[w.Intn(4)]
	w.slow = []float64{0, 0.1, 0.5}[w.Intn(3)]
	for i := range count {
		n := &simNode{w: w, i: i, name: c.Nodes[i], gen: 100, known: map[string]uint64{}, liars: map[int]bool{}, used: map[int]int{},
			active: make([]bool, len(c.Groups)), crashed: make([]bool, len(c.Groups)),
			gone: make([]bool, len(c.Groups)), watched: make([]bool, len(c.Groups))}
		n.apart, n.tick = make([]time.Duration, count), w.NewTimer(n.ticks)
		n.clock = sim.Clock{Start: time.Unix(1700000000+int64(w.Intn(1000000)), 0), Drift: (w.Float() - 0.5) * 0.02}
		w.nodes = append(w.nodes, n)
	}
}

func (n *simNode) start(saved model.Saved) { n.startWith(saved, false) }

// startWith begins a run of the daemon; again: the last one has executed itself.
func (n *simNode) startWith(saved model.Saved, again bool) {
	w := n.w
	n.gen++
	n.boot++
	n.power = true
	if len(saved.Groups)+len(saved.Services) == 0 {
		w.forgetMoves()
	}
	n.inbox = nil
	c := w.base
	c.Node, c.Generation, c.Known = n.name, n.gen, maps.Clone(n.known)
	c.UUID[0], c.Host = byte(n.i+1), fmt.Sprint(n.name, "@", int64(n.downAt))
	c.Left, c.Promises, c.StateCounter = n.maint.others, n.promises, n.counter
	n.readLines(&c)
	if c.PerGroup = w.perGroup.has(n); c.PerGroup || len(c.Nodes) > 2 {
		c.GroupsAtOnce = []int{1, 2, 64}[w.seed%3]
	}
	c.Quorum.Mind, c.Quorum.Unwritten = n.mind, n.unwritten
	n.asker = quorum.Asker{Node: n.name, Run: n.gen}
	if saved.Confirmed.IsZero() {
		saved.Confirmed = n.confirmed
	}
	n.confirmed = time.Time{}
	if w.mutation == mutation.IgnoreInitdead {
		c.Initdead = c.Deadtime
	}
	n.maint.begin(n, &saved, again)
	if saved.Held == model.HoldNone && len(saved.Groups)+len(saved.Idle) == 0 {
		for g, on := range n.active { // the daemon asks every script what runs
			if on {
				saved.Groups, saved.Found = append(saved.Groups, c.Groups[g].Key), true
			}
		}
	}
	for g := range n.watched {
		key := c.Groups[g].Key
		n.watched[g] = slices.Contains(saved.Groups, key) && !slices.ContainsFunc(saved.Stuck, func(s model.SavedStuck) bool { return s.Group == key })
	}
	for _, dead := range saved.Dead {
		w.alerts.knows(n, dead)
	}
	n.placementBegins(saved)
	n.inputs.restart(c.Groups, saved)
	n.core, n.began = New(c, w.Uint64(), saved), w.Now()
	n.core.cfg.Broken, n.core.parse = w.mutation, w.reader.parse
	w.perGroup.mutate(n.core)
	core := n.core
	core.encoded = func(m *message.Message, s Send) { w.reader.sent(m, s, core.cfg.Keys) }
	n.silent = max(n.silent, w.Now())
	w.note("%s: daemon starts, generation %d %+v", n.name, n.gen, saved)
	n.event(Tick{})
	n.noNetwork(n.boot)
}

// event hands an event to the core, now or when the machine goes on.
func (n *simNode) event(ev Event) {
	if n.core == nil {
		return
	}
	boot := n.boot
	if n.paused > n.w.Now() {
		if _, packet := ev.(Packet); !packet || len(n.inbox) < 300 { // a socket buffer ends somewhere
			n.inbox = append(n.inbox, func() {
				if n.boot == boot {
					n.step(ev)
				}
			})
		}
		return
	}
	n.step(ev)
}

func (n *simNode) step(ev Event) {
	if n.core == nil {
		return
	}
	if n.spinAt != n.w.Now() {
		n.spinAt, n.spins = n.w.Now(), 0
	}
	if n.spins++; n.spins > 2000 {
		panic(fmt.Sprintf("seed %d: %s spins: now %s next %s", n.w.seed, n.name, n.core.clock.Now, n.core.Next()))
	}
	now := n.clock.Read(n.w.Now())
	n.inputs.record(n, ev)
	acts := append(make([]Action, 0, 8), n.core.Step(now, ev)...) // what they cause may step the core again
	HashStep(n.w.hashes, n.i+1, now, n.core, acts)
	n.w.alerts.learns(n)
	if n.core.life.Withdrawn != "" {
		n.w.fail("%s takes itself for a clone", n.name)
	}
	ended := false
	for _, a := range acts {
		if ended {
			n.w.fail("%s ends, and then wants to do more: %T %+v", n.name, a, a)
			return
		}
		n.carryOut(a)
		if !n.power {
			return
		}
		switch a.(type) {
		case Exit, Reexec:
			ended = true
		}
	}
	n.schedule()
	n.w.checkRight(n)
}

func (n *simNode) schedule() {
	n.tick.Stop()
	if n.core == nil {
		return
	}
	next := n.core.promised // what Next says, without asking it again
	if next.IsZero() {
		return
	}
	late := time.Duration(0)
	if !n.w.heldBack {
		late = n.w.Between(0, 2*time.Millisecond)
	}
	n.tick.Reset(n.clock.Until(n.w.Now(), next) + late)
}

func (n *simNode) ticks() {
	if n.paused <= n.w.Now() {
		n.step(Tick{})
	}
}

// pause stops the machine: packets wait, time goes on.
func (n *simNode) pause(d time.Duration) {
	w := n.w
	if n.core == nil || n.paused > w.Now() {
		return
	}
	w.note("%s: paused for %s", n.name, d)
	n.watchdog(d)
	n.suspend(d)
}

// suspend delays all events of the daemon.
func (n *simNode) suspend(d time.Duration) {
	w := n.w
	n.silent = max(n.silent, w.Now()+d)
	n.paused = w.Now() + d
	w.After(d, func() {
		if n.core == nil {
			return
		}
		w.note("%s: goes on", n.name)
		in := n.inbox
		n.inbox = nil
		for _, f := range in {
			f()
		}
		n.event(Tick{})
	})
}

func (n *simNode) carryOut(a Action) {
	w := n.w
	w.noteWork(a)
	switch a := a.(type) {
	case Send:
		w.countSend(n)
		if a.Type != "status" || w.Chance(0.05) {
			w.checkFrame(n, a.Datagram)
			w.checkFrame(n, a.Line)
		}
		for _, m := range w.media {
			frame := a.Datagram
			if strings.HasPrefix(m, "/dev") {
				frame = a.Line
			}
			for _, to := range w.nodes {
				if to == n && strings.HasPrefix(m, "/dev") {
					continue
				}
				if to != n && (n.booting > w.Now() || to.booting > w.Now()) {
					continue
				}
				w.net.Send(m, n.i, to.i, frame)
				w.record(n, to, m, a.Type, frame)
			}
		}
		if w.tracing && a.Type != "status" && !transport.IsControl(a.Type) {
			if m, _, err := message.Parse(a.Datagram, nil); err == nil {
				w.note("%s: sends %s", n.name, m)
			}
		}
	case Alive:
		n.pet(a)
	case Echo:
		if n.deaf <= w.Now() {
			w.After(w.Between(time.Millisecond, 5*time.Millisecond), func() { n.event(Packet{Link: a.Node, Frame: a.Frame}) })
		}
	case Log:
		w.note("%s: %s: %s", n.name, a.Level, a.Text)
		w.heardLog(n, a.Text)
		w.heardMove(n, a.Text)
		w.heardReturn(n, a.Text)
		n.checkAlarm(a.Text)
		n.checkGivingWay(a.Text)
	case Alert:
		w.heardAlert(n, a)
	case Remember:
		n.known[a.Node] = a.Generation
	case RememberLeft:
		n.maint.others = a.List
	case RememberPromises:
		n.promises = a.Of
	case MaintainDone:
		n.maintained(a)
	case Run:
		n.inputs.jobs[a.Job] = a
		n.maint.check(n, a.Kind.String())
		switch a.Kind {
		case model.Acquire:
			n.startsHere(a.Groups)
		case model.Release:
			w.released(n, a.Groups)
		}
		w.jobOf(n, a)
		switch a.Kind {
		case model.Restore:
			n.restore(a)
		case model.Restart:
			n.restart(a)
		default:
			n.run(a)
		}
	case Ask:
		n.maint.check(n, "ask")
		n.answer(a)
	case RunRC:
		n.rc(a)
	case ByHandDone:
		n.handDone(a)
	case Fence:
		n.maint.check(n, "fence")
		n.checkFence(w.node(a.Node))
		n.inputs.mustFence[a.Node] = true
		n.fence(a.Node, a.ID)
	case ResetLied:
		n.liars[n.used[w.node(a.Node).i]] = true
	case AskWitness:
		n.askWitness(a)
	case NoteUnwritten:
		n.unwritten = a.State
	case KeepMind:
		n.keepMind(a)
	case StoreCounter:
		n.storeCounter(a)
	case Emergency:
		w.note("%s: emergency: %s", n.name, a.Reason)
		n.checkEmergency()
		n.crash(w.quorum.between(time.Second, 20*time.Second))
	case Exit:
		w.note("%s: daemon ends", n.name)
		for g, on := range n.active {
			if on && !w.except(exceptions{exitWithError: a.Code != 0, leftRunning: a.Left != nil && len(a.Left.Groups) > 0}) {
				w.fail("H1: %s ended while group %d is active", n.name, g)
			}
		}
		n.maint.left = a.Left
		n.core = nil
	case QuorumTaken:
		is := n.core.cfg.Quorum
		if is.Witness != n.lines.Witness {
			n.asker = quorum.Asker{Node: n.name, Run: n.gen}
		}
		n.lines = &model.Quorum{Policy: is.Policy, Time: is.Time, Witness: is.Witness, Poll: is.Poll, Mind: is.Mind}
	case Reexec:
		for g := range n.core.groups.Here {
			s := n.core.groups.Here[g].State
			if n.inputs.hasFailed(model.Acquire, g) && s == model.GroupFailed {
				w.byHandStopped[g] = true // the log says how to start it
			}
		}
		stuck := n.core.groups.InState(model.GroupStuck)
		n.core, n.reexec = nil, true
		boot := n.boot
		w.After(n.execTime(a.Saved), func() {
			if n.boot == boot && n.power && n.core == nil {
				n.reexec = false
				if w.copiedScripts() { // haresources has changed, too
					a.Saved.Changed, a.Saved.Leftovers = a.Saved.Groups, true
					for _, g := range w.base.Groups {
						if !slices.Contains(a.Saved.Groups, g.Key) {
							a.Saved.Moved = append(a.Saved.Moved, g.Key)
						}
					}
				}
				n.startWith(a.Saved, true)
				n.checkStillStuck(stuck)
			}
		})
	}
}

// scriptLimit is what haext.cf grants a script here.
const scriptLimit = 25 * time.Second

// run plays the resource scripts.
func (n *simNode) run(a Run) {
	w := n.w
	boot := n.boot
	var failed []int
	var parts []Part
	at := time.Duration(0)
	step := func(d time.Duration, f func()) {
		at += d
		n.afterOwnTime(at, func() {
			if n.boot == boot && n.power {
				f()
			}
		})
	}
	took := func() time.Duration {
		switch {
		case w.hangs && !w.heldBack && w.Chance(0.05):
			return scriptLimit // it hangs until its time is up
		case w.Chance(w.slow * 0.2):
			return w.Between(time.Second, 20*time.Second)
		case w.Chance(w.slow):
			return w.Between(100*time.Millisecond, 2*time.Second)
		}
		return w.Between(5*time.Millisecond, 80*time.Millisecond)
	}
	w.note("%s: %s %v", n.name, a.Kind, a.Groups)
	for _, g := range a.Groups {
		if a.Kind == model.Adapt {
			if !n.active[g] && !w.stopHasFailed(g) {
				w.fail("H1: %s completes group %d, which does not run there", n.name, g)
			}
			step(took(), func() {})
		} else if a.Kind == model.Acquire {
			step(0, func() {
				w.activate(n, g)
				n.gone[g] = false
				n.event(GroupChanged{g, model.GroupStarting})
			})
			bad := w.broken[fmt.Sprint(n.i, "/", g)]
			if !bad && w.doesNotStart(n, g) {
				if bad = !slices.Contains(a.Keep, g); !bad {
					parts = append(parts, Part{Group: g, From: 1})
				}
			}
			step(took(), func() {
				if !bad {
					n.watched[g] = true
					n.event(GroupChanged{g, model.GroupRunning})
				}
			})
			if bad {
				step(took(), func() { w.deactivate(n, g) }) // the runner gives it up
				failed = append(failed, g)
				w.commands = true
			}
		} else if w.Chance(w.stuckP/2) && w.quorum == nil {
			// It does not stop, and HA_EMERGENCY is log: it goes on running here.
			step(0, func() { n.watched[g] = false })
			step(took(), func() {
				w.note("%s: group %d does not stop", n.name, g)
				w.forgetMoves() // this was none
			})
			failed = append(failed, g)
			w.commands, w.stuck[g] = true, true
			if w.mutation == mutation.ForgetStuck {
				w.After(w.Between(at, at+5*time.Second), func() { n.event(Reload{}) })
			}
		} else {
			step(0, func() { n.watched[g] = false })
			step(took(), func() {
				w.deactivate(n, g)
				n.event(GroupChanged{g, model.GroupStopped})
			})
		}
	}
	step(0, func() { n.event(JobDone{Job: a.Job, Failed: failed, Parts: parts, Reason: "start failed"}) })
	if a.Kind == model.Release && w.Chance(w.stuckP) && len(a.Groups) > 0 {
		// A resource that does not stop: the machine reboots itself at once.
		w.After(at/2, func() {
			if n.boot == boot && n.power {
				w.note("%s: a resource does not stop, emergency reboot", n.name)
				n.crash(w.Between(time.Second, 20*time.Second))
			}
		})
	}
}

// kill ends only the daemon: its resources go on running, and somebody starts it again.
func (n *simNode) kill(down time.Duration) {
	if n.core == nil || n.clockPause.until > n.w.Now() {
		return
	}
	n.w.note("%s: daemon killed", n.name)
	n.silent = max(n.silent, n.w.Now()+down)
	if n.w.quorum != nil {
		n.confirmed = n.core.votes.ConfirmedByPeer()
	}
	n.core, n.paused = nil, 0 // the next process does not stand still
	n.tick.Stop()
	n.boot++
	boot := n.boot
	n.watchdog(down)
	n.w.After(down, func() {
		if n.boot == boot && n.power && n.core == nil {
			n.start(model.Saved{})
		}
	})
}

// alive: something of it runs, whatever others believe.
func (n *simNode) alive() bool {
	for _, on := range n.active {
		if on {
			return true
		}
	}
	return n.core != nil || n.reexec
}

// crash: the power goes, and comes back after a while (0: stays off).
func (n *simNode) crash(off time.Duration) {
	w := n.w
	if !n.power {
		return
	}
	w.note("%s: power off", n.name)
	for g, on := range n.active {
		if on {
			n.crashed[g] = true
			w.deactivate(n, g)
		}
	}
	for k := range w.false_ {
		if k[0] == n.i || k[1] == n.i {
			delete(w.false_, k) // it believes nothing any more, and is as dead as others believe
		}
	}
	n.confirmed, n.unwritten, n.clockPause = time.Time{}, nil, simClockPause{}
	n.power, n.core, n.paused, n.reexec, n.downAt = false, nil, 0, false, w.Now()
	n.maint.powerOff()
	n.tick.Stop()
	n.boot++
	if off > 0 {
		w.After(off, func() { n.powerOn() })
	}
}

func (n *simNode) powerOn() {
	if n.power {
		return
	}
	w := n.w
	for g := range n.crashed {
		n.crashed[g] = false // booted: nothing runs
	}
	n.mayRevert()
	if !w.heldBack && w.Chance(0.2) {
		// A switch that learns, a slow driver: that is what initdead is for.
		n.booting = w.Now() + w.Between(0, w.base.Initdead*8/10)
		n.silent = max(n.silent, n.booting)
		if w.seed%4 == 0 || w.mutation == mutation.DeafIsAlone {
			// Its interfaces get their addresses much later than that: the daemon sees it, and waits.
			n.booting = max(n.booting, min(w.Now()+w.Between(w.base.Initdead, 4*w.base.Initdead), w.chaos+5*time.Second))
			n.silent = max(n.silent, n.booting)
			n.noAddress = n.booting
		}
	}
	n.start(model.Saved{})
}

// noNetwork is what the daemon says while no medium has a network.
func (n *simNode) noNetwork(boot int) {
	if n.boot == boot && n.core != nil && n.w.Now() < n.noAddress {
		n.event(NoNetwork{})
		n.w.After(500*time.Millisecond, func() { n.noNetwork(boot) })
	}
}

func (n *simNode) fence(target string, id uint64) {
	w := n.w
	boot := n.boot
	hit, lies := w.resets(n, target)
	w.After(w.Between(50*time.Millisecond, 3*time.Second), func() {
		ok := w.heldBack || w.Chance(w.fenceOK)
		ok = ok || lies
		for _, t := range w.nodes {
			if t == hit && ok && !lies {
				w.note("%s: fenced by %s", t.name, n.name)
				w.wasFenced(n, boot, t)
				t.crash(0)
				for g := range t.crashed {
					t.crashed[g] = false
				}
				boots := w.Between(time.Second, 15*time.Second)
				w.After(boots, func() { t.powerOn() })
				if !w.heldBack && w.Chance(0.2) { // it comes up, and dies again
					w.After(boots+w.Between(2*time.Second, 12*time.Second), func() { t.crash(w.Between(time.Second, 30*time.Second)) })
				}
			}
		}
		late := time.Duration(0)
		if !w.heldBack && w.Chance(0.3) {
			late = w.Between(time.Second, 40*time.Second) // an agent that waits for the machine to boot, a person
		}
		late = min(late, max(0, w.chaos+10*time.Second-w.Now()))
		w.After(late, func() {
			if n.boot == boot {
				if lies && n.core != nil {
					w.toldLie(n, hit)
				}
				n.event(FenceDone{Node: target, ID: id, OK: ok, Result: "bad"})
			}
		})
	})
}
