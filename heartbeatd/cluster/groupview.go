package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/fitness"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file adds to the View what is known about each group: where it runs, its checks, and why it does not start or move.

// viewPicture corrects what the policy believes of the groups of others by what they told.
func (n *Node) viewPicture(v *View) {
	for i := range v.Groups {
		g := &v.Groups[i]
		if g.Owner != n.cfg.Node && !n.cfg.Mutated(mutation.BelieveClasses) {
			n.viewElsewhere(g, i)
		}
		if g.State == model.GroupFailed.String() || g.State == model.GroupStopped.String() {
			g.FailedOn = slices.Clone(n.groups.Here[i].FailedOn)
		}
		if g.State == model.GroupFailed.String() && len(g.FailedOn) > 0 {
			v.Warn(model.KindGroupFailed, g.Key, "group "+g.Label()+" runs nowhere: it could not be started on "+strings.Join(g.FailedOn, " and "))
		}
	}
	n.viewLeft(v)
	n.viewDaemonReports(v)
	n.viewHoldings(v)
	n.viewFitness(v)
	n.viewEvidence(v)
	n.viewUnchecked(v)
	n.viewVirtualIPs(v)
	v.Mirrors = slices.Concat(n.storage.Mirrors, n.storage.Unassigned)
	v.Checks = n.services.View()
	unreported := func(g int) bool { return v.Groups[g].Assumed || v.Groups[g].Owner == "" }
	for _, t := range append(n.ails(), append(n.storage.Mirrors.Of(n.cfg.Layout, unreported), n.storage.UnreportedUnassigned()...).LostRedundancy(n.cfg.Layout)...) {
		t = n.withAdvice(v, t)
		t.Node = n.cfg.Node
		v.Troubles = append(v.Troubles, t)
		v.Warnings = append(v.Warnings, t.Text)
	}
	for _, p := range n.roster.Others {
		if !p.Alive() {
			continue
		}
		for _, t := range n.storage.CurrentTroubles(p) {
			t.Node, t.Relayed = p.Name, p.Report.SendsAlerts && t.Kind != ""
			v.Troubles = append(v.Troubles, t)
			v.Warnings = append(v.Warnings, p.Name+": "+t.Text)
		}
		for _, d := range p.Report.Differences {
			v.addTrouble(n.reports.DriftTrouble(p, d))
		}
	}
}

// viewElsewhere is a group that does not run here. A group that two nodes say something of is
// shown as the one where it gets furthest.
func (n *Node) viewElsewhere(g *GroupView, i int) {
	claimed := n.roster.ByName[g.Owner]
	best := model.GroupStopped
	for _, p := range n.roster.Others {
		if !p.Alive() {
			continue
		}
		s := n.roster.ReportedState(p, i)
		if p == claimed && s == model.GroupStopped && p.Report.Runs != "" {
			g.Owner, g.State = "", s.String() // it holds the class, but not this group
		}
		if rankOf(s) > rankOf(best) {
			best = s
			g.Owner, g.State = p.Name, s.String()
		}
	}
	if g.State == model.GroupRunning.String() && g.Owner != "" {
		p := n.roster.ByName[g.Owner]
		g.Assumed = p.Report.Runs == ""
	}
}

func rankOf(s model.GroupState) int {
	return [...]int{model.GroupStopped: 0, model.GroupFailed: 1, model.GroupStuck: 2, model.GroupStopping: 3, model.GroupStarting: 4, model.GroupRunning: 5}[s]
}

func (n *Node) viewDaemonReports(v *View) {
	for i := range v.Nodes {
		if p := n.roster.ByName[v.Nodes[i].Name]; p != nil && p.Alive() && !v.Nodes[i].Left {
			v.Nodes[i].BackupReport, v.Nodes[i].ProofReport = BackupReport(p.Report.Backups), ProofReport(p.Report.Proofs)
		}
	}
}

// Recovering reports whether a service of a running group has that problem. The group's Check is then CheckPending.
func (v *View) Recovering(g GroupView) bool {
	return g.Check == model.CheckPending && slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Kind == model.KindRecovering && t.Subject == g.Key })
}

func (n *Node) viewEvidence(v *View) {
	for _, m := range n.cfg.Monitors {
		g, period := &v.Groups[m.Group], (m.Interval + m.Timeout).Milliseconds()
		g.CheckMS = min(cmp.Or(g.CheckMS, period), period)
	}
	own := n.services.Results(n.roster.Self.Index)
	for i := range v.Groups {
		g := &v.Groups[i]
		owner := n.roster.ByName[g.Owner]
		if owner == nil || g.State != model.GroupRunning.String() {
			continue
		}
		switch monitored := own != "" && own.At(i) != model.CheckNone; {
		case !monitored:
			g.Check = model.CheckNone
		case owner == n.roster.Self:
			g.Check = own.At(i)
		case g.Assumed:
			g.Check = model.CheckUnknown
		default:
			g.Check = n.services.Results(owner.Index).At(i)
		}
		for _, p := range n.roster.Others {
			if p != owner && p.Alive() && n.roster.ReportedState(p, i) == model.GroupRunning {
				g.AlsoOn = append(g.AlsoOn, p.Name)
			}
		}
	}
}

