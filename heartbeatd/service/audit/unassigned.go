package audit

import (
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// checkUnassigned reports the mirrors of this node that haresources does not mention.
func (a *audit) checkUnassigned() {
	entries := a.entries()
	if len(entries) == 0 || slices.ContainsFunc(entries, func(e entry) bool { return e.Spec().Has(catalog.Stacked) }) { // It promotes the lower resource too.
		return
	}
	for _, m := range a.Mirrors().List {
		if m.Here && !m.Alone && !m.Stacked && !slices.ContainsFunc(a.mirrors, func(used mirror) bool { return used.Name == m.Name }) {
			a.add(config.Warn, config.Pos{File: entries[0].Pos.File}, "if a script promotes it, write drbddisk::"+m.Name+" before that script, and run hb tune; otherwise remove it from drbd.conf",
				"no group names the DRBD resource %s, so a failover does not check its data, and it can keep groups from moving while it is degraded", m.Name)
		}
	}
}
