package change

import (
	"slices"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// A step of a verb compares the nodes again, maybe hours after the operator has confirmed the plan. This file keeps it
// from removing a file of a peer that the plan has not named.

// removals returns the paths of the services that only the peer has, and that a copy would remove there.
func removals(compared *host.Services) (paths []string) {
	for _, d := range compared.Differences { // They are sorted, so a directory precedes its contents.
		if d.Ours == nil && !isBelow(d.Path, paths) {
			paths = append(paths, d.Path)
		}
	}
	return paths
}

func isBelow(name string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return samefiles.Below(name, dir) }) || manifest.NewPatterns(dirs).Cover(name)
}

// AnnounceRemovals is the part of a plan that names what Push or Apply will remove on a peer.
func AnnounceRemovals(s *run.Session, peer string, compared *host.Services) {
	paths := removals(compared)
	for _, name := range paths {
		s.Printf("Note: %s exists only on %s, and will be removed there; a backup is kept.", manifest.Printable(name), peer)
	}
	if s.Removals == nil {
		s.Removals = map[string][]string{}
	}
	s.Removals[peer] = paths
}

// AnnounceRemovals is for a verb that shows its own plan, and later calls Apply.
func (c *Change) AnnounceRemovals() {
	for _, n := range c.nodes {
		if compared := c.services[n.name]; compared != nil {
			AnnounceRemovals(c.s, n.name, compared)
		}
	}
}

// announced returns the test for the removals on a peer that the verb's plan has named.
func announced(s *run.Session, peer string) func(name string) bool {
	return func(name string) bool { return isBelow(name, s.Removals[peer]) }
}

// mayRemove is announced for a change. One that is resumed has the paths of its plan in its record.
func (c *Change) mayRemove(peer string) func(name string) bool {
	switch {
	case c.history.find(c.ID) != nil:
		planned := slices.Concat(c.Saved[peer], c.servicePaths())
		return func(name string) bool { return slices.Contains(planned, name) }
	case c.Options.withinPlan:
		return announced(c.s, peer)
	}
	return func(string) bool { return true } // Its own plan is yet to be shown.
}

// keepOthers takes the removals that are not allowed out of a comparison.
func keepOthers(peer string, compared *host.Services, allowed func(name string) bool) (remarks []string) {
	kept := slices.DeleteFunc(removals(compared), allowed)
	compared.Omit(func(name string) bool { return isBelow(name, kept) })
	for _, name := range kept {
		remarks = append(remarks, peer+": "+manifest.Printable(name)+`  exists only there and was kept; "hb apply" removes it`)
	}
	return remarks
}
