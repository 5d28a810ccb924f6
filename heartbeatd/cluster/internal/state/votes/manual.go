package votes

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file implements "no_quorum freeze" for two nodes without a witness. They have no quorum to count: each keeps what
// it runs, and takes over only what its peer has released, or what the operator has confirmed to be off.

// fieldWaits is in each status of a node that takes nothing over on silence, although it has no fence device.
const fieldWaits = "hbd_waits"

// waits includes the time until a new witness is in effect.
func (vt *Tally) waits() bool {
	awaitsWitness := vt.cfg.NextQuorum != nil && vt.cfg.NextQuorum.Witness != "" && vt.cfg.TrackCopies && !vt.Configured()
	return !vt.cfg.Fencing && (vt.cfg.ManualFailover || awaitsWitness)
}

// ReportWaiting adds fieldWaits to a status.
func (vt *Tally) ReportWaiting(status *message.Message) {
	if vt.waits() {
		status.Set(fieldWaits, "1")
	}
}

// ReceiveWaiting reads fieldWaits from the newest status of p.
func (vt *Tally) ReceiveWaiting(p *roster.Peer, status *message.Message) {
	if p.Proved() {
		vt.Of(p).Waits = status.Get(fieldWaits) != ""
	}
}

// Unproven returns arbiter.Failover.Unproven. A node whose witness is not used yet follows a peer that still waits.
func (vt *Tally) Unproven(p *roster.Peer) bool {
	follows := vt.Of(p).Waits && vt.Configured() && !vt.cfg.Fencing
	return (vt.waits() || follows) && !vt.Enforced() && !p.Fencing.DeclaredOff
}
