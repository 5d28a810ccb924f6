package arbiter

import "time"

// PowerStatus is the last status call of a peer's fence device. It is zero if none has begun since the peer was heard.
type PowerStatus struct {
	Began, Ended time.Time
	Answered     bool
	Off          bool      // The device has found the peer powered off.
	OnSince      time.Time // Every call since this time has been answered, and none with "off".
}

// PowerStage is what this node has done about the power of a dead peer, apart from fence operations.
type PowerStage uint8

// These are the stages.
const (
	PowerUntouched PowerStage = iota
	PoweredOn                 // This happens only once, so that an operator can still switch the peer off.
)

// Power is the evidence for the calls of a fence device that switch nothing off. It applies to two nodes.
// The answer "off" never replaces the vote of the witness: the peer could boot and win that vote with old data.
type Power struct {
	Loss
	Mode   Mode
	Stage  PowerStage
	Status PowerStatus

	ProbeAt   time.Time // This is the ProbeTime of a peer that is alive, or zero if the device is not asked early.
	DeadAt    time.Time // It is zero unless the peer is dead.
	OnPurpose bool      // The peer was stopped gracefully or declared off.
	Connected bool      // The peer's DRBD still answers.
	Fencing   bool      // A fence operation is using the device, and powers the peer on by itself.
	NeedsPeer bool      // This node cannot serve some group without the peer.

	Deadtime time.Duration
}

// PowerVerdict is the next call of the device.
type PowerVerdict uint8

// These are the verdicts.
const (
	LeavePower PowerVerdict = iota
	AskPower
	PowerPeerOn
)

// Decide returns the next call. It is asked only while no call runs.
func (p Power) Decide() Decision[PowerVerdict] {
	switch {
	case p.Mode == Passive, p.Mode == Stopping, p.OnPurpose, p.Fencing:
	case p.DeadAt.IsZero():
		if !p.ProbeAt.IsZero() && p.Status.Began.IsZero() {
			return p.askAt(p.ProbeAt)
		}
	case p.Connected, p.Mode == Maintenance:
	case p.NeedsPeer, !p.MayFence() && due(p.Now, p.DeadAt.Add(p.Deadtime)):
		return p.restore("node PEER is powered off, and this node cannot serve without it: it is powered on")
	}
	return because(LeavePower, "")
}

// restore powers the peer on once it is found off. That needs no proof, because a node may boot at any time.
func (p Power) restore(why Reason) Decision[PowerVerdict] {
	if p.Status.Off && p.Stage != PoweredOn {
		return because(PowerPeerOn, why)
	}
	return p.askAt(p.Status.Ended.Add(FenceRetry))
}

func (p Power) askAt(at time.Time) Decision[PowerVerdict] {
	if p.Now.Before(at) {
		return because(LeavePower, "").until(at)
	}
	return because(AskPower, "")
}

// ProbeTime returns when the device of a silent peer is first asked, so that its answer is there when deadtime ends.
func ProbeTime(lastHeartbeat time.Time, keepalive, deadtime time.Duration) time.Time {
	return lastHeartbeat.Add(max(deadtime/2, 2*keepalive))
}
