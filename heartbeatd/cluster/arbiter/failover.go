package arbiter

// Mode is what the daemon is doing, as far as that rules out a failover.
type Mode uint8

// These are the modes.
const (
	Managing Mode = iota
	Passive       // Communication is not up yet, or the daemon manages no resources.
	Stopping
	Maintenance
)

// FenceStage is how far the fencing of a dead peer has come.
type FenceStage uint8

// These are the stages.
const (
	NotFenced FenceStage = iota
	Fencing              // This node has a pending fence operation.
	Fenced               // Some node has just reported that its operation has succeeded.
)

// Failover is the evidence about a peer that has been declared dead, or has sent its goodbye.
type Failover struct {
	Loss
	Mode      Mode
	Fence     FenceStage
	Off       OffProof
	Goodbye   bool // Its goodbye has not been acted on yet.
	Awaited   bool // wait_for_peer applies to the peer.
	Unmanaged bool // Its daemon was stopped in maintenance mode, and has left the groups running.
	MayHold   bool // It may run a group. That is also true of a peer that was never heard.
	Returning bool // It has just begun a new incarnation, which must not be fenced for the old one.
	Delegated bool // Another node is responsible for fencing it.
	Unproven  bool // Silence is no proof (no_quorum freeze with two nodes), and the operator has not confirmed its death.
	Grants    bool // There is a third node, which needs the consent of this node to take over.
}

// FailoverVerdict is what follows the loss of a peer.
type FailoverVerdict uint8

// These are the verdicts.
const (
	NoFailover     FailoverVerdict = iota
	InMaintenance                  // The operator decides.
	LeaveUnmanaged                 // The operator decides.
	AwaitOperator                  // Only hb takeover --off can show that the peer has stopped.
	AwaitPeer
	AwaitQuorum // This includes the peer's stop time.
	AwaitFenceResult
	AwaitOwnFence
	FenceFirst
	LetOthersTake // This node is in maintenance mode, and only gives its consent.
	NothingToTake
	TakeReleased
	TakeFenced
	TakeStopped
	TakeUnprotected
)

// Waits reports whether the quorum or the end of the stop time can replace this verdict by a failover.
func (v FailoverVerdict) Waits() bool { return v >= AwaitQuorum && v <= FenceFirst }

// Decide returns the next step towards a failover. The reasons that end with a full stop are log lines of Heartbeat.
func (f Failover) Decide() Decision[FailoverVerdict] {
	const maintenance = `no failover from PEER: this node is in maintenance mode; run "hb maint off" to end it`
	switch needsVote := f.Enforced && f.Witness && !f.MayTakeOver(); {
	case needsVote && (f.Goodbye || f.Fence == Fenced):
		return because(AwaitQuorum, noQuorum)
	case f.Goodbye:
		return because(TakeReleased, "")
	case f.Fence == Fenced:
		return because(TakeFenced, "")
	case f.Mode == Passive:
		return because(NoFailover, "")
	case f.Mode == Stopping:
		return because(NoFailover, "Resource takeover cancelled - shutdown in progress.")
	case f.Mode == Maintenance && (!f.Grants || f.Awaited || f.Unmanaged || f.FenceDevice):
		return because(InMaintenance, maintenance)
	case f.Mode == Maintenance && f.Enforced && !f.Left && !f.Inherits():
		return because(AwaitQuorum, f.obstacle())
	case f.Mode == Maintenance:
		return because(LetOthersTake, maintenance)
	case f.Awaited:
		return because(AwaitPeer, "")
	case f.Unmanaged:
		return because(LeaveUnmanaged, `heartbeat was stopped on PEER in maintenance mode: there is no failover of its services; start heartbeat there, or see "hb status" for the risk of taking them over with "hb takeover"`)
	}
	return f.byProof()
}

// byProof looks for the proof that the peer has stopped.
func (f Failover) byProof() Decision[FailoverVerdict] {
	switch {
	case f.lacksQuorum():
		return because(AwaitQuorum, f.obstacle())
	case !f.MayHold:
		return because(NothingToTake, "Dead node PEER gave up resources.")
	case f.Enforced && f.Inherits():
		return because(TakeStopped, "node PEER has had time to stop all its resources")
	case f.Unproven:
		return because(AwaitOperator, Unproven)
	case !f.FenceDevice:
		return because(TakeUnprotected, "No STONITH device configured.")
	case f.Returning:
		return because(AwaitQuorum, "it has just restarted, and has not reported its groups yet")
	case f.Delegated:
		return because(AwaitFenceResult, "node PEER must be fenced: waiting for another node to report the result")
	case f.Fence == Fencing:
		return because(AwaitOwnFence, "it is being fenced")
	}
	return because(FenceFirst, "it is dead, but has not been fenced yet")
}

func (f Failover) lacksQuorum() bool {
	switch {
	case !f.Enforced:
		return false
	case f.MayHold:
		return !f.Inherits() && (!f.CanFence() || f.Off != MayRun)
	}
	return !f.MayTakeOver() && (f.Left || !f.MayContinue())
}

// Unproven is the reason for AwaitOperator.
const Unproven Reason = "neither a witness nor a fence device can show that PEER has stopped"

const noQuorum Reason = "this node has no quorum to take over"

func (f Failover) obstacle() Reason {
	switch {
	case !f.MayTakeOver():
		return noQuorum
	case f.StoppedBy.IsZero():
		return "it has not promised to stop, and no fence device is configured"
	}
	return "the time in which it must stop its groups (no_quorum stop) has not expired"
}
