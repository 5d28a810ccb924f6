// Package votes tracks which nodes receive each other's heartbeats, and from that whether this node has quorum and by when a lost
// peer has stopped (no_quorum).
//
// A status counts as a sign of life only if its sender receives this node's too. With "no_quorum stop", each node promises to
// have stopped a fixed time after its last confirmed heartbeat (stoptime.go). Its peers wait longer than that, from their last
// contact (promises.go). Otherwise a failover without fencing would overlap with the old owner. Package selfstop keeps the
// promise, and package failover relies on it.
package votes

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/statecount"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/witnessclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Policy is what this package needs of policy.Policy, which documents the methods.
type Policy interface {
	FailedClaims() []int
}

// Outlet is what this package can request of the node.
type Outlet interface {
	DeclareDead(p *roster.Peer)
	QuorumTaken()
	RememberPromises(of map[string]model.Promise)
	SendStatus()
	SendStatusWith(dt time.Duration)
}

// Tally is what this node knows about quorum.
type Tally struct {
	Resumed       time.Time // The stop time began again at this time.
	byPeer        []Peer
	stopTimeFrom  time.Time // the last confirmation of an earlier incarnation, or when the stop time began to apply
	extension     stopExtension
	remembered    []model.Promise // These are on disk.
	pendingLogged bool            // PendingText has been logged.

	cfg       *settings.Config
	clock     *model.Clock
	log       *eventlog.Log
	life      *lifecycle.State
	roster    *roster.Roster
	groups    *groups.Table
	reports   *reports.Exchange
	clones    *clone.Detector
	counter   *statecount.Counter
	transport *transport.Endpoint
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
	Reports   *reports.Exchange
	Clones    *clone.Detector
	Counter   *statecount.Counter
	Transport *transport.Endpoint
	Witness   *witnessclient.Client
	Policy    Policy
	Out       Outlet
}

// New returns the initial state.
func New(d Deps) *Tally {
	return &Tally{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, reports: d.Reports,
		clones: d.Clones, counter: d.Counter, transport: d.Transport, witness: d.Witness, policy: d.Policy, out: d.Out,
		byPeer: make([]Peer, len(d.Conf.Nodes)+len(d.Conf.Ping)), remembered: make([]model.Promise, len(d.Conf.Nodes))}
}

// Peer is what this node knows about the quorum state of one peer.
type Peer struct {
	unsupported bool // It sends no FieldQuorum: it lacks no_quorum, or runs an earlier release or Heartbeat.
	generation  uint64
	since       time.Time // when the first status of its incarnation arrived
	LastStatus  time.Time // when its newest status arrived
	seq         uint64    // number of the newest status that counted
	hearsUs     bool

	Confirmed   time.Time     // when this node sent the last status that the peer has confirmed
	LastContact time.Time     // when its last status that counted arrived, from any of its incarnations
	stopTime    time.Duration // It has stopped all groups this long after sending its last confirmed status.

	Known          bool // State comes from its current incarnation.
	State          quorum.Mind
	ReachesWitness bool
	Witness        string // the witness that it uses
	Waits          bool   // It takes nothing over on silence (manual.go).
	keepsGroups    bool   // it stops nothing: no_quorum freeze, or maintenance
	Joined         bool   // This incarnation has been in quorum.Both together with the peer.

	DeadAt   time.Time               // when this node declared it dead
	Failover arbiter.FailoverVerdict // This verdict was last acted on.
	Off      arbiter.OffProof
	Overlap  overlap
}

func (v *Peer) Decided(verdict arbiter.FailoverVerdict) { v.Failover = verdict }
func (v *Peer) ProvedOff(proof arbiter.OffProof)        { v.Off = max(v.Off, proof) }
func (v *Peer) AwaitQuorum(proof arbiter.OffProof)      { v.Off, v.Failover = proof, arbiter.AwaitQuorum }
func (v *Peer) Agreed()                                 { v.Joined = true }
func (v *Peer) StartedAfter(seq uint64)                 { v.Overlap.StartedAfter = seq }
func (vt *Tally) ExtendStopTime()                       { vt.Resumed = vt.clock.Now }

// mutual reports whether the peer's current incarnation has sent its quorum state and hears this node.
func (v *Peer) mutual() bool { return v.Known && v.hearsUs }

// JoinedWithin reports whether the peer's incarnation had been known for less than d at the last contact with it.
func (v *Peer) JoinedWithin(d time.Duration) bool {
	return !v.LastContact.IsZero() && !v.LastContact.Before(v.since) && v.LastContact.Sub(v.since) < d
}

