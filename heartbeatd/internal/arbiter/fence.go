package arbiter

import "time"

// Rank is the number of times that a node waits for stonith_delay before it fences. Two nodes that have lost each other
// must have different ranks, or both could lose their power.
type Rank int

// cutOffPenalty is above every rank that Sides and Classes return.
const cutOffPenalty Rank = 4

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

// Fence is the evidence about a pending fence operation.
type Fence struct {
	Loss
	Dead      bool // Otherwise the peer is fenced for what an earlier incarnation has left running.
	Returning bool
	Futile    Reason // This is why this node could start no group afterwards. It is empty if the node could.

	Delay     time.Duration // stonith_delay
	Rank      Rank
	CutOff    bool      // This node lost its clients together with the peer.
	Requested time.Time // The operation began at this time.
	SilentAt  time.Time // No link has carried a packet of the peer for its deadtime at this time.
	Connected bool      // The peer's DRBD still answers.

	Probes  bool      // stonith_sequence status-off-on
	Reached time.Time // The device answered a status call at this time. It is zero after a failed call.
	OffAt   time.Time // A status call that began at this time, after the peer's last heartbeat, has answered "off".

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
)

// reconsider is the interval at which a waiting fence operation is decided again, because the ranks can change.
const reconsider = time.Second

// Decide returns the next step.
func (f Fence) Decide() Decision[FenceVerdict] {
	soon := f.Now.Add(reconsider)
	switch {
	case !f.Dead:
		return because(FenceNow, "")
	case !f.MayFence() || f.Returning:
		return because(FenceLater, "").until(soon)
	case f.Futile != "" && !f.Connected:
		return because(SpareFutile, "node PEER is not fenced, and there is no failover: "+f.Futile).until(soon)
	case f.Delay == 0:
		return because(FenceNow, "")
	case f.cannotRace() && f.Connected:
		return because(FenceLater, "").until(f.Now.Add(reconsider / 20)) // DRBD is about to notice, unless the device is wrong.
	case f.cannotRace():
		return because(FenceNow, "node PEER is powered off, so it is fenced without stonith_delay")
	case f.Probes && f.Reached.IsZero():
		return because(ProbeDevice, "")
	}
	var why Reason
	if f.CutOff {
		why = "this node has lost the network of its clients, so it waits longer before it fences PEER"
	}
	switch at := f.Turn(); {
	case at.After(soon):
		return because(FenceLater, why).until(soon)
	case at.After(f.Now):
		return because(FenceLater, why).until(at)
	case f.Connected:
		return because(SpareConnected, "node PEER sends no heartbeats, but its drbdd is still connected: it is not fenced, and there is no failover").until(soon)
	}
	return because(FenceNow, "")
}

// cannotRace reports whether the peer was off so recently that it cannot be fencing this node. It may have powered itself
// on again, but then it waits for at least deadtime and two delays. Because of that possibility it is still sent "off".
func (f Fence) cannotRace() bool { return f.Now.Before(f.OffAt.Add(f.Deadtime + f.Delay)) }

// ProbeTime returns when the device of a silent peer is first asked, so that its answer is there when deadtime ends.
func ProbeTime(lastHeartbeat time.Time, keepalive, deadtime time.Duration) time.Time {
	return lastHeartbeat.Add(max(deadtime/2, 2*keepalive))
}

// Turn returns when the delay of this node ends.
func (f Fence) Turn() time.Time {
	from, rank := f.Requested, f.Rank
	if f.Probes {
		// A network that returns releases the calls of both nodes at once. The peer's heartbeats get time to arrive too.
		from = f.Reached.Add(2 * f.Keepalive)
	}
	if f.Enforced && f.MayTakeOver() {
		rank = 0 // The witness or the majority has decided.
	}
	if f.CutOff {
		rank += cutOffPenalty
	}
	return later(from.Add(time.Duration(rank)*f.Delay), f.SilentAt)
}

// Defends reports whether a dead peer that holds no group is fenced all the same, because it may be alive and would then
// fence this node. A peer that would do so without a delay is left alone: both nodes would lose their power.
func (f Fence) Defends(peerDelays bool) bool {
	return f.FenceDevice && f.Delay > 0 && peerDelays && f.Rank <= 1
}

// Aborts reports whether a running fence agent must be ended. Its result is then unknown, and gives no right.
func (f Fence) Aborts() bool { return f.Delay > 0 && !f.Dead }
