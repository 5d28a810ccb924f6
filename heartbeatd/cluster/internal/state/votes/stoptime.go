package votes

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// stopExtension gives a reload model.ReloadMargin more stop time, because no heartbeat is confirmed between the two incarnations.
// The node may use that time only if its peers wait for it. So the old incarnation ends only after they have confirmed a
// status that announces it, and the new one announces it until they have confirmed one of its own.
type stopExtension struct {
	requestedAt time.Time // All later statuses of this incarnation announce the extension.
	from        time.Time // After a reload, the stop time counts from here. It is never later than the start.
}

// PersistedConfirmation returns the time from which the next incarnation counts the stop time if this one is killed, or zero.
func (vt *Tally) PersistedConfirmation() (at time.Time) {
	switch {
	case !vt.Configured():
	case vt.PeerLacksSupport():
		at = vt.clock.Now // No peer relies on the stop of this node.
	default:
		at = vt.ConfirmedByPeer() // The next daemon does not report itself as exempt, so it gets no new stop time.
	}
	return at
}

// LastConfirmed returns the time from which the stop time counts.
func (vt *Tally) LastConfirmed() time.Time {
	return model.Later(vt.ConfirmedByPeer(), model.Later(vt.Resumed, vt.extension.from))
}

// ConfirmedByPeer includes the previous incarnation, whose groups still run.
func (vt *Tally) ConfirmedByPeer() time.Time {
	if at := vt.confirmed(); at.After(vt.stopTimeFrom) {
		return at
	}
	return vt.stopTimeFrom
}

// StopLimit returns when the groups must be stopped or paused, unless the peer confirms a later heartbeat before.
func (vt *Tally) StopLimit() time.Time {
	return vt.LastConfirmed().Add(vt.StopTime())
}

// ResumeStopTime is called just before maintenance mode ends. That mode has suspended the stop time, so a node that has
// lost its peer meanwhile gets all of it again.
func (vt *Tally) ResumeStopTime() {
	if at := vt.LastConfirmed(); at.After(vt.life.Maintenance.Since) && vt.clock.Now.Sub(at) > vt.cfg.Deadtime {
		vt.Resumed = vt.clock.Now
	}
}

// Exempt reports whether the peers must not rely on the stop time. After it has begun again, they would count it from an
// earlier heartbeat than this node does.
func (vt *Tally) Exempt() bool {
	return vt.life.InMaintenance() || vt.Resumed.Equal(vt.LastConfirmed()) && vt.clock.Now.Before(vt.StopLimit())
}

// MustStop reports whether the peers may take over the groups that run here after StopLimit. They do not if they know that this
// node is in maintenance mode.
func (vt *Tally) MustStop() bool {
	if vt.cfg.Quorum.Policy != quorum.Stop || !vt.Enforced() || !vt.groups.RunsSomething() {
		return false
	}
	return !vt.life.InMaintenance() || !vt.LastConfirmed().After(vt.life.Maintenance.Since)
}

// StopBegin returns when the stop scripts must begin in order to end by StopLimit.
func (vt *Tally) StopBegin() time.Time { return vt.StopLimit().Add(-vt.timeToStop()) }

// timeToStop returns the part of the no_quorum time that is left for the stop scripts. The part before it is for requesting the
// witness's vote, and allows for a newly started node being declared dead a little later.
func (vt *Tally) timeToStop() time.Duration {
	return min(vt.cfg.Quorum.Time*3/4, vt.cfg.Quorum.Time-model.StartupMargin-time.Second)
}

// RestoreStopTime continues the stop time of the previous incarnation.
func (vt *Tally) RestoreStopTime(confirmed time.Time, extended bool) {
	vt.stopTimeFrom = confirmed
	if extended && !confirmed.IsZero() {
		vt.extension.from = confirmed.Add(model.ReloadMargin)
	}
}

// RestartStopTime lets the stop time count from now.
func (vt *Tally) RestartStopTime() { vt.stopTimeFrom = vt.clock.Now }

// StopTime returns how long after its last confirmed heartbeat this node must have stopped all groups.
func (vt *Tally) StopTime() time.Duration { return vt.cfg.Deadtime + vt.cfg.Quorum.Time }

// BeginStopTime is called in the first step.
func (vt *Tally) BeginStopTime() {
	if vt.stopTimeFrom.IsZero() {
		vt.stopTimeFrom = vt.clock.Now // Groups that are found running get the full stop time.
	}
	if vt.extension.from.After(vt.clock.Now) {
		vt.extension.from = vt.clock.Now
	}
}

// AwaitsExtension reports whether a reload must wait. So a node that is cut off does not reload, which would disarm its watchdog.
func (vt *Tally) AwaitsExtension() bool {
	q := vt.Evidence()
	return vt.MustStop() && (!q.Witness || !q.MayContinue()) && !vt.ExtensionConfirmed()
}

func (vt *Tally) RequestExtension() {
	if vt.extension.requestedAt.IsZero() {
		vt.extension.requestedAt = vt.clock.Now
	} else if !vt.majority() {
		vt.log.Rarely("reload waits for quorum", "reload waits", model.Warn, "the reload waits until this node has quorum again")
	}
}

func (vt *Tally) ExtensionConfirmed() bool {
	at, requested := vt.confirmed(), vt.extension.requestedAt
	return !requested.IsZero() && at.After(requested) && vt.Fresh(at)
}

// announcedExtension returns what this node adds to the stop time in its statuses.
func (vt *Tally) announcedExtension() time.Duration {
	if vt.life.Reloading && !vt.extension.requestedAt.IsZero() || vt.extension.from.After(vt.ConfirmedByPeer()) {
		return model.ReloadMargin
	}
	return 0
}