// Delayed corrects the time of a status that has arrived after since, while the daemon was suspended. The daemon dates it to
// the start of the suspension, so the wait for the peer could end before the peer's stop time.
func (v *Peer) Delayed(since, now time.Time) {
	if v.LastContact.After(since) && v.LastContact.Equal(v.LastStatus) {
		v.LastContact = now
	}
}

// Enforced reports whether no_quorum is configured here, and every peer that was heard supports it.
func (vt *Tally) Enforced() bool { return vt.Configured() && !vt.PeerLacksSupport() }

func (vt *Tally) Configured() bool {
	return vt.cfg.Quorum.Policy != quorum.Ignore && !vt.cfg.NoResources && len(vt.roster.Nodes) > 1
}

// PeerLacksSupport reports whether a peer does not apply no_quorum. It would neither stop its groups nor wait before a failover.
func (vt *Tally) PeerLacksSupport() bool {
	for _, p := range vt.roster.Nodes {
		if vt.Of(p).unsupported {
			return true
		}
	}
	return false
}

// Returning reports whether the dead node p has a new incarnation that has had no time yet to confirm a heartbeat of this node.
// Until it does, it counts as lost.
func (vt *Tally) Returning(p *roster.Peer) bool {
	reportedFirst := p.DeclaredDead() && !vt.Of(p).DeadAt.IsZero() && vt.Of(p).since.After(vt.Of(p).DeadAt) // See readFenceReport in package pergroup.
	accepted := (p.DeclaredGen != p.Generation() || reportedFirst) && vt.Of(p).generation == p.Generation()
	return vt.Configured() && (accepted && vt.Fresh(vt.Of(p).since) || vt.Fresh(vt.clones.RebootedAt(p.Index)))
}

// InContact reports whether p and this node hear each other.
func (vt *Tally) InContact(p *roster.Peer) bool { return p.Stays() && p.Proved() && vt.Of(p).mutual() }

// Gone reports whether the peer is dead or has shut down.
func (vt *Tally) Gone(p *roster.Peer) bool { return !vt.Of(p).DeadAt.IsZero() || p.ShutDown() }

// Of returns what is known about the quorum of p.
func (vt *Tally) Of(p *roster.Peer) *Peer { return &vt.byPeer[p.Index] }

// StatusConfirmed reports whether no_quorum lets this node rely on what it has been sending since a time: enough nodes have
// confirmed such a status, or no other node could take over anyway.
func (vt *Tally) StatusConfirmed(since time.Time) bool {
	return !vt.Enforced() || vt.roster.Partner() != nil && vt.Evidence().MayTakeOver() || !vt.confirmed().Before(since)
}

// overlap is the evidence for arbiter.Overlap about one incarnation of the peer.
type overlap struct {
	forced       bool // This is arbiter.Overlap.Forced.
	keptWhenLost bool // The peer was in maintenance mode when it was declared dead.
	// StartedAfter is the peer's last message before a group started here. An earlier message may list a group that the
	// peer has handed over since.
	StartedAfter uint64
	report       *message.Message // This resource report waits for the peer's next status.
}

func (vt *Tally) Evidence() arbiter.Quorum {
	q := arbiter.Quorum{Enforced: vt.Enforced(), Witness: vt.roster.Partner() != nil, State: vt.witness.State()}
	switch {
	case q.Witness, !vt.Configured():
	case vt.majorityAlive():
		q.Majority = arbiter.MajorityAlive
	case vt.majorityStays():
		q.Majority = arbiter.MajorityWithDead
	case vt.majority():
		q.Majority = arbiter.MajorityWithLeft
	}
	return q
}

func (vt *Tally) Loss(p *roster.Peer) arbiter.Loss {
	return arbiter.Loss{
		Quorum: vt.Evidence(), Now: vt.clock.Now, StoppedBy: vt.StoppedBy(p), Left: p.ShutDown(), Joined: vt.Of(p).Joined, FenceDevice: vt.cfg.Fencing,
	}
}

// RightWithout is what this node may do without p, for a DRBD Primary that has lost it.
func (vt *Tally) RightWithout(p *roster.Peer) quorum.Right {
	l := vt.Loss(p)
	if vt.cfg.Mutated(mutation.GoOnUnasked) && l.Enforced && !l.MayContinue() {
		return quorum.GoesOn
	}
	return l.Right(l.Enforced && vt.heardSince())
}

// heardSince reports whether enough peers have confirmed a heartbeat since the last death. An isolated node still counts the
// other peers as alive when it declares the first one dead.
func (vt *Tally) heardSince() bool {
	at := vt.confirmedBy(func(p *roster.Peer) bool { return !p.DeclaredDead() || p.ShutDown() }) // The last packet of a fenced node does not count.
	for _, p := range vt.roster.Nodes {
		if !p.ShutDown() && !at.After(vt.Of(p).DeadAt) {
			return false
		}
	}
	return true
}

