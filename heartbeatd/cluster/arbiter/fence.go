package arbiter

import "time"

// Rank is the number of times that a node waits for stonith_delay before it fences. Two nodes that have lost each other
// must have different ranks, or both could lose their power.
type Rank int

// cutOffPenalty is above every rank that Sides and Classes return.
const cutOffPenalty Rank = 4

// concededPenalty puts an active node behind its standby, whether or not the standby has heard that it concedes.
const concededPenalty Rank = 2

// Sides describes the two sides of a partition, for a policy that places single groups.
type Sides struct {
	Second     bool // The first node of ha.cf is on the other side.
	Serves     bool // This side runs a group, and the other side knows that.
	PeerServes bool
	Changed    bool // This side began or ceased to serve so recently that the other side may not know it.
	Begun      bool // This node has begun to fence the other side, whose remaining nodes would fence back.
	Rebooted   bool // A node of this side has booted since the partition, so the other side may be fencing this one.
}

// Rank favours the side that serves, and then the side with the first node.
func (s Sides) Rank() Rank {
	switch {
	case s.Begun:
		return 0
	case s.Rebooted:
	case s.Serves && s.PeerServes:
		return order(s.Second)
	case s.Serves:
		return 0
	case s.PeerServes && (s.Second || !s.Changed):
		return 1
	}
	return 2 + order(s.Second)
}

// Classes describes two nodes that hold the local and foreign classes of Heartbeat.
type Classes struct {
	Second        bool
	ServesAll     bool // This node serves everything, and the peer nothing.
	Serves        bool
	PeerServesAll bool // The peer serves everything, and both nodes have reported a stable state.
}

// Rank gives the two nodes different ranks even if their reports differ: a node that serves nothing and is not sure
// about its peer waits longest.
func (c Classes) Rank() Rank {
	switch {
	case c.ServesAll:
		return 0
	case c.Serves:
		return order(c.Second)
	case c.PeerServesAll:
		return 1
	}
	return 2 + order(c.Second)
}

func order(second bool) Rank {
	if second {
		return 1
	}
	return 0
}

// FenceRetry is the pause before a fence device is called again.
const FenceRetry = 5 * time.Second

// Fence is the evidence about a pending fence operation.
type Fence struct {
	Loss
	Mode       Mode
	Dead       bool
	Unclean    bool // An earlier incarnation of the peer may have left groups running.
	MayExplain bool // The present incarnation still has time to report them.
	Returning  bool
	Futile     Reason // This is why this node could serve no group afterwards. It is empty if the node could.
	Exempt     bool   // wait_for_peer applies, or this machine has withdrawn.

	Suspended      bool // A mirror of this node suspends its writes until the peer is fenced.
	Unreachable    bool // No client reaches this active node, and the end of the peer's lease resumes its writes anyway.
	Replaceable    bool // This node runs a group, and the peer has reported good disks.
	PeerServes     bool
	PeerWouldFence bool // The peer has reported that it fences after a delay, and no problem with its devices.

	Delay                  time.Duration // stonith_delay
	PeerLag                time.Duration // The peer notices the loss this much later, because this node had just started.
	DeviceTime             time.Duration // The slower of the two nodes' devices needs this long to cut the power.
	Rank                   Rank
	CutOff                 bool      // This node lost its clients together with the peer, or lacks data.
	Conceded, PeerConceded bool      // The node has promised to wait for concededPenalty more delays.
	PeerGivesWay           bool      // The peer has said that it resets itself, so it fences nobody.
	Requested              time.Time // The operation began at this time.
	SilentAt               time.Time // No link has carried a packet of the peer for its deadtime at this time.
	Connected              bool      // The peer's DRBD still answers.

	Probes  bool      // stonith_sequence status-off-on
	Reached time.Time // The device answered a status call of this operation at this time. It is zero after a failed call.
	Status  PowerStatus

	Keepalive, Deadtime time.Duration
}

// FenceVerdict is the next step of a fence operation.
type FenceVerdict uint8

// These are the verdicts.
const (
	FenceNow FenceVerdict = iota
	ProbeDevice
	FenceLater
	SpareConnected
	SpareFutile
	CancelFence
)

// reconsider is the interval at which a waiting fence operation is decided again, because the ranks can change.
const reconsider = time.Second

const stillConnected Reason = "node PEER sends no heartbeats, but its drbdd is still connected: it is not fenced, and there is no failover"

