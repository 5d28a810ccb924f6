package pergroup

import (
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// No node coordinates the others, so each one decides from what its peers have last reported. A report is a "resource"
// message with the sender's whole state. A lost or repeated report therefore does no harm. Its lists name the groups that
//
//	hbd_groups  the sender holds, whether or not they run yet;
//	hbd_took    it holds because their node was dead;
//	hbd_away    it has given up on purpose, so that they must not fail back to it;
//	hbd_failed  it cannot start;
//	hbd_claims  it wants to start, once the others have granted that;
//	hbd_others  it has in its haresources, but does not hold;
//	hbd_offers  it is switching over, as GROUP>NODE.
//
// Heartbeat 3.0.6 reads only the class: whether the sender holds its own groups, those of other nodes, both or none.

// list returns the field that names the picked groups.
func (k *Policy) list(pick func(group int) bool) string {
	var names []string
	for group := range k.placed {
		if pick(group) {
			names = append(names, k.names[group])
		}
	}
	return strings.Join(names, " ")
}

// parse reports for each group whether a field names it.
func (k *Policy) parse(field string) []bool {
	named := make([]bool, len(k.names))
	for _, name := range strings.Fields(field) {
		if group, known := k.index[name]; known {
			named[group] = true
		}
	}
	return named
}

// report sends this node's complete state, never a difference.
func (k *Policy) report(info string) {
	k.reportAt, k.sentState, k.sentFences = time.Time{}, k.state, k.fenceReport()
	for i := range k.placed {
		k.placed[i].sent = k.groupReport(i)
	}
	held := k.class()
	if k.state == policy.Shutdown {
		held, info = model.HoldNone, "shutdown"
	}
	m := policy.NewReport(held, k.state == policy.Stable, info)
	m.Set("hbd_groups", k.list(func(i int) bool { return k.placed[i].sent.held }))
	m.Set("hbd_took", k.list(func(i int) bool { return k.placed[i].sent.took }))
	m.Set("hbd_away", k.list(func(i int) bool { return k.placed[i].sent.away }))
	m.Set("hbd_failed", k.list(func(i int) bool { return k.placed[i].sent.failed }))
	m.Set("hbd_claims", k.list(func(i int) bool { return k.placed[i].sent.claimed }))
	m.Set("hbd_others", k.list(func(i int) bool { return !k.placed[i].sent.held }))
	var offers []string
	for i := range k.placed {
		if peer := k.placed[i].sent.offered; peer != nil {
			offers = append(offers, k.names[i]+">"+peer.Name)
		}
	}
	m.Set("hbd_offers", strings.Join(offers, " "))
	m.Set("hbd_dead", k.sentFences[0])
	m.Set("hbd_reset", k.sentFences[1])
	k.out.Send(m)
}

// class summarizes the held groups for Heartbeat's field rsc_hold.
func (k *Policy) class() model.Class {
	if k.pair() != nil {
		return k.pairClass()
	}
	var class model.Class
	own, ownHeld := 0, 0
	for i, g := range k.cfg.Groups {
		if g.Home == k.cfg.Node {
			own++
			if k.placed[i].held {
				ownHeld++
			}
		} else if k.placed[i].held {
			class |= model.HoldForeign
		}
	}
	if own == ownHeld && (own > 0 || k.state == policy.Stable) {
		class |= model.HoldLocal
	}
	return class
}

// Starting answers a peer whose daemon has just started, and so knows no report.
func (k *Policy) Starting(peer *roster.Peer, m *message.Message) {
	if peer == k.roster.Self || k.state == policy.Init {
		return
	}
	if k.roster.AcceptReport(peer, m) { // its report may have overtaken it
		peer.Claims.InTransition()
	}
	if k.pair() != nil && !peer.HasReported() {
		k.report("partition") // The answer shows which policy the peer supports.
		return
	}
	k.report("")
}

// Resource stores a peer's report, and ends the grants and offers that it has made obsolete.
func (k *Policy) Resource(peer *roster.Peer, m *message.Message) {
	if peer == k.roster.Self {
		return
	}
	claims := peer.Claims
	claims.Known = true
	claims.Holds, _ = model.ParseClass(m.Get("rsc_hold"))
	info := m.Get("info")
	if info == "shutdown" {
		peer.Apply(member.ShutdownBegun)
	}
	if stable, ok := m.Lookup("isstable"); ok {
		claims.Stable = stable == "1" && !peer.Leaving()
	}
	if _, ours := m.Lookup("hbd_groups"); ours {
		groups, offers := claims.Groups, make([]string, len(k.names))
		groups.Held, groups.Took = k.parse(m.Get("hbd_groups")), k.parse(m.Get("hbd_took"))
		groups.Away, groups.Failed, groups.Claims = k.parse(m.Get("hbd_away")), k.parse(m.Get("hbd_failed")), k.parse(m.Get("hbd_claims"))
		groups.Others = nil
		if list, ok := m.Lookup("hbd_others"); ok {
			groups.Others = k.parse(list)
		}
		for _, offer := range strings.Fields(m.Get("hbd_offers")) {
			if name, node, ok := strings.Cut(offer, ">"); ok {
				if i, known := k.index[name]; known {
					offers[i] = node
				}
			}
		}
		groups.Offers = offers
		claims.Groups = groups
	} else {
		claims.Groups = k.guess(peer, claims.Holds)
	}
	peer.Claims.Reported(claims)
	k.readFenceReport(m)
	for i := range k.placed {
		g := &k.placed[i]
		if g.grantee == peer && !k.hasOrClaims(peer, i) {
			g.grantee = nil
		}
		if k.has(peer, i) {
			k.noteOwner(peer, i)
			g.lost = false
			g.away = g.away && (g.held || k.pair() == nil) // The peer has pinned it, and this node is its only failover target.
			if g.offered == peer {
				g.offered = nil
			}
		}
	}
	if info == "partition" && k.state != policy.Init {
		k.report("")
	}
	k.settle(peer, true)
	k.soon()
}

// guess derives the group lists of a peer that reports only classes, as Heartbeat 3.0.6 does.
func (k *Policy) guess(peer *roster.Peer, holds model.Class) roster.GroupClaims {
	held := make([]bool, len(k.names))
	for i, g := range k.cfg.Groups {
		if g.Home == peer.Name {
			held[i] = holds&model.HoldLocal != 0
		} else if home := k.roster.ByName[g.Home]; home == nil || !home.Alive() {
			held[i] = holds&model.HoldForeign != 0
		}
	}
	return roster.GroupClaims{Held: held, Took: make([]bool, len(k.names))}
}

// jobEnded reports the result of a job. While others run, one report serves all that end within reportDelay.
func (k *Policy) jobEnded() {
	switch {
	case !k.groups.Independent() || k.groups.Jobs.Idle():
		k.reportJobs()
	case k.reportAt.IsZero():
		k.reportAt = k.clock.Now.Add(reportDelay)
	}
}

func (k *Policy) reportJobs() {
	k.report("") // It also has the new states of the groups.
	k.soon()
}

func (k *Policy) groupReport(i int) groupReport {
	g := &k.placed[i]
	return groupReport{held: g.held, took: g.held && g.took, away: g.away, failed: k.cannotStart(i), claimed: g.claim != 0, offered: g.offered}
}

// hasNews reports whether the last report is out of date. A shutdown reports for itself, because it must not release a
// group that has failed to stop.
func (k *Policy) hasNews() bool {
	if k.state == policy.Init || k.state == policy.Shutdown || !k.reportAt.IsZero() {
		return false
	}
	for i := range k.placed {
		if k.placed[i].sent != k.groupReport(i) {
			return true
		}
	}
	return k.sentState != k.state || k.sentFences != k.fenceReport()
}

// Publish sends a report if the state has changed since the last one.
func (k *Policy) Publish() {
	if k.hasNews() {
		k.report("")
	}
}
