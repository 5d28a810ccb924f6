package storage

import (
	"maps"
	"slices"
)

// Isolate keeps the disconnected mirrors of a standby StandAlone while it waits to take over from a flapping peer, and
// until it has promoted them. Otherwise a resync could begin between two losses, and leave the local disk Inconsistent.
// A promotion that takes longer than deadtime may need the peer, so it ends the isolation too.
func (st *State) Isolate(waits bool) {
	for _, m := range st.Mirrors {
		_, done := st.isolated[m.Resource()]
		if waits && !done && !m.Primary && m.Disk == "UpToDate" && !m.Connected() && m.Connection != "StandAlone" {
			st.log.Infof("mirror %s is disconnected until the failover has ended", m.Resource())
			st.isolated[m.Resource()] = st.clock.Now
			st.out.Disconnect(m.Resource())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(st.isolated)) {
		volumes := st.Mirrors.OfResource(name)
		disconnected := len(volumes) > 0 && volumes[0].Connection == "StandAlone" // A connect must not overtake the disconnect.
		switch {
		case waits:
			st.isolated[name] = st.clock.Now
		case !st.roster.Recent(st.isolated[name]), disconnected && (volumes.Primary() || st.groups.Jobs.Idle()):
			delete(st.isolated, name)
			st.out.Connect(name)
		}
	}
}

// Isolates reports whether Isolate still has to connect a mirror again.
func (st *State) Isolates() bool { return len(st.isolated) > 0 }