// Decide returns the next step.
func (f Fence) Decide() Decision[FenceVerdict] {
	soon := f.Now.Add(reconsider)
	switch {
	case !f.Dead && !f.Unclean:
		return because(CancelFence, "node PEER is alive again, so it is not fenced")
	case f.Exempt, f.Mode == Stopping, f.Mode == Maintenance && !f.resumesWrites():
		return because(CancelFence, "")
	case !f.Dead && f.MayExplain:
		return because(FenceLater, "").until(soon)
	case !f.Dead:
		return because(FenceNow, "")
	case !f.MayFence() || f.Returning:
		return because(FenceLater, "").until(soon)
	case f.Futile != "" && f.peerHangs():
		return because(FenceNow, "node PEER has power but has not fenced this node, so it hangs: it is restarted, because only it can serve")
	case f.Futile != "" && !f.Connected:
		return because(SpareFutile, "node PEER is not fenced, and there is no failover: "+f.Futile).until(soon)
	case f.Futile != "":
		return because(SpareConnected, stillConnected).until(soon)
	case f.Delay == 0:
		return because(FenceNow, "")
	case f.cannotRace() && f.Connected:
		return because(FenceLater, "").until(f.Now.Add(reconsider / 20)) // DRBD is about to notice, unless the device is wrong.
	case f.cannotRace() && f.PeerGivesWay:
		return because(FenceNow, "node PEER has given way, so it is fenced without stonith_delay")
	case f.cannotRace():
		return because(FenceNow, "node PEER is powered off, so it is fenced without stonith_delay")
	case f.Unreachable && !f.PeerServes:
		return because(FenceLater, "node PEER is not fenced while this node cannot reach its clients, because that would restore no service").until(soon)
	case f.Probes && f.reached().IsZero():
		return because(ProbeDevice, "")
	}
	var why Reason
	if f.CutOff {
		why = "this node has lost the network of its clients or a disk, so it waits longer before it fences PEER"
	}
	switch at := f.Turn(); {
	case at.After(soon):
		return because(FenceLater, why).until(soon)
	case at.After(f.Now):
		return because(FenceLater, why).until(at)
	case f.Connected:
		return because(SpareConnected, stillConnected).until(soon)
	}
	return because(FenceNow, "")
}

// resumesWrites reports whether fencing only lets this node continue alone, which maintenance mode allows. The vote does
// that without a reset, and nothing would take over the groups of a peer that is still running.
func (f Fence) resumesWrites() bool {
	outvoted := f.Enforced && f.MayTakeOver()
	return f.Dead && f.Suspended && f.MayFence() && !outvoted && (!f.PeerServes || f.Status.Off)
}

// peerHangs reports whether a peer with a reason to fence has had power since its death, and has let the last of all turns pass.
// With no_quorum, the peer's watchdog resets it instead.
func (f Fence) peerHangs() bool {
	on, delay := f.Status.OnSince, f.RaceDelay()
	watched := delay > 0 && !on.IsZero() && on.Before(f.Requested.Add(delay))
	return watched && (f.PeerServes || f.Replaceable) && f.PeerWouldFence && !f.Enforced && !f.Connected &&
		f.Status.Began.After(f.Requested.Add(time.Duration(2*cutOffPenalty)*delay))
}

// cannotRace reports whether the peer was off, or about to reset itself, so recently that it cannot be fencing this node.
// It may have booted, but then it waits for at least deadtime and two delays. Because of that it is still sent "off".
func (f Fence) cannotRace() bool {
	return f.Status.Off && f.Now.Before(f.Status.Began.Add(f.Deadtime+f.Delay)) || f.PeerGivesWay && f.Now.Before(f.SilentAt.Add(f.Delay))
}

// reached returns when the device answered. A standby with the vote also counts the call from before the peer's death:
// the end of the stop time would otherwise cancel the operation before the peer has been sent "off".
func (f Fence) reached() time.Time {
	if f.Reached.IsZero() && f.Status.Answered && f.PeerServes && f.Enforced && f.MayTakeOver() {
		return f.Status.Ended
	}
	return f.Reached
}

// RaceDelay returns the time between two ranks. The winner must have cut the power before the loser sends its command,
// and the nodes declare each other dead up to a keepalive apart. Their devices do not answer equally fast either, which
// does not depend on the timings.
func (f Fence) RaceDelay() time.Duration {
	if f.Delay == 0 || f.DeviceTime == 0 {
		return f.Delay
	}
	return max(f.Delay, f.DeviceTime+min(max(2*f.Keepalive, time.Second), f.DeviceTime)+f.PeerLag)
}

// LeastLease returns the failover_lease in which a standby can ask the device, wait for its turn and fence. It is zero
// until the device has been measured.
func (f Fence) LeastLease() time.Duration {
	if f.DeviceTime == 0 {
		return 0
	}
	return f.Deadtime + 4*f.Keepalive + f.RaceDelay() + f.DeviceTime*3/2
}

// Turn returns when the delay of this node ends.
func (f Fence) Turn() time.Time {
	from, rank := f.Requested, f.Rank
	if f.Probes {
		// A network that returns releases the calls of both nodes at once. The peer's heartbeats get time to arrive too.
		from = f.reached().Add(2 * f.Keepalive)
	}
	switch {
	case f.Enforced && f.MayTakeOver():
		rank = 0 // The witness or the majority has decided.
	case f.CutOff:
	case f.Conceded:
		rank += concededPenalty
	case f.PeerConceded:
		rank = 0
	}
	if f.CutOff {
		rank += cutOffPenalty
	}
	return later(from.Add(time.Duration(rank)*f.RaceDelay()), f.SilentAt)
}

// Defends reports whether a dead peer that holds no group is fenced all the same, because it may be alive and would then
// fence this node. A peer that would do so without a delay is left alone: both nodes would lose their power.
func (f Fence) Defends(peerDelays bool) bool {
	return f.FenceDevice && !f.Exempt && f.Delay > 0 && peerDelays && f.Rank <= 1
}

// Aborts reports whether a running fence agent must be ended. Its result is then unknown, and gives no right.
func (f Fence) Aborts() bool { return f.Delay > 0 && !f.Dead && !f.Unclean }

// ProtectsMirror reports whether an operation begins when DRBD asks for it.
func (f Fence) ProtectsMirror() bool {
	return f.Mode != Passive && f.CanFence() && !f.Returning && f.Decide().Verdict != CancelFence
}
