package storage

import (
	"maps"
	"slices"
)

// Isolate keeps the disconnected mirrors of a standby StandAlone while it waits to take over from a flapping peer, and
// until it has promoted them. Otherwise a resync could begin between two losses, and leave the local disk Inconsistent.
func (st *State) Isolate(waits bool) {
	for _, m := range st.Mirrors {
		_, done := st.isolated[m.Resource()]
		if waits && !done && !m.Primary && m.Disk == "UpToDate" && !m.Connected() && m.Connection != "StandAlone" {
			st.log.Infof("mirror %s is disconnected until the failover has ended", m.Resource())
			st.isolated[m.Resource()] = st.clock.Now
			st.out.Disconnect(m.Resource())
		}
	}
	if waits {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(st.isolated)) {
		volumes := st.Mirrors.OfResource(name)
		overtakes := st.roster.Recent(st.isolated[name]) && len(volumes) > 0 && volumes[0].Connection != "StandAlone"
		if !overtakes && (volumes.Primary() || st.groups.Jobs.Idle()) {
			delete(st.isolated, name)
			st.out.Connect(name)
		}
	}
}

// Isolates reports whether Isolate still has to connect a mirror again.
func (st *State) Isolates() bool { return len(st.isolated) > 0 }
