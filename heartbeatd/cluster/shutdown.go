package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
)

// shutdown is the graceful stop (heartbeat-wire 13.4) and the restart in place.
type shutdown struct {
	n *Node

	phase    shutdownPhase
	at       time.Time // next step
	exitAt   time.Time
	reload   bool // a restart in place waits for a quiet moment
	stuck    bool // something could not be released
	raisedDT bool

	postponed bool // a graceful stop waits: for the end of a fencing, or for the last job of a withdrawn machine

	keeps bool // maintenance: what runs goes on without us

	halt      bool      // this node is cut off: it stops everything and begins anew
	leaveBy   time.Time // it says goodbye then, whatever was agreed on
	goodbye   bool      // its word is written for that
	silent    bool      // that failed: the others must find out by themselves
	confirmed time.Time // the last status that others got, in a run before this one
	alarmed   time.Time // when the last Emergency was raised
	resumed   time.Time // The stop time began again at this time.
	extension stopExtension
}

type shutdownPhase uint8

const (
	running shutdownPhase = iota
	releasing
	lingering // released, statuses go on so that nobody misses the notice
)

const (
	lingerFor    = time.Second
	reloadPoll   = 200 * time.Millisecond
	reloadMargin = 10 * time.Second // added to the announced deadtime and stop time while we restart
)

func (s *shutdown) begin() {
	n := s.n
	if s.halt {
		s.halt = false // it ends when all has stopped
		n.do(DisarmWatchdog{})
		return
	}
	if s.phase != running {
		return
	}
	s.reload = false
	s.at = time.Time{}
	if !n.jobs.idle() {
		n.log(Warn, "Shutdown delayed until current resource activity finishes.")
	}
	n.do(DisarmWatchdog{})
	n.log(Info, "Heartbeat shutdown in progress. (%d)", n.cfg.Pid)
	s.phase = releasing
	if n.handsOff() && n.mayKeep() {
		n.alerts.Flush(n.alertSnapshot())
		n.leaveRunning()
		return
	}
	if n.adaptLater != nil && len(n.leftovers.ids) > 0 { // Otherwise the peer would start what this node still runs.
		n.adaptLater()
		n.adaptLater = nil
	}
	if !n.commUp && n.jobs.idle() && len(n.groupsIn(GroupStopped)) == len(n.here) {
		// Nothing was ever started: there is nothing to hand over and nobody to tell.
		n.released(nil)
		return
	}
	n.alerts.Flush(n.alertSnapshot())
	n.log(Info, "Giving up all HA resources.")
	n.policy.stop()
	n.sendStatus()
}

// released is called by the policy when the release of everything has ended.
func (n *Node) released(stuck []int) {
	if n.shutdown.halt {
		n.shutdown.halted(stuck)
		return
	}
	if len(stuck) == 0 && !n.leftovers.failed() && n.shutdown.delaysGoodbye() {
		return
	}
	n.shutdown.phase = lingering
	n.do(StopClients{})
	if len(stuck) > 0 || n.leftovers.failed() {
		n.shutdown.stuck = true
		n.log(Crit, "not all resources could be stopped, so they are not released to the other nodes")
	} else {
		n.log(Info, "All HA resources relinquished.")
		if !n.shutdown.silent {
			n.send(message.New("t", "shutdone", "st", "dead"))
		}
	}
	n.sendStatus()
	n.shutdown.at = n.now.Add(lingerFor / 10)
	n.shutdown.exitAt = n.now.Add(lingerFor)
	if !n.commUp {
		n.shutdown.exitAt = n.now
		n.shutdown.at = n.now
	}
}

// delaysGoodbye reports whether a node with a witness must first agree on the quorum with its peer, which could not continue
// otherwise, or must write hb_quorum.
func (s *shutdown) delaysGoodbye() bool {
	n, p := s.n, s.n.partner()
	if p == nil || !n.votes() {
		return false
	}
	if s.leaveBy.IsZero() {
		s.leaveBy = n.now.Add(n.cfg.Deadtime)
	}
	s.at = n.now.Add(reloadPoll) // shutdownTimers asks again.
	if !s.goodbye && p.together() && !n.witness.Agreed() && !n.due(s.leaveBy) {
		return true
	}
	s.goodbye = true
	verdict := n.witness.Leave(s.leaveBy.Add(n.cfg.Deadtime))
	s.silent = verdict == arbiter.LeaveSilently
	return verdict == arbiter.AwaitDisk
}

func (n *Node) shutdownTimers() {
	n.fence.resumeStop()
	if !n.due(n.shutdown.at) {
		return
	}
	if n.shutdown.reload {
		n.shutdown.tryReload()
		return
	}
	if !n.shutdown.leaveBy.IsZero() && n.shutdown.phase == releasing {
		n.shutdown.at = time.Time{}
		n.released(nil)
		return
	}
	if n.shutdown.phase != lingering {
		return
	}
	if n.due(n.shutdown.exitAt) {
		n.stopping = true
		n.shutdown.at = time.Time{}
		code := 0
		if n.shutdown.stuck {
			code = 1
		}
		n.log(Info, "%s Heartbeat shutdown complete.", n.cfg.Node)
		exit := Exit{Code: code}
		if n.maint.On() {
			exit.Left = &Saved{Maintenance: n.maint}
			if n.shutdown.keeps {
				*exit.Left = n.saved()
			}
		}
		n.do(exit)
		return
	}
	// Statuses show the others quickly if they missed the notice.
	n.sendStatus()
	n.shutdown.at = n.now.Add(n.shutdown.exitAt.Sub(n.now)/2 + 10*time.Millisecond)
	if n.shutdown.at.After(n.shutdown.exitAt) {
		n.shutdown.at = n.shutdown.exitAt
	}
}

// beginReload waits until nothing moves, then executes the program again with its
// resources running.
func (n *Node) beginReload() {
	if n.shutdown.phase != running || n.shutdown.postponed {
		return
	}
	n.log(Info, "Heartbeat restart triggered.")
	n.shutdown.reload = true
	n.shutdown.tryReload()
}

func (s *shutdown) tryReload() {
	n := s.n
	// The next incarnation would know nothing of a queued job, a deferred start or a running fence agent.
	unfinished := !n.jobs.idle() || n.jobs.gate.owesStart() || n.fence.fencedTaker() != nil
	if unfinished || !n.commUp || !n.policy.idle() {
		s.at = n.now.Add(reloadPoll)
		return
	}
	if s.awaitsExtension() {
		s.requestExtension()
		s.at = n.now.Add(reloadPoll)
		return
	}
	n.alerts.Flush(n.alertSnapshot())
	n.log(Info, "Restarting heartbeat.")
	s.raisedDT = true
	n.sendStatusDT(s.announcedDeadtime())
	n.stopping = true
	s.at = time.Time{}
	n.do(DisarmWatchdog{})
	n.do(StopClients{})
	n.log(Info, "Performing heartbeat restart exec.")
	saved := n.saved()
	saved.Single, saved.StopTimeExtended = len(n.others) == 0, s.extensionConfirmed()
	for _, p := range n.others {
		if p.State().Unfenced() || p.failed() && !n.cfg.Fencing {
			saved.Lost = append(saved.Lost, p.name)
		}
		if p.runsNothing() {
			saved.Down = append(saved.Down, p.name)
		}
	}
	n.do(Reexec{Saved: saved})
}

// announcedDeadtime is the dead time to announce, raised while we are about to restart.
func (s *shutdown) announcedDeadtime() time.Duration {
	if s.raisedDT {
		return s.n.announcedDT() + reloadMargin
	}
	return s.n.announcedDT()
}
