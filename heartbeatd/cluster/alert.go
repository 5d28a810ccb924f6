package cluster

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// This file tells people of changes: what happens, happens to several nodes, but somebody wants one mail of it.
//
// Who resets a node or asks a service tells what came of it. What several nodes notice is told by one: who takes a group
// tells that, else it is the first of them in the order of ha.cf. It sends the others a word of it. The next one tells it if
// that word does not come: the first may be the one that has died, or may not have noticed.

// AlertEvent is a kind of change that is worth a message.
type AlertEvent string

const (
	AlertNodeDead       AlertEvent = "node_dead" // or heartbeat was stopped there
	AlertNodeBack       AlertEvent = "node_back" // after a node_dead
	AlertMoved          AlertEvent = "moved"     // a group, From one node To another
	AlertFailed         AlertEvent = "failed"    // a group, or a Resource of it
	AlertWell           AlertEvent = "well"      // after a failed
	AlertResetDone      AlertEvent = "reset_done"
	AlertResetFailed    AlertEvent = "reset_failed"
	AlertLinkFaulty     AlertEvent = "link_faulty"
	AlertLinkWell       AlertEvent = "link_well"
	AlertSplit          AlertEvent = "split" // a partition that has ended: both sides may have run the same groups
	AlertDrift          AlertEvent = "drift" // files differ between the nodes
	AlertWitnessLost    AlertEvent = "witness_lost"
	AlertWitnessBack    AlertEvent = "witness_back"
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

// noticed is what several nodes would tell. The value is what was true before, and is over.
var noticed = map[AlertEvent]AlertEvent{
	AlertNodeDead: AlertNodeBack, AlertNodeBack: AlertNodeDead, AlertSplit: AlertNodeDead, AlertMoved: AlertMoved,
	AlertLinkFaulty: AlertLinkWell, AlertLinkWell: AlertLinkFaulty, AlertDrift: "",
	AlertWitnessLost: AlertWitnessBack, AlertWitnessBack: AlertWitnessLost,
}

// alerts is what is to be told, and what was.
type alerts struct {
	waiting []waitingAlert
	told    map[string]time.Time // by other nodes, by key: until then it is not told here
	changes changes
}

type waitingAlert struct {
	Alert
	key    string
	at     time.Time // told then, if no other node has
	before int       // nodes that are waited for
}

const (
	typeTold    = "hbd_told"
	alertWait   = 10 * time.Second // for the word of a node that tells it first; for each that does
	alertRecent = time.Minute      // nodes notice the same thing within that time
	maxTold     = 256
)

// alert tells people of a change, here or on another node that notices it, too.
func (n *Node) alert(a Alert) {
	if _, shared := noticed[a.Event]; !shared {
		n.do(a)
		return
	}
	key, ended := n.alertKey(a.Event, a), n.endedBy(a)
	n.forgetTold(ended)
	if a.Event == AlertNodeDead { // what was told of the last partition does not tell the end of this one
		delete(n.alerts.told, n.alertKey(AlertSplit, a))
	}
	untold := a.Event != AlertMoved && slices.ContainsFunc(n.alerts.waiting, func(w waitingAlert) bool { return ended(w.key) })
	n.alerts.waiting = slices.DeleteFunc(n.alerts.waiting, func(w waitingAlert) bool { return ended(w.key) || w.key == key && !untold })
	if untold { // it was over before people heard of it; a node that has told them ends that itself
		return
	}
	before := n.tellsBefore(a)
	if until := n.alerts.told[key]; n.now.Before(until) && !n.mutated(tellTwice) || before > 0 && n.mutated(leaveToFirst) {
		return
	}
	n.alerts.waiting = append(n.alerts.waiting, waitingAlert{a, key, n.now.Add(time.Duration(before) * alertWait), before})
}

// endedBy tells of a key that what it stands for is over with a.
func (n *Node) endedBy(a Alert) func(key string) bool {
	key, over := n.alertKey(a.Event, a), n.alertKey(noticed[a.Event], a)
	if a.Event == AlertMoved {
		return func(k string) bool { return k != key && strings.HasPrefix(k, string(AlertMoved)+" "+a.Group+" ") }
	}
	return func(k string) bool { return k == over && k != key }
}

// forgetTold: what has ended is news again when it comes back.
func (n *Node) forgetTold(ended func(key string) bool) {
	maps.DeleteFunc(n.alerts.told, func(k string, _ time.Time) bool { return ended(k) })
}

// forgetEarlierReturn: p begins a run. A word that it is back is of the one before, unless it names this one or has only just come.
func (n *Node) forgetEarlierReturn(p *peer) {
	key := n.alertKey(AlertNodeBack, Alert{Node: p.name})
	if came := n.alerts.told[key].Add(-alertRecent); n.now.Sub(came) > n.cfg.Deadtime && n.alerts.changes.toldBack[p.index] != p.Generation() {
		delete(n.alerts.told, key)
	}
}

// alertKey is the same on all nodes that notice a change.
func (n *Node) alertKey(e AlertEvent, a Alert) string {
	switch e {
	case AlertLinkFaulty, AlertLinkWell: // its interface may have another name there
		return string(e) + " " + n.pair(a.Node) + " " + strconv.Itoa(slices.Index(n.cfg.Links, a.Resource))
	case AlertDrift:
		return string(e) + " " + n.pair(a.Node)
	case AlertSplit: // all nodes on the one side notice all on the other
		return string(e)
	case AlertMoved:
		return string(e) + " " + a.Group + " " + a.To
	}
	return string(e) + " " + a.Node
}

// pair names this node and another one, in the same way on both.
func (n *Node) pair(other string) string {
	return min(n.cfg.Node, other) + " " + max(n.cfg.Node, other)
}

// tellsBefore counts the nodes that tell it before this one.
func (n *Node) tellsBefore(a Alert) (before int) {
	if a.To == n.cfg.Node || n.mutated(tellTwice) {
		return 0
	}
	for _, p := range n.peers {
		itself := p.name == a.Node && (a.Event == AlertNodeDead || a.Event == AlertNodeBack)
		if p.picture.tells && p.alive() && !p.shutDown() && !itself && (p.index < n.self.index || p.name == a.To) {
			before++
		}
	}
	return before
}

func (n *Node) alertTimers() {
	if len(n.acts) > 0 { // a packet that led to nothing changed hardly anything; our next heartbeat is soon enough
		n.noticeChanges()
	}
	for i := range n.alerts.waiting { // a node that has just started may say only now that it tells, too
		w := &n.alerts.waiting[i]
		if more := n.tellsBefore(w.Alert) - w.before; more > 0 {
			w.at, w.before = w.at.Add(time.Duration(more)*alertWait), w.before+more
		}
	}
	for len(n.alerts.waiting) > 0 {
		i := slices.IndexFunc(n.alerts.waiting, func(w waitingAlert) bool {
			return n.due(w.at) || n.tellsBefore(w.Alert) == 0
		})
		if i < 0 {
			return
		}
		w := n.alerts.waiting[i]
		n.alerts.waiting = slices.Delete(n.alerts.waiting, i, i+1)
		n.tellPeople(w)
	}
}

// tellPeople tells it, and the other nodes that they need not.
func (n *Node) tellPeople(w waitingAlert) {
	n.do(w.Alert)
	// Another node may have told the opposite while this one waited.
	n.forgetTold(n.endedBy(w.Alert))
	wants := func(p *peer) bool { return p.alive() && (p.picture.tells || !p.hasReported()) } // or has not said yet
	if !slices.ContainsFunc(n.others, wants) {
		return
	}
	word := []string{"t", typeTold, "hbd_event", w.key}
	if p := n.byName[w.Node]; p != nil && w.Event == AlertNodeBack {
		word = append(word, extension+"_gen", hex(p.Generation()))
	}
	n.send(message.New(word...))
}

// tellWaiting is for the end of this run, which cannot wait for the others.
func (n *Node) tellWaiting() {
	for _, w := range n.alerts.waiting {
		n.tellPeople(w)
	}
	n.alerts.waiting = nil
}

// toldElsewhere: another node has told people of a change.
func (n *Node) toldElsewhere(p *peer, m *message.Message) {
	key := m.Get("hbd_event")
	seq, _ := hexField(m, "seq")
	if n.comesLate(p, key, seq) {
		return
	}
	n.alerts.waiting = slices.DeleteFunc(n.alerts.waiting, func(w waitingAlert) bool { return w.key == key })
	for k, until := range n.alerts.told {
		if n.due(until) {
			delete(n.alerts.told, k)
		}
	}
	event, about, _ := strings.Cut(key, " ") // what this ends may come again, and is to be told then
	if ends := noticed[AlertEvent(event)]; string(ends) != event {
		delete(n.alerts.told, string(ends)+" "+about)
	}
	n.hearOfNode(p, AlertEvent(event), about)
	if q := n.byName[about]; q != nil && !q.ping && AlertEvent(event) == AlertNodeBack {
		n.alerts.changes.toldBack[q.index], _ = hexField(m, extension+"_gen")
	}
	if group, ok := strings.CutSuffix(about, " "+p.name); ok && AlertEvent(event) == AlertMoved && n.hearMove(p, group, seq) {
		return
	}
	if len(n.alerts.told) < maxTold {
		n.alerts.told[key] = n.now.Add(alertRecent)
	}
}

// comesLate tells that a word may have got lost in a partition, and be none of what is to be told here under its key: it is of the
// partition before, or of a move after which this node has taken the group, and told so. People rather hear a thing twice.
func (n *Node) comesLate(p *peer, key string, seq uint64) bool {
	if key == string(AlertSplit) {
		parted := n.alerts.changes.back[p.index].gen == p.Generation() // else one status has merely overtaken it
		return p.declaredDead() || seq < p.formerSeq || parted && seq < p.statusSeq
	}
	again := func(w waitingAlert) bool { return w.key == key && w.Event == AlertMoved && w.From == n.cfg.Node }
	return n.saidApart(p, seq) && slices.ContainsFunc(n.alerts.waiting, again)
}

// saidApart tells that p sent a message before the end of its last partition from this node.
func (n *Node) saidApart(p *peer, seq uint64) bool {
	at := n.alerts.changes.back[p.index]
	return p.declaredDead() || at.gen == p.Generation() && seq < at.seq
}

func (n *Node) nextAlert() time.Time {
	var t earliest
	for _, w := range n.alerts.waiting {
		t.add(w.at)
	}
	return t.at
}

// tellReset: a reset that this node tried has ended. It is tried until it works; the first failure is told.
func (n *Node) tellReset(p *peer, s *fenceState, result string) {
	switch {
	case result == "OK":
		n.alert(Alert{Event: AlertResetDone, Node: p.name, Reason: p.name + " was fenced (STONITH)"})
	case !s.told:
		s.told = true
		n.alert(Alert{Event: AlertResetFailed, Node: p.name, Reason: p.name + " could not be fenced (STONITH): the failover of its groups is blocked, and fencing is being retried"})
	}
}
