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

func (k *Policy) list(pick func(i int) bool) string {
	var s []string
	for i := range k.placed {
		if pick(i) {
			s = append(s, k.names[i])
		}
	}
	return strings.Join(s, " ")
}

func (k *Policy) parse(s string) []bool {
	b := make([]bool, len(k.names))
	for _, w := range strings.Fields(s) {
		if i, known := k.index[w]; known {
			b[i] = true
		}
	}
	return b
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
		if p := k.placed[i].sent.offered; p != nil {
			offers = append(offers, k.names[i]+">"+p.Name)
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
	var c model.Class
	own, ownHeld := 0, 0
	for i, g := range k.cfg.Groups {
		if g.Home == k.cfg.Node {
			own++
			if k.placed[i].held {
				ownHeld++
			}
		} else if k.placed[i].held {
			c |= model.HoldForeign
		}
	}
	if own == ownHeld && (own > 0 || k.state == policy.Stable) {
		c |= model.HoldLocal
	}
	return c
}

func (k *Policy) Starting(p *roster.Peer, m *message.Message) {
	if p == k.roster.Self || k.state == policy.Init {
		return
	}
	if k.roster.AcceptReport(p, m) { // its report may have overtaken it
		p.Claims.InTransition()
	}
	if k.pair() != nil && !p.HasReported() {
		k.report("partition") // The answer shows which policy the peer supports.
		return
	}
	k.report("")
}

func (k *Policy) Resource(p *roster.Peer, m *message.Message) {
	if p == k.roster.Self {
		return
	}
	r := p.Claims
	r.Known = true
	r.Holds, _ = model.ParseClass(m.Get("rsc_hold"))
	info := m.Get("info")
	if info == "shutdown" {
		p.Apply(member.ShutdownBegun)
	}
	if s, ok := m.Lookup("isstable"); ok {
		r.Stable = s == "1" && !p.Leaving()
	}
	if _, ours := m.Lookup("hbd_groups"); ours {
		v, offers := r.Groups, make([]string, len(k.names))
		v.Held, v.Took = k.parse(m.Get("hbd_groups")), k.parse(m.Get("hbd_took"))
		v.Away, v.Failed, v.Claims = k.parse(m.Get("hbd_away")), k.parse(m.Get("hbd_failed")), k.parse(m.Get("hbd_claims"))
		v.Others = nil
		if list, ok := m.Lookup("hbd_others"); ok {
			v.Others = k.parse(list)
		}
		for _, w := range strings.Fields(m.Get("hbd_offers")) {
			if name, node, ok := strings.Cut(w, ">"); ok {
				if i, known := k.index[name]; known {
					offers[i] = node
				}
			}
		}
		v.Offers = offers
		r.Groups = v
	} else {
		r.Groups = k.guess(p, r.Holds)
	}
	p.Claims.Reported(r)
	k.readFenceReport(m)
	for i := range k.placed {
		g := &k.placed[i]
		if g.grantee == p && !k.hasOrClaims(p, i) {
			g.grantee = nil
		}
		if k.has(p, i) {
			k.noteOwner(p, i)
			g.lost = false
			g.away = g.away && (g.held || k.pair() == nil) // The peer has pinned it, and this node is its only failover target.
			if g.offered == p {
				g.offered = nil
			}
		}
	}
	if info == "partition" && k.state != policy.Init {
		k.report("")
	}
	k.settle(p, true)
	k.soon()
}

// guess derives the group lists of a peer that reports only classes, as Heartbeat 3.0.6 does.
func (k *Policy) guess(p *roster.Peer, holds model.Class) roster.GroupClaims {
	held := make([]bool, len(k.names))
	for i, g := range k.cfg.Groups {
		if g.Home == p.Name {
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

func (k *Policy) Publish() {
	if k.hasNews() {
		k.report("")
	}
}