// NextStep is when the failover from the lost node p can go on: this node may request the vote, or p has had the time to
// stop. Zero means that it waits for no such time.
func (vt *Tally) NextStep(p *roster.Peer) time.Time {
	var t model.Earliest
	if !vt.Of(p).Failover.Waits() || !vt.Enforced() {
		return t.At
	}
	if at := vt.StoppedBy(p); at.After(vt.clock.Now) {
		t.Add(at)
	}
	if vt.witness.State().MayAsk() && vt.witness.NextRequest().After(vt.clock.Now) {
		t.Add(vt.witness.NextRequest())
	}
	return t.At
}

// MayStart reports whether no_quorum lets a job start groups now.
func (vt *Tally) MayStart() bool {
	s := arbiter.Start{Quorum: vt.Evidence()}
	if p := vt.roster.Partner(); p != nil && vt.InContact(p) {
		s.InContact, s.First, s.Peer = true, vt.roster.Self.Index == 0, vt.Of(p).State
		s.Overdue = vt.cfg.Quorum.Policy == quorum.Stop && vt.clock.Now.After(vt.StopBegin()) && !vt.cfg.Mutated(mutation.StartUnheard)
	}
	return s.Allowed()
}

// TakenMeanwhile reports whether the peer runs one of the groups, as it may if it continued alone while their start waited here.
// The start then waits until the owner is settled and the group has stopped there.
func (vt *Tally) TakenMeanwhile(groups []int) bool {
	p := vt.roster.Partner()
	return p != nil && !vt.cfg.Mutated(mutation.StartWhatWaited) && slices.ContainsFunc(groups, func(g int) bool {
		state := vt.reports.StateOn(p, g)
		return state.Runs() && state != model.GroupStuck
	})
}

// NeedsVoteAgainst reports whether a witness decides between this node and p, and this node has not won that vote yet.
func (vt *Tally) NeedsVoteAgainst(p *roster.Peer) bool {
	return vt.roster.Partner() == p && !vt.witness.State().Takes()
}

// NoteDeaths records when each peer was declared dead.
func (vt *Tally) NoteDeaths() {
	for _, p := range vt.roster.Nodes { // This continues during a shutdown, because a DRBD Primary may still need an answer.
		switch {
		case !p.DeclaredDead():
			vt.Of(p).DeadAt = time.Time{}
		case vt.Of(p).DeadAt.IsZero():
			vt.Of(p).DeadAt = vt.clock.Now
			vt.Of(p).Overlap.forced, vt.Of(p).Overlap.keptWhenLost = false, p.InMaintenance()
		}
	}
}

// HaveQuorum reports whether no_quorum lets this node continue.
func (vt *Tally) HaveQuorum() bool {
	p := vt.roster.Partner()
	return !vt.Enforced() || p != nil && vt.InContact(p) || vt.Evidence().MayContinue()
}

// AwaitsOperator reports whether the groups of the lost node p wait for something that time alone does not bring.
func (vt *Tally) AwaitsOperator(p *roster.Peer) bool {
	switch {
	case !vt.Enforced() || !p.DeclaredDead():
		return false
	case p.State() == member.Down, p.ShutDown() && !vt.Of(p).Failover.Waits():
		return false
	case vt.Evidence().MayTakeOver(): // The peer has not promised to stop, and cannot be fenced.
		return vt.Of(p).Failover.Waits() && !vt.cfg.Fencing && vt.StoppedBy(p).IsZero()
	case vt.roster.Partner() == nil:
		return false // The lack of a majority is reported.
	}
	return vt.witness.Obstacle() != ""
}

// WhyWaiting gives the reason for AwaitsOperator.
func (vt *Tally) WhyWaiting(p *roster.Peer) string {
	if vt.Evidence().MayTakeOver() {
		return p.Name + " may still run its groups (no_quorum freeze, or maintenance) and no fence device is configured"
	}
	return vt.witness.Obstacle()
}

func (vt *Tally) Standing(p *roster.Peer) quorum.Standing {
	switch {
	case vt.life.Withdrawn != "":
		return quorum.Withdrawn
	case vt.InContact(p):
		return quorum.WithPeer
	case p.Proved():
		return quorum.KnewPeer
	case vt.groups.RunsSomething():
		return quorum.Serving
	}
	return quorum.Unproven
}

// NoteAgreement follows each change of the quorum state of this node.
func (vt *Tally) NoteAgreement(p *roster.Peer) {
	if v := vt.Of(p); v.Known && v.State.Word == quorum.Both && vt.witness.State().Word == quorum.Both {
		v.Joined = true
	}
}
