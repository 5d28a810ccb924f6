package cluster

import (
	"net/netip"
	"time"

	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/internal/random"
)

// Status is the life cycle of a node (heartbeat-wire 11).
type Status uint8

const (
	StatusInit Status = iota
	StatusUp
	StatusActive
	StatusDead
	StatusPing
)

func (s Status) String() string {
	return [...]string{"init", "up", "active", "dead", "ping"}[s]
}

func parseStatus(s string) (Status, bool) {
	switch s {
	case "init":
		return StatusInit, true
	case "up":
		return StatusUp, true
	case "active":
		return StatusActive, true
	case "dead":
		return StatusDead, true
	case "ping":
		return StatusPing, true
	}
	return StatusInit, false
}

// Node is one member of the cluster. Its methods are not safe for concurrent use.
type Node struct {
	cfg     Config
	dice    random.Source
	broken  mutation // a rule left out on purpose, by tests only
	parse   parser
	encoded func(m *message.Message, s Send) // tells a simulation what is in a frame; else nil

	now  time.Time
	acts []Action
	loop []*message.Message // our own messages, to be handled by ourselves

	started  time.Time
	deafAt   time.Time // when there was no network last, before communication was up
	promised time.Time // what Next said after the last Step

	self   *peer
	peers  []*peer // normal nodes in the order of ha.cf, self included
	others []*peer // and without
	pings  []*peer
	byName map[string]*peer

	nonce       string // what an answer of the present repeats
	load        string
	seq         uint64
	history     history
	keepaliveAt time.Time
	dtDropAt    time.Time // when the raised deadtime ends; zero: it ended
	commUp      bool
	stopping    bool // the daemon will exit or execute itself again

	withdrawn string // why this machine has left its name to another one (withdrawn.go); "": it has not
	behind    behind

	join joining
	jobs jobs
	here []groupHere // in the order of haresources

	newGroups   []newGroup // not started yet
	newGroupsAt time.Time
	unadapted   []int // have changed, and are stuck

	baton     baton
	linesWait bool // it was said that changed lines of haext.cf wait
	policy    policy
	fence     fencing
	shutdown  shutdown
	ipfail    ipfail
	clients   map[string]bool // named API clients here
	initial   bool            // "Initial resource acquisition complete" was logged

	maint      Maintenance
	remindAt   time.Time // of it
	adaptLater func()    // what a changed haresources means for what runs here
	waited     bool      // for nodes that were never heard
	waitAt     time.Time // that ends then

	picture    picture
	services   services
	finder     strayFinder
	comparison comparison
	mirrors    []MirrorView
	host       hostTroubles
	files      Files // the manifest of this node (files.go)
	carriers   carriers
	virtualIPs string // as fieldVirtualIPs; "": the daemon has not reported any
	alerts     alerts

	from        netip.Addr // the sender of the packet that is handled, if its medium knows it
	refusedFrom int        // senders with a counter of their own
	silenceAt   time.Time  // who was never heard by then is named

	complaints map[string]*complaint
	counters   map[string]int64
}

// parser is message.Parse, or that of a simulation, which reads a frame once for all who get it.
type parser func(frame []byte, keys *message.Keys) (*message.Message, message.Info, error)

// mutation names a rule that a test takes out, to see that the simulation notices.
type mutation uint8

