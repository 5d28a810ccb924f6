package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/monitor"
)

// This file finds the changes that people are told of: after each event it compares what is with what they know.

// changes is what people know, or need not be told.
type changes struct {
	begun    bool
	late     bool        // another node was active before this one: it has told who was missing
	dead     []bool      // of each node
	hearsay  []hearsay   // of each node
	back     []moment    // of each node: the message with which it came back from the last partition
	toldBack []uint64    // of each node: the run of which another one has told that it is back
	differ   []time.Time // of each node: since when its files differ from ours
	drift    []bool      // and that was told
	had      []*peer     // of each group: who had it last, as far as this node knows
	unsure   []bool      // of each group: this node and another one run it, and either may have told so last
	moves    []lastMove  // of each group
	failed   []bool      // of each group: it does not start or stop here
	services []illness   // of each monitor
}

// moment is a place in what a node says.
type moment struct{ gen, seq uint64 }

// lastMove is the last move of a group that this node has noticed: from whom, and how much that node had said by then.
type lastMove struct {
	from *peer
	moment
}

// illness is what people know of a service.
type illness uint8

const (
	noIllness illness = iota
	failing
	lostCause // nobody does anything about it but wait
)

// driftAfter is how long files may differ while somebody changes them on one node after the other.
const driftAfter = 10 * time.Minute

func (n *Node) initChanges(saved Saved) {
	c := &n.alerts.changes
	n.alerts.told = map[string]time.Time{}
	c.back, c.hearsay = make([]moment, len(n.peers)), make([]hearsay, len(n.peers))
	c.dead, c.differ, c.drift = make([]bool, len(n.peers)), make([]time.Time, len(n.peers)), make([]bool, len(n.peers))
	c.had, c.failed = make([]*peer, len(n.cfg.Groups)), make([]bool, len(n.cfg.Groups))
	c.toldBack, c.unsure = make([]uint64, len(n.peers)), make([]bool, len(n.cfg.Groups))
	c.moves = make([]lastMove, len(n.cfg.Groups))
	c.services = make([]illness, len(n.services.list))
	for _, name := range saved.Dead {
		if p := n.byName[name]; p != nil && !p.ping {
			c.dead[p.index] = true
		}
	}
	for _, g := range n.runningGroups() {
		c.had[g] = n.self
	}
	for _, g := range n.groupsIn(GroupStuck) {
		c.had[g], c.failed[g] = n.self, true
	}
}

// deadNodes are those that people know to be dead.
func (n *Node) deadNodes() (names []string) {
	for _, p := range n.peers {
		if n.alerts.changes.dead[p.index] {
			names = append(names, p.name)
		}
	}
	return names
}

func (n *Node) noticeChanges() {
	c := &n.alerts.changes
	if !n.commUp || n.shutdown.phase != running { // the others tell that this node stops
		return
	}
	if !c.begun {
		c.begun = true
		for _, p := range n.others {
			c.late = c.late || p.active() && p.picture.tells
		}
	}
	for _, p := range n.others {
		n.noticeNode(p)
		n.noticeDrift(p)
	}
	for g := range n.cfg.Groups {
		n.noticeGroup(g)
	}
	for i := range n.services.list {
		n.noticeService(i)
	}
}

func (n *Node) noticeNode(p *peer) {
	dead := &n.alerts.changes.dead[p.index]
	if h := &n.alerts.changes.hearsay[p.index]; *dead || h.orphaned() && p.lastStatus.After(h.at.Add(n.cfg.Deadtime)) {
		*dead, *h = true, hearsay{}
	}
	switch {
	case *dead && p.active() && !p.shutDown():
		*dead = false
		n.alert(Alert{Event: AlertNodeBack, Node: p.name, Reason: p.name + " has rejoined the cluster"})
	case *dead:
	case p.shutDown():
		*dead = true
		n.alert(Alert{Event: AlertNodeDead, Node: p.name, Reason: "heartbeat was stopped on " + p.name})
	case !p.declaredDead():
	case p.wasHeard():
		*dead = true
		n.alert(Alert{Event: AlertNodeDead, Node: p.name, Reason: fmt.Sprintf("%s is dead: no heartbeat was received from it for %s", p.name, n.linkTimeout(p))})
	default:
		*dead = true
		if !n.alerts.changes.late {
			n.alert(Alert{Event: AlertNodeDead, Node: p.name, Reason: fmt.Sprintf("%s is dead: no heartbeat has been received from it since %s started", p.name, n.cfg.Node)})
		}
	}
}

