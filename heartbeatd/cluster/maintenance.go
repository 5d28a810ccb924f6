package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file implements hb_maint. A node in maintenance mode starts, stops, monitors and moves nothing, but still sends
// heartbeats and reports. Only the operator ends the mode. The node then checks each group that it holds, starts what does not
// run, and catches up on what has happened to its peers.

type (
	// Maintain is hb_maint on and off; MaintainDone answers it.
	Maintain struct {
		ID     uint64
		On     bool
		Reason string
	}

	// MaintainDone answers a Maintain.
	MaintainDone struct {
		ID      uint64
		Now     model.Maintenance
		Holds   model.Saved `json:"-"` // for the next start, however this run ends
		Changed bool
		Busy    bool     // scripts run, or a hand-over is under way: ask again
		Refused string   // why it is not possible at all
		Unaware []string // living nodes that do not know of maintenance
		// Unconfirmed: the other nodes have not confirmed the maintenance yet, so no_quorum would still stop the
		// services of this node if heartbeat were stopped now. Ask again.
		Unconfirmed bool
		// Unchecked lists the nodes whose resources could not be compared before the end of maintenance mode.
		Unchecked []string
	}
)

func (Maintain) event()      {}
func (MaintainDone) action() {}

const fieldMaintenance = "hbd_maint"

func (n *Node) maintain(ev Maintain) {
	done := MaintainDone{ID: ev.ID}
	switch on := n.life.Maintenance.On(); {
	case n.cfg.NoResources:
		done.Refused = "heartbeat was started with -M and manages no resources"
	case n.life.Stopping():
		done.Refused = "heartbeat is stopping"
	case ev.On && on:
		if ev.Reason != "" {
			done.Changed = ev.Reason != n.life.Maintenance.Reason
			n.life.EnterMaintenance(model.Maintenance{Since: n.life.Maintenance.Since, Reason: ev.Reason})
		}
	case ev.On && (!n.groups.Jobs.Idle() || n.policy.Moving()):
		done.Busy = true
	case !ev.On && on && !n.compareBeforeEnd(&done):
	case ev.On != on:
		done.Changed = true
		if on {
			n.votes.ResumeStopTime()
			n.life.LeaveMaintenance()
		} else {
			n.life.EnterMaintenance(model.Maintenance{Since: n.clock.Now, Reason: ev.Reason})
		}
	}
	done.Now, done.Holds, done.Unaware = n.life.Maintenance, n.saved(), n.roster.LackMaintenanceSupport()
	done.Unconfirmed = n.life.Maintenance.On() && !n.votes.StatusConfirmed(n.life.Maintenance.Since.Add(time.Nanosecond)) // MustStop needs a later status
	n.do(done)
	switch {
	case done.Changed && !ev.On:
		n.alert(Alert{Event: model.AlertMaintenanceOff, Node: n.cfg.Node, Reason: "maintenance mode on " + n.cfg.Node + " has ended"})
		n.endMaintenance()
	case done.Changed && n.reminder.Next().IsZero():
		n.alert(Alert{Event: model.AlertMaintenanceOn, Node: n.cfg.Node, Reason: n.roster.MaintenanceText(n.roster.Self)})
		n.beginMaintenance()
	}
}

func (n *Node) beginMaintenance() {
	n.reminder.Start(n.clock.Now)
	n.log.Warnf("%s: heartbeat does not start, stop, monitor or take over anything on this node until you run \"hb maint off\"", n.roster.MaintenanceText(n.roster.Self))
	n.failover.CancelAllFences()
	n.ipfail.Cancel()
	n.policy.BeginMaintenance()
}

func (n *Node) endMaintenance() {
	n.log.Infof("maintenance mode on %s has ended: starting the resources that this node holds and that are not running", n.cfg.Node)
	n.reminder.Stop()
	n.strays.ProbeSoon()
	n.sendStatus()
	n.edits.ApplyPostponed()
	if !n.life.Joined {
		n.policy.HoldRunning()
		return
	}
	n.policy.EndMaintenance()
	for _, p := range n.roster.Others {
		if p.State().Unfenced() {
			n.failover.PeerDied(p)
		}
	}
}

// hearMaintenance takes what p told.
func (n *Node) hearMaintenance(p *roster.Peer, field string) {
	was, pic := p.Report.Maintenance, &p.Report
	p.ReceiveMaintenance(field)
	if pic.Maintenance.Left != was.Left {
		n.rememberLeft()
	}
	switch is := pic.Maintenance; {
	case is.On() && !was.On():
		n.log.Infof("%s: it neither releases nor takes over groups", n.roster.MaintenanceText(p))
	case is.Left && !was.Left:
		n.log.Warnf("heartbeat is being stopped on %s in maintenance mode: its services keep running there, and there is no failover", p.Name)
	case !is.On() && was.On():
		n.log.Infof("maintenance mode on %s has ended", p.Name)
		if p.Active() && n.life.Joined {
			n.policy.PeerActive(p) // what waited for it
		}
	}
}

