package snapshots

import (
	"cmp"
	"fmt"
	"os"
	"slices"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/wire"
)

// dataState says whether the disks of this node have all writes.
func dataState(w replica.View) control.DataState {
	state := control.DataCurrent
	for _, v := range w.Volumes {
		peerBehind := v.Pdsk == wire.Outdated || v.Pdsk == wire.Inconsistent
		switch {
		case v.Disk == wire.Outdated || overwritten(v):
			return control.DataOutdated
		case v.Disk != wire.UpToDate, v.Conn < wire.Connected && w.Role != wire.Primary && !peerBehind:
			state = control.DataDisconnected
		}
	}
	return state
}

// source describes the data of a snapshot that is taken now. It is called with mu held.
func (m *Manager) source() snapstore.Source {
	node, _ := os.Hostname() // without it, the node is shown as unknown
	return snapstore.Source{Node: node, State: string(dataState(m.view)), DataTime: m.lastCurrent}
}

// Find returns the snapshot that has this ID or name.
func Find(store *snapstore.Store, name string) (snapstore.Snapshot, error) {
	list := store.List()
	i := slices.IndexFunc(list, func(s snapstore.Snapshot) bool { return s.UniqueID == name })
	if i < 0 {
		i = slices.IndexFunc(list, func(s snapstore.Snapshot) bool { return s.Name == name })
	}
	if i < 0 {
		return snapstore.Snapshot{}, fmt.Errorf("there is no snapshot %q on this node; drbdadm snapshots lists them", name)
	}
	return list[i], nil
}

// ProveBase returns an error unless an image that is known by this name or ID can be taken for one of the snapshot.
// The peer, or a snapshot that was deleted, may have had the same name. If nobody has opened this snapshot as a device,
// the image is certainly of such another one.
func ProveBase(base snapstore.Snapshot, name string) error {
	version1 := base.State == ""
	switch {
	case name == base.UniqueID, base.Flags&snapstore.Exported != 0:
	case base.Reason != Manual && !version1: // its name has a random part
	case base.Reason == Manual && version1: // its views were not recorded, and its chain has to survive the upgrade
	default:
		return fmt.Errorf("the increment is refused: this node has no record of a copy of its snapshot %s, so your image may be of another snapshot with that name; "+
			"make a full copy, or give --since the ID of the snapshot that was copied; that is %s if the copy was made from this snapshot on this node", name, base.UniqueID)
	}
	return nil
}

// MarkExported records that an image of the snapshot may exist.
func (m *Manager) MarkExported(snap snapstore.Snapshot) error {
	s, err := m.working()
	if err != nil || snap.Reason == View {
		return err
	}
	return s.call(func() error {
		return s.store.UpdateFlags(func(id uint64, old snapstore.Flags) snapstore.Flags {
			if id == snap.ID {
				return old | snapstore.Exported
			}
			return old
		})
	})
}

// summary leaves out the damaged blocks, which take time to count.
func summary(s snapstore.Snapshot) control.Snapshot {
	return control.Snapshot{
		Name: s.Name, Created: s.Time.UTC(), Reason: s.Reason, Used: s.Bytes, ID: s.UniqueID, Node: s.Node,
		DataState: cmp.Or(control.DataState(s.State), control.DataUnknown), DataTime: s.DataTime.UTC(),
		Distrusted: s.Flags&(snapstore.Unchecked|snapstore.Distrusted) != 0,
	}
}

// Describe returns all that is known about snapshots of a store. It does not wait for I/O.
func Describe(store *snapstore.Store, list ...snapstore.Snapshot) []control.Snapshot {
	damage := map[int]map[uint64]snapstore.Damage{}
	out := make([]control.Snapshot, len(list))
	for i, s := range list {
		out[i] = summary(s)
		for _, v := range s.Volumes {
			if damage[v.Number] == nil {
				damage[v.Number] = store.Damage(v.Number)
			}
			out[i].Suspect += damage[v.Number][s.ID].Suspect.Bytes()
			out[i].Unreadable += damage[v.Number][s.ID].Unreadable.Bytes()
		}
	}
	return out
}