// noticeReturn: a node that this one took for dead was alive.
func (n *Node) noticeReturn(p *peer, m *message.Message) {
	seq, _ := hexField(m, "seq")
	n.alerts.changes.back[p.index] = moment{p.Generation(), seq}
	if dead := &n.alerts.changes.dead[p.index]; *dead {
		*dead = false
		n.alert(Alert{Event: AlertSplit, Node: p.name,
			Reason: fmt.Sprintf("%s and %s are in contact again after a partition: both were alive and may have run the same resources", n.cfg.Node, p.name)})
	}
}

func (n *Node) noticeDrift(p *peer) {
	c := &n.alerts.changes
	since, told := &c.differ[p.index], &c.drift[p.index]
	switch {
	case !p.alive() || p.picture.seq == 0: // it says nothing just now
	case len(p.picture.differ) == 0 && len(p.picture.files.differing(1)) == 0:
		*since, *told = time.Time{}, false
	case since.IsZero():
		*since = n.now
	case !*told && n.now.Sub(*since) >= driftAfter:
		*told = true
		var files []string
		for _, d := range p.picture.differ {
			files = append(files, d.file())
		}
		files = append(files, p.picture.files.differing(maxFilesNamed)...)
		n.alert(Alert{Event: AlertDrift, Node: p.name, Reason: fmt.Sprintf("the configuration differs between %s and %s: %s", n.cfg.Node, p.name, strings.Join(files, ", "))})
	}
}

func (n *Node) noticeGroup(g int) {
	c, state, key := &n.alerts.changes, n.here[g].state, n.cfg.Groups[g].Key
	runs := n.runnerOf(g)
	if state == GroupRunning {
		runs = n.self
	}
	if c.unsure[g] && state != GroupRunning { // that it is on the other one is told once more
		c.had[g], c.unsure[g] = n.self, false
	}
	moved := false
	switch had := c.had[g]; {
	case state == GroupStopping, state == GroupStuck: // it is here as long as it may run
	case runs == nil:
	case state == GroupStarting && had == n.self: // again, after a partition: the other node is about to give it up
	case had != nil && had != runs && n.stillRuns(had, g): // both do, and people know of the one
	case had != nil && had != runs:
		why := ""
		switch {
		case had.shutDown():
			why = ", where heartbeat was stopped"
		case had != n.self && !had.alive():
			why = ", which is dead"
		}
		n.alert(Alert{Event: AlertMoved, Node: runs.name, Group: key, From: had.name, To: runs.name,
			Reason: fmt.Sprintf("group %s runs on %s; it was on %s%s", key, runs.name, had.name, why)})
		c.moves[g] = lastMove{had, moment{had.Generation(), had.LastReceived()}}
		c.had[g], c.unsure[g], moved = runs, false, true
	default:
		c.had[g] = runs
	}
	switch failed := &c.failed[g]; {
	case n.runsAfterFailedStop(g): // it is not healthy before a stop has worked, or hb_cleanup
	case state == GroupRunning && *failed:
		*failed = false
		if !moved {
			n.alert(Alert{Event: AlertWell, Node: n.cfg.Node, Group: key, Reason: fmt.Sprintf("group %s runs on %s", key, n.cfg.Node)})
		}
	case state == GroupStopped:
		*failed = false
	case (state == GroupFailed || state == GroupStuck) && !*failed:
		*failed = true
		n.alert(n.failedAlert(g))
	}
	if c.had[g] != nil {
		return
	}
	if state == GroupFailed {
		c.had[g] = n.self
	}
	for _, p := range n.peers { // it tries, or has tried
		if c.had[g] == nil && n.groupAt(p, g) != GroupStopped {
			c.had[g] = p
		}
	}
}

