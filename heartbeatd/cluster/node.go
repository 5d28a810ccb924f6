package cluster

import (
	"net/netip"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/lostaddr"
	"example.org/classicha.git/heartbeatd/cluster/internal/maintenance"
	"example.org/classicha.git/heartbeatd/cluster/internal/statecount"
	"example.org/classicha.git/heartbeatd/cluster/internal/stray"
	"example.org/classicha.git/heartbeatd/cluster/internal/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/witnessclient"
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
	broken  mutation // the rule that a test has disabled; see mutated
	parse   parser
	encoded func(m *message.Message, s Send) // tells a simulation what is in a frame; else nil

	now  time.Time
	acts []Action
	loop []*message.Message // our own messages, to be handled by ourselves

	started  time.Time
	promised time.Time // what Next said after the last Step
	timersAt time.Time // This is the next deadline other than a routine check.
	routine  bool

	self   *peer
	peers  []*peer // normal nodes in the order of ha.cf, self included
	others []*peer // and without
	pings  []*peer
	byName map[string]*peer

	transport *transport.Endpoint
	load      string
	commUp    bool
	stopping  bool // the daemon will exit or execute itself again

	withdrawn string // why this machine has left its name to another one (withdrawn.go); "": it has not

	members membership
	jobs    jobs
	here    []groupHere // in the order of haresources

	newGroups   []newGroup // not started yet
	newGroupsAt time.Time
	leftovers   *leftovers // It is nil unless resources of an earlier haresources may still run.
	unadapted   []int      // have changed, and are stuck

	quorum    quorumEvidence
	witness   *witnessclient.Client
	linesWait bool // it was said that changed lines of haext.cf wait
	policy    policy
	fence     fenceControl
	shutdown  shutdown
	pause     pause
	initial   bool // "Initial resource acquisition complete" was logged

	maint      Maintenance
	adaptLater func() // what a changed haresources means for what runs here
	peerWait   peerWait

	counter  *statecount.Counter
	reverted bool // This incarnation has found that its state directory went back in time.

	picture picture
	mechanisms

	from netip.Addr // the sender of the packet that is handled, if its medium knows it

	complaints map[string]*complaint
	counters   map[string]int64
}

// parser is message.Parse, or that of a simulation, which reads a frame once for all who get it.
type parser func(frame []byte, keys *message.Keys) (*message.Message, message.Info, error)

// New makes a node that has not sent anything yet; the first Step does.
// seed feeds the random delays of retransmission and acknowledgement.
func New(cfg Config, seed uint64, saved Saved) *Node {
	n := &Node{
		cfg:        cfg,
		dice:       random.Source(seed),
		parse:      message.Parse,
		byName:     map[string]*peer{},
		load:       "n/a",
		counter:    statecount.New(cfg.StateCounter),
		complaints: map[string]*complaint{},
		counters:   map[string]int64{},
	}
	n.fence.n, n.shutdown.n, n.quorum.n = n, n, n
	n.members.n, n.peerWait.n = n, n
	n.transport = newTransport(n)
	for i, name := range cfg.Nodes {
		p := &peer{name: name, index: i, Peer: n.transport.NewPeer(name, cfg.Known[name])}
		for _, l := range cfg.Links {
			p.links = append(p.links, link{name: l})
		}
		n.peers = append(n.peers, p)
		n.byName[name] = p
		if name == cfg.Node {
			n.self = p
			p.uuid, p.hasUUID, p.ours = cfg.UUID, true, true
			p.SetGeneration(cfg.Generation)
			p.Prove()
		} else {
			n.others = append(n.others, p)
		}
	}
	if n.self == nil {
		panic("cluster: own node is not among the nodes")
	}
	for i, g := range cfg.Ping {
		p := &peer{name: g.Name, index: len(cfg.Nodes) + i, Peer: n.transport.NewPeer(g.Name, 0)}
		p.ping, p.status = true, StatusDead
		p.links = []link{{name: g.Name}}
		n.pings = append(n.pings, p)
		n.byName[g.Name] = p
	}
	n.initMechanisms()
	n.initFencing()
	n.initWitness()
	n.shutdown.confirmed = saved.Confirmed
	if saved.StopTimeExtended && !saved.Confirmed.IsZero() {
		n.shutdown.extension.from = saved.Confirmed.Add(reloadMargin)
	}
	n.initHere(saved)
	n.initInterrupted(saved)
	n.maint = saved.Maintenance
	n.reminder.Resume(maintenance.Mode(n.maint))
	n.peerWait.over = len(saved.Groups) > 0 && !saved.Found && !n.maint.On() // it served a moment ago
	n.services.Resume(mapList(saved.Services, importService))
	n.failedOps.ResumeStarts(mapList(saved.FailedStarts, importStuck))
	switch {
	case cfg.NoResources:
		n.policy = &unmanaged{n: n}
	case len(cfg.Nodes) > 2:
		n.policy = newMany(n, saved)
	case cfg.AutoFailback == FailbackLegacy:
		n.policy = newLegacy(n, saved)
	default:
		n.policy = pairPolicy(n, saved)
	}
	n.recallLeft(cfg.Left)
	n.recallPromises()
	n.recallDead(saved)
	n.failedOps.ResumeStops(mapList(saved.FailedStops, importStop), mapList(saved.Stuck, importStuck))
	n.adaptGroups(saved)
	n.alerts.Resume(saved.Dead, n.runningGroups(), n.groupsIn(GroupStuck))
	return n
}

