package storage

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/copies"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// CopyObstacle returns why a mirror of group g cannot be promoted without the peer, or "" if it can or the peer is there.
// After a revert, the peer's heartbeats are not enough: only its DRBD can tell which copy is newer.
func (st *State) CopyObstacle(g int) string { return st.ExplainCopy(arbiter.ThisNode, g).Text }

// ExplainCopy is CopyObstacle with self as the name of this node. While the peer boots, it suggests nothing that loses data.
func (st *State) ExplainCopy(self string, g int) problem.Trouble {
	why, resource := st.copyReason(g)
	if why == "" {
		return problem.Trouble{}
	}
	p := st.roster.Other()
	fact, remedy := why.Parts()
	if p.AwaitsBoot() {
		remedy = "PEER has been powered on, so wait until it has booted"
	}
	return problem.Trouble{Text: fact.On(self).AboutMirror(p.Name, resource)}.Advise(problem.AfterSemicolon, remedy.AboutMirror(p.Name, resource))
}

func (st *State) copyReason(g int) (why arbiter.Reason, resource string) {
	for _, m := range st.Tracked() {
		p, reverted := st.roster.Other(), m.Record == arbiter.Reverted
		uses := m.Group == st.cfg.Groups[g].Key || m.Record.Bars() && !st.Copies.Observed()
		uncompared := func(v model.MirrorView) bool {
			return (v.Disk == "Consistent" || m.Record == arbiter.Stale && !m.Primary) && (v.PeerDisk == "Diskless" || v.PeerDisk == "Failed") && v.Resource() == m.Name
		}
		if uses && (!m.Peer.Barred || m.Record.Bars()) && slices.ContainsFunc(st.Mirrors, uncompared) {
			return arbiter.Uncompared, m.Name
		}
		if uses && m.MissesNewerDisk() && (m.Disk == arbiter.PeerUpToDate || p.Stays()) { // A start keeps trying until DRBD has connected.
			return arbiter.NewerDiskMissing, m.Name
		}
		if uses && p.Stays() && m.IsContested() {
			return arbiter.Contested, m.Name
		}
		// A peer without the vote keeps serving beside a barred node, and its DRBD can return before its heartbeats.
		reliedOn := m.Record == arbiter.Stale && st.votes.Enforced() && !p.ShutDown() && !p.Unmanaged()
		if uses && (!p.Stays() || reverted) && (m.Disk != arbiter.PeerUpToDate || reliedOn) {
			if why := st.Tracking(m).Obstacle(); why != "" {
				return why, m.Name
			}
		}
	}
	if why, resource = st.StaleCopy(g); why == arbiter.Superseded && st.roster.Other().Stays() {
		return "", "" // LeftToPeer applies.
	}
	return why, resource
}

// CannotServe returns why this node could serve no group if it won against its peer, or "" if it could.
func (st *State) CannotServe() (why string) {
	if st.Copies == nil {
		return ""
	}
	if st.roster.Self.GivesWay {
		return "this node is resetting itself"
	}
	if !st.votes.Enforced() && !st.roster.Other().WasHeard() && !st.groups.RunsSomething() {
		// This node may have been fenced. It must not fence back for some groups while only the peer can serve the others.
		for g := range st.cfg.Groups {
			if why = st.CopyObstacle(g); why != "" {
				return why
			}
		}
	}
	for g, group := range st.cfg.Groups {
		diskless := slices.IndexFunc(st.Mirrors, func(m model.MirrorView) bool { return m.Group == group.Key && arbiter.NoCopy(m.Disk) })
		switch {
		case diskless >= 0 && (!st.roster.Other().Stays() || st.Mirrors[diskless].Primary && st.roster.PeerLate()): // DRBD may not have noticed yet that the peer's disk is gone too.
			why = arbiter.NoUsableCopy.AboutMirror(st.roster.Other().Name, st.Mirrors[diskless].Resource())
		case st.groups.Here[g].State.Runs():
			return ""
		default:
			why = st.CopyObstacle(g)
		}
		if why == "" {
			break
		}
	}
	return why
}

// LeftToPeer returns a mirror because of which this node leaves group g to its live peer (arbiter.Copy.Cedes), or "". Otherwise
// a preferred node with a stale copy would hold a group that only its peer can start. A contested group is only left where it
// already runs, because the peer may be barred from starting it too.
func (st *State) LeftToPeer(g int) (resource string) {
	for _, m := range st.Tracked() {
		p := st.roster.Other()
		if m.Cedes() && m.Group == st.cfg.Groups[g].Key && p.Stays() && !st.groups.Here[g].State.Runs() && (!m.IsContested() || st.roster.ReportedState(p, g).Runs()) {
			return m.Name
		}
	}
	if why, name := st.StaleCopy(g); why == arbiter.Superseded && st.roster.Other().Stays() && !st.groups.Here[g].State.Runs() {
		return name
	}
	return ""
}

// AwaitsCopyReport reports whether the next status of the peer or the first one of DRBD may show that a copy of group g is stale.
func (st *State) AwaitsCopyReport(g int) bool {
	return slices.ContainsFunc(st.Tracked(), func(m *copies.Mirror) bool {
		// Only a peer that has noticed the lack of its disk can tell whether that disk was ahead.
		uncompared := !m.Primary && m.Peer.Lead == arbiter.LeadUnknown && st.Copies.PeerTracks() &&
			slices.ContainsFunc(st.Mirrors.OfResource(m.Name), func(v model.MirrorView) bool {
				return v.Connected() && v.Disk == "UpToDate" && v.PeerDisk == "Diskless"
			})
		unplaced := !st.Copies.Observed() // It may belong to any group.
		return (unplaced || (m.Uninformed() || uncompared) && m.Group == st.cfg.Groups[g].Key) && st.roster.Other().Stays() && st.roster.Other().Heartbeatd
	})
}