// viewMaintenance tells it of all nodes.
func (n *Node) viewMaintenance(v *View) {
	v.Maintenance = n.life.Maintenance.On()
	for i := range v.Nodes {
		p := n.roster.ByName[v.Nodes[i].Name]
		m := p.Report.Maintenance
		if p == n.roster.Self {
			m = n.life.Maintenance
		}
		if !m.On() {
			continue
		}
		v.Nodes[i].Maintenance = (*model.Maintenance)(&m)
		text := n.roster.MaintenanceText(p) + ": heartbeat manages no resources there until you run \"hb maint off\" on that node"
		if m.Left {
			text = "heartbeat was stopped on " + p.Name + " in maintenance mode: there is no failover of its services" + v.advice(p)
		}
		v.Warn(model.KindMaintenance, p.Name, text)
	}
}

// RememberLeft keeps all such nodes on the disk, for the next run's Left.
type RememberLeft struct{ List []model.LeftRunning }

func (RememberLeft) action() {}

// mayKeep: who lives knows that services may go on without their heartbeat.
func (n *Node) mayKeep() bool {
	names := n.roster.LackMaintenanceSupport()
	for _, name := range names {
		n.log.Warnf("%s does not support maintenance mode and would take over: stopping the services of this node", name)
	}
	if !n.votes.StatusConfirmed(n.life.Maintenance.Since) {
		n.log.Warnf("no other node has confirmed maintenance mode, so they would take over (no_quorum): stopping the services of this node")
		return false
	}
	return len(names) == 0
}

// leaveRunning ends the daemon, and nothing else.
//
// The peers leave the services alone until heartbeat is back on this node, or the operator takes them over.
func (n *Node) leaveRunning() {
	n.log.Warnf("%s: its services keep running without heartbeat", n.roster.MaintenanceText(n.roster.Self))
	n.shutdown.keeps = true
	n.life.Linger()
	n.do(DisarmWatchdog{})
	n.do(StopClients{})
	n.sendStatus()
	n.shutdown.at, n.shutdown.exitAt = n.clock.Now.Add(lingerFor/10), n.clock.Now.Add(lingerFor)
	if !n.life.Joined {
		n.shutdown.at, n.shutdown.exitAt = n.clock.Now, n.clock.Now
	}
}

// saved is what the next run has to know.
func (n *Node) saved() model.Saved {
	s := n.policy.Saved()
	s.FailedStarts = n.failedOps.SaveStarts()
	s.Services, s.Maintenance, s.Dead = n.services.Save(), n.life.Maintenance, n.alerts.DeadNodes()
	s.Stuck, s.FailedStops, s.Confirmed = n.savedStuck(), n.failedOps.SaveStops(), n.votes.PersistedConfirmation()
	s.Lines, s.Leftovers = n.edits.SavedLines(s.Groups), n.groups.Leftovers != nil
	return s
}

// rememberLeft tells the daemon after a change.
func (n *Node) rememberLeft() {
	var list []model.LeftRunning
	for _, p := range n.roster.Others {
		if !p.Unmanaged() {
			continue
		}
		if p.Report.LeftRunning == nil {
			p.NoteLeftRunning(n.reports.LeftBy(p))
		}
		l := model.LeftRunning{Node: p.Name, Resources: p.Report.LeftRunning, Maint: p.Report.Maintenance, Holds: p.Claims.Holds.String()}
		for i, g := range n.cfg.Groups {
			if s := n.roster.ReportedState(p, i); s != model.GroupStopped && s != model.GroupFailed {
				l.Groups = append(l.Groups, g.Key)
			}
		}
		list = append(list, l)
	}
	n.do(RememberLeft{list})
}

// recallLeft begins a run with what the last one knew.
func (n *Node) recallLeft(list []model.LeftRunning) {
	for _, l := range list {
		p := n.roster.OtherNode(l.Node)
		if p == nil {
			continue
		}
		running := make([]bool, len(n.cfg.Groups))
		for i := range running {
			running[i] = l.Includes(n.cfg.Layout, i, n.groups.Here[i].State)
		}
		holds, _ := model.ParseClass(l.Holds)
		p.RecallUnmanaged(l.Maint, holds, running)
		p.NoteLeftRunning(l.Resources)
		if l.Resources == nil {
			p.NoteLeftRunning(n.reports.LeftBy(p))
		}
	}
}

// takeLeft: hb_takeover was typed here. That is the way to the services of a node that will not come back soon.
func (n *Node) takeLeft() {
	for _, p := range n.roster.Others {
		if !p.Unmanaged() || p.Status != model.StatusDead || n.life.InMaintenance() {
			continue
		}
		n.log.Warnf("hb takeover: taking over the groups that were left running on %s", p.Name)
		p.OverrideMaintenance()
		n.rememberLeft()
		n.failover.PeerDied(p)
	}
}
