package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/monitor"
)

// This file watches the services of groups that run here. One that has failed is started again in its place (Restart);
// one that fails again and again makes its group move. A node that gave a group up for that marks it: no monitor
// brings it back there until the service was well for long, that node starts anew, or somebody has typed hb_cleanup. So
// a service that is broken everywhere ends in one place. secondchance.go has the exception.

// Monitor is a resource that is checked while its group runs on this node.
type Monitor = model.Monitor

type (
	// Ask wants to know how the resource of a monitor does; Answered ends it.
	Ask struct {
		Monitor int // index in Config.Monitors
		ID      uint64
	}

	// DropAsk says that nobody wants the answer any more: the check is ended. What it answers all the same is ignored.
	DropAsk struct{ ID uint64 }

	// Answered ends an Ask. One that nobody has put, with the ID 0, says that the service should be asked at once.
	Answered struct {
		Monitor int
		ID      uint64
		Answer  monitor.Answer
		Reason  string // why it is not good: one line
	}
)

func (Ask) action()     {}
func (DropAsk) action() {}
func (Answered) event() {}

// monitored is a monitor and how its service does.
type monitored struct {
	monitor.Watch
	from    int       // the first resource of its group that a failure has to do with
	ill     bool      // it has failed, and no answer was good since
	ask     uint64    // number of the question under way
	askedAt time.Time // when it was put
	pauses  int64     // how often this machine had stood still by then
	took    time.Duration
	heard   time.Time // of the last answer that says something, or when the checks began
	stall   string    // why the answers since then say nothing
	until   time.Time // Leaving: it comes to nothing then
	refused time.Time // another node did not take its group: asked again then
}

// services is what a node knows of the services of its groups.
type services struct {
	byGroup map[int][]int // cache of monitorsOf

	pauses int64       // how often this machine has stood still for so long that an answer may be late for that
	list   []monitored // as Config.Monitors
	askID  uint64
}

const (
	leaveLimit = 2*standbyReply + 2*time.Second // a hand-over that has not begun by then was refused
	leaveAgain = 30 * time.Second               // after that
	spreadOver = 20                             // services that are asked for the first time within a second
)

func (n *Node) initServices() {
	n.services.list = make([]monitored, len(n.cfg.Monitors))
	for i, m := range n.cfg.Monitors {
		n.services.list[i].Rule = m.Rule
	}
}

// watched: the group runs here, stays, and no job has to do with it.
func (n *Node) watched(g int) bool {
	return n.here[g].state == GroupRunning && n.shutdown.phase == running && !n.jobs.about(g) && (!n.handsOff() || n.mutated(watchInMaintenance))
}

// about: a job that runs or waits has to do with a group.
func (j *jobs) about(g int) bool {
	if j.running != nil {
		// A job's groups are usually sorted. This is asked for every monitor in every step, so try the quick way first.
		if _, found := slices.BinarySearch(j.running.groups, g); found {
			return true
		}
	}
	return j.has([]int{g}) || slices.ContainsFunc(j.queue, func(q *job) bool { return slices.Contains(q.groups, g) })
}

// restarts reports that a part of a group is being restarted. None of its checks run meanwhile.
func (j *jobs) restarts(g int) bool {
	return j.running != nil && j.running.kind == Restart && slices.Contains(j.running.groups, g)
}

func (n *Node) serviceTimers() {
	for i := range n.services.list {
		m, g := &n.services.list[i], n.cfg.Monitors[i].Group
		m.ill = m.ill && n.here[g].state != GroupStopped // where it comes back, it has not failed yet
		if n.here[g].state != GroupRunning || n.handsOff() || m.heard.IsZero() || n.failsByCarrier(i) || n.jobs.restarts(g) {
			m.heard, m.stall = n.now, ""
		}
		if (!n.watched(g) || n.failsByCarrier(i)) && !n.mutated(watchWhatMoves) {
			n.leaveAlone(i)
			if m.State == monitor.Off {
				continue
			}
		}
		if m.State == monitor.Off {
			m.Begin(n.now, time.Duration(i%spreadOver)*time.Second/spreadOver)
			m.heard = n.now
		}
		n.pursue(i)
		if m.Due(n.now) {
			n.services.askID++
			m.ask, m.askedAt = n.services.askID, n.now
			m.pauses = n.services.pauses
			n.do(Ask{Monitor: i, ID: m.ask})
		}
	}
	n.unmark()
	n.chanceTimers()
}

