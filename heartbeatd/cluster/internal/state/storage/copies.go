package storage

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// claimTimeout is how long a Primary waits for a live peer to bar itself before it requests the witness's vote instead.
const claimTimeout = 2 * time.Second

func (st *State) BeginTracking() {
	if len(st.roster.Nodes) != 2 || st.cfg.NoResources {
		return
	}
	records := st.cfg.Copies
	if st.cfg.TrackCopies {
		st.Copies, records = copies.New(st.clock.Now, st.cfg.Generation, st.cfg.FailoverLease, records), nil
	}
	if st.cfg.FollowUses {
		st.Uses = copies.NewUses(records)
	}
}

// Tracked returns the mirrors of track_copies.
func (st *State) Tracked() []*copies.Mirror {
	if st.Copies == nil {
		return nil
	}
	return st.Copies.Mirrors
}

// Lease returns the time within which this node must fence its peer in order to take over, or 0 if there is no limit.
func (st *State) Lease() time.Duration {
	if st.cfg.FallbackLease > 0 && st.votes.Enforced() && st.witness.State().Level != quorum.Decides {
		return st.cfg.FallbackLease
	}
	return st.cfg.FailoverLease
}

func (st *State) observeCopies() {
	hadVote := st.roster.Partner() != nil && st.cfg.Quorum.Mind.Takes()
	for _, v := range st.Mirrors {
		continuedAlone := hadVote || st.cfg.Copies[v.Resource()].Use() > arbiter.Unused || !v.Connected() && v.PeerDisk == "Outdated" // This is about the last incarnation.
		if name := v.Resource(); continuedAlone && !v.Primary && st.Mirrors.OfResource(name).Diskless() {
			st.Copies.Mirror(name).ResumeClaim(st.clock.Now, st.cfg.Copies[name])
		}
	}
	st.Copies.Observe(st.clock.Now, st.Mirrors)
}

func (st *State) ReportCopies(status *message.Message) {
	if st.Copies != nil {
		if st.cfg.FallbackLease > 0 {
			st.Copies.SetFallbackLease(st.Lease())
		}
		status.Set(copies.Field, st.Copies.Send(st.clock.Now, st.Mirrors.Promotable(), st.clientnet.ReachesAll()))
	}
	if st.roster.Self.GivesWay {
		status.Set(fieldGivesWay, "1")
		st.flaggedAt = st.clock.Now
	}
}

func (st *State) ReceiveCopies(p *roster.Peer, status *message.Message) {
	p.NoteGivesWay(p.Proved() && status.Get(fieldGivesWay) != "")
	if st.Copies != nil && p.Proved() {
		st.Copies.Receive(st.clock.Now, status.Get(copies.Field))
	}
}

func (st *State) Tracking(m *copies.Mirror) *arbiter.Tracking {
	p := st.roster.Other()
	t := &arbiter.Tracking{Copy: m.Copy, Now: st.clock.Now, PeerLate: st.roster.PeerLate()}
	t.PeerLate = t.PeerLate || st.carriers.MayFlap(st.cfg.Layout.GroupIndex(m.Group), p.Index)
	t.Lease, t.PeerLease = st.Copies.LeasesOf(m)
	if st.roster.Partner() != nil && st.votes.Enforced() && !st.witness.State().Keeps() { // The peer may be able to get the vote.
		t.PeerLease = 0
	}
	t.WaiveLeases(st.flaggedAt, p.GivesWay)
	for i := range st.Mirrors {
		t.NoCopy = t.NoCopy || arbiter.NoCopy(st.Mirrors[i].Disk) && st.Mirrors[i].Resource() == m.Name
	}
	if p.ShutDown() || p.Unmanaged() || p.Fencing.DeclaredOff { // Without its daemon, the peer cannot continue alone.
		t.Lease = 0
	}
	t.Electable = st.roster.Partner() != nil && st.votes.Enforced() && (st.witness.Elected() || st.witness.State().MayAsk())
	wanted := m.Primary
	if g := st.cfg.Layout.GroupIndex(m.Group); g >= 0 && m.Disk == arbiter.PeerUnknown && !m.Primary && p.Stays() {
		wanted = st.groups.Here[g].State == model.GroupStarting || st.groups.Here[g].State == model.GroupRunning
		t.Succeeds = wanted && !st.roster.MayRunOn(p, g) && !st.Copies.PeerHasDisks()
		t.Released = !wanted && m.Lead == arbiter.Level && st.roster.Recent(m.Since) && !st.life.InMaintenance() && !st.groups.Disabled(g)
	}
	undecided := wanted && m.Disk == arbiter.PeerUnknown && m.Lead == arbiter.Level
	t.Yields = undecided && !st.life.InMaintenance() && !st.cfg.FailedStay && p.Available() && !p.Leaving() &&
		st.Copies.PeerCanServe() && !st.clientnet.LostAt(m.Since).IsZero()
	return t
}

