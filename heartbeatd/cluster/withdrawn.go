package cluster

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// This file is the losing side of clones.go. A machine that learns that its node name is in use withdraws: it stops
// its groups, starts and fences nothing, and sends only the messages that keep it visible as a clone. It stays withdrawn
// until heartbeat is restarted, even if the other machine fails, because its data may be an old copy.

// ageSlack makes two machines that started together both withdraw, rather than neither.
const ageSlack = time.Second

func (n *Node) role() string {
	switch {
	case n.withdrawn != "":
		return roleWithdrawn
	case n.commUp || n.runsSomething():
		return roleMember
	}
	return roleJoining
}

// mayBeClone reports whether this machine has neither joined nor had the time to be challenged. It must not contact the
// witness yet, which would from then on ignore the real node's lower generation.
func (n *Node) mayBeClone() bool {
	return n.cfg.Host != "" && n.role() == roleJoining && n.now.Sub(n.started) < 2*n.cfg.Keepalive
}

// answerWho answers a challenge from a machine with the name of p, and withdraws if the challenge says so.
func (n *Node) answerWho(p *peer, link string, m *message.Message) {
	if m.Get("dest") != n.cfg.Node {
		return
	}
	named := slices.Contains(strings.Fields(m.Get(fieldClone)), claimantID(n.cfg.Host, n.cfg.Generation))
	if named && n.withdrawn == "" && n.losesName(p, m) {
		n.withdraw()
	}
	n.send(message.New("t", typeHere, "dest", p.name, fieldAsk, m.Get(fieldAsk), fieldRole, n.role()))
	if gen, err := hexField(m, "hg"); p == n.self && n.withdrawn == "" && err == nil {
		n.noteClaimant(p, link, gen, m)
		n.askClaimants(p)
	}
	n.catchUp(p, m)
}

// losesName decides about a challenge that names this incarnation as a clone.
func (n *Node) losesName(p *peer, m *message.Message) bool {
	joining := n.role() == roleJoining
	if p != n.self {
		// A member ignores a clone of its peer, which may be following a clone of this node.
		return joining || p.claimants.host == "" || p.claimants.host == m.Get(fieldHost)
	}
	age, err := hexField(m, fieldAge)
	older := err == nil && age+millis(ageSlack) >= millis(n.now.Sub(n.started))
	return joining && (m.Get(fieldRole) == roleMember || older)
}

func (n *Node) withdraw() {
	n.withdrawn = "another machine is running as " + n.cfg.Node + ", so this one runs no groups; shut down the clone or rename it, then restart heartbeat here"
	n.log(Crit, "%s", n.withdrawn)
	n.cancelAllFences()
	n.jobs.queue = nil
	if n.shutdown.reload {
		n.shutdown.reload, n.shutdown.at = false, time.Time{}
	}
	n.shutdown.postponed = n.shutdown.postponed || n.shutdown.phase != running
	running := slices.DeleteFunc(n.allGroups(), func(g int) bool { return !n.here[g].state.runs() })
	n.leaveGroupsAlone(n.allGroups())
	n.queueJob(Release, running, false, func([]int) {})
}

// withdrawnTimers replaces all other timers. The status is not sent, but it still feeds the watchdog.
func (n *Node) withdrawnTimers() {
	if n.due(n.keepaliveAt) {
		n.keepaliveAt = n.now.Add(n.cfg.Keepalive)
		n.sendStatus()
		n.send(message.New("t", typeHere, "dest", n.cfg.Node, fieldRole, roleWithdrawn))
		n.stayVisibleToWitness()
	}
	if !n.shutdown.postponed || !n.jobs.idle() {
		return
	}
	n.stopping, n.shutdown.at = true, time.Time{}
	n.do(DisarmWatchdog{})
	n.do(StopClients{})
	n.log(Info, "%s Heartbeat shutdown complete.", n.cfg.Node)
	n.do(Exit{Code: min(len(n.groupsIn(GroupStuck)), 1)})
}

// whileWithdrawn replaces the events that would make this machine act as a member.
func (n *Node) whileWithdrawn(ev Event) Event {
	switch ev.(type) {
	case Stop:
		n.shutdown.postponed = true
	case Reload, Standby, FromScript, IsOff:
		n.log(Warn, "request ignored: %s", n.withdrawn)
	case WantReset, WitnessSaid, MindKept:
	default:
		return ev
	}
	return Tick{}
}
