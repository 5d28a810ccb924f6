package simworld

import (
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// CrowdedMutations are the rules that RunCrowded must miss when they are taken out.
var CrowdedMutations = []Mutation{
	{"the peer is looked for while its last writes are in the cache", "D1 D3", dialUnsettled},
	{"a disk is outdated in memory only", "D5", outdatedInMemory},
	{"a source keeps on record that its target is outdated", "D5", sourceRemembers},
}

// dialUnsettled: a Secondary does not flush between two connections.
func dialUnsettled(m *mutant) {
	m.action = func(a replica.Action, out func(replica.Action), in func(replica.Event)) {
		if d, ok := a.(replica.Disk); ok && d.Op == replica.Flush {
			if v := m.View(); v.Role != wire.Primary && v.Conn < wire.WFReportParams {
				in(replica.DiskDone{ID: d.ID, OK: true})
				return
			}
		}
		out(a)
	}
}

// outdatedInMemory keeps the super block of an outdated disk as it was.
func outdatedInMemory(m *mutant) {
	m.keepSuper(func(v replica.VolumeView) bool { return v.Disk == wire.Outdated })
}

// sourceRemembers keeps the super block of a source as it was when all is sent.
func sourceRemembers(m *mutant) {
	m.keepSuper(func(v replica.VolumeView) bool { return v.Conn == wire.SyncSource && v.OOS == 0 })
}
