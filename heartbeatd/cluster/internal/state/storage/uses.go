package storage

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file follows the use of disconnected mirrors where nothing can keep both nodes from serving. It decides a fork in
// favour of the node that had the clients. Without track_copies, it also bars a copy that is known to be stale.

// carriesUses lists the messages after which a node may start a group. Each has copies.UseField, because the last status
// before it may be lost.
var carriesUses = []string{"status", "resource", "ask_resources", "shutdone", "hbd_grant", "ip-request-resp"}

// used returns the mirrors of the groups.
func (st *State) used(groups ...int) (list []*copies.Used) {
	if st.Uses == nil {
		return nil
	}
	for _, m := range st.Uses.Mirrors {
		if slices.ContainsFunc(groups, func(g int) bool { return st.cfg.Groups[g].Key == m.Group }) {
			list = append(list, m)
		}
	}
	return list
}

// ReportUses adds copies.UseField to a message of type t.
func (st *State) ReportUses(t string, m *message.Message) {
	if st.Uses == nil || len(st.Uses.Mirrors) == 0 || !slices.Contains(carriesUses, t) {
		return
	}
	st.growUses()
	m.Set(copies.UseField, st.Uses.Report())
	if t == "status" {
		st.Uses.Sent()
	}
}

// ReceiveUses must precede everything else that the message causes.
func (st *State) ReceiveUses(p *roster.Peer, m *message.Message) {
	at := [2]uint64{p.Generation(), model.SeqOf(m)}
	t, text := m.Get("t"), m.Get(copies.UseField)
	if st.Uses == nil || p == st.roster.Self || !p.Proved() || !slices.Contains(carriesUses, t) || slices.Compare(at[:], st.usesAt[:]) < 0 || text == "" && t != "status" {
		return
	}
	st.usesAt = at
	st.growUses() // The rival has been silent until now.
	st.Uses.Receive(text)
	st.judgeUses()
	for _, u := range st.Uses.Mirrors {
		if st.Copies != nil && t != "status" && u.Peer.Use > arbiter.Unused {
			st.Copies.Mirror(u.Name).Bar()
		}
	}
}

func (st *State) surroundings(m *copies.Used) copies.Surroundings {
	s := copies.Surroundings{Now: st.clock.Now, Keepalive: st.cfg.Keepalive, Deadtime: st.cfg.Deadtime}
	g, p := st.cfg.Layout.GroupIndex(m.Group), st.roster.Other()
	if g < 0 { // A script of any group may use the mirror.
		for g := range st.groups.Here {
			if st.groups.Here[g].State.Runs() {
				if s.ClientsLost = st.clientnet.LostFor(g, m.ApartAt); !s.ClientsLost {
					break
				}
			}
		}
		return s
	}
	s.Runs, s.ClientsLost = st.groups.Here[g].State.Runs(), st.clientnet.LostFor(g, m.ApartAt)
	if p.Stays() && !p.Heartbeatd && st.policy.ReportsRunning(p, g) && !st.clientnet.MayHaveLost(p, g) {
		s.HeldByOriginal = p.LastStatus
	}
	return s
}

func (st *State) growUses() {
	for _, m := range st.Uses.Mirrors {
		if m.Group != "" || st.Copies == nil {
			m.Grow(st.surroundings(m))
		}
	}
}

func (st *State) judgeUses() {
	if st.Copies != nil {
		return
	}
	for _, m := range st.Uses.Mirrors {
		was := m.Stale()
		if m.Judge(st.surroundings(m)) {
			st.out.Outdate(m.Name)
		}
		if m.Stale() && !was {
			st.log.Warnf("the local copy of %s is out of date, because %s has continued without it", m.Name, st.roster.Other().Name)
		}
	}
}

// UseTimers needs no deadline, because each heartbeat of either node leads here.
func (st *State) UseTimers() {
	if st.Uses == nil {
		return
	}
	if !st.roster.Other().Stays() && !st.roster.Recent(st.roster.Other().HeardAt) {
		st.Uses.PeerGone()
	}
	st.growUses()
	st.judgeUses()
	st.awaitBootingPeer()
	var watched []int
	for g := range st.groups.Here {
		if st.groups.Here[g].State.Runs() && slices.ContainsFunc(st.used(st.policy.Together(g)...), (*copies.Used).AwaitsClients) {
			watched = append(watched, g)
		}
	}
	if !slices.Equal(watched, st.watched) {
		st.watched = watched
		st.out.WatchClients(watched)
	}
}