// leaveAlone ends the questions about a service whose group moves, or does not run here.
func (n *Node) leaveAlone(i int) {
	m := &n.services.list[i]
	if m.State == monitor.Off || m.State == monitor.Restarting && n.mutated(restartUnasked) {
		return
	}
	if m.ask != 0 {
		n.do(DropAsk{ID: m.ask}) // also after its answer: the end of a watched process is no news any more
		m.ask = 0
	}
	m.End()
}

// leaveGroupsAlone is called before a job begins with its scripts.
func (n *Node) leaveGroupsAlone(groups []int) {
	for _, g := range groups {
		n.dropStandbyCheck(g)
	}
	for i := range n.services.list {
		if slices.Contains(groups, n.cfg.Monitors[i].Group) && !n.mutated(watchWhatMoves) {
			n.leaveAlone(i)
		}
	}
}

func (n *Node) answered(ev Answered) {
	if ev.Monitor < 0 || ev.Monitor >= len(n.services.list) || n.standbyAnswered(ev) {
		return
	}
	m := &n.services.list[ev.Monitor]
	if ev.ID == 0 {
		m.Soon(n.now)
		return
	}
	if ev.ID != m.ask || !m.Asked() {
		return
	}
	if n.excused(ev) {
		return
	}
	if ev.Answer == monitor.Late && n.services.pauses != m.pauses {
		ev.Answer = monitor.Stalled // it was we who were late
	}
	if ev.Answer == monitor.Stalled && n.mutated(blameTheService) {
		ev.Answer = monitor.Late
	}
	if ev.Answer == monitor.Stalled {
		m.stall = ev.Reason
	} else {
		m.heard, m.stall = n.now, ""
	}
	was, warning := m.State, m.Warning
	m.took = n.now.Sub(m.askedAt)
	failure := m.Answer(n.now, ev.Answer, ev.Reason)
	if at := n.cfg.Monitors[ev.Monitor]; m.State == monitor.Well && at.Resource == n.here[at.Group].halted {
		n.here[at.Group].halted++ // somebody else has started it
	}
	name, key := n.serviceName(ev.Monitor)
	switch {
	case failure:
		n.serviceFailed(ev.Monitor, n.cfg.Monitors[ev.Monitor].Resource, ev.Reason)
	case m.State == monitor.Doubt && was == monitor.Well:
		n.log(Info, "%s of group %s failed a check: %s", name, key, ev.Reason)
	case m.State == monitor.Well && m.ill:
		m.ill = false
		n.log(Info, "%s of group %s is healthy again", name, key)
	case m.State == monitor.Unable && was != monitor.Unable:
		n.log(Warn, "the health of %s of group %s is unknown: %s", name, key, ev.Reason)
	}
	if m.Warning != "" && warning == "" {
		n.log(Warn, "%s of group %s works, but its check warns: %s", name, key, m.Warning)
	}
}

// serviceName is how logs name the service of a monitor, and the key of its group.
func (n *Node) serviceName(i int) (resource, key string) {
	m := n.cfg.Monitors[i]
	g := n.cfg.Groups[m.Group]
	return g.Resources[m.Resource], g.Key
}

func (n *Node) serviceFailed(i, from int, reason string) {
	m := &n.services.list[i]
	m.from = from
	name, key := n.serviceName(i)
	n.log(Error, "%s of group %s has failed: %s", name, key, reason)
	m.ill = true
	switch m.Fail(n.now, reason) {
	case monitor.Again:
		m.Hold(monitor.Restarting, n.now)
	case monitor.Away:
		if !n.sendAway(i) {
			n.staysFailed(i)
		}
	default:
		n.staysFailed(i)
	}
}

func (n *Node) staysFailed(i int) {
	m := &n.services.list[i]
	name, key := n.serviceName(i)
	m.Settle(n.now)
	if m.Action == monitor.Alert && n.inPart(n.cfg.Monitors[i].Group) {
		m.TryAgain(n.now) // it is not a service that ended, but a start that is not done yet
	}
	if at := m.RetryAt(); !at.IsZero() {
		n.log(Error, "%s of group %s has failed for good and does not fail over: it stays on this node and will be restarted in %s", name, key, at.Sub(n.now))
	}
}