// Step applies one event at time now. The result is valid until the next call.
func (n *Node) Step(now time.Time, ev Event) []Action {
	n.acts = n.acts[:0]
	first := n.started.IsZero()
	n.now = now
	if n.routine = n.stepRoutine(ev); n.routine {
		n.promised = later(n.now, n.Next())
		return n.acts
	}
	if first {
		n.encryption.Begin()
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
		if !n.commUp && !n.mutated(deafIsAlone) {
			n.members.deafAt = n.now
		}
	case Load:
		n.load = ev.Text
	case Stop:
		n.requestStop()
	case Reload:
		n.beginReload()
	case NewKeys:
		n.setKeys(ev.Keys)
	case AnnouncementsRead:
		n.cfg.ReadsAnnouncements = false
	case Standby:
		if n.policy.mayAsk() {
			n.send(message.New("t", "ask_resources", "rsc_hold", ev.Class.String(), "info", "me"))
		}
	case MoveGroup:
		n.moveGroup(ev)
	case GroupChanged:
		n.groupChanged(ev)
	case JobDone:
		n.jobDone(ev)
	case Mirrors:
		n.mirrorsChanged(ev)
	case ProofReport:
		n.picture.proofs = ev
	case BackupReport:
		n.picture.backups = ev
	case HostTroubles:
		n.host.set(ev)
	case Files:
		n.files.Set(ev.manifests)
	case Carriers:
		n.setCarriers(ev)
	case VirtualIPs:
		n.virtualIPs.Set(ev.Present)
	case Addresses:
		n.addresses.Seen(ev.Group, ev.Missing, ev.Routes, lostaddr.Place(ev.Place))
	case Answered:
		n.answered(ev)
	case Probed:
		n.strays.Probed(ev.ID, stray.Result{Running: ev.Running, Unknown: ev.Unknown, Obstacles: ev.Obstacles})
	case Cleanup:
		n.cleanup(ev)
	case Maintain:
		n.maintain(ev)
	case ResetLinks:
		n.resetLinks(ev)
	case ByHand:
		n.byHand(ev)
	case FenceTime:
		n.fence.measured(ev)
	case FenceDone:
		n.fenceDone(ev)
	case WitnessSaid:
		n.witnessSaid(ev)
	case MindKept:
		n.mindKept(ev)
	case CopiesStored:
		n.copies.Written(n.now, ev.OK)
	case CounterStored:
		n.counter.Written(n.now, ev.OK)
	case GroupsPaused:
		n.groupsPaused(ev)
	case GroupsResumed:
		n.groupsResumed()
	case IsOff:
		n.declareOff(ev.Node)
	case WantReset:
		n.wantReset(n.byName[ev.Node])
	case ClientJoined:
		n.clients.Join(ev.Name)
	case ClientLeft:
		n.clients.Leave(ev.Name, ev.Reason)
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
	n.publish()
	n.muteIfIsolated()
	n.exchangeHoldings()
	n.checkInvariants()
	n.timersAt = n.nextTimer()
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
	for _, p := range n.others {
		n.transport.RequestMissing(n.now, &p.Peer)
	}
	n.fenceTimers()
	n.quorumTimers()
	n.hints.ReportRights()
	n.applyStoppedLines()
	n.choosePolicy()
	n.policy.timers()
	n.newGroupTimers()
	n.resolveOverlaps()
	n.completeGroups()
	n.shutdownTimers()
	if n.stopping { // nothing begins after the end of this run
		return
	}
	n.ipfailTimers()
	n.addresses.Timers()
	n.preconditionTimers()
	n.carrierTimers()
	n.services.Timers()
	if n.findsStrays() && (n.leftovers == nil || n.jobs.idle()) { // A resource that is being stopped is not a stray.
		n.strays.Timers()
	}
	n.reminder.Timers(n.now, maintenance.Mode(n.maint))
	n.failbackTimers()
	n.peerWait.timers()
	n.judgeSilence()
	n.files.Timers()
	n.alertTimers()
	n.copyTimers()
	n.counterTimers()
}

// Next is the earliest time at which Step wants a Tick; zero means never.
func (n *Node) Next() time.Time {
	t := earliest{n.timersAt}
	if !n.stopping && n.withdrawn == "" {
		t.add(n.services.NextRoutine())
	}
	return t.at
}

func (n *Node) nextTimer() time.Time {
	if n.withdrawn != "" && !n.stopping {
		return n.members.keepaliveAt
	}
	var t earliest
	t.add(n.shutdown.at)
	if n.stopping {
		return t.at
	}
	t.add(n.members.keepaliveAt)
	t.add(n.members.dtDropAt)
	t.add(n.members.join.at)
	t.add(n.fence.next())
	t.add(n.policy.next())
	if len(n.newGroups) > 0 {
		t.add(n.newGroupsAt)
	}
	t.add(n.ipfail.Next())
	t.add(n.addresses.Next())
	t.add(n.services.Plan())
	t.add(n.files.Next())
	t.add(n.reminder.Next())
	t.add(n.alerts.Next())
	t.add(n.peerWait.endAt)
	if at := n.lastCall(); at.After(n.now) {
		t.add(at)
	}
	for _, p := range n.peers {
		if p != n.self {
			deadline := n.deadline(p)
			t.add(deadline)
			t.add(n.hints.Next(p.index, deadline))
			t.add(p.NextRequest())
			t.add(n.quorum.nextStep(p))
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

// seqOf returns the sequence number of a message, or 0 if it has none.
func seqOf(m *message.Message) uint64 {
	seq, _ := hexField(m, "seq")
	return seq
}