// failedAlert is the alert for a group that could not be started or stopped here.
func (n *Node) failedAlert(g int) Alert {
	key, does := n.cfg.Groups[g].Key, "started"
	if n.here[g].state == GroupStuck {
		does = "stopped"
	}
	return Alert{Event: AlertFailed, Node: n.cfg.Node, Group: key,
		Reason: strings.TrimSuffix(fmt.Sprintf("group %s could not be %s on %s: %s", key, does, n.cfg.Node, n.here[g].reason), ": ")}
}

// hearMove: p has told people that it runs a group. If another node runs it, too, they are to be told when p does so no more:
// it may die before it says anything, and the other one may have missed the word. The result tells that this node may have
// told them of itself since.
func (n *Node) hearMove(p *peer, group string, seq uint64) (unsure bool) {
	p.picture.word = max(p.picture.word, seq)
	c := &n.alerts.changes
	for g := range n.cfg.Groups {
		if n.cfg.Groups[g].Key != group {
			continue
		}
		unsure = (n.here[g].state == GroupRunning || c.had[g] == n.self) && n.saidApart(p, seq) // also while it gives the group up
		if n.stillRuns(p, g) || n.missedMove(p, g, seq) {
			c.had[g], c.unsure[g] = p, unsure
			ended := n.endedBy(Alert{Event: AlertMoved, Group: group, To: p.name})
			n.forgetTold(ended)
			n.alerts.waiting = slices.DeleteFunc(n.alerts.waiting, func(w waitingAlert) bool { return ended(w.key) })
		}
	}
	return unsure
}

// missedMove: the word that p runs a group comes when it has given it up, and this node runs it and has not told so since. p
// would, after a while, but it may die first.
func (n *Node) missedMove(p *peer, g int, seq uint64) bool {
	last := n.alerts.changes.moves[g]
	noticed := last.from == p && last.gen == p.Generation() && last.seq >= seq
	return n.here[g].state == GroupRunning && !noticed && !n.mutated(overhearMoves)
}

// stillRuns: p runs a group, by its last report or by a word that has overtaken it.
func (n *Node) stillRuns(p *peer, g int) bool {
	return n.groupAt(p, g) == GroupRunning || p.alive() && p.picture.seq < p.picture.word
}

// runnerOf is another node that runs a group; nil: none.
func (n *Node) runnerOf(g int) *peer {
	for _, p := range n.peers {
		if n.groupAt(p, g) == GroupRunning {
			return p
		}
	}
	return nil
}

// groupAt is what another living node does with a group, as far as this one knows.
func (n *Node) groupAt(p *peer, g int) GroupState {
	switch {
	case p == n.self || !p.alive() && !p.picture.at.After(p.lastStatus.Add(n.linkTimeout(p))): // after a cut its reports may come first
		return GroupStopped
	case p.picture.runs != "":
		return n.stateThere(p, g)
	}
	if c, ok := n.policy.(*classic); ok && p.hasReported() && p.res.stable && p.res.holds.swap()&c.classOf(g) != 0 {
		return GroupRunning
	}
	return GroupStopped
}

func (n *Node) noticeService(i int) {
	m, told := &n.services.list[i], &n.alerts.changes.services[i]
	is := *told
	switch {
	case n.here[n.cfg.Monitors[i].Group].state != GroupRunning: // that it moved is told
		*told = noIllness
		return
	case m.State == monitor.Failed:
		is = lostCause
	case m.ill:
		is = max(is, failing)
	case m.State == monitor.Well:
		is = noIllness
	}
	name, key := n.serviceName(i)
	a := Alert{Event: AlertFailed, Node: n.cfg.Node, Group: key, Resource: name}
	switch {
	case is > *told:
		then := ""
		switch {
		case m.State == monitor.Restarting:
			then = "; it is being restarted"
		case m.State == monitor.Leaving:
			then = "; its group is failing over to another node"
		case m.Action != monitor.Alert:
			then = "; it stays on that node and is restarted periodically"
		}
		a.Reason = fmt.Sprintf("%s of group %s has failed on %s: %s%s", name, key, n.cfg.Node, m.Reason, then)
		n.alert(a)
	case is < *told:
		a.Event, a.Reason = AlertWell, fmt.Sprintf("%s of group %s is healthy again on %s", name, key, n.cfg.Node)
		n.alert(a)
	}
	*told = is
}
