package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/notify"
)

// This file connects the node with package notify, which decides which alerts it sends.

// AlertEvent is a kind of change that is worth a message.
type AlertEvent notify.AlertEvent

const (
	AlertNodeDead       AlertEvent = AlertEvent(notify.NodeDead) // or heartbeat was stopped there
	AlertNodeBack       AlertEvent = AlertEvent(notify.NodeBack) // after a node_dead
	AlertMoved          AlertEvent = AlertEvent(notify.Moved)    // a group, From one node To another
	AlertFailed         AlertEvent = AlertEvent(notify.Failed)   // a group, or a Resource of it
	AlertWell           AlertEvent = AlertEvent(notify.Well)     // after a failed
	AlertResetDone      AlertEvent = "reset_done"
	AlertResetFailed    AlertEvent = "reset_failed"
	AlertLinkFaulty     AlertEvent = AlertEvent(notify.LinkFaulty)
	AlertLinkWell       AlertEvent = AlertEvent(notify.LinkWell)
	AlertSplit          AlertEvent = AlertEvent(notify.Split) // a partition that has ended: both sides may have run the same groups
	AlertDrift          AlertEvent = AlertEvent(notify.Drift) // files differ between the nodes
	AlertWitnessLost    AlertEvent = AlertEvent(notify.WitnessLost)
	AlertWitnessBack    AlertEvent = AlertEvent(notify.WitnessBack)
	AlertMaintenanceOn  AlertEvent = "maintenance_on"
	AlertMaintenanceOff AlertEvent = "maintenance_off"
)

// Alert tells people of a change. Nothing waits for it.
type Alert struct {
	Event    AlertEvent
	Node     string // whom it is about
	Group    string // its key
	Resource string // its word in haresources, or a link
	From, To string // nodes, of a group that moved
	Reason   string // a sentence for people; it stands alone
	// Kind and Severity are set if the alert is about a Problem of the health verdict.
	Kind, Severity string
	GroupName      string // the name of Group, or its key if it has none; set by GroupNames.Alert
}

func (Alert) action() {}

// alert sends an alert, unless another node that notices the same change sends it.
func (n *Node) alert(a Alert) {
	n.alerts.Raise(n.alertSnapshot(), notify.Alert{Event: notify.AlertEvent(a.Event), Node: a.Node, Group: a.Group, Resource: a.Resource, From: a.From, To: a.To, Reason: a.Reason})
}

func (n *Node) alertTimers() {
	// A packet that caused no action has changed little, so the comparison can wait for our next heartbeat. The other
	// nodes report that this node stops.
	if len(n.acts) > 0 && n.commUp && n.shutdown.phase == running {
		n.alerts.Compare(n.alertSnapshot())
	}
	if !n.alerts.Next().IsZero() {
		n.alerts.SendDue(n.alertSnapshot())
	}
}

var notifyStates = [...]notify.State{
	GroupStopped: notify.Stopped, GroupStarting: notify.Starting, GroupRunning: notify.Running,
	GroupStopping: notify.Stopping, GroupFailed: notify.StartFailed, GroupStuck: notify.StopFailed,
}

// alertSnapshot copies the state that alerts are about. The result is valid until the next call.
func (n *Node) alertSnapshot() *notify.Snapshot {
	s := n.alertBuffer
	s.Now = n.now
	for _, p := range n.others {
		var drift []string
		for _, d := range p.picture.differ {
			drift = append(drift, d.file())
		}
		s.Nodes[p.index] = notify.Node{
			Heard: p.wasHeard(), Alive: p.alive(), Active: p.active(), DeclaredDead: p.declaredDead(), ShutDown: p.shutDown(),
			Reported: p.hasReported(), SendsAlerts: p.picture.tells && !n.mutated(tellTwice),
			Generation: p.Generation(), LastStatus: p.lastStatus, Timeout: n.linkTimeout(p),
			StatusSeq: p.statusSeq, FormerSeq: p.formerSeq, ReportSeq: p.picture.seq,
			Drift: append(drift, n.files.Differing(p.index, filecompare.MaxNamed)...),
		}
	}
	for g := range s.Groups {
		group := &s.Groups[g]
		group.States[n.self.index], group.Reason, group.LastStopFailed = notifyStates[n.here[g].state], n.here[g].reason, n.failedOps.RunsAfterFailedStop(g)
		for _, p := range n.others {
			group.States[p.index] = notifyStates[n.groupAt(p, g)]
		}
	}
	for i := range s.Services {
		service := &s.Services[i]
		service.State, service.Failing, service.Reason = n.services.Status(i)
	}
	return s
}

// tellReset: a reset that this node tried has ended. It is tried until it works; the first failure is told.
func (n *Node) tellReset(p *peer, failedBefore bool, result string) {
	switch {
	case result == "OK":
		n.alert(Alert{Event: AlertResetDone, Node: p.name, Reason: p.name + " was fenced (STONITH)"})
	case !failedBefore:
		n.alert(Alert{Event: AlertResetFailed, Node: p.name, Reason: p.name + " could not be fenced (STONITH): the failover of its groups is blocked, and fencing is being retried"})
	}
}
