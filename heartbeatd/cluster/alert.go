package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file connects the node with package notify, which decides which alerts it sends.

// Alert tells people of a change. Nothing waits for it.
type Alert struct {
	Event    model.AlertEvent
	Node     string // whom it is about
	Group    string // its key
	Resource string // its word in haresources, or a link
	From, To string // nodes, of a group that moved
	Reason   string // a sentence for people; it stands alone
	// Kind and Severity are set if the alert is about a Problem of the health verdict.
	Kind, Severity string
	GroupName      string // the name of Group, or its key if it has none; set by Named
}

func (Alert) action() {}

// alert sends an alert, unless another node that notices the same change sends it.
func (n *Node) alert(a Alert) {
	n.alerts.Raise(n.alertSnapshot(), notify.Alert{Event: a.Event, Node: a.Node, Group: a.Group, Resource: a.Resource, From: a.From, To: a.To, Reason: a.Reason})
}

func (n *Node) alertTimers() {
	// A packet that caused no action has changed little, so the comparison can wait for our next heartbeat. The other
	// nodes report that this node stops.
	if len(n.acts) > 0 && n.life.Joined && !n.life.Stopping() {
		n.alerts.Compare(n.alertSnapshot())
	}
	if !n.alerts.Next().IsZero() {
		n.alerts.SendDue(n.alertSnapshot())
	}
}

var notifyStates = [...]notify.State{
	model.GroupStopped: notify.Stopped, model.GroupStarting: notify.Starting, model.GroupRunning: notify.Running,
	model.GroupStopping: notify.Stopping, model.GroupFailed: notify.StartFailed, model.GroupStuck: notify.StopFailed,
}

// alertSnapshot copies the state that alerts are about. The result is valid until the next call.
func (n *Node) alertSnapshot() *notify.Snapshot {
	s := n.alertBuffer
	s.Now = n.clock.Now
	for _, p := range n.roster.Others {
		var drift []string
		for _, d := range p.Report.Differences {
			drift = append(drift, d.File())
		}
		s.Nodes[p.Index] = notify.Node{
			Heard: p.WasHeard(), Alive: p.Alive(), Active: p.Active(), DeclaredDead: p.DeclaredDead(), ShutDown: p.ShutDown(),
			Reported: p.HasReported(), SendsAlerts: p.Report.SendsAlerts && !n.cfg.Mutated(mutation.DuplicateAlerts),
			Generation: p.Generation(), LastStatus: p.LastStatus, Timeout: n.roster.LinkTimeout(p),
			StatusSeq: p.StatusSeq, FormerSeq: p.FormerSeq, ReportSeq: p.Report.Seq,
			Drift: append(drift, n.files.Differing(p.Index, filecompare.MaxNamed)...),
		}
	}
	for g := range s.Groups {
		group := &s.Groups[g]
		group.States[n.roster.Self.Index], group.Reason, group.LastStopFailed = notifyStates[n.groups.Here[g].State], n.groups.Here[g].Reason, n.failedOps.RunsAfterFailedStop(g)
		for _, p := range n.roster.Others {
			group.States[p.Index] = notifyStates[n.reports.StateOn(p, g)]
		}
	}
	for i := range s.Services {
		service := &s.Services[i]
		service.State, service.Failing, service.Reason = n.services.Status(i)
	}
	return s
}
