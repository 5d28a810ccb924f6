package audit

import (
	"cmp"
	"slices"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/writes"
)

// This file completes the data directories that the settings name with those that the running service uses.

// usage returns what the units of a service write now.
func (a *audit) usage(s service) writes.Usage {
	if a.Observe == nil || s.unit == nil || services.IsTrigger(s.Raw) {
		return writes.Usage{}
	}
	q := writes.Query{Services: []writes.Service{a.writer(s)}, Exclude: a.excluded()}
	for _, f := range a.filesystems {
		if f.Spec().FS.OwnsDevice() && !a.foresees {
			q.Mirrored = append(q.Mirrored, f.dir)
		}
	}
	return a.Observe(q)[0]
}

// writer says how the processes of a unit are found.
func (a *audit) writer(s service) writes.Service {
	w := writes.Service{Name: cmp.Or(s.Spec().StockUnit, s.Spec().Name), Cgroups: []string{s.unit["ControlGroup"]}, StateDirs: writes.StateDirs(s.unit["StateDirectory"])}
	for _, part := range s.unit.list("ConsistsOf") {
		w.Cgroups = append(w.Cgroups, a.loaded(part)["ControlGroup"])
	}
	return w
}

// excluded returns the words of proofs_exclude. The operator has said that data in those directories need not fail over.
func (a *audit) excluded() []string {
	if a.conf == nil || a.conf.Ext == nil {
		return nil
	}
	return a.conf.Ext.ProofsExclude
}

// withObserved adds the directories of the service's open data files to those that are known. A file that is not certain
// counts if the service writes nothing to a mirror, or if a setup has nothing else to go by. The host has no directory
// for a file in the layer of a container, so only the status reports that.
func (a *audit) withObserved(s service, known []location) []location {
	u, list := a.usage(s), slices.Clone(known)
	mirrored := u.OnMirror || slices.ContainsFunc(u.Local, func(f writes.File) bool { return a.resolve(f.Path).on != nil })
	guesses := !mirrored
	if a.conf == nil || a.foresees {
		guesses = s.stock == nil
	}
	for _, f := range u.Local {
		covers := func(l location) bool { return within(f.Path, a.resolve(l.dir).path) }
		if f.InImage || !f.Certain && !guesses || slices.ContainsFunc(list, covers) {
			continue
		}
		l := location{dir: f.Dir, source: "it writes there now", optional: !f.Certain}
		if isSystemDir(f.Dir) { // No mirror can replace it, and an exclusion would cover too much.
			l.dir, l.file = f.Path, true
		}
		list = append(list, l)
	}
	return list
}
