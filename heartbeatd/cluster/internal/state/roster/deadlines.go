package roster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func (r *Roster) PeerLate() bool { return r.clock.Now.Sub(r.Other().HeardAt) > r.cfg.Keepalive*3/2 }

// Recent reports whether less than deadtime has passed since then.
func (r *Roster) Recent(at time.Time) bool {
	return !at.IsZero() && r.clock.Now.Sub(at) < r.cfg.Deadtime
}

// LogLate logs a status that comes late (heartbeat-wire 11).
func (r *Roster) LogLate(p *Peer) {
	if p.LastStatus.IsZero() || p.Status == model.StatusDead || !p.Announced {
		return
	}
	late := r.clock.Now.Sub(p.LastStatus)
	switch {
	case late > r.cfg.Deadtime && late > p.Deadtime:
		r.log.Critf("Late heartbeat: Node %s: interval %d ms (> deadtime)", p.Name, late.Milliseconds())
	case r.cfg.Warntime > 0 && late > r.cfg.Warntime:
		r.log.Warnf("Late heartbeat: Node %s: interval %d ms", p.Name, late.Milliseconds())
	}
}

// NoteSilence records the time between two statuses of one incarnation. It leaves out those for which p had announced a longer
// deadtime, as it does for a start or a reload.
func (r *Roster) NoteSilence(p *Peer) {
	if r.DeadtimeApplies(p) && !p.ShutDown() && p.Deadtime <= r.cfg.Deadtime {
		p.LongestSilence = max(p.LongestSilence, r.clock.Now.Sub(p.LastStatus))
	}
}

// InitdeadEnd returns when initdead expires. It counts from the start, or from when the network came up.
func (r *Roster) InitdeadEnd() time.Time {
	return r.ListeningSince(r.clock.Started).Add(r.cfg.Initdead)
}

// ListeningSince returns from, or the time when the network came up if that is later. Silence counts only from then.
func (r *Roster) ListeningSince(from time.Time) time.Time {
	if r.NoNetworkAt.After(from) {
		return r.NoNetworkAt
	}
	return from
}

// Deadline returns when p will be declared dead if it stays silent, or zero for never. Silence is measured from its last status
// against the deadtime that p has announced. Until communication is up, initdead applies (heartbeat-wire 11).
func (r *Roster) Deadline(p *Peer) time.Time {
	if p.DeclaredDead() || (p.Ping && p.Status == model.StatusDead) {
		return time.Time{}
	}
	var at time.Time
	switch {
	case p.Ping:
		at = p.LastStatus.Add(r.cfg.Deadping)
	case p.UnheardSinceReload(member.Down):
		return model.Later(r.clock.Started.Add(2*r.cfg.Keepalive), p.GraceUntil)
	case p.UnheardSinceReload(member.Lost):
		return model.Later(r.ListeningSince(r.clock.Started).Add(r.cfg.Deadtime), p.GraceUntil)
	case p.LastStatus.IsZero():
		at = r.InitdeadEnd()
	case !r.life.Joined:
		at = r.ListeningSince(p.LastStatus).Add(max(r.cfg.Initdead, p.Deadtime))
	case p.Deadtime > 0:
		at = p.LastStatus.Add(p.Deadtime)
	default:
		at = p.LastStatus.Add(r.cfg.Deadtime)
	}
	if r.cfg.Mutated(mutation.TakeoverWithoutDeadtime) && !p.Ping && r.DeadtimeApplies(p) {
		at = p.LastStatus.Add(r.cfg.Keepalive + r.cfg.Keepalive/4)
	}
	if !p.Ping && !p.Proved() {
		at = model.Later(at, r.InitdeadEnd())
	}
	return model.Later(at, p.GraceUntil)
}

// LinkTimeout returns how long a link of p may be silent before it is dead.
func (r *Roster) LinkTimeout(p *Peer) time.Duration {
	switch {
	case p.Ping:
		return r.cfg.Deadping
	case p.Deadtime > 0:
		return p.Deadtime
	}
	return r.cfg.Deadtime
}

func (r *Roster) LinkDeadline(p *Peer, l *Link) time.Time {
	return model.Later(l.Last.Add(r.LinkTimeout(p)), p.GraceUntil)
}

func (r *Roster) LinkDeadlines(p *Peer, t *model.Earliest) {
	for i := range p.Links {
		if l := &p.Links[i]; l.Up {
			t.Add(r.LinkDeadline(p, l))
		}
	}
}

// maxGraces bounds how often suspensions of this node excuse the same silence of a peer. An event loop that is always late still
// reads its packets.
const maxGraces = 3

// DeadtimeApplies reports whether the silence of p is measured against deadtime. Until then, initdead applies.
func (r *Roster) DeadtimeApplies(p *Peer) bool { return r.life.Joined && !p.LastStatus.IsZero() }

// GrantGrace gives each node time to be heard again after this one was suspended for gap.
func (r *Roster) GrantGrace(gap time.Duration) {
	slack := r.cfg.Deadtime / 4
	for _, p := range r.Nodes {
		if p.Deadtime > 0 && p.Deadtime/4 < slack {
			slack = p.Deadtime / 4
		}
	}
	if gap <= slack {
		return
	}
	r.log.Count("own pauses")
	r.log.Rarely("own pauses logged", "pause", model.Warn,
		"this node was suspended for %d ms: it waits for new packets before it declares any node dead", gap.Milliseconds())
	for _, p := range r.Others {
		if p.Status == model.StatusDead || p.Graces >= maxGraces {
			continue
		}
		p.Graces++
		dt := p.Deadtime
		if dt == 0 {
			dt = r.cfg.Deadtime
		}
		p.GraceUntil = r.clock.Now.Add(dt/2 + 50*time.Millisecond)
	}
	for _, p := range r.Pings {
		p.GraceUntil = r.clock.Now.Add(r.cfg.Deadping / 2)
	}
}

// OwnDeadtime returns the deadtime of this node. It is raised for the first seconds, because a booting machine is slow.
func (r *Roster) OwnDeadtime() time.Duration {
	if !r.StartupEnd.IsZero() {
		return r.cfg.Deadtime + model.StartupMargin
	}
	return r.cfg.Deadtime
}

// AnnouncedDeadtime returns the deadtime to send to the peers. It is raised before a reload.
func (r *Roster) AnnouncedDeadtime() time.Duration {
	if r.AnnouncesReload {
		return r.OwnDeadtime() + model.ReloadMargin
	}
	return r.OwnDeadtime()
}
