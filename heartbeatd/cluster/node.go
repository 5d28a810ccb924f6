package cluster

import (
	"net/netip"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/stray"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/edits"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/fitness"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/recovery"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/election"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/failover"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/gate"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/selfstop"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/clientnet"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/links"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/random"
)

// Node is one member of the cluster. Its methods are not safe for concurrent use.
type Node struct {
	cfg   *settings.Config
	clock *model.Clock
	log   *eventlog.Log

	// What the node knows.
	life      *lifecycle.State
	roster    *roster.Roster
	links     *links.Monitor
	groups    *groups.Table
	clientnet *clientnet.Network
	reports   *reports.Exchange
	votes     *votes.Tally
	storage   *storage.State

	// The safety rules.
	selfstop *selfstop.Guard
	election *election.Voter
	failover *failover.Controller
	gate     *gate.Gate

	// Where groups should run.
	policy   *policy.Current
	fitness  *fitness.Judge
	recovery *recovery.Rules
	edits    *edits.Applier

	mechanisms

	dice    random.Source
	parse   parser
	encoded func(m *message.Message, s Send) // tells a simulation what is in a frame; else nil

	acts []Action
	loop []*message.Message // our own messages, to be handled by ourselves

	promised time.Time // what Next said after the last Step
	timersAt time.Time // This is the next deadline other than a routine check.
	routine  bool
	muted    bool // See muteIfIsolated.

	load     string
	join     joining
	shutdown shutdown
	picture  picture
}

// parser is message.Parse, or that of a simulation, which reads a frame once for all who get it.
type parser func(frame []byte, keys *message.Keys) (*message.Message, message.Info, error)

// New makes a node that has not sent anything yet; the first Step does.
// seed feeds the random delays of retransmission and acknowledgement.
func New(cfg model.Config, seed uint64, saved model.Saved) *Node {
	n := &Node{dice: random.Source(seed), parse: message.Parse, load: "n/a"}
	n.wire(&cfg)
	n.votes.RestoreStopTime(saved.Confirmed, saved.StopTimeExtended)
	n.initHere(saved)
	n.initInterrupted(saved)
	n.life.EnterMaintenance(saved.Maintenance)
	n.reminder.Resume(n.life.Maintenance)
	if len(saved.Groups) > 0 && !saved.Found && !n.life.Maintenance.On() { // it served a moment ago
		n.failover.SkipWait()
	}
	n.services.Resume(slices.Clone(saved.Services))
	n.failedOps.ResumeStarts(slices.Clone(saved.FailedStarts))
	n.initPolicy(saved)
	n.recallLeft(cfg.Left)
	for _, p := range n.roster.Others {
		n.votes.RecallPromise(p, cfg.Promises[p.Name])
	}
	n.recallDead(saved)
	n.failedOps.ResumeStops(slices.Clone(saved.FailedStops), slices.Clone(saved.Stuck))
	n.edits.Apply(edits.Change{Changed: saved.Changed, New: saved.New, Moved: saved.Moved, Leftovers: saved.Leftovers, LeftoverIDs: saved.LeftoverIDs, Lines: saved.Lines})
	n.alerts.Resume(saved.Dead, n.groups.Running(), n.groups.InState(model.GroupStuck))
	return n
}

