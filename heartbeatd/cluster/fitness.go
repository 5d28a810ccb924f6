package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/failedops"
	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/cluster/internal/supervise"
)

// This file decides whether a node can serve a group. A failover after a failed check or a lost carrier avoids a node
// that is unfit. A failback and a switchover interrupt a working service, so they avoid a doubtful node too.

type grade uint8

const (
	fit      grade = iota
	doubtful       // The group may not work there.
	unfit          // The group would not start there, or clients could not reach it.
)

type fitness struct {
	grade grade
	why   string
}

// doubts are the problems of a node that count against it. Their subject is the group or one of its announce lines.
var doubts = []string{"standby_cannot_start", failedops.KindLastStartFailed, supervise.KindBarred, "stray_resource", "announce_unreadable"}

// UnfitView says why a group should not be switched over to a node.
type UnfitView struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

// fitness returns the worst that is known about running the groups on the peer p.
func (n *Node) fitness(p *peer, groups ...int) fitness {
	return n.judgeFitness(p, n.troublesOf(p), groups)
}

func (n *Node) troublesOf(p *peer) []Trouble {
	list := p.picture.ails
	if p == n.self {
		list = n.ails()
	}
	if p == n.self && len(n.others) == 1 {
		p = n.other()
	}
	if p != n.self {
		list = append(slices.Clip(list), mapList(n.files.Troubles(p.index), exportTrouble)...)
		if n.files.Pending(p.index) {
			list = append(list, Trouble{Kind: KindDrift, Text: "the files of " + n.cfg.Node + " and " + p.name + " are still being compared"})
		}
	}
	return list
}

func (n *Node) judgeFitness(p *peer, troubles []Trouble, groups []int) (worst fitness) {
	note := func(g grade, why string) {
		if g > worst.grade {
			worst = fitness{g, why}
		}
	}
	if n.carriers.Lacks(p.index, groups...) {
		note(unfit, "the clients' interface has no carrier on "+p.name)
	}
	for _, g := range groups {
		group := &n.cfg.Groups[g]
		if by := n.disabler(g); by != nil && (n.here[g].state.runs() || n.runnerOf(g) != nil) {
			note(unfit, "haext.cf on "+by.name+" has a stopped line for group "+group.Label())
		}
		for _, m := range n.mirrors {
			if m.Group == group.Key {
				note(n.judgeMirror(p, g, m))
			}
		}
		for _, m := range n.unassigned {
			note(n.judgeUnassigned(p, g, m))
		}
		for _, t := range troubles {
			concerns := func() bool {
				return t.Subject == group.Key || t.Subject == oneField(group.Key) || slices.Contains(group.Announced, t.Subject)
			}
			if t.Kind == KindDrift || slices.Contains(doubts, t.Kind) && concerns() {
				note(doubtful, t.Text)
			}
		}
	}
	return worst
}

// judgeMirror needs a mirror between this node and the group's owner, or between this node as the owner and p.
func (n *Node) judgeMirror(p *peer, g int, m mirror.MirrorView) (grade, string) {
	disk := m.PeerDisk
	if p == n.self {
		disk = m.Disk
	}
	switch {
	case p != n.self && (m.Problem != "" || !n.here[g].state.runs() || n.peerHasData(m)):
	case m.Problem != "":
		return unfit, "mirror " + m.Name + " cannot be used on " + p.name + ": " + m.Problem
	case !m.Connected():
		return unfit, "mirror " + m.Name + " is not connected, so " + p.name + " lacks the latest data"
	case disk != "UpToDate":
		return doubtful, "the disk of mirror " + m.Name + " is " + disk + " on " + p.name
	}
	return fit, ""
}

func (n *Node) viewFitness(v *View) {
	for _, p := range n.peers {
		if !p.alive() {
			continue
		}
		troubles := n.troublesOf(p)
		for g := range v.Groups {
			if gv := &v.Groups[g]; gv.Owner != p.name && gv.State == GroupRunning.String() {
				if f := n.judgeFitness(p, troubles, []int{g}); f.grade != fit {
					gv.Unfit = append(gv.Unfit, UnfitView{p.name, f.why})
				}
			}
		}
	}
}

// AnnouncementsRead reports that the first read of each announce line has ended, and its problems have been reported.
type AnnouncementsRead struct{}

func (AnnouncementsRead) event() {}

// sameUnchecked is the word in fieldSame by which a node delays a failback until it knows whether it could serve.
const sameUnchecked = " fitness=unchecked"

func (n *Node) checksWord() string {
	if n.cfg.AutoFailback != FailbackOff && (n.cfg.ReadsAnnouncements || n.findsStrays() && n.strays.Unchecked()) {
		return sameUnchecked
	}
	return ""
}
