package proofs

import (
	"path"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/wording"
)

const belowInterval = time.Minute

// watchBelowMounts reports the files that were written on the local disk in place of a mirror, wherever the groups run.
func (s *Prober) watchBelowMounts(node string, groups []resource.Group, exclude []string) {
	var all []string
	for _, g := range groups {
		for _, r := range g.Resources {
			if dir := r.Spec().FS.Dir; path.IsAbs(dir) {
				all = append(all, path.Clean(dir))
			}
		}
	}
	dirs := slices.DeleteFunc(slices.Clone(all), func(dir string) bool {
		return services.Within(path.Dir(dir), all...) || services.Within(dir, exclude...)
	})
	found := map[string]string{}
	for ok := len(dirs) > 0; ok; ok = pace.Sleep(s.Loop.Context(), belowInterval) {
		packages, busy := drillstate.Packages("/")
		if busy {
			continue
		}
		var list []problem.Trouble
		for _, dir := range dirs {
			if found[dir] = audit.WrittenBelow(dir, found[dir], packages); found[dir] != "" {
				list = append(list, problem.Trouble{Kind: "written_below_mount", Subject: path.Join(dir, services.StaleNote),
					Text: wording.OneLine(path.Join(dir, found[dir])) + " was written on the local disk of " + node + " while its mirror was not mounted, so the service lacks it"})
			}
		}
		s.Loop.Call(func() { s.belowMounts = list })
	}
}