const (
	soundRules mutation = iota
	takeoverWithoutDeadtime
	ignoreIsStable
	skipFencing
	believeUnsigned   // frames whose signature does not fit
	believeOldRuns    // a lower generation
	believeRecordings // nodes that have not answered in this run
	believeOldNumbers // sequence numbers that were there before, or are long over
	ignoreOwnPauses
	ignoreInitdead     // the simulation sets it to the dead time
	believeAnyFence    // an answer to another reset
	anyBoard           // the simulation tries the boards in order, whosever they are
	stuckIsReleased    // a group that could not be stopped
	restoreWhatLeft    // addresses of groups that were given up
	believeClasses     // who holds a class runs its groups
	obeyScripts        // that start and stop groups without asking the cluster
	startWhatMoved     // groups that another node may run by its old haresources
	deafIsAlone        // nobody can be heard without a network
	moveForEver        // marks of nodes on which a service failed
	blameTheService    // an answer that was late since the machine stood still
	watchWhatMoves     // a job that has to do with a group ends the questions about it
	restartUnasked     // a service is started again only where its group runs and stays
	leaveAnyway        // a group is given up for a service only if somebody may take it
	returnAtOnce       // homes get their groups before failback_delay is over
	neverWait          // what nobody heard of since the start is dead
	anywhere           // groups go to nodes that must not have them
	workInMaintenance  // groups are started and stopped in it
	watchInMaintenance // services are asked in it
	startOnPaper       // what is held and does not run waits at its end for what the others say
	tellTwice          // what several nodes notice is told by one
	leaveToFirst       // and by the next one, if the first does not
	shootAtOnce        // who runs nothing waits before it resets who may serve
	judgeOnce          // who serves may change after two sides have lost each other
	shootWhoAnswers    // a node whose drbdd answers is not reset
	believeDevices     // a node that was reset and goes on was not reset
	hearingIsEnough    // who does not hear this node is lost to it
	takeAtOnce         // a node that is cut off has time to stop
	ignoreRefusal      // only one of two gets the baton
	forgetCompany      // who is lost together with an owner may have what it had
	startBeforeHome    // a home that begins at the same time has its groups first
	goOnAlone          // who is cut off stops everything
	goOnUnasked        // a DRBD Primary goes on alone only where its node may
	takeLinesAtOnce    // changed lines no_quorum and witness wait until all nodes hear each other
	countWhoLeft       // a node that has left lets nobody take over
	stopCounts         // the stop of what does not run is nothing that a node which is cut off has to end in time
	stopHalfWay        // who has begun to reset the other side resets all of it
	forgetReturn       // what both nodes run after a partition is settled when maintenance ends
	startUnheard       // nothing is started that would have to be stopped at once
	startWhatWaited    // a start that has waited for the quorum looks whether the other node has the group by now
	watchdogAsUsual    // behind a cut the watchdog has only the time that is left
	shootWhoReturns    // a dead node that has just begun a new run is not reset for its old one
	joinUnheard        // who went on alone takes part again only when the other one has heard it
	forgetPromises     // a lost node is waited for by what it said, also after a restart
	neverYield         // of two failbacks that have crossed, one waits
	countWhoIsLost     // nothing is started by the last word of a node that is lost
	silenceGrants      // who goes without an answer has granted nothing
	forgetStuck        // a group that could not be stopped is no better after a reload
	holdWhatStopped    // a standby that fails leaves to the other node what that has, and has stopped here
	returnUnheard      // a node that stood still gives nothing back by what it knew before
	overhearMoves      // who hears late of a move that is over tells that it is
)

// New makes a node that has not sent anything yet; the first Step does.
// seed feeds the random delays of retransmission and acknowledgement.
func New(cfg Config, seed uint64, saved Saved) *Node {
	n := &Node{
		cfg:        cfg,
		dice:       random.Source(seed),
		parse:      message.Parse,
		byName:     map[string]*peer{},
		load:       "n/a",
		clients:    map[string]bool{},
		complaints: map[string]*complaint{},
		counters:   map[string]int64{},
	}
	n.history.init()
	n.nonce = extension + hex(cfg.Generation) + "." + hex(n.dice.Uint64())
	for i, name := range cfg.Nodes {
		p := newPeer(name, i, &n.dice)
		for _, l := range cfg.Links {
			p.links = append(p.links, link{name: l})
		}
		n.peers = append(n.peers, p)
		n.byName[name] = p
		p.floor = cfg.Known[name]
		if name == cfg.Node {
			n.self, p.proved = p, true
			p.uuid, p.hasUUID, p.ours = cfg.UUID, true, true
			p.gen, p.hasGen, p.claimants.host = cfg.Generation, true, cfg.Host
		} else {
			n.others = append(n.others, p)
		}
	}
	if n.self == nil {
		panic("cluster: own node is not among the nodes")
	}
	for i, g := range cfg.Ping {
		p := newPeer(g.Name, len(cfg.Nodes)+i, &n.dice)
		p.ping, p.status = true, StatusDead
		p.links = []link{{name: g.Name}}
		n.pings = append(n.pings, p)
		n.byName[g.Name] = p
	}
	n.initQuorumDisk()
	n.shutdown.confirmed = saved.Confirmed
	n.initHere(saved)
	n.initInterrupted(saved)
	n.maint = saved.Maintenance
	if n.maint.On() {
		n.remindAt = n.maint.Since // at once
	}
	n.waited = len(saved.Groups) > 0 && !saved.Found && !n.maint.On() // it served a moment ago
	n.initServices()
	n.rememberServices(saved.Services)
	switch {
	case cfg.NoResources:
		n.policy = &unmanaged{n: n}
	case len(cfg.Nodes) > 2:
		n.policy = newMany(n, saved)
	case cfg.AutoFailback == FailbackLegacy:
		n.policy = newLegacy(n, saved)
	default:
		n.policy = newClassic(n, saved)
	}
	n.recallLeft(cfg.Left)
	n.recallPromises()
	n.initFailedStops(saved)
	n.adaptGroups(saved)
	n.initChanges(saved)
	return n
}

