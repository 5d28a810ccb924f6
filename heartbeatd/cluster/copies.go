package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/internal/status/problem"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file connects the node with package copies, and collects the evidence for DRBD's fence-peer handler.

// CopyRecords is the content of hb_copies: whether the local copy of each DRBD resource is current or stale.
type CopyRecords = copies.Records

// StoreCopies writes hb_copies. CopiesStored ends it, and only one runs at a time.
type StoreCopies struct{ Records CopyRecords }

// CopiesStored reports whether the records are on disk.
type CopiesStored struct{ OK bool }

func (StoreCopies) action() {}
func (CopiesStored) event() {}

// claimTimeout is how long a Primary waits for a live peer to bar itself before it requests the witness's vote instead.
const claimTimeout = 2 * time.Second

func (n *Node) beginTracking() {
	if n.cfg.TrackCopies && len(n.peers) == 2 && !n.cfg.NoResources {
		n.copies = copies.New(n.now, n.cfg.Generation, n.cfg.FailoverLease, n.cfg.Copies)
	}
}

// tracked returns the mirrors of track_copies.
func (n *Node) tracked() []*copies.Mirror {
	if n.copies == nil {
		return nil
	}
	return n.copies.Mirrors
}

// lease returns the time within which this node must fence its peer in order to take over, or 0 if there is no limit.
func (n *Node) lease() time.Duration {
	if n.cfg.FallbackLease > 0 && n.votes() && n.witness.State().Level != quorum.Decides {
		return n.cfg.FallbackLease
	}
	return n.cfg.FailoverLease
}

func (n *Node) observeCopies() {
	if n.partner() != nil && n.cfg.Quorum.Mind.Takes() { // The last incarnation has continued alone.
		for _, v := range n.mirrors {
			if name := v.Resource(); !v.Primary && n.mirrors.OfResource(name).Diskless() {
				n.copies.Mirror(name).ResumeClaim(n.now, n.cfg.Copies[name])
			}
		}
	}
	n.copies.Observe(n.now, n.mirrors)
}

func (n *Node) reportCopies(status *message.Message) {
	if n.copies != nil {
		if n.cfg.FallbackLease > 0 {
			n.copies.SetFallbackLease(n.lease())
		}
		status.Set(copies.Field, n.copies.Send(n.now, n.mirrors.Promotable(), n.reachesAllClients()))
	}
	if n.self.givesWay {
		status.Set(fieldGivesWay, "1")
		n.picture.flaggedAt = n.now
	}
}

func (n *Node) receiveCopies(p *peer, status *message.Message) {
	p.givesWay = p.Proved() && status.Get(fieldGivesWay) != ""
	if n.copies != nil && p.Proved() {
		n.copies.Receive(n.now, status.Get(copies.Field))
	}
}

func (n *Node) tracking(m *copies.Mirror) *arbiter.Tracking {
	p := n.other()
	t := &arbiter.Tracking{Copy: m.Copy, Now: n.now, PeerLate: n.peerLate()}
	t.Lease, t.PeerLease = n.copies.LeasesOf(m)
	if n.partner() != nil && n.votes() && !n.witness.State().Keeps() { // The peer may be able to get the vote.
		t.PeerLease = 0
	}
	t.WaiveLeases(n.picture.flaggedAt, p.givesWay)
	for i := range n.mirrors {
		t.NoCopy = t.NoCopy || arbiter.NoCopy(n.mirrors[i].Disk) && n.mirrors[i].Resource() == m.Name
	}
	if p.shutDown() || p.isLeft() || p.fencing.declaredOff { // Without its daemon, the peer cannot continue alone.
		t.Lease = 0
	}
	t.Electable = n.partner() != nil && n.votes() && (n.witness.Elected() || n.witness.State().MayAsk())
	wanted := m.Primary
	if g := n.layout.GroupIndex(m.Group); g >= 0 && m.Disk == arbiter.PeerUnknown && !m.Primary && p.stays() {
		wanted = n.here[g].state == GroupStarting || n.here[g].state == GroupRunning
		t.Succeeds = wanted && !n.runsThere(p, g) && !n.copies.PeerHasDisks()
		t.Released = !wanted && m.Lead == arbiter.Level && n.recent(m.Since) && !n.handsOff() && !n.disabled(g)
	}
	undecided := wanted && m.Disk == arbiter.PeerUnknown && m.Lead == arbiter.Level
	t.Yields = undecided && !n.handsOff() && !n.cfg.FailedStay && p.available() && !p.leaving() &&
		n.copies.PeerCanServe() && !n.clientsLostAt(m.Since).IsZero()
	return t
}

