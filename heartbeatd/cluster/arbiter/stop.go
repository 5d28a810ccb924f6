package arbiter

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Pause is the stage of no_quorum_pause.
type Pause uint8

// These are the stages.
const (
	NotPaused Pause = iota
	Pausing         // The groups still count as running.
	Paused          // The virtual IPs are removed and the services are frozen.
	Overtaken       // The peer may have started the groups, so they must never be resumed.
)

// Stop is the evidence about a node whose peers take over its groups unless it keeps its quorum (no_quorum stop).
type Stop struct {
	Quorum
	Now        time.Time
	Begin      time.Time // The scripts must begin at this time,
	Limit      time.Time // so that the groups have stopped at this time.
	Keepalive  time.Duration
	PeerDead   bool
	PeerAlone  bool // The peer has said that it continues alone.
	Agreed     bool // The two nodes are in contact, and both take part.
	Stopping   bool // The daemon is already stopping its groups.
	Outvoted   bool // The peer has won the vote, and has started a group that still runs here (Overlap).
	PeerBarred bool // The peer has recorded that its copies are stale, so it can start none of the groups that run here.

	Pause    Pause
	Pausable Pausable
	// Confirmed says that the peer has heard the present State. Otherwise a delayed message with an earlier Out could
	// let the peer take part again after a failover, and this node would never learn that it has lost.
	Confirmed bool
	Blocking  bool // A mirror has been connected again for a while, so the peer cannot be promoted.
}

// StopVerdict is what such a node must do.
type StopVerdict uint8

// These are the verdicts.
const (
	NoChange StopVerdict = iota
	StopGroups
	PauseGroups
	ResumeGroups
	ResetMachine
	ExtendStopTime
)

// jobGrace is how long a pause waits for a job. A stop cannot be taken back, and would wait for that job too.
const jobGrace = time.Second

// Decide returns what the node must do now.
func (s Stop) Decide() Decision[StopVerdict] {
	lost := s.Witness && s.State.Word == quorum.Out
	mayPause := s.Now.After(s.Begin) && s.Confirmed && !lost
	switch {
	case s.Pause == Overtaken, s.Pause != NotPaused && (lost || s.PeerAlone || s.Stopping):
		return because(ResetMachine, "this node has no quorum, and cannot stop its paused groups while their mirror is suspended")
	case s.Pause == Paused:
		return s.whilePaused()
	case s.MayContinue():
	case s.Outvoted:
		return because(ResetMachine, "PEER has won the vote and has taken over groups that still run on this node, which was probably paused")
	case s.Now.Add(s.Keepalive).After(s.Limit): // The next decision would come too late.
		return because(ResetMachine, "this node is cut off from the cluster and could not stop all resources in time")
	case s.Stopping, s.Pause == Pausing:
	case s.Now.After(s.Begin) && s.PeerBarred && !lost && !s.PeerAlone:
		return because(ExtendStopTime, "this node is cut off from the cluster, but continues because PEER has no current copy and cannot take over")
	case mayPause && s.Pausable == PausableAfterJob && s.Now.Before(s.Begin.Add(jobGrace)):
	case mayPause && s.Pausable == PausableNow:
		return because(PauseGroups, "this node is cut off from the cluster: its groups are paused until it reaches PEER or gets the vote of the witness (no_quorum_pause)")
	case s.Now.After(s.Begin), lost && s.PeerDead:
		return because(StopGroups, "this node is cut off from the cluster: stopping all resources (no_quorum stop)")
	}
	return because(NoChange, "")
}

// whilePaused relies on the order of the quorum states: a peer that has won takes part again only after this node was Out.
func (s Stop) whilePaused() Decision[StopVerdict] {
	switch {
	case s.MayContinue(), s.Agreed && !s.Now.After(s.Begin):
		return because(ResumeGroups, "this node has quorum again, and PEER has not taken over: resuming the paused groups")
	case s.Blocking:
		return because(ResetMachine, "this node has no quorum, and its paused groups keep PEER from being promoted")
	}
	return because(NoChange, "")
}

// Watchdog returns the time within which the machine must be reset if the daemon hangs. Zero means the usual time, which
// can end after Limit once the node is cut off.
func (s Stop) Watchdog() time.Duration {
	left := s.Limit.Sub(s.Now)
	switch {
	case s.Pause == Paused:
	case !s.MayContinue():
		return max(left, time.Nanosecond)
	case !s.Witness: // The node may not know yet that it is cut off. If it is not, it must survive until its next heartbeat.
		return max(left, s.Keepalive+2*time.Second)
	}
	return 0
}

// WatchdogWait returns how much longer than the stop time the peers wait for a watchdog with this shortest timeout. The
// watchdog is fed only while it would expire before they take over. Without the longer wait, a slow one would go unfed on
// a healthy node, whose last confirmed heartbeat can be deadtime old.
func WatchdogWait(shortest, stopTime time.Duration) time.Duration {
	if shortest < stopTime {
		return 0
	}
	return shortest
}

// Pausable says whether the groups could be paused. That needs each mirror to be suspended or without data.
type Pausable uint8

// These are the answers.
const (
	NotPausable      Pausable = iota
	PausableAfterJob          // A job runs, or has left a group half started.
	PausableNow
)
