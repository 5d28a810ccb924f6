package roster

import (
	"bytes"
	"net/netip"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/maintenance"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Start begins the heartbeats, with a raised deadtime until EndStartup.
func (r *Roster) Start() {
	r.StartupEnd = r.clock.Now.Add(model.StartupTime)
	r.RestartHeartbeats()
}

func (r *Roster) EndStartup()        { r.StartupEnd = time.Time{} }
func (r *Roster) NoteNoNetwork()     { r.NoNetworkAt = r.clock.Now }
func (r *Roster) AnnounceReload()    { r.AnnouncesReload = true }
func (r *Roster) HeartbeatSoon()     { r.KeepaliveAt = r.clock.Now }
func (r *Roster) RestartHeartbeats() { r.KeepaliveAt = r.clock.Now.Add(r.cfg.Keepalive) }

// NextHeartbeat keeps the phase, but sends no burst after a pause.
func (r *Roster) NextHeartbeat() {
	r.KeepaliveAt = r.KeepaliveAt.Add(r.cfg.Keepalive)
	if r.clock.Due(r.KeepaliveAt) {
		r.RestartHeartbeats()
	}
}

// AnnounceOwn changes the status of this node.
func (r *Roster) AnnounceOwn(s model.Status) {
	r.Self.Apply(member.Heard)
	r.Self.Status, r.Self.ActiveAt = s, r.clock.Now
}

// EndInitdead gives each live peer a whole deadtime from now on.
func (r *Roster) EndInitdead() {
	for _, p := range r.Others {
		if p.Status != model.StatusDead {
			p.GraceUntil = r.clock.Now.Add(max(p.Deadtime, r.cfg.Deadtime))
		}
	}
}

// DiscountMaintenance advances each node's ActiveAt by the time that it or the local node has spent in maintenance mode.
func (r *Roster) DiscountMaintenance() {
	for _, p := range r.Nodes {
		switch paused := r.life.InMaintenance() || p.InMaintenance(); {
		case paused && p.maintenanceAt.IsZero():
			p.maintenanceAt = r.clock.Now
		case !paused && !p.maintenanceAt.IsZero():
			p.ActiveAt = p.ActiveAt.Add(r.clock.Now.Sub(model.Later(p.maintenanceAt, p.ActiveAt)))
			p.maintenanceAt = time.Time{}
		}
	}
}

func (p *Peer) RecallDead(state member.State) { p.BeforeReload = state }
func (p *Peer) NoteHeartbeatd()               { p.Heartbeatd = true }
func (p *Peer) PacketArrived(now time.Time)   { p.HeardAt = now }
func (p *Peer) StatusArrived(seq uint64)      { p.FormerSeq, p.StatusSeq = p.StatusSeq, seq }
func (p *Peer) SkipReportsBefore(seq uint64)  { p.ReportSeq = max(p.ReportSeq, seq) }
func (p *Peer) NoteGivesWay(does bool)        { p.GivesWay = does }
func (p *Peer) ClaimRepeated(now time.Time)   { p.NextClaimAt = now.Add(time.Second) }

// NoteDeadtime bounds the value, so that one packet cannot disable failure detection for good.
func (p *Peer) NoteDeadtime(d time.Duration) { p.Deadtime = min(d, time.Hour) }

// AcceptStatus takes a status as a sign of life. It reports whether the incarnation that was declared dead is alive,
// which means that there was a partition (heartbeat-wire 14).
func (p *Peer) AcceptStatus(now time.Time) (partition bool) {
	wasDead, same := p.DeclaredDead(), p.DeclaredGen == p.Generation()
	if wasDead && !same && p.Unclean.Classes == model.HoldNone {
		p.Apply(member.Rejoined)
	} else if wasDead {
		p.Apply(member.Returned)
	}
	p.LastStatus, p.Graces = now, 0
	if wasDead && same {
		p.ForgetFence()
	}
	return wasDead && same
}

// Announces gives p the status that it has sent.
func (p *Peer) Announces(now time.Time, s model.Status) {
	p.Status, p.Announced = s, true
	if s == model.StatusActive {
		p.ActiveAt = now
	}
}

// DeclareDead is the only way for a node to get StatusDead without having sent it. cutOff is FenceTarget.CutOff.
func (p *Peer) DeclareDead(cutOff bool) {
	p.Apply(member.DeclaredDead)
	p.Fencing.CutOff, p.Fencing.DeclaredOff = cutOff, false
	p.Status, p.Announced, p.DeclaredGen = model.StatusDead, true, p.Generation()
}

// AdvanceByStatus takes the generation of a status, which also shows the program that a new incarnation runs.
func (p *Peer) AdvanceByStatus(now time.Time, gen uint64, heartbeatd bool) transport.Change {
	previous := Incarnation{Gen: p.Generation(), Heartbeatd: p.Heartbeatd}
	change := p.Advance(gen)
	if change == transport.Restarted {
		p.Previous, p.GraceUntil, p.Heartbeatd = previous, now, heartbeatd
	}
	return change
}

// AdvanceByAnswer takes the generation of an answer to the replay challenge.
func (p *Peer) AdvanceByAnswer(gen uint64) transport.Change {
	previous := Incarnation{Gen: p.Generation(), Heartbeatd: p.Heartbeatd}
	change := p.Advance(gen)
	if change == transport.First || change == transport.Restarted {
		p.Previous = previous
	}
	return change
}

// ForgetIncarnation discards what the previous incarnation has sent, except for its Claims, which the policy needs.
func (p *Peer) ForgetIncarnation(now time.Time) {
	p.FormerSeq, p.StatusSeq, p.ReportSeq, p.Report = 0, 0, 0, Report{}
	p.Announced, p.Deadtime, p.LastStatus, p.RestartedAt = false, 0, time.Time{}, now
}

// MissedIncarnation records that a third node has declared a later incarnation of the dead peer dead. That incarnation may
// have started any group. The record of maintenance mode stays, because it may have been stopped in that mode too.
func (p *Peer) MissedIncarnation(gen uint64) {
	if p.HasGeneration() { // Otherwise gen may be the incarnation that an earlier daemon of this node has recorded.
		p.Report.Runs = ""
	}
	p.SetGeneration(gen)
	p.DeclaredGen, p.FormerSeq, p.StatusSeq, p.ReportSeq, p.Report.Seq = gen, 0, 0, 0, 0
}

func (p *Peer) NoteFenced(now time.Time) {
	p.Fencing.FencedGen, p.Fencing.FencedAt = p.Generation(), now
}
func (p *Peer) ForgetFence()                    { p.Fencing.FencedAt = time.Time{} }
func (p *Peer) DeclareOff()                     { p.Fencing.DeclaredOff = true }
func (p *Peer) NoteFenceTargets(nodes []string) { p.Fencing.Targets = nodes }

// HeardAfterFence records the first status since NoteFenced.
func (p *Peer) HeardAfterFence(now time.Time) {
	if !p.Fencing.HeardAt.After(p.Fencing.FencedAt) {
		p.Fencing.HeardAt = now
	}
}

func (p *Peer) PingAnswered(now time.Time) {
	p.Apply(member.Heard)
	p.LastStatus, p.Status = now, model.StatusPing
}

func (p *Peer) PingLost() { p.Status = model.StatusDead }

func (l *Link) Heard(now time.Time, from netip.Addr) {
	l.Up, l.Last, l.From = true, now, from.WithZone("").Unmap()
}
func (l *Link) Lost() { l.Up = false }

// ExpectReport sets Report.Due, which counts from when p is active.
func (p *Peer) ExpectReport(due time.Time) {
	if p.Report.Due.IsZero() || p.Status != model.StatusActive {
		p.Report.Due = due
	}
}

func (p *Peer) ReportArrived(r Report)             { p.Report = r }
func (p *Peer) NotePlacesGroups(does bool)         { p.Report.PlacesGroups = does }
func (p *Peer) NoteLeftRunning(resources []string) { p.Report.LeftRunning = resources }
func (p *Peer) OverrideMaintenance()               { p.Report.Maintenance = model.Maintenance{} }
func (p *Peer) ReceiveMaintenance(field string) {
	p.Report.Maintenance, p.KnowsMaintenance = maintenance.Decode(field), field != ""
}

func (p *Peer) DropTroubles(matches func(problem.Trouble) bool) {
	p.Report.Troubles = slices.DeleteFunc(p.Report.Troubles, matches)
}

// RecallUnmanaged restores what an earlier incarnation of this node knew of a peer that left its groups running.
func (p *Peer) RecallUnmanaged(mode model.Maintenance, holds model.Class, running []bool) {
	letters := bytes.Repeat([]byte{model.GroupLetters[model.GroupStopped]}, len(running))
	for g := range running {
		if running[g] {
			letters[g] = model.GroupLetters[model.GroupRunning]
		}
	}
	p.Report.Maintenance, p.Report.Runs, p.KnowsMaintenance = mode, string(letters), true
	p.Claims.Known, p.Claims.Holds, p.Claims.Groups.Held = true, holds, running
}

// NoteServes records when p began and stopped serving.
func (p *Peer) NoteServes(now time.Time, serves bool) {
	if p.Serves && !serves {
		p.StoppedAt = now
	} else if !p.Serves && serves {
		p.BeganAt = now
	}
	p.Serves = serves
}