// pursue does what a service needs that has failed, as soon as that is possible.
func (n *Node) pursue(i int) {
	m, g := &n.services.list[i], n.cfg.Monitors[i].Group
	switch m.State {
	case monitor.Restarting:
		if n.jobs.idle() && n.settled(g) && !n.paused(g) || n.mutated(restartUnasked) {
			n.restart(i)
		}
	case monitor.Leaving:
		if n.due(m.until) {
			_, key := n.serviceName(i)
			n.log(Warn, "no other node has taken over group %s", key)
			n.here[g].marked, m.refused = false, n.now.Add(leaveAgain+time.Duration(n.dice.Intn(int(leaveAgain)))) // two nodes that ask each other at once shall not do so again
			n.staysFailed(i)
		}
	case monitor.Failed:
		switch {
		case m.Action == monitor.Failover && n.sendAway(i):
		case m.Retry(n.now):
			m.Hold(monitor.Restarting, n.now)
			n.pursue(i)
		}
	}
}

// restart starts a service again, with all that stands behind it in its group.
func (n *Node) restart(i int) {
	g := n.cfg.Monitors[i].Group
	from := min(n.services.list[i].from, n.here[g].halted)
	name, key := n.serviceName(i)
	n.log(Info, "restarting %s of group %s", name, key)
	for o, other := range n.cfg.Monitors { // a resource may be asked in several ways
		if other.Group == g && other.Resource == n.cfg.Monitors[i].Resource {
			n.services.list[o].Started(n.now)
		}
	}
	j := n.queueJob(Restart, []int{g}, false, func([]int) {})
	j.from, j.monitor = from, i
	j.still = func() bool { return n.mayRestore(g) && n.settled(g) || n.mutated(restartUnasked) }
}

// restarted: such a job has ended.
func (n *Node) restarted(ev JobDone, j *job) {
	g := j.groups[0]
	if len(ev.Failed) == 0 {
		n.here[g].halted = len(n.cfg.Groups[g].Resources)
		return // it is watched again, with grace
	}
	n.here[g].halted = min(n.here[g].halted, j.from)
	n.services.list[j.monitor].Begin(n.now, 0)
	n.serviceFailed(j.monitor, j.from, ev.Reason)
}

// sendAway lets another node have the group of a failed service, if one may have it now.
func (n *Node) sendAway(i int) bool {
	m, g := &n.services.list[i], n.cfg.Monitors[i].Group
	if n.cfg.FailedStay || !n.mirrorsWhole(g) || n.paused(g) || n.now.Before(m.refused) || !n.policy.couldLeave(g) && !n.mutated(leaveAnyway) {
		return false
	}
	name, key := n.serviceName(i)
	n.log(Warn, "group %s must fail over to another node, because %s has failed here: %s", key, name, m.Reason)
	n.mark(g, i)
	m.Hold(monitor.Leaving, n.now)
	m.until = n.now.Add(leaveLimit)
	n.policy.leave(g)
	return true
}

// mirrorsWhole: the other node has all data of a group, and of those that move with it.
func (n *Node) mirrorsWhole(g int) bool {
	return n.mirrorsInSync(func(o int) bool { return o == g || slices.Contains(n.policy.together(g), o) })
}

// markedAt: node p gave group g up since a service in it failed there.
func (n *Node) markedAt(p *peer, g int) bool {
	if p == n.self {
		return n.here[g].marked
	}
	return !n.mutated(moveForEver) && g < len(p.picture.health) && p.picture.health[g] == healthMarked
}

// unmark ends the marks of groups whose services have been well for long, here or elsewhere.
func (n *Node) unmark() {
	for g := range n.here {
		if !n.here[g].marked {
			continue
		}
		well := n.health(g) == healthWell
		for _, p := range n.others {
			well = well || p.alive() && g < len(p.picture.health) && p.picture.health[g] == healthWell
		}
		n.here[g].marked = !well
	}
}

func (n *Node) nextService() time.Time {
	var t earliest
	for i := range n.services.list {
		m, g := &n.services.list[i], n.cfg.Monitors[i].Group
		if !n.watched(g) {
			continue
		}
		t.add(m.Next())
		switch m.State {
		case monitor.Restarting:
			t.add(n.now.Add(restoreBusy)) // something moves
		case monitor.Leaving:
			t.add(m.until)
		}
	}
	return t.at
}
