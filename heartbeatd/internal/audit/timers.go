package audit

import (
	"slices"

	"example.org/classicha.git/heartbeatd/config"
)

// checkTimers finds a persistent timer whose last run cannot move with its group.
func (a *audit) checkTimers(s service) {
	if slices.Contains(a.conf.RunsEverywhere, s.Raw) || slices.ContainsFunc(a.filesystems, func(f *filesystem) bool {
		return f.group == s.group && f.index < s.index && f.moves() && !f.bind
	}) {
		return
	}
	for _, name := range append(s.unit.list("ConsistsOf"), s.unit["Id"]) {
		if name != "" && a.loaded(name)["Persistent"] == "yes" {
			a.add(config.Warn, s.Pos, "put the timer after a mirrored file system of its group, or set Persistent=false",
				"%s has Persistent=true, but its last run stays on %s, so its job can run again after each switchover", name, a.Name)
		}
	}
}
