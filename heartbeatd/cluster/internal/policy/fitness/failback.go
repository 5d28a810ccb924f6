package fitness

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
)

// FailbackTime returns when the preferred node will have been active for failback_delay. Commands do not wait for that.
func (fj *Judge) FailbackTime(home *roster.Peer) time.Time {
	return home.ActiveAt.Add(fj.cfg.FailbackDelay)
}

// MayFailBack reports whether the groups may fail back to home now. With failback_delay, their mirrors must be in sync too.
func (fj *Judge) MayFailBack(home *roster.Peer, groups []int) bool {
	if home.Report.Unchecked || fj.Of(home, groups...).Grade != Fit || !fj.carriers.AllowsFailback(home.Index, groups) {
		return false
	}
	if fj.cfg.FailbackDelay == 0 {
		return true
	}
	if fj.clock.Now.Before(home.GraceUntil) && !fj.cfg.Mutated(mutation.ReturnUnheard) { // This node was suspended, and may have missed a reboot.
		return false
	}
	if (fj.clock.Now.Before(fj.FailbackTime(home)) || !fj.storage.InSync(groups)) && !fj.cfg.Mutated(mutation.ReturnAtOnce) {
		return false
	}
	fj.log.Infof("group %s fails back to %s, which has been active for %s", fj.cfg.GroupLabels(groups), home.Name, fj.clock.Now.Sub(home.ActiveAt).Round(time.Second))
	return true
}

// FailbackTimers pauses failback_delay while this node or the preferred node is in maintenance mode.
func (fj *Judge) FailbackTimers() {
	if fj.cfg.FailbackDelay != 0 {
		fj.roster.DiscountMaintenance()
	}
}
