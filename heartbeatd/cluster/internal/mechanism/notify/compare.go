package notify

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file finds the changes. Each belief is what the operator has been told, or need not be told.

// DriftAfter is how long files may differ while the operator changes them on one node after the other.
const DriftAfter = 10 * time.Minute

const nowhere = -1

type nodeBelief struct {
	dead         bool
	reportedDead *deathReport // by another node, while this one has not seen the death
	returned     moment       // its first status after the last partition
	movedSeq     uint64       // its last TypeTold message about a group that it has taken

	driftSince time.Time
	driftSent  bool
}

type deathReport struct {
	by         int
	generation uint64 // of the sender
	at         time.Time
}

type groupBelief struct {
	on       int  // the node that had the group last, or nowhere
	disputed bool // this node and another one run the group, and either may have sent the last alert
	failed   bool // its start or stop has failed on this node
}

type serviceBelief uint8

const (
	healthy serviceBelief = iota
	recovering
	givenUp // it stays failed on this node
)

// Compare raises an alert for each change since the last call.
func (n *Notifier) Compare(s *Snapshot) {
	if !n.begun {
		n.begun = true
		n.joinedLate = slices.ContainsFunc(n.Others, func(node int) bool { return s.Nodes[node].Active && s.Nodes[node].SendsAlerts })
	}
	for _, node := range n.Others {
		n.compareNode(s, node)
		n.compareFiles(s, node)
	}
	for g := range n.groups {
		n.compareFailure(s, g, n.comparePlace(s, g))
		if n.groups[g].on == nowhere {
			n.groups[g].on = n.firstToTry(s, g)
		}
	}
	for i := range n.services {
		n.compareService(s, i)
	}
}

func (n *Notifier) compareNode(s *Snapshot, node int) {
	b, p, name := &n.nodes[node], &s.Nodes[node], n.Nodes[node]
	if b.dead || n.mustCorrect(s, node) {
		b.dead, b.reportedDead = true, nil
	}
	died := func(format string, args ...any) {
		b.dead = true
		n.Raise(s, Alert{Event: model.AlertNodeDead, Node: name, Reason: fmt.Sprintf(format, args...)})
	}
	switch {
	case b.dead && p.Active && !p.ShutDown:
		b.dead = false
		n.Raise(s, Alert{Event: model.AlertNodeBack, Node: name, Reason: name + " has rejoined the cluster"})
	case b.dead:
	case p.ShutDown:
		died("heartbeat was stopped on %s", name)
	case !p.DeclaredDead:
	case p.Heard:
		died("%s is dead: no heartbeat was received from it for %s", name, p.Timeout)
	case n.joinedLate:
		b.dead = true
	default:
		died("%s is dead: no heartbeat has been received from it since %s started", name, n.Node())
	}
}

// mustCorrect reports whether a node is alive although it was reported dead, by a daemon that cannot correct that any more.
func (n *Notifier) mustCorrect(s *Snapshot, node int) bool {
	r := n.nodes[node].reportedDead
	if r == nil {
		return false
	}
	sender := &s.Nodes[r.by]
	gone := sender.Generation != r.generation || sender.ShutDown || sender.DeclaredDead
	return gone && s.Nodes[node].LastStatus.After(r.at.Add(n.deadtime))
}

// Returned is called when a node that was declared dead turns out to be alive. seq is the number of its status.
func (n *Notifier) Returned(s *Snapshot, node int, seq uint64) {
	b, name := &n.nodes[node], n.Nodes[node]
	b.returned = moment{s.Nodes[node].Generation, seq}
	if b.dead {
		b.dead = false
		n.Raise(s, Alert{Event: model.AlertSplit, Node: name,
			Reason: fmt.Sprintf("%s and %s are in contact again after a partition: both were alive and may have run the same resources", n.Node(), name)})
	}
}

func (n *Notifier) compareFiles(s *Snapshot, node int) {
	b, p := &n.nodes[node], &s.Nodes[node]
	switch {
	case !p.Alive || p.ReportSeq == 0: // Its files are unknown.
	case len(p.Drift) == 0:
		b.driftSince, b.driftSent = time.Time{}, false
	case b.driftSince.IsZero():
		b.driftSince = s.Now
	case !b.driftSent && s.Now.Sub(b.driftSince) >= DriftAfter:
		b.driftSent = true
		n.Raise(s, Alert{Event: model.AlertDrift, Node: n.Nodes[node],
			Reason: fmt.Sprintf("the configuration differs between %s and %s: %s", n.Node(), n.Nodes[node], strings.Join(p.Drift, ", "))})
	}
}

// comparePlace reports whether group g has moved.
func (n *Notifier) comparePlace(s *Snapshot, g int) (moved bool) {
	b, here := &n.groups[g], s.Groups[g].States[n.Self]
	active := slices.Index(s.Groups[g].States, Running)
	if here == Running {
		active = n.Self
	} else if b.disputed { // The operator may believe that it is here, so its place is reported once more.
		b.on, b.disputed = n.Self, false
	}
	switch {
	case here == Stopping, here == StopFailed: // It counts as being here while it may run.
	case active == nowhere:
	case here == Starting && b.on == n.Self: // It is started again after a partition, and the peer is about to stop it.
	case b.on == nowhere, b.on == active:
		b.on = active
	case n.stillRuns(s, b.on, g): // Both nodes run it, and the operator knows of one.
	default:
		n.raiseMove(s, g, b.on, active)
		b.on, b.disputed = active, false
		return true
	}
	return false
}