// FailbackView is when a group goes home by itself.
type FailbackView struct {
	To      string    `json:"to"`
	At      time.Time `json:"at"`
	Mirrors bool      `json:"mirrors,omitempty"` // the time is over: it waits for its mirrored disks
}

// viewFailback tells what is due.
func (n *Node) viewFailback(v *View) {
	if n.cfg.FailbackDelay == 0 || n.life.InMaintenance() {
		return
	}
	for i := range v.Groups {
		g := &v.Groups[i]
		home := n.roster.ByName[g.Home]
		if home == nil || !home.Available() || g.Owner == "" || g.Owner == home.Name || !n.policy.FailsBack(i) {
			continue
		}
		g.Failback = &FailbackView{To: home.Name, At: n.fitness.FailbackTime(home)}
		g.Failback.Mirrors = !n.clock.Now.Before(g.Failback.At) && !n.storage.InSync(n.policy.Together(i))
	}
}

// viewLeft shows what runs on such nodes.
func (n *Node) viewLeft(v *View) {
	for _, p := range n.roster.Others {
		if !p.Unmanaged() || p.Alive() {
			continue
		}
		for i := range v.Groups {
			if g := &v.Groups[i]; g.Owner == "" && p.Report.Runs != "" && n.roster.MayRunOn(p, i) {
				g.Owner, g.State, g.Assumed = p.Name, model.GroupRunning.String(), true
			}
		}
	}
}

// UnfitView says why a group should not be switched over to a node.
type UnfitView struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

func (n *Node) viewFitness(v *View) {
	for _, p := range n.roster.Nodes {
		if !p.Alive() {
			continue
		}
		troubles := n.fitness.TroublesOf(p)
		for g := range v.Groups {
			if gv := &v.Groups[g]; gv.Owner != p.Name && gv.State == model.GroupRunning.String() {
				if f := n.fitness.Given(p, troubles, []int{g}); f.Grade != fitness.Fit {
					gv.Unfit = append(gv.Unfit, UnfitView{p.Name, f.Why})
				}
			}
		}
	}
}

// AnnouncementsRead reports that the first read of each announce line has ended, and its problems have been reported.
type AnnouncementsRead struct{}

func (AnnouncementsRead) event() {}

// viewHoldings shows a group as running on a peer that has its resources in another line, and lists absent resources.
func (n *Node) viewHoldings(v *View) {
	for g := range v.Groups {
		gv, group := &v.Groups[g], &n.cfg.Groups[g]
		for _, r := range n.groups.Unstarted(g) {
			gv.Absent = append(gv.Absent, group.Resources[r])
		}
		for _, p := range n.roster.Others {
			list := n.holdings.Of(p.Index)
			if gv.Owner == "" && p.Report.Differs(settings.SameResources) && slices.ContainsFunc(group.IDs, func(id string) bool { return list[id].Active() }) {
				gv.Owner, gv.State, gv.Assumed = p.Name, model.GroupRunning.String(), true
			}
			if gv.Owner == p.Name {
				gv.Absent = p.Report.AbsentOf(g, group)
			}
		}
	}
}

// NotStartedView says why this node does not start a group that runs nowhere.
type NotStartedView struct {
	Reason string `json:"reason"`         // a fixed word, such as fence_failed; hb_mon(8) lists them
	Peer   string `json:"peer,omitempty"` // the node that may still run the group, or that is to start it
	Text   string `json:"text"`           // the explanation for the operator

	// These are the parts of Text, for a reader on any node.
	Fact   string `json:"fact,omitempty"`
	Remedy string `json:"remedy,omitempty"`
}

// viewNotStarted adds the reason to each group that the View shows as running nowhere.
func (n *Node) viewNotStarted(v *View) {
	if n.cfg.NoResources {
		return
	}
	for g := range v.Groups {
		gv := &v.Groups[g]
		if gv.State != model.GroupStopped.String() && gv.State != model.GroupFailed.String() {
			continue
		}
		b := n.gate.WhyNot(g)
		why := n.gate.ExplainAs(n.cfg.Node, g, b)
		gv.NotStarted = &NotStartedView{Reason: string(b.Reason), Text: n.gate.Explain(g, b), Fact: cmp.Or(why.Fact, why.Text), Remedy: why.Remedy}
		if b.Peer != nil {
			gv.NotStarted.Peer = b.Peer.Name
		}
	}
}
