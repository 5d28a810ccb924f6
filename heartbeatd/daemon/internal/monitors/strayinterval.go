package monitors

import (
	"context"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file keeps an idle standby from starting the status programs of all resources at the shortest monitor interval.

// stoppedLimit is the longest time for which the answer "stopped" is used again.
const stoppedLimit = 30 * time.Second

// unitStamp changes whenever systemd starts or stops a unit, and whenever a unit is masked.
type unitStamp [3]int64

func unitChanges() (stamp unitStamp) {
	for i, dir := range []string{"/run/systemd/units", "/run/systemd/system", "/etc/systemd/system"} {
		if info, err := os.Stat(dir); err == nil {
			stamp[i] = info.ModTime().UnixNano()
		}
	}
	return stamp
}

// stoppedResult says that a resource was stopped, and could have been started.
type stoppedResult struct {
	until time.Time
	units unitStamp
}

func (r stoppedResult) holds(now time.Time, units unitStamp) bool {
	return now.Before(r.until) && units == r.units
}

// foundStopped returns a result that lasts for the interval of the resource's own monitors. That of a unit lasts for the
// longest of them, because its start changes the stamp.
func (s *Set) foundStopped(ctx context.Context, at model.ResourceAt, now time.Time, units unitStamp) stoppedResult {
	shortest, longest := stoppedLimit, time.Duration(0)
	for _, w := range s.watched {
		if w.Group == at.Group && w.Resource == at.Resource {
			shortest, longest = min(shortest, w.Interval), max(longest, w.Interval)
		}
	}
	if how, _ := s.Runner.Question(ctx, s.Groups[at.Group].Resources[at.Resource]); how.Unit != "" && units[0] != 0 {
		shortest = stoppedLimit
	}
	return stoppedResult{now.Add(min(shortest, longest)), units}
}