func (n *Notifier) raiseMove(s *Snapshot, g, from, to int) {
	why := ""
	switch {
	case from == n.Self:
	case s.Nodes[from].ShutDown:
		why = ", where heartbeat was stopped"
	case !s.Nodes[from].Alive:
		why = ", which is dead"
	}
	a := Alert{Event: model.AlertMoved, Node: n.Nodes[to], Group: n.Groups[g].Key, From: n.Nodes[from], To: n.Nodes[to]}
	a.Reason = fmt.Sprintf("group %s runs on %s; it was on %s%s", n.Groups[g].Label(), a.To, a.From, why)
	n.Raise(s, a)
}

// stillRuns reports whether another node runs group g, by its last report or by an alert that is newer than that report.
func (n *Notifier) stillRuns(s *Snapshot, node, g int) bool {
	if node == n.Self {
		return false
	}
	p := &s.Nodes[node]
	return s.Groups[g].States[node] == Running || (p.Alive && p.ReportSeq < n.nodes[node].movedSeq)
}

// firstToTry returns a node that is starting group g or has failed to, or nowhere.
func (n *Notifier) firstToTry(s *Snapshot, g int) int {
	states := s.Groups[g].States
	if states[n.Self] == StartFailed {
		return n.Self
	}
	for _, node := range n.Others {
		if states[node] != Stopped {
			return node
		}
	}
	return nowhere
}

func (n *Notifier) compareFailure(s *Snapshot, g int, moved bool) {
	b, key := &n.groups[g], n.Groups[g].Key
	switch here := s.Groups[g].States[n.Self]; {
	case s.Groups[g].LastStopFailed: // It is not healthy until a stop has worked, or the operator has run hb_cleanup.
	case here == Running && b.failed:
		b.failed = false
		if !moved {
			n.Raise(s, Alert{Event: model.AlertWell, Node: n.Node(), Group: key, Reason: fmt.Sprintf("group %s runs on %s", n.Groups[g].Label(), n.Node())})
		}
	case here == Stopped:
		b.failed = false
	case (here == StartFailed || here == StopFailed) && !b.failed:
		b.failed = true
		n.RaiseFailure(s, g)
	}
}

// RaiseFailure sends the alert for a group that could not be started or stopped on this node.
func (n *Notifier) RaiseFailure(s *Snapshot, g int) {
	key, verb := n.Groups[g].Key, "started"
	if s.Groups[g].States[n.Self] == StopFailed {
		verb = "stopped"
	}
	n.Raise(s, Alert{Event: model.AlertFailed, Node: n.Node(), Group: key,
		Reason: strings.TrimSuffix(fmt.Sprintf("group %s could not be %s on %s: %s", n.Groups[g].Label(), verb, n.Node(), s.Groups[g].Reason), ": ")})
}

func (n *Notifier) compareService(s *Snapshot, i int) {
	m, service, was := &n.Monitors[i], &s.Services[i], n.services[i]
	is := was
	switch {
	case s.Groups[m.Group].States[n.Self] != Running: // The alert for its move covers it.
		was, is = healthy, healthy
	case service.State == monitor.Failed:
		is = givenUp
	case service.Failing:
		is = max(is, recovering)
	case service.State == monitor.Well && !n.awaitsAnotherCheck(s, i):
		is = healthy
	}
	if n.services[i] = is; is == was {
		return
	}
	group := n.Groups[m.Group]
	a := Alert{Event: model.AlertWell, Node: n.Node(), Group: group.Key, Resource: group.Resources[m.Resource]}
	a.Reason = fmt.Sprintf("%s is healthy again on %s", model.OfGroup(a.Resource, group.Label()), a.Node)
	if is > was {
		a.Event = model.AlertFailed
		a.Reason = fmt.Sprintf("%s has failed on %s: %s%s", model.OfGroup(a.Resource, group.Label()), a.Node, service.Reason, outlook(service.State, m.Action))
	}
	n.Raise(s, a)
}

// awaitsAnotherCheck reports whether another monitor of the same resource has not passed yet. A unit runs long before its
// server accepts clients.
func (n *Notifier) awaitsAnotherCheck(s *Snapshot, i int) bool {
	for o, m := range n.Monitors {
		state := s.Services[o].State
		if m.Group == n.Monitors[i].Group && m.Resource == n.Monitors[i].Resource && (state == monitor.Starting || state == monitor.Recovering) {
			return true
		}
	}
	return false
}

// outlook says what happens next to a service that has failed.
func outlook(state monitor.State, action monitor.Action) string {
	switch {
	case state == monitor.Restarting:
		return "; it is being restarted"
	case state == monitor.Leaving:
		return "; its group is failing over to another node"
	case action != monitor.Alert:
		return "; it stays on that node and is restarted periodically"
	}
	return ""
}
