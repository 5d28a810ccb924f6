package cluster

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file connects the node with package clone, which finds two machines that use one node name.

// SendTo sends a datagram to an address that ha.cf does not name. A clone receives nothing else over ucast.
type SendTo struct {
	Link     string
	To       netip.Addr
	Datagram []byte
}

func (SendTo) action() {}

// screenClones looks at a verified message before it can change what is known of its sender. It returns true if the
// message needs no further handling.
func (n *Node) screenClones(link, src string, m *message.Message) (handled bool) {
	p := n.roster.ByName[strings.ToLower(src)]
	if p == nil || p.Ping {
		return n.life.Withdrawn != ""
	}
	return n.clones.Screen(p.Index, clone.Route{Link: link, Addr: n.links.Sender}, m)
}

// cloneTroubles reports each name that is used by two machines.
func (n *Node) cloneTroubles() []problem.Trouble {
	if n.life.Withdrawn != "" {
		return []problem.Trouble{{Kind: clone.KindDuplicate, Subject: n.cfg.Node, Critical: true, Text: n.life.Withdrawn}}
	}
	list := slices.Clone(n.clones.Troubles())
	if n.roster.Partner() != nil && !slices.ContainsFunc(list, func(t problem.Trouble) bool { return t.Subject == n.cfg.Node }) {
		list = append(list, n.witness.CloneTroubles()...)
	}
	return list
}

// restartAbove restarts the daemon with a higher generation than p has seen, once its old records are corrected on disk. A
// node that runs groups only reports the problem: no_quorum or the operator decides when they stop.
func (n *Node) restartAbove(generation uint64, p *roster.Peer) {
	if !n.storage.Reverted {
		n.storage.DistrustRecords(p.Name)
	}
	busy := n.groups.RunsSomething() || !n.groups.Jobs.Idle() || n.life.Stopping() || !n.storage.RecordsStored()
	if busy || n.life.Exiting || n.life.Withdrawn != "" {
		return
	}
	n.log.Warnf("%s has seen generation %d of this node, which now has %d, as after a restore from a backup: heartbeat restarts with a higher one",
		p.Name, generation, n.cfg.Generation)
	n.life.Exit()
	n.do(DisarmWatchdog{})
	n.do(StopClients{})
	n.log.Infof("Performing heartbeat restart exec.")
	n.do(Reexec{Saved: model.Saved{Services: n.services.Save(), Maintenance: n.life.Maintenance, UsedGeneration: generation}})
}

// withdraw yields a node name that is in use. This machine stops its groups, starts and fences nothing, and sends only the messages
// that keep it visible as a clone. It stays withdrawn until heartbeat is restarted, even if the other machine fails, because its
// data may be an old copy.
func (n *Node) withdraw() {
	n.life.Withdraw("another machine is running as " + n.cfg.Node + ", so this one runs no groups; shut down the clone or rename it, then restart heartbeat on " + n.cfg.Node)
	n.log.Critf("%s", n.life.Withdrawn)
	n.failover.CancelAllFences()
	n.groups.DropQueued()
	if n.life.Reloading {
		n.life.CancelReload()
		n.shutdown.at = time.Time{}
	}
	n.shutdown.postponed = n.shutdown.postponed || n.life.Stopping()
	running := slices.DeleteFunc(n.groups.All(), func(g int) bool { return !n.groups.Here[g].State.Runs() })
	n.services.JobBegins(n.groups.All())
	n.groups.Enqueue(model.Release, running, false, func([]int) {})
}

// withdrawnTimers replaces all other timers. The status is not sent, but it still feeds the watchdog.
func (n *Node) withdrawnTimers() {
	if n.clock.Due(n.roster.KeepaliveAt) {
		n.roster.RestartHeartbeats()
		n.sendStatus()
		n.clones.StayVisible()
		n.witness.StayVisible()
	}
	if !n.shutdown.postponed || !n.groups.Jobs.Idle() {
		return
	}
	n.life.Exit()
	n.shutdown.at = time.Time{}
	n.do(DisarmWatchdog{})
	n.do(StopClients{})
	n.log.Infof("%s Heartbeat shutdown complete.", n.cfg.Node)
	n.do(Exit{Code: min(len(n.groups.InState(model.GroupStuck)), 1)})
}

// whileWithdrawn replaces the events that would make this machine act as a member.
func (n *Node) whileWithdrawn(ev Event) Event {
	switch ev.(type) {
	case Stop:
		n.shutdown.postponed = true
	case Reload, Standby, FromScript, IsOff:
		n.log.Warnf("request ignored: %s", n.life.Withdrawn)
	case WantReset, WitnessSaid, MindKept:
	default:
		return ev
	}
	return Tick{}
}