func (n *Node) peerLate() bool { return n.now.Sub(n.other().heardAt) > n.cfg.Keepalive*3/2 }

// MirrorEvidence returns what dopd needs, besides the View, to answer the fence-peer handler of a DRBD resource. The
// last Mirrors event must show a state from after the start of that handler.
func (n *Node) MirrorEvidence(resource string) arbiter.Local {
	q := n.quorum.evidence()
	e := arbiter.Local{Outvoted: q.Enforced && q.MayTakeOver() && n.mirrors.OfResource(resource).Primary()}
	for _, m := range n.tracked() {
		if m.Name == resource {
			e.Tracking = n.tracking(m)
			// While the nodes do without the witness, only a fence device could give the peer the right to take over. A lease
			// rules that out too: the peer has received the claim, and its next incarnation starts without a lease.
			e.Outvoted = e.Outvoted || q.Enforced && q.MayContinue() && (!n.cfg.Fencing || e.Tracking.PeerLease > 0) && m.Primary && claimOverdue(m)
		}
	}
	return e
}

// copyTimers runs after everything else in a Step, so that every answer that lets DRBD write alone has its claim.
func (n *Node) copyTimers() {
	if n.copies == nil {
		return
	}
	n.copies.Forget(n.now, n.unassigned)
	for _, m := range n.tracked() {
		n.claimCopy(m)
	}
	n.evacuate()
	n.cedeGroups()
	if records, due := n.copies.NextWrite(n.now); due {
		n.do(StoreCopies{Records: records})
	}
}

func (n *Node) claimCopy(m *copies.Mirror) {
	p := n.other()
	e := arbiter.Mirror{
		Dead: p.status == StatusDead, Left: p.shutDown(), Fenced: n.fence.resetInThisDeath(p), FenceDevice: n.cfg.Fencing,
		Right: n.quorum.without(p), Promotes: !m.Primary, Local: n.MirrorEvidence(m.Name),
	}
	answer := e.Decide().Verdict
	if e.Tracking.Claims() && !e.Tracking.PeerLate || answer.Allows() {
		m.Claim(n.now)
	}
	if answer != m.Answer && answer.Allows() {
		n.do(MayContinue{Node: p.name})
	}
	m.Answer = answer
	// The wait begins with the loss of the clients, because DRBD needs seconds to notice its own.
	outdone := n.copies.PeerCanServe() && !e.Tracking.PeerLate && !n.clientsLostAt(n.recentPing()).IsZero()
	switch {
	case !e.Tracking.Yields && !outdone:
		m.Yielding = time.Time{}
	case m.Yielding.IsZero():
		m.Yielding = n.now
	case e.Tracking.Yields && m.EchoOf.Sub(m.Yielding) >= carrier.Settle:
		n.giveWay(arbiter.GivesWay.AboutMirror(p.name, m.Name))
	}
}

// claimUnanswered reports whether writes are suspended because a live peer does not bar itself.
func (n *Node) claimUnanswered() bool {
	for _, m := range n.tracked() {
		if m.Answer == arbiter.AskPeer && claimOverdue(m) && n.tracking(m).Claims() {
			return true
		}
	}
	return false
}

func claimOverdue(m *copies.Mirror) bool {
	return m.Lead == arbiter.Ahead && m.EchoOf.Sub(m.AheadAt) >= claimTimeout
}

// copyObstacle returns why a mirror of group g cannot be promoted without the peer, or "" if it can or the peer is there.
// After a revert, the peer's heartbeats are not enough: only its DRBD can tell which copy is newer.
func (n *Node) copyObstacle(g int) string { return n.explainCopy(arbiter.ThisNode, g).Text }

// explainCopy calls this node self. It offers no way to lose data while the peer is booting.
func (n *Node) explainCopy(self string, g int) model.Trouble {
	why, resource := n.copyReason(g)
	if why == "" {
		return model.Trouble{}
	}
	p := n.other()
	fact, remedy := why.Parts()
	if p.awaitsBoot() {
		remedy = "PEER has been powered on, so wait until it has booted"
	}
	return model.Trouble{Text: fact.On(self).AboutMirror(p.name, resource)}.Advise(problem.AfterSemicolon, remedy.AboutMirror(p.name, resource))
}

