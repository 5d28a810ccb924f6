// Package failover answers "when do we fence?", and leads from the death of a peer to the takeover of its groups.
//
// A silent peer may still run its groups behind a broken link, so a takeover needs a reason to believe that it does not: it
// has shut down, it has been fenced, its stop time is over (no_quorum), or the operator has confirmed that it is off.
// Otherwise the service would have two owners. Only a cluster with neither fencing nor no_quorum takes over on silence alone,
// as Heartbeat does. Controller.Apply carries out the verdict of arbiter.Failover; the policy then chooses what to start.
//
// With a fence device, this node fences a peer in four cases:
//
//	it is dead and may hold a group                               PeerDied
//	it is dead, and a mirror must not continue beside its copy    FenceForMirror
//	it is dead and holds nothing, but would fence this node       defend
//	it has restarted, and may have left groups running            Fence, from policy/classic
//
// The first case needs no fencing if the peer's stop time is over, if it was stopped in maintenance mode, or if another node
// fences it. The last one is fenced when its report omits groups that it held, or its time to report is over.
// For a dead peer, arbiter.Fence chooses the moment:
//
//   - With no_quorum, a node waits while quorum forbids it to act. The winner of the vote needs no delay, unless it
//     has lost its clients or lacks data.
//   - With stonith_delay, the node that serves less or has lost its clients waits longer, or both would lose power (race.go).
//     A peer that is off or has given way is fenced at once, and one whose DRBD is connected is spared.
//   - A node that could not serve fences only a peer that hangs.
//   - There is no fencing during wait_for_peer or a shutdown. Maintenance mode allows it only for a suspended mirror.
//
// A fencing that still waits is cancelled if the peer is alive again. A failed one is retried; only defend
// limits the attempts.
package failover

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/witnessclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/clientnet"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Policy is what this package needs of policy.Policy, which documents the methods.
type Policy interface {
	PeerLeft(p *roster.Peer)
	TakeOver(p *roster.Peer)
	LeaveAlone(p *roster.Peer)
	AwaitFence(p *roster.Peer)
	SurvivedFence(p *roster.Peer)
	WasFenced(p *roster.Peer, gen uint64)
	MayHold(p *roster.Peer) bool
	IsFencer(p *roster.Peer) bool
	FenceRank(p *roster.Peer) arbiter.Rank
}

// Outlet is what this package can request of the node.
type Outlet interface {
	AlertFenced(node, reason string)
	AlertNotFenced(node, reason string)
	DistrustDevice(node string)
	Fenced(node string)
	MarkDead(p *roster.Peer)
	ResumeStop()
	Send(m *message.Message)
}

// Controller leads from the death of a peer to the takeover of its groups.
type Controller struct {
	WaitOver    bool      // wait_for_peer has ended, or does not apply to this start.
	WaitEnd     time.Time // The wait ends at this time. It is zero until an unheard peer has been declared dead.
	loggedDelay time.Duration
	refusedAt   time.Time // The last packet of a peer with another secret came at this time.

	cfg       *settings.Config
	clock     *model.Clock
	log       *eventlog.Log
	life      *lifecycle.State
	roster    *roster.Roster
	groups    *groups.Table
	clientnet *clientnet.Network
	carriers  *carrier.Tracker
	reports   *reports.Exchange
	votes     *votes.Tally
	storage   *storage.State
	witness   *witnessclient.Client
	policy    Policy
	out       Outlet
}

type Deps struct {
	Conf      *settings.Config
	Clock     *model.Clock
	Log       *eventlog.Log
	Life      *lifecycle.State
	Roster    *roster.Roster
	Groups    *groups.Table
	ClientNet *clientnet.Network
	Carriers  *carrier.Tracker
	Reports   *reports.Exchange
	Votes     *votes.Tally
	Storage   *storage.State
	Witness   *witnessclient.Client
	Policy    Policy
	Out       Outlet
}

// New returns the initial state.
func New(d Deps) *Controller {
	return &Controller{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, clientnet: d.ClientNet,
		carriers: d.Carriers, reports: d.Reports, votes: d.Votes, storage: d.Storage, witness: d.Witness, policy: d.Policy, out: d.Out}
}

// SkipWait ends wait_for_peer before it has begun.
func (f *Controller) SkipWait() { f.WaitOver = true }

func (f *Controller) Evidence(p *roster.Peer) arbiter.Failover {
	e := arbiter.Failover{
		Loss: f.votes.Loss(p), Mode: f.life.Mode(), Off: f.votes.Of(p).Off, Awaited: f.Awaits(p), Unmanaged: p.Unmanaged(),
		MayHold:   !p.UnheardSinceReload(member.Down) && (!p.Proved() || p.Report.OpenEdit && !p.ShutDown() || f.policy.MayHold(p)),
		Returning: f.sparesReturning(p), Delegated: !f.policy.IsFencer(p), Grants: len(f.roster.Nodes) > 2, Unproven: f.votes.Unproven(p),
	}
	if p.FencePending() {
		e.Fence = arbiter.Fencing
	}
	return e
}

