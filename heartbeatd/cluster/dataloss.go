package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
)

// This file collects the evidence for the question "could a takeover by this node lose acknowledged data?".

// DataLoss is the answer of package arbiter for one or more mirrors. The zero value means no.
type DataLoss struct {
	Answer arbiter.Risk `json:"answer"`         // no, unknown or yes
	Text   string       `json:"text,omitempty"` // It gives the reason, and says since when writes are at risk.
	Since  time.Time    `json:"since,omitzero"` // It is zero if that was before the daemon started.
}

func (d DataLoss) worse(other DataLoss) DataLoss {
	if other.Answer.Exceeds(d.Answer) || other.Answer == d.Answer && other.Since.Before(d.Since) {
		return other
	}
	return d
}

// WorstLoss returns the answer for a takeover of all these groups.
func WorstLoss(groups []GroupView) DataLoss {
	loss := DataLoss{Answer: arbiter.NoLoss}
	for _, g := range groups {
		loss = loss.worse(g.DataLoss)
	}
	return loss
}

// noteReplication remembers until when each mirror was connected. It precedes every change of n.mirrors.
func (n *Node) noteReplication() {
	if n.replicatedAt == nil {
		n.replicatedAt = map[string]time.Time{}
	}
	for _, m := range n.mirrors {
		if m.Whole() {
			n.replicatedAt[m.Resource()] = n.now
		}
	}
}

func (n *Node) viewDataLoss(v *View) {
	for _, m := range n.mirrors {
		if g := n.layout.GroupIndex(m.Group); g >= 0 && len(n.others) > 0 {
			if loss := n.dataLoss(g, m.Resource()); loss.Answer != arbiter.NoLoss {
				v.Groups[g].DataLoss = v.Groups[g].DataLoss.worse(loss)
			}
		}
	}
}

// dataLoss returns the answer for one DRBD resource of group g.
func (n *Node) dataLoss(g int, resource string) DataLoss {
	volumes, q := n.mirrors.OfResource(resource), n.quorum.evidence()
	s := arbiter.Survivor{Disk: copies.DiskOf(volumes), Primary: volumes.Primary(), Guarded: n.cfg.Fencing}
	s.Connected = !slices.ContainsFunc(volumes, func(m mirror.MirrorView) bool { return !m.Connected() })
	if q.Enforced {
		s.Guarded = q.MayContinue()
	}
	if p := n.partner(); p != nil && q.Enforced {
		s.Overtaken, s.Elected = n.witness.Overtaken(), n.witness.Elected()
	}
	if volumes[0].SplitBrain && !s.Primary { // A Primary has already chosen its own copy.
		s.Changes = arbiter.Diverged
	}
	for _, p := range n.others {
		s.Overtaken = s.Overtaken || s.Disk != arbiter.DiskUnknown && p.stays() && n.stateThere(p, g) == GroupRunning
	}
	name, since := "the peer", n.replicatedAt[resource]
	if len(n.others) == 1 {
		name = n.other().name
		if heard := n.other().lastStatus; !heard.IsZero() && heard.Before(since) {
			since = heard
		}
	}
	if t := n.MirrorEvidence(resource).Tracking; t != nil {
		s.Record, s.Leased = t.Record, t.Leased() && n.cfg.Fencing && !q.Enforced
		if !t.LeasedAt.IsZero() {
			since = t.LeasedAt
		}
	}
	d := s.Decide()
	if d.Verdict == arbiter.NoLoss {
		return DataLoss{Answer: d.Verdict}
	}
	loss, when := DataLoss{Answer: d.Verdict}, "the mirror was last connected, before "+n.clockTime(n.started)+","
	if !since.IsZero() {
		loss.Since, when = n.now.Add(since.Sub(n.now)), "about "+n.clockTime(since)
	}
	outcome := " may be lost"
	if d.Verdict == arbiter.CertainLoss {
		outcome = " would be lost"
	}
	loss.Text = d.Reason.AboutMirror(name, resource) + ", so acknowledged writes since " + when + outcome
	return loss
}

// clockTime formats a time of the past by the clock as it is set now.
func (n *Node) clockTime(at time.Time) string {
	return n.now.Add(at.Sub(n.now)).UTC().Format(time.DateTime) + " UTC"
}