// awaitBootingPeer connects a stale copy that a split brain has left StandAlone. The boot script of the peer, which alone
// may serve, waits until the mirror has met this node. That meeting discards nothing, and makes the copy StandAlone again.
func (st *State) awaitBootingPeer() {
	if st.roster.Other().Stays() || st.life.InMaintenance() || st.roster.Recent(st.connectedAt) {
		return
	}
	for _, m := range st.Uses.Mirrors {
		parted := func(v model.MirrorView) bool { return v.SplitBrain && v.Connection == "StandAlone" && !v.Primary }
		if m.Stale() && slices.ContainsFunc(st.Mirrors.OfResource(m.Name), parted) {
			st.connectedAt = st.clock.Now
			st.out.Connect(m.Name)
		}
	}
}

// ClientArrived notes traffic at a virtual IP of group g.
func (st *State) ClientArrived(g int) {
	if slices.Contains(st.watched, g) {
		for _, m := range st.used(st.policy.Together(g)...) {
			m.ClientArrived(st.clock.Now)
		}
	}
}

// Clients returns policy.Claim.Clients of both nodes. They are equal if the peer does not know the rule.
func (st *State) Clients(groups ...int) (own, peers arbiter.Use) {
	for _, m := range st.used(groups...) {
		if st.Uses.PeerReports {
			own, peers = max(own, m.Own.Use), max(peers, m.Peer.Use)
		}
	}
	return own.Clients(), peers.Clients()
}

// GiveWay is called when this node gives up the groups to a peer that has used them too.
func (st *State) GiveWay(groups ...int) {
	for _, m := range st.used(groups...) {
		m.GiveWay()
	}
}

// PeerUsesAlone reports whether the peer is Primary for a disconnected mirror of group g.
func (st *State) PeerUsesAlone(g int) bool {
	return slices.ContainsFunc(st.used(g), func(m *copies.Used) bool { return m.Peer.Primary })
}

// BarsPeer reports whether the peer would refuse to start group g.
func (st *State) BarsPeer(g int) bool {
	return slices.ContainsFunc(st.used(g), func(m *copies.Used) bool { return st.Uses.PeerReports && m.Own.Supersedes(m.Peer.Use) })
}

// StaleCopy returns a mirror of the groups whose copy is barred without track_copies, and the reason. Until DRBD has been
// read, such a mirror may belong to any group.
func (st *State) StaleCopy(groups ...int) (why arbiter.Reason, resource string) {
	if st.Uses == nil || st.Copies != nil {
		return "", ""
	}
	list := st.Uses.Mirrors
	if st.Uses.Observed {
		list = st.used(groups...)
	}
	for _, m := range list {
		if m.Barred() {
			return arbiter.Superseded, m.Name
		}
		if m.MissesNewerDisk() {
			return arbiter.NewerDiskMissing, m.Name
		}
	}
	return "", ""
}

// CopyWritten takes the result of a write of hb_copies.
func (st *State) CopyWritten(ok bool) {
	if st.Copies != nil {
		st.Copies.Written(st.clock.Now, ok)
	} else {
		st.Uses.Written(st.clock.Now, ok)
	}
}

// NextWrite returns the records if hb_copies must be written now.
func (st *State) NextWrite(now time.Time) (model.CopyRecords, bool) {
	switch {
	case st.Copies != nil:
		return st.Copies.NextWrite(now)
	case st.Uses != nil:
		return st.Uses.NextWrite(now)
	}
	return nil, false
}

// HasNews reports whether the peer should get a status at once.
func (st *State) HasNews() bool {
	return st.Copies != nil && st.Copies.HasNews() || st.Uses != nil && st.Uses.HasNews()
}

// IsStale reports whether the copy of a DRBD resource is barred without track_copies.
func (st *State) IsStale(resource string) bool {
	return st.Uses != nil && slices.ContainsFunc(st.Uses.Mirrors, func(m *copies.Used) bool { return m.Name == resource && m.Stale() })
}
