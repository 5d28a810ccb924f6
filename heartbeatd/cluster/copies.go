package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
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

func (n *Node) reportCopies(status *message.Message) {
	if n.copies != nil {
		status.Set(copies.Field, n.copies.Send(n.now, n.reachesAllClients() && n.mirrors.Promotable()))
	}
}

func (n *Node) receiveCopies(p *peer, status *message.Message) {
	if n.copies != nil && p.Proved() {
		n.copies.Receive(n.now, status.Get(copies.Field))
	}
}

func (n *Node) tracking(m *copies.Mirror) *arbiter.Tracking {
	p, b := n.other(), &n.baton
	t := &arbiter.Tracking{Copy: m.Copy, Now: n.now, PeerLate: n.now.Sub(p.heardAt) > n.cfg.Keepalive*3/2}
	t.Lease, t.PeerLease = n.copies.Leases()
	for i := range n.mirrors {
		t.NoCopy = t.NoCopy || arbiter.NoCopy(n.mirrors[i].Disk) && n.mirrors[i].Resource() == m.Name
	}
	if p.shutDown() || p.isLeft() || p.fencing.declaredOff { // Without its daemon, the peer cannot continue alone.
		t.Lease = 0
	}
	t.Electable = n.partner() != nil && n.votes() && (b.elected || b.mind.MayAsk())
	undecided := m.Primary && m.Disk == arbiter.PeerUnknown && m.Lead == arbiter.Level
	t.Yields = undecided && !n.handsOff() && !n.cfg.FailedStay && p.available() && !p.leaving() &&
		n.copies.PeerCanServe() && !n.clientsLostAt(m.Since).IsZero()
	return t
}

// MirrorEvidence returns what dopd needs, besides the View, to answer the fence-peer handler of a DRBD resource. The
// last Mirrors event must show a state from after the start of that handler.
func (n *Node) MirrorEvidence(resource string) arbiter.Local {
	q := n.baton.evidence()
	e := arbiter.Local{Outvoted: q.Enforced && q.MayTakeOver() && n.mirrors.OfResource(resource).Primary()}
	for _, m := range n.tracked() {
		if m.Name == resource {
			e.Tracking = n.tracking(m)
		}
	}
	return e
}

// copyTimers runs after everything else in a Step, so that every answer that lets DRBD write alone has its claim.
func (n *Node) copyTimers() {
	if n.copies == nil {
		return
	}
	for _, m := range n.tracked() {
		n.claimCopy(m)
	}
	if records, due := n.copies.NextWrite(n.now); due {
		n.do(StoreCopies{Records: records})
	}
	if n.copies.HasNews() {
		n.sendStatus()
	}
}

func (n *Node) claimCopy(m *copies.Mirror) {
	p := n.other()
	e := arbiter.Mirror{
		Dead: p.status == StatusDead, Left: p.shutDown(), Fenced: n.fence.resetInThisDeath(p), FenceDevice: n.cfg.Fencing,
		Right: n.baton.without(p), Promotes: !m.Primary, Local: n.MirrorEvidence(m.Name),
	}
	answer := e.Decide().Verdict
	if e.Tracking.Claims() && !e.Tracking.PeerLate || answer.Allows() {
		m.Claim(n.now)
	}
	if answer != m.Answer && answer.Allows() {
		n.do(MayContinue{Node: p.name})
	}
	m.Answer = answer
	switch {
	case !e.Tracking.Yields:
		m.Yielding = time.Time{}
	case m.Yielding.IsZero():
		m.Yielding = n.now
	case m.EchoOf.Sub(m.Yielding) >= carrier.Settle:
		n.shutdown.emergency(arbiter.GivesWay.AboutMirror(p.name, m.Name))
	}
}

// claimUnanswered reports whether writes are suspended because a live peer does not bar itself.
func (n *Node) claimUnanswered() bool {
	for _, m := range n.tracked() {
		if m.Lead == arbiter.Ahead && m.Answer == arbiter.AskPeer && m.EchoOf.Sub(m.AheadAt) >= claimTimeout && n.tracking(m).Claims() {
			return true
		}
	}
	return false
}

// copyObstacle returns why a mirror of group g cannot be promoted without the peer, or "" if it can or the peer is there.
// After a revert, the peer's heartbeats are not enough: only its DRBD can tell which copy is newer.
func (n *Node) copyObstacle(g int) string {
	for _, m := range n.tracked() {
		p, reverted := n.other(), m.Record == arbiter.Reverted
		uses := m.Group == n.cfg.Groups[g].Key || reverted && !n.copies.Observed()
		if uses && (!p.stays() || reverted) && m.Disk != arbiter.PeerUpToDate {
			if why := n.tracking(m).Obstacle(); why != "" {
				return why.AboutMirror(p.name, m.Name)
			}
		}
	}
	return ""
}

// futile returns why this node could start no group if it won against its peer, or "" if it could.
func (n *Node) futile() (why string) {
	if n.copies == nil || n.runsSomething() {
		return ""
	}
	for g := range n.cfg.Groups {
		if why = n.copyObstacle(g); why == "" {
			break
		}
	}
	return why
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