func (n *Node) copyReason(g int) (why arbiter.Reason, resource string) {
	for _, m := range n.tracked() {
		p, reverted := n.other(), m.Record == arbiter.Reverted
		uses := m.Group == n.cfg.Groups[g].Key || m.Record.Bars() && !n.copies.Observed()
		uncompared := func(v mirror.MirrorView) bool {
			return (v.Disk == "Consistent" || m.Record == arbiter.Stale && !m.Primary) && (v.PeerDisk == "Diskless" || v.PeerDisk == "Failed") && v.Resource() == m.Name
		}
		if uses && (!m.Peer.Barred || m.Record.Bars()) && slices.ContainsFunc(n.mirrors, uncompared) {
			return arbiter.Uncompared, m.Name
		}
		if uses && m.Disk == arbiter.PeerUpToDate && m.MissesNewerDisk() && (p.stays() || m.Lead == arbiter.Ahead) {
			return arbiter.NewerDiskMissing, m.Name
		}
		if uses && p.stays() && m.IsContested() {
			return arbiter.Contested, m.Name
		}
		// A peer without the vote keeps serving beside a barred node, and its DRBD can return before its heartbeats.
		reliedOn := m.Record == arbiter.Stale && n.votes() && !p.shutDown() && !p.isLeft()
		if uses && (!p.stays() || reverted) && (m.Disk != arbiter.PeerUpToDate || reliedOn) {
			if why := n.tracking(m).Obstacle(); why != "" {
				return why, m.Name
			}
		}
	}
	return "", ""
}

// futile returns why this node could serve no group if it won against its peer, or "" if it could.
func (n *Node) futile() (why string) {
	if n.copies == nil {
		return ""
	}
	if n.self.givesWay {
		return "this node is resetting itself"
	}
	if !n.votes() && !n.other().wasHeard() && !n.runsSomething() {
		// This node may have been fenced. It must not fence back for some groups while only the peer can serve the others.
		for g := range n.cfg.Groups {
			if why = n.copyObstacle(g); why != "" {
				return why
			}
		}
	}
	for g, group := range n.cfg.Groups {
		diskless := slices.IndexFunc(n.mirrors, func(m mirror.MirrorView) bool { return m.Group == group.Key && arbiter.NoCopy(m.Disk) })
		switch {
		case diskless >= 0 && (!n.other().stays() || n.mirrors[diskless].Primary && n.peerLate()): // DRBD may not have noticed yet that the peer's disk is gone too.
			why = arbiter.NoUsableCopy.AboutMirror(n.other().name, n.mirrors[diskless].Resource())
		case n.here[g].state.runs():
			return ""
		default:
			why = n.copyObstacle(g)
		}
		if why == "" {
			break
		}
	}
	return why
}

// leaseResumesWrites reports whether this node is Primary for all mirrors, and relies on the end of the peer's lease.
func (n *Node) leaseResumesWrites() bool {
	return n.copies != nil && n.mirrors.Primary() && !slices.ContainsFunc(n.tracked(), func(m *copies.Mirror) bool {
		return m.Peer.Barred || n.tracking(m).PeerLeaseEnd().IsZero()
	})
}

// soleOwner returns arbiter.Agreement.SoleOwner. A peer with a fence device could still win a group that needs no mirror.
func (n *Node) soleOwner() bool {
	if n.copies == nil || !n.other().failed() || !n.mirrors.Primary() || n.handsOff() {
		return false
	}
	for g, h := range n.here {
		if h.state != GroupRunning || n.cfg.Fencing && !n.cfg.Groups[g].MirrorFirst {
			return false
		}
	}
	return !slices.ContainsFunc(n.mirrors, func(m mirror.MirrorView) bool {
		return m.Connected() || m.Disk != "UpToDate" || m.PeerDisk != "Outdated"
	})
}

// writesAlone reports whether a mirror acknowledges writes without its peer.
func (n *Node) writesAlone() bool {
	return slices.ContainsFunc(n.mirrors, func(m mirror.MirrorView) bool { return m.Primary && !m.Connected() && m.Suspended == "" })
}

// peerOverratesCopy reports whether the peer may take an out-of-date copy for current. Without track_copies, only a new
// DRBD connection corrects that.
func (n *Node) peerOverratesCopy() bool {
	if n.copies != nil && n.copies.PeerTracks() {
		return !n.copies.Settled()
	}
	return slices.ContainsFunc(n.mirrors, func(m mirror.MirrorView) bool { return !m.Connected() && (m.Primary || m.PeerDisk == "Outdated") })
}