// Step applies one event at time now. The result is valid until the next call.
func (n *Node) Step(now time.Time, ev Event) []Action {
	n.acts = n.acts[:0]
	first := n.clock.Started.IsZero()
	n.clock.Advance(now)
	if n.routine = n.stepRoutine(ev); n.routine {
		n.promised = model.Later(n.clock.Now, n.Next())
		return n.acts
	}
	if first {
		n.encryption.Begin()
		n.begin()
		n.edits.LogUnadapted()
	}
	n.noticePause()
	if n.life.Withdrawn != "" {
		ev = n.whileWithdrawn(ev)
	}
	switch ev := ev.(type) {
	case Tick:
	case Packet:
		n.links.Receiving(netip.Addr{})
		n.receive(ev.Link, ev.Frame)
	case PacketFrom:
		n.links.Receiving(ev.From)
		n.receive(ev.Link, ev.Frame)
	case FromScript:
		n.fromScript(ev.Frame)
	case NoNetwork:
		if !n.life.Joined && !n.cfg.Mutated(mutation.DeafIsAlone) {
			n.roster.NoteNoNetwork()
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
		n.cfg.AnnouncementsRead()
	case Standby:
		if n.policy.MayAsk() {
			n.send(message.New("t", "ask_resources", "rsc_hold", ev.Class.String(), "info", "me"))
		}
	case MoveGroup:
		n.moveGroup(ev)
	case GroupChanged:
		n.groups.Progress(ev.Group, ev.State)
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
	case BalancerReached:
		n.clientnet.BalancerReached()
	case Carriers:
		n.setCarriers(ev)
	case VirtualIPs:
		n.virtualIPs.Set(ev.Present)
	case Addresses:
		n.addresses.Seen(ev.Group, ev.Missing, ev.Routes, ev.Place)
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
		n.failover.Measured(ev.Node, ev.Took)
	case FenceDone:
		n.failover.AgentEnded(ev.Node, ev.ID, fencing.Result{OK: ev.OK, Off: ev.Off, TimedOut: ev.Result == FenceTimedOut}, ev.word())
	case WitnessSaid:
		n.witnessSaid(ev)
	case MindKept:
		n.mindKept(ev)
	case CopiesStored:
		n.storage.CopyWritten(ev.OK)
	case ClientArrived:
		n.storage.ClientArrived(ev.Group)
	case CounterStored:
		n.counter.Written(n.clock.Now, ev.OK)
	case GroupsPaused:
		n.selfstop.GroupsPaused(ev.Problem)
	case GroupsResumed:
		n.selfstop.GroupsResumed()
	case IsOff:
		n.declareOff(ev.Node)
	case WantReset:
		n.failover.FenceForMirror(n.roster.ByName[ev.Node])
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
	if !n.life.Exiting {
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
	if !n.promised.IsZero() && n.promised.Before(n.clock.Now) {
		n.promised = n.clock.Now // a deadline that has just become an earlier one
	}
	return n.acts
}

// drainLoop lets the node handle what it sent itself, unless it is for another node. A policy may send more while
// it does; each round is finite since no policy answers its own message for ever.
func (n *Node) drainLoop() {
	for len(n.loop) > 0 && !n.life.Exiting {
		m := n.loop[0]
		n.loop = n.loop[1:]
		if n.forUs(m) {
			n.dispatch(n.roster.Self, m)
		}
	}
	n.loop = nil
}

// timers does everything that is due at n.now.
func (n *Node) timers() {
	if n.life.Withdrawn != "" {
		n.withdrawnTimers()
		return
	}
	n.membershipTimers()
	n.joinTimers()
	for _, p := range n.roster.Others {
		n.transport.RequestMissing(n.clock.Now, &p.Peer)
	}
	n.failover.FenceTimers()
	n.quorumTimers()
	n.hints.ReportRights()
	n.edits.ApplyStoppedLines()
	n.choosePolicy()
	n.policy.Timers()
	n.edits.NewGroupTimers()
	n.edits.ResolveOverlaps()
	n.edits.CompleteGroups()
	n.shutdownTimers()
	if n.life.Exiting { // nothing begins after the end of this run
		return
	}
	n.recovery.IpfailTimers()
	n.addresses.Timers()
	n.recovery.PreconditionTimers()
	n.recovery.CarrierTimers()
	n.services.Timers()
	if n.reports.FindsStrays() && (n.groups.Leftovers == nil || n.groups.Jobs.Idle()) { // A resource that is being stopped is not a stray.
		n.strays.Timers()
	}
	n.reminder.Timers(n.clock.Now, n.life.Maintenance)
	n.fitness.FailbackTimers()
	n.failover.WaitTimers()
	n.judgeSilence()
	n.files.Timers()
	n.alertTimers()
	n.copyTimers()
	n.storage.CounterTimers()
}

// Next is the earliest time at which Step wants a Tick; zero means never.
func (n *Node) Next() time.Time {
	t := model.Earliest{At: n.timersAt}
	if !n.life.Exiting && n.life.Withdrawn == "" {
		t.Add(n.services.NextRoutine())
	}
	return t.At
}

func (n *Node) nextTimer() time.Time {
	if n.life.Withdrawn != "" && !n.life.Exiting {
		return n.roster.KeepaliveAt
	}
	var t model.Earliest
	t.Add(n.shutdown.at)
	if n.life.Exiting {
		return t.At
	}
	t.Add(n.roster.KeepaliveAt)
	t.Add(n.roster.StartupEnd)
	t.Add(n.join.at)
	t.Add(n.failover.NextFenceStep())
	t.Add(n.policy.Next())
	if len(n.groups.Added) > 0 {
		t.Add(n.edits.NewGroupsAt)
	}
	t.Add(n.ipfail.Next())
	t.Add(n.addresses.Next())
	t.Add(n.services.Plan())
	t.Add(n.files.Next())
	t.Add(n.reminder.Next())
	t.Add(n.alerts.Next())
	t.Add(n.failover.WaitEnd)
	if at := n.election.LastCall(); at.After(n.clock.Now) {
		t.Add(at)
	}
	for _, p := range n.roster.Nodes {
		if p != n.roster.Self {
			deadline := n.roster.Deadline(p)
			t.Add(deadline)
			t.Add(n.hints.Next(p.Index, deadline))
			t.Add(p.NextRequest())
			t.Add(n.votes.NextStep(p))
		}
		n.roster.LinkDeadlines(p, &t)
	}
	for _, p := range n.roster.Pings {
		t.Add(n.roster.Deadline(p))
	}
	return t.At
}

func (n *Node) do(a Action) { n.acts = append(n.acts, a) }
