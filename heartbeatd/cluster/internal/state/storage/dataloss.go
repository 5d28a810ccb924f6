package storage

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/copies"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// noteReplication remembers until when each mirror was in sync. It precedes every change of st.Mirrors.
func (st *State) noteReplication() {
	if st.replicatedAt == nil {
		st.replicatedAt = map[string]time.Time{}
	}
	for _, m := range st.Mirrors {
		if m.Whole() {
			st.replicatedAt[m.Resource()] = st.clock.Now
		}
	}
}

// DataLoss returns the answer for one DRBD resource of group g.
func (st *State) DataLoss(g int, resource string) model.DataLoss {
	volumes, q := st.Mirrors.OfResource(resource), st.votes.Evidence()
	s := arbiter.Survivor{Disk: copies.DiskOf(volumes), Primary: volumes.Primary(), Guarded: st.cfg.Fencing || st.cfg.ManualFailover}
	s.Connected = !slices.ContainsFunc(volumes, func(m model.MirrorView) bool { return !m.Connected() })
	if q.Enforced {
		s.Guarded = q.MayContinue()
	}
	if p := st.roster.Partner(); p != nil && q.Enforced {
		s.Overtaken, s.Elected = st.witness.Overtaken(), st.witness.Elected()
	}
	if volumes[0].SplitBrain && !s.Primary { // A Primary has already chosen its own copy.
		s.Changes = arbiter.Diverged
	}
	for _, p := range st.roster.Others {
		s.Overtaken = s.Overtaken || s.Disk != arbiter.DiskUnknown && p.Stays() && st.roster.ReportedState(p, g) == model.GroupRunning
	}
	name, since := "the peer", st.replicatedAt[resource]
	if len(st.roster.Others) == 1 {
		name = st.roster.Other().Name
		if heard := st.roster.Other().LastStatus; !heard.IsZero() && heard.Before(since) {
			since = heard
		}
	}
	if t := st.Evidence(resource).Tracking; t != nil {
		s.Record, s.Leased = t.Record, t.Leased() && st.cfg.Fencing && !q.Enforced
		if !t.LeasedAt.IsZero() {
			since = t.LeasedAt
		}
	}
	if st.IsStale(resource) {
		s.Record = arbiter.Stale
	}
	d := s.Decide()
	if d.Verdict == arbiter.NoLoss {
		return model.DataLoss{Answer: d.Verdict}
	}
	loss, when := model.DataLoss{Answer: d.Verdict}, "the mirror was last connected, before "+st.clock.Format(st.clock.Started)+","
	if !since.IsZero() {
		loss.Since, when = st.clock.Now.Add(since.Sub(st.clock.Now)), "about "+st.clock.Format(since)
	}
	outcome := " may be lost"
	if d.Verdict == arbiter.CertainLoss {
		outcome = " would be lost"
	}
	loss.Text = d.Reason.AboutMirror(name, resource) + ", so acknowledged writes since " + when + outcome
	return loss
}