// Evidence returns what dopd needs, besides the View, to answer the fence-peer handler of a DRBD resource. The
// last Mirrors event must show a state from after the start of that handler.
func (st *State) Evidence(resource string) arbiter.Local {
	q := st.votes.Evidence()
	e := arbiter.Local{Outvoted: q.Enforced && q.MayTakeOver() && st.Mirrors.OfResource(resource).Primary()}
	if p := st.roster.Other(); p != nil {
		e.Unproven = st.votes.Unproven(p)
	}
	for _, m := range st.Tracked() {
		if m.Name == resource {
			e.Tracking = st.Tracking(m)
			e.PeerWaits = e.Unproven && st.votes.Of(st.roster.Other()).Waits && m.Primary && m.Lead == arbiter.Ahead && st.clock.Now.Sub(m.AheadAt) >= claimTimeout
			// While the nodes do without the witness, only a fence device could give the peer the right to take over. A lease
			// rules that out too: the peer has received the claim, and its next incarnation starts without a lease.
			e.Outvoted = e.Outvoted || q.Enforced && q.MayContinue() && (!st.cfg.Fencing || e.Tracking.PeerLease > 0) && m.Primary && claimOverdue(m)
		}
	}
	return e
}

func (st *State) ClaimCopy(m *copies.Mirror) {
	p := st.roster.Other()
	e := arbiter.Mirror{
		Dead: p.Status == model.StatusDead, Left: p.ShutDown(), Fenced: st.roster.JustFenced(p), FenceDevice: st.cfg.Fencing,
		Right: st.votes.RightWithout(p), Promotes: !m.Primary, Local: st.Evidence(m.Name),
	}
	answer := e.Decide().Verdict
	if e.Tracking.Claims() && !e.Tracking.PeerLate || answer.Allows() {
		m.Claim(st.clock.Now)
	}
	if answer != m.Answer && answer.Allows() {
		st.out.MayContinue(p.Index)
	}
	m.Answered(answer)
	// The wait begins with the loss of the clients, because DRBD needs seconds to notice its own.
	outdone := st.Copies.PeerCanServe() && !e.Tracking.PeerLate && !st.clientnet.LostAt(st.clientnet.RecentPing()).IsZero()
	switch {
	case !e.Tracking.Yields && !outdone:
		m.EndYielding()
	case m.Yielding.IsZero():
		m.BeginYielding(st.clock.Now)
	case e.Tracking.Yields && m.EchoOf.Sub(m.Yielding) >= carrier.Settle:
		st.out.Emergency(arbiter.GivesWay.AboutMirror(p.Name, m.Name))
	}
}

// ClaimUnanswered reports whether writes are suspended because a live peer does not bar itself.
func (st *State) ClaimUnanswered() bool {
	for _, m := range st.Tracked() {
		if m.Answer == arbiter.AskPeer && claimOverdue(m) && st.Tracking(m).Claims() {
			return true
		}
	}
	return false
}

func claimOverdue(m *copies.Mirror) bool {
	return m.Lead == arbiter.Ahead && m.EchoOf.Sub(m.AheadAt) >= claimTimeout
}

// LeaseResumesWrites reports whether this node is Primary for all mirrors, and relies on the end of the peer's lease.
func (st *State) LeaseResumesWrites() bool {
	return st.Copies != nil && st.Mirrors.Primary() && !slices.ContainsFunc(st.Tracked(), func(m *copies.Mirror) bool {
		return m.Peer.Barred || st.Tracking(m).PeerLeaseEnd().IsZero()
	})
}

// CableFlaps returns arbiter.Storage.CableFlaps. A reset is of no use if the peer then waits for the operator, or
// cannot get the vote.
func (st *State) CableFlaps(g int) bool {
	p := st.roster.Other()
	if !st.carriers.FlapsWithReplication(g, p.Index) || st.votes.Unproven(p) {
		return false
	}
	return st.roster.Partner() == nil || st.witness.LeavesVoteFree() && (st.cfg.Fencing || st.votes.MustStop())
}

// PeerOverratesCopy reports whether the peer may take an out-of-date copy for current. Without track_copies, only a new
// DRBD connection corrects that.
func (st *State) PeerOverratesCopy() bool {
	if st.Copies != nil && st.Copies.PeerTracks() {
		return !st.Copies.Settled()
	}
	return slices.ContainsFunc(st.Mirrors, func(m model.MirrorView) bool { return !m.Connected() && (m.Primary || m.PeerDisk == "Outdated") })
}

// fieldGivesWay is in the last status of a node that resets itself. It is no proof of a stop, but the sender will not fence.
const fieldGivesWay = "hbd_gives_way"
