package audit

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

// checkTimers finds a repeating timer that has ended, and a calendar timer whose last run cannot move with its group.
func (a *audit) checkTimers(s service) {
	stampMoves := slices.Contains(a.conf.RunsEverywhere, s.Raw) || slices.ContainsFunc(a.filesystems, func(f *filesystem) bool {
		return f.group == s.group && f.index < s.index && f.moves() && !f.bind
	})
	for _, name := range append(s.unit.list("ConsistsOf"), s.unit["Id"]) {
		if !strings.HasSuffix(name, ".timer") {
			continue
		}
		switch timer := a.loaded(name); {
		case timer["SubState"] == "elapsed" && strings.Contains(timer["TimersMonotonic"], "OnUnit"):
			a.add(config.Warn, s.Pos, "add OnActiveSec= to the timer, so that its interval has a first run, and restart the timer",
				"%s should repeat, but has no next run on %s", name, a.Name)
		case !stampMoves && timer["Persistent"] == "yes" && timer["TimersCalendar"] != "":
			a.add(config.Warn, s.Pos, "put the timer after a mirrored file system of its group, or set Persistent=false",
				"%s has Persistent=true, but its last run stays on %s, so its job can run again after each switchover", name, a.Name)
		}
	}
}
