package notify

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

const (
	// Turn is how long a node waits for the hbd_told message of each node that comes before it.
	Turn = 10 * time.Second

	// toldFor is how long an alert of another node suppresses ours. Nodes notice the same change within that time.
	toldFor = time.Minute
	maxTold = 256
)

// Output is all that a Notifier can do.
type Output interface {
	model.Sender
	Alert(a Alert)
}

// Notifier holds what the operator has been told, and the alerts that wait for this node's turn.
type Notifier struct {
	*model.Layout
	links    []string
	deadtime time.Duration
	out      Output

	waiting []waiting
	told    map[string]time.Time // by key: another node has sent the alert, so this one does not until then

	begun      bool
	joinedLate bool // another node was active before this one, and has reported the nodes that were missing
	nodes      []nodeBelief
	groups     []groupBelief
	services   []serviceBelief
}

type waiting struct {
	Alert
	key string
	at  time.Time // it is sent then, unless another node has sent it
}

// New returns a Notifier. links are the heartbeat links in the order of ha.cf.
func New(layout *model.Layout, links []string, deadtime time.Duration, out Output) *Notifier {
	n := &Notifier{
		Layout: layout, links: links, deadtime: deadtime, out: out,
		told:     map[string]time.Time{},
		nodes:    make([]nodeBelief, len(layout.Nodes)),
		groups:   make([]groupBelief, len(layout.Groups)),
		services: make([]serviceBelief, len(layout.Monitors)),
	}
	for g := range n.groups {
		n.groups[g].on = nowhere
	}
	return n
}

// Resume takes over what the operator knows from the previous daemon on this node: the nodes that are dead, the groups
// that run here, and the groups whose stop has failed here.
func (n *Notifier) Resume(dead []string, running, stopFailed []int) {
	for node, name := range n.Nodes {
		n.nodes[node].dead = slices.Contains(dead, name)
	}
	for _, g := range running {
		n.groups[g].on = n.Self
	}
	for _, g := range stopFailed {
		n.groups[g].on, n.groups[g].failed = n.Self, true
	}
}

// DeadNodes returns the nodes that the operator knows to be dead.
func (n *Notifier) DeadNodes() (names []string) {
	for node, name := range n.Nodes {
		if n.nodes[node].dead {
			names = append(names, name)
		}
	}
	return names
}

// Raise sends an alert. One that other nodes may send too waits for SendDue.
func (n *Notifier) Raise(s *Snapshot, a Alert) {
	if _, ok := shared[a.Event]; !ok {
		n.out.Alert(a)
		return
	}
	key, outdated := n.key(a.Event, a), n.outdatedBy(a)
	n.forgetTold(outdated)
	if a.Event == model.AlertNodeDead { // The alert for the end of the last partition does not cover the end of this one.
		delete(n.told, n.key(model.AlertSplit, a))
	}
	if n.dropWaiting(outdated) && a.Event != model.AlertMoved {
		return // The condition was over before this node reported it. A node that has reported it also reports its end.
	}
	n.dropWaiting(func(k string) bool { return k == key })
	if !s.Now.Before(n.told[key]) {
		before := n.turnsBefore(s, a)
		n.waiting = append(n.waiting, waiting{a, key, s.Now.Add(time.Duration(before) * Turn)})
	}
}

// forgetTold makes a condition that has ended news again when it returns.
func (n *Notifier) forgetTold(outdated func(key string) bool) {
	maps.DeleteFunc(n.told, func(k string, _ time.Time) bool { return outdated(k) })
}

// dropWaiting removes the waiting alerts whose key matches, and reports whether there were any.
func (n *Notifier) dropWaiting(matches func(key string) bool) bool {
	count := len(n.waiting)
	n.waiting = slices.DeleteFunc(n.waiting, func(w waiting) bool { return matches(w.key) })
	return len(n.waiting) < count
}

// turnsBefore counts the nodes whose turn to send a comes before ours.
func (n *Notifier) turnsBefore(s *Snapshot, a Alert) (count int) {
	if a.To == n.Node() {
		return 0
	}
	for _, node := range n.Others {
		p, name := &s.Nodes[node], n.Nodes[node]
		able := p.SendsAlerts && p.Alive && !p.ShutDown
		aboutItself := name == a.Node && (a.Event == model.AlertNodeDead || a.Event == model.AlertNodeBack)
		first := node < n.Self || name == a.To
		if able && first && !aboutItself {
			count++
		}
	}
	return count
}

// Next returns when SendDue has to be called. It is zero if no alert waits.
func (n *Notifier) Next() (at time.Time) {
	for i := range n.waiting {
		at = model.Earlier(at, n.waiting[i].at)
	}
	return at
}

// SendDue sends the alerts whose turn has come.
func (n *Notifier) SendDue(s *Snapshot) {
	n.waiting = slices.DeleteFunc(n.waiting, func(w waiting) bool {
		due := model.Due(s.Now, w.at) || n.turnsBefore(s, w.Alert) == 0
		if due {
			n.send(s, w)
		}
		return due
	})
}

// Flush sends all waiting alerts, because a daemon that exits cannot wait for its turn.
func (n *Notifier) Flush(s *Snapshot) {
	for _, w := range n.waiting {
		n.send(s, w)
	}
	n.waiting = nil
}

// send sends an alert, and informs the other nodes that they need not.
func (n *Notifier) send(s *Snapshot, w waiting) {
	n.out.Alert(w.Alert)
	n.forgetTold(n.outdatedBy(w.Alert)) // Another node may have sent the opposite while this one waited.
	mayAlert := func(node int) bool { p := &s.Nodes[node]; return p.Alive && (p.SendsAlerts || !p.Reported) }
	if !slices.ContainsFunc(n.Others, mayAlert) {
		return
	}
	m := message.New("t", TypeTold, fieldEvent, w.key)
	if node := slices.Index(n.Nodes, w.Node); node >= 0 && w.Event == model.AlertNodeBack {
		m.Set(fieldGeneration, strconv.FormatUint(s.Nodes[node].Generation, 16))
	}
	n.out.Send(m)
}
