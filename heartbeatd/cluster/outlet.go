package cluster

import (
	"net/netip"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// outlet is everything that the packages under internal/ can make the node do. Each of them declares the few methods
// that it needs.
type outlet struct{ n *Node }

func (o outlet) Send(m *message.Message) { o.n.send(m) }

func (o outlet) Alert(a notify.Alert) {
	if o.n.cfg.Mutated(mutation.LeaveToFirst) && o.n.roster.Self.Index > 0 && a.To != o.n.cfg.Node {
		return
	}
	o.n.do(Alert{Event: a.Event, Node: a.Node, Group: a.Group, Resource: a.Resource, From: a.From, To: a.To, Reason: a.Reason})
}

func (o outlet) Logf(level model.Level, format string, args ...any) {
	o.n.log.Logf(level, format, args...)
}

func (o outlet) LogAs(source, text string) {
	o.n.do(Log{Level: model.Info, Source: source, Text: text})
}
func (o outlet) Count(counter string)       { o.n.log.Count(counter) }
func (o outlet) Ask(monitor int, id uint64) { o.n.do(Ask{Monitor: monitor, ID: id}) }
func (o outlet) DropAsk(id uint64)          { o.n.do(DropAsk{ID: id}) }

func (o outlet) Probe(id uint64, resources []model.ResourceAt, routine bool) {
	o.n.do(Probe{ID: id, Resources: resources, Routine: routine})
}

func (o outlet) Announce(g int) { o.n.recovery.AddressReturned(g) }

func (o outlet) SendAlsoTo(m *message.Message, routes []clone.Route) {
	o.n.send(m)
	sent, _ := o.n.acts[len(o.n.acts)-1].(Send)
	for _, r := range routes {
		o.n.do(SendTo{Link: r.Link, To: r.Addr, Datagram: sent.Datagram})
	}
}

func (o outlet) DropReported(node int, matches func(problem.Trouble) bool) {
	o.n.roster.Nodes[node].DropTroubles(matches)
}

func (o outlet) ExpectGeneration(node int, generation uint64) {
	o.n.roster.Nodes[node].ExpectGeneration(generation)
}

func (o outlet) WarnRarely(counter, key, text string) {
	o.n.log.Rarely(counter, key, model.Warn, "%s", text)
}
func (o outlet) RememberDecrypting(peers []string) { o.n.do(RememberDecrypting{Peers: peers}) }
func (o outlet) MayContinue(node int)              { o.n.do(MayContinue{Node: o.n.roster.Nodes[node].Name}) }
func (o outlet) Suspect(node int, dead bool) {
	o.n.do(Suspect{Node: o.n.roster.Nodes[node].Name, Dead: dead})
}

func (o outlet) AlertLink(faulty bool, node, link, reason string) {
	a := Alert{Event: model.AlertLinkWell, Node: node, Resource: link, Reason: reason}
	if faulty {
		a.Event = model.AlertLinkFaulty
	}
	o.n.alert(a)
}

func (o outlet) QuorumTaken()                  { o.n.do(QuorumTaken{}) }
func (o outlet) RecallStandby(resource string) { o.n.do(RecallStandby{Resource: resource}) }
func (o outlet) Fenced(node string)            { o.n.do(WasReset{Node: node}) }
func (o outlet) DistrustDevice(node string)    { o.n.do(ResetLied{Node: node}) }

func (o outlet) ResetMachine(reason string, overdue bool) {
	o.n.do(Emergency{Reason: reason, Overdue: overdue})
}

func (o outlet) PauseGroups(groups []int) {
	o.n.do(PauseGroups{Groups: groups, Absent: o.n.groups.AbsentIn(groups)})
}

func (o outlet) FeedWatchdog() { o.n.do(Alive{}) }
func (o outlet) ResumeGroups() { o.n.do(ResumeGroups{}) }

func (o outlet) StatusChanged(m *message.Message) {
	o.n.do(RunRC{Type: "status", Msg: m})
	o.n.do(Deliver{Msg: m})
}

func (o outlet) Deliver(m *message.Message)          { o.n.do(Deliver{Msg: m}) }
func (o outlet) RememberPeerAddrs(list []netip.Addr) { o.n.do(RememberPeerAddrs{list}) }
func (o outlet) StoreCounter(value uint64)           { o.n.do(StoreCounter{Value: value}) }

func (o outlet) AlertFenced(node, reason string) {
	o.n.alert(Alert{Event: model.AlertResetDone, Node: node, Reason: reason})
}

func (o outlet) AlertNotFenced(node, reason string) {
	o.n.alert(Alert{Event: model.AlertResetFailed, Node: node, Reason: reason})
}

func (o outlet) RememberPromises(of map[string]model.Promise) {
	a := RememberPromises{map[string]model.Promise{}}
	for node, promise := range of {
		a.Of[node] = promise
	}
	o.n.do(a)
}

func (o outlet) SendStatus()                     { o.n.sendStatus() }
func (o outlet) SendStatusWith(dt time.Duration) { o.n.sendStatusDT(dt) }
func (o outlet) OwnTroubles() []problem.Trouble  { return o.n.ails() }

// The remaining requests can start or stop resources. None of them starts a group that this node does not own.

func (o outlet) Restore(g int, cancelled func()) { o.n.recovery.Restore(g, cancelled) }
func (o outlet) Leave(g int)                     { o.n.policy.Leave(g) }
func (o outlet) Emergency(reason string)         { o.n.selfstop.GiveWay(reason) }
func (o outlet) Withdraw()                       { o.n.withdraw() }

func (o outlet) RestartAbove(generation uint64, seenBy int) {
	o.n.restartAbove(generation, o.n.roster.Nodes[seenBy])
}

func (o outlet) DeclareDead(p *roster.Peer) { o.n.declareDead(p) }
func (o outlet) StopGroups(reason string)   { o.n.beginHalt(reason) }
func (o outlet) MarkDead(p *roster.Peer)    { o.n.becomeDead(p) }
func (o outlet) ResumeStop()                { o.n.resumeStop() }
func (o outlet) Released(stuck []int)       { o.n.released(stuck) }

func (o outlet) Restart(monitor, from int, scope supervise.Scope) {
	o.n.recovery.Restart(monitor, from, scope == supervise.ItselfOnly)
}

func (o outlet) AnnounceGroups(groups []int) {
	if len(groups) > 0 {
		o.n.do(Announce{Groups: groups})
	}
}