// Step applies one event at time now. The result is valid until the next call.
func (n *Node) Step(now time.Time, ev Event) []Action {
	n.acts = n.acts[:0]
	first := n.started.IsZero()
	n.now = now
	if first {
		n.begin()
		n.tellUnadapted()
	}
	n.noticePause()
	if n.withdrawn != "" {
		ev = n.whileWithdrawn(ev)
	}
	switch ev := ev.(type) {
	case Tick:
	case Packet:
		n.from = netip.Addr{}
		n.receive(ev.Link, ev.Frame)
	case PacketFrom:
		n.from = ev.From
		n.receive(ev.Link, ev.Frame)
	case FromScript:
		n.fromScript(ev.Frame)
	case NoNetwork:
		if !n.commUp && n.broken != deafIsAlone {
			n.deafAt = n.now
		}
	case Load:
		n.load = ev.Text
	case Stop:
		n.requestStop()
	case Reload:
		n.beginReload()
	case NewKeys:
		n.cfg.Keys = ev.Keys
	case Standby:
		if n.policy.mayAsk() {
			n.send(message.New("t", "ask_resources", "rsc_hold", ev.Class.String(), "info", "me"))
		}
	case GroupChanged:
		n.groupChanged(ev)
	case JobDone:
		n.jobDone(ev)
	case Mirrors:
		n.mirrorsChanged(ev.List)
	case HostTroubles:
		n.host.set(ev)
	case Files:
		n.setFiles(ev)
	case Carriers:
		n.setCarriers(ev)
	case VirtualIPs:
		n.setVirtualIPs(ev)
	case Addresses:
		n.addressesSeen(ev)
	case Answered:
		n.answered(ev)
	case Probed:
		n.probed(ev)
	case Cleanup:
		n.cleanup(ev)
	case Maintain:
		n.maintain(ev)
	case ResetLinks:
		n.resetLinks(ev)
	case ByHand:
		n.byHand(ev)
	case FenceDone:
		n.fenceDone(ev)
	case WitnessSaid:
		n.witnessSaid(ev)
	case MindKept:
		n.mindKept(ev)
	case IsOff:
		n.isOff(n.byName[ev.Node])
	case WantReset:
		n.wantReset(n.byName[ev.Node])
	case ClientJoined:
		n.clientJoined(ev.Name)
	case ClientLeft:
		n.clientLeft(ev.Name, ev.Reason)
	case FromClient:
		n.fromClient(ev.Name, ev.Msg)
	case AskClient:
		n.askClient(ev)
	}
	n.drainLoop()
	if !n.stopping {
		n.timers()
		n.drainLoop()
	}
	n.startJob()
	n.promised = n.Next()
	if !n.promised.IsZero() && n.promised.Before(n.now) {
		n.promised = n.now // a deadline that has just become an earlier one
	}
	return n.acts
}

// drainLoop lets the node handle what it sent itself, unless it is for another node. A policy may send more while
// it does; each round is finite since no policy answers its own message for ever.
func (n *Node) drainLoop() {
	for len(n.loop) > 0 && !n.stopping {
		m := n.loop[0]
		n.loop = n.loop[1:]
		if n.forUs(m) {
			n.dispatch(n.self, m)
		}
	}
	n.loop = nil
}

// timers does everything that is due at n.now.
func (n *Node) timers() {
	if n.withdrawn != "" {
		n.withdrawnTimers()
		return
	}
	n.membershipTimers()
	n.joinTimers()
	n.retransmitTimers()
	n.fenceTimers()
	n.quorumTimers()
	n.policy.timers()
	n.newGroupTimers()
	n.shutdownTimers()
	if n.stopping { // nothing begins after the end of this run
		return
	}
	n.ipfailTimers()
	n.addressTimers()
	n.carrierTimers()
	n.serviceTimers()
	n.strayTimers()
	n.maintenanceTimers()
	n.failbackTimers()
	n.waitTimers()
	n.judgeSilence()
	n.fileTimers()
	n.alertTimers()
}

// Next is the earliest time at which Step wants a Tick; zero means never.
func (n *Node) Next() time.Time {
	if n.started.IsZero() {
		return time.Time{}
	}
	if n.withdrawn != "" && !n.stopping {
		return n.keepaliveAt
	}
	var t earliest
	t.add(n.shutdown.at)
	if n.stopping {
		return t.at
	}
	t.add(n.keepaliveAt)
	t.add(n.dtDropAt)
	t.add(n.join.at)
	t.add(n.fence.next())
	t.add(n.policy.next())
	if len(n.newGroups) > 0 {
		t.add(n.newGroupsAt)
	}
	t.add(n.ipfail.next())
	t.add(n.nextRestore())
	t.add(n.nextService())
	t.add(n.remindAt)
	t.add(n.nextAlert())
	t.add(n.waitAt)
	if at := n.lastCall(); at.After(n.now) {
		t.add(at)
	}
	for _, p := range n.peers {
		if p != n.self {
			deadline := n.deadline(p)
			t.add(deadline)
			t.add(n.suspicion(p, deadline))
			t.add(p.rx.next())
			t.add(p.picture.files.requestAt)
		}
		n.linkDeadlines(p, &t)
	}
	for _, p := range n.pings {
		t.add(n.deadline(p))
	}
	return t.at
}

// earliest collects the smallest non-zero time.
type earliest struct{ at time.Time }

func (e *earliest) add(t time.Time) {
	if !t.IsZero() && (e.at.IsZero() || t.Before(e.at)) {
		e.at = t
	}
}

func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

func (n *Node) due(t time.Time) bool { return !t.IsZero() && !n.now.Before(t) }

func (n *Node) do(a Action) { n.acts = append(n.acts, a) }
