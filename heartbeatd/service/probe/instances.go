package probe

import (
	"slices"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// stoppedInstance returns an instance that the operator has stopped, or has not started yet, if the service works without
// it. A restart would interrupt the other instances. The last of units is the umbrella unit.
func stoppedInstance(units []systemd.Unit) (stopped systemd.Unit, ok bool) {
	if len(units) == 0 {
		return stopped, false
	}
	umbrella, parts := units[len(units)-1], units[:len(units)-1]
	if row := services.Find(umbrella.ID); row == nil || !row.Instances || !umbrella.Running() || !slices.ContainsFunc(parts, systemd.Unit.Running) {
		return stopped, false
	}
	mainRuns := slices.ContainsFunc(parts, func(u systemd.Unit) bool { return u.Running() && services.IsMainInstance(u.ID) })
	for _, u := range parts {
		switch {
		case u.Running(), u.Done():
		case u.EndedBySignal(), services.IsMainInstance(u.ID) && !mainRuns:
			return stopped, false
		default:
			stopped, ok = u, true
		}
	}
	return stopped, ok
}