// PeerDied decides about fencing and failover after p has been declared dead.
func (f *Controller) PeerDied(p *roster.Peer) {
	e := f.Evidence(p)
	e.Fence = arbiter.NotFenced // A pending operation may be meant for an earlier incarnation.
	f.Apply(p, e.Decide())
}

// PeerFenced continues the failover once p has been fenced. With a witness, this node first enters quorum.Alone.
func (f *Controller) PeerFenced(p *roster.Peer) {
	e := f.Evidence(p)
	e.Fence = arbiter.Fenced
	d := e.Decide()
	if d.Verdict == arbiter.AwaitQuorum {
		f.votes.Of(p).ProvedOff(arbiter.KnownOff)
	}
	f.Apply(p, d)
}

// takeOverReleased decides about the groups that p has released in its graceful stop.
func (f *Controller) takeOverReleased(p *roster.Peer) {
	e := f.Evidence(p)
	e.Goodbye = true
	f.Apply(p, e.Decide())
}

// Reconsider decides again about a failover that waits, and acts if the verdict has changed.
func (f *Controller) Reconsider(p *roster.Peer) {
	switch {
	case p.ShutDown():
		f.takeOverReleased(p)
	case !p.DeclaredDead():
		f.votes.Of(p).Decided(arbiter.NoFailover)
	default:
		if d := f.Evidence(p).Decide(); d.Verdict != f.votes.Of(p).Failover {
			f.Apply(p, d)
		}
	}
}

// Apply carries out a failover decision. It is the only way to take over groups that a peer has not released.
func (f *Controller) Apply(p *roster.Peer, d arbiter.Decision[arbiter.FailoverVerdict]) {
	f.votes.Of(p).Decided(d.Verdict)
	why := d.Reason.About(p.Name)
	withoutFencing := func(result string) {
		f.out.Send(message.New("t", "stonith", "node", p.Name, "result", result))
		f.takeOver(p)
	}
	switch d.Verdict {
	case arbiter.NoFailover:
		if why != "" {
			f.log.Infof("%s", why)
		}
	case arbiter.InMaintenance:
		f.log.Critf("%s", why)
		f.policy.LeaveAlone(p)
	case arbiter.LeaveUnmanaged:
		f.log.Warnf("%s", why)
		if f.roster.MayHaveReturned(p) {
			f.log.Warnf("%s may have taken over more groups while heartbeat was down here: no groups are started until that node sends a heartbeat or \"hb takeover\" has fenced it", p.Name)
		}
		f.policy.LeaveAlone(p)
	case arbiter.AwaitOperator:
		f.log.Warnf("nothing is taken over: %s", why)
	case arbiter.AwaitPeer:
		f.beginWait(p)
	case arbiter.AwaitQuorum, arbiter.AwaitOwnFence: // Reconsider decides again.
	case arbiter.AwaitFenceResult:
		f.log.Infof("%s", why)
		f.policy.AwaitFence(p)
	case arbiter.FenceFirst:
		if f.cfg.Mutated(mutation.SkipFencing) {
			f.takeOver(p)
			return
		}
		f.Fence(p)
	case arbiter.NothingToTake:
		f.log.Infof("%s", why)
		withoutFencing("unneeded")
		f.defend(p)
	case arbiter.LetOthersTake:
		f.log.Critf("%s", why)
		f.takeOver(p)
	case arbiter.TakeReleased:
		f.policy.PeerLeft(p)
	case arbiter.TakeFenced:
		f.takeOver(p)
	case arbiter.TakeStopped:
		f.log.Infof("%s (no_quorum %s)", why, f.cfg.Quorum.Policy)
		f.log.Infof("Resources being acquired from %s.", p.Name)
		p.Apply(member.ConfirmedDown)
		withoutFencing("unneeded")
	case arbiter.TakeUnprotected:
		f.log.Warnf("%s", why)
		f.log.Warnf("Shared disks are not protected.")
		f.log.Infof("Resources being acquired from %s.", p.Name)
		withoutFencing("n_stnth")
	}
}

// takeOver records that the dead node p runs nothing, and lets the policy take over its groups.
func (f *Controller) takeOver(p *roster.Peer) {
	p.Apply(member.AssumedDown)
	f.policy.TakeOver(p)
}

// PeerLeft handles the graceful stop of p. With a witness, this node first enters quorum.Alone.
func (f *Controller) PeerLeft(p *roster.Peer, m *message.Message) {
	if f.roster.Partner() != p || !f.votes.Enforced() {
		f.takeOverReleased(p)
		return
	}
	f.votes.ReadState(p, m.Get(votes.FieldQuorum))
	f.votes.Of(p).AwaitQuorum(arbiter.MayRun)
	if f.votes.Of(p).State.Word == quorum.Out {
		f.votes.Of(p).ProvedOff(arbiter.KnownOff)
	}
}
