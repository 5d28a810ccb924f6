// Package disks decides how a mirror is grown, rebuilt, or brought out of a split brain. The observed copies go in, and
// either a refusal or the remaining steps come out. Nothing is recorded, so a command can be repeated from any state.
// The package is pure.
package disks

import (
	"fmt"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/internal/wording"
)

// Copy is a DRBD volume on one node.
type Copy struct {
	Node, Resource string
	Volume         drbd.Volume

	// These have the words of drbdsetup events2. They are empty while the resource is down.
	Role, State, Connection, Replication string

	Size, OutOfSync int64 // in bytes
	DiskSize        int64
	ReadError       string // It is empty if the disk can be read.
	SplitByRevert   bool   // drbdd has found a split brain with a reverted disk, which the UUIDs need not show.
	MountedOn       string
	UUIDs           *metadata.UUIDs // This is nil if the disk has no readable metadata.
}

// Mirror has the one or two copies of a volume.
type Mirror []Copy

// Step changes one copy.
type Step struct {
	Text   string
	Action Action
	Copy   Copy

	Growth   Growth // This is for Resize and GrowFileSystem.
	File     string // Save writes this file.
	FileSize int64  // This is for Allocate.
	LogSize  int64  // Erase creates the activity log for a mirror of this many bytes.
}

// Action is a kind of Step.
type Action string

// These are the actions.
const (
	Allocate       Action = "allocate"
	Erase          Action = "erase" // The disk loses its contents, and gets new metadata.
	Adjust         Action = "adjust"
	Connect        Action = "connect"
	Resize         Action = "resize"
	GrowFileSystem Action = "grow file system"
	Save           Action = "save"
	DiscardChanges Action = "discard"
)

// Name returns the volume's name for drbdadm.
func (c Copy) Name() string {
	if c.Volume.Implicit {
		return c.Resource
	}
	return fmt.Sprintf("%s/%d", c.Resource, c.Volume.Number)
}

// Attached reports whether DRBD uses the disk.
func (c Copy) Attached() bool { return !slices.Contains([]string{"", "Diskless", "Failed"}, c.State) }

// Connected reports whether the nodes have agreed on their data.
func (c Copy) Connected() bool { return c.Replication != "" && c.Replication != "Off" }

func (c Copy) primary() bool  { return c.Role == "Primary" }
func (c Copy) upToDate() bool { return c.State == "UpToDate" }
func (c Copy) internal() bool { return c.Volume.MetaDisk == "internal" }

// String describes the state of the copy.
func (c Copy) String() string {
	if c.State == "" {
		return fmt.Sprintf("%s is down on %s", c.Name(), c.Node)
	}
	return fmt.Sprintf("%s is %s and %s on %s", c.Name(), c.State, c.Connection, c.Node)
}

// capacity returns how much data the disk can hold beside metadata with that activity log.
func (c Copy) capacity(ring metadata.Ring) int64 {
	if !c.internal() {
		return c.DiskSize &^ (metadata.BlockSize - 1)
	}
	return storage.Room(c.DiskSize, ring)
}

// lineage is how the data of a copy relates to that of its peer.
type lineage int

const (
	unrelated lineage = iota // This includes a common ancestor so old that the bitmaps do not have the changes since.
	fresh                    // The metadata has never described any data.
	contained                // The peer has all that this copy has.
	newer
	diverged
)

func (c Copy) lineage(peer Copy) lineage {
	switch {
	case c.UUIDs == nil || peer.UUIDs == nil:
		return unrelated
	case c.UUIDs.Current&^1 == metadata.JustCreated:
		return fresh
	case (c.SplitByRevert || peer.SplitByRevert) && peer.UUIDs.Current&^1 != metadata.JustCreated:
		return diverged
	case c.UUIDs.Current|1 == peer.UUIDs.Current|1:
		return contained
	}
	switch gi.Compare(gi.CompareInput{Self: *c.UUIDs, Peer: *peer.UUIDs, Version: wire.MaxVersion, Features: wire.AllFeatures}).Result {
	case -1, -2:
		return contained
	case 1, 2:
		return newer
	case gi.SplitBrain:
		return diverged
	}
	return unrelated
}

func (c Copy) step(action Action, format string, args ...any) Step {
	return Step{Text: fmt.Sprintf(format, args...), Action: action, Copy: c}
}

// Split returns the copy on a node and that on its peer.
func (m Mirror) Split(node string) (own, peer Copy, err error) {
	i := slices.IndexFunc(m, func(c Copy) bool { return c.Node == node })
	switch {
	case i < 0:
		return own, peer, fmt.Errorf("%s has no copy of %s", node, m[0].Name())
	case len(m) != 2:
		return own, peer, fmt.Errorf("%s has the only copy of %s; add a second node with: hb node add HOST", node, m[0].Name())
	}
	return m[i], m[1-i], nil
}

// Synced reports whether all copies have all data.
func (m Mirror) Synced() bool {
	return !slices.ContainsFunc(m, func(c Copy) bool { return !c.upToDate() || c.Size != m[0].Size || len(m) > 1 && !c.Connected() })
}

// Syncing returns the copy that is the target of a resync.
func (m Mirror) Syncing() (target Copy, ok bool) {
	for _, c := range m {
		if c.Replication == "SyncTarget" || c.Replication == "PausedSyncT" {
			return c, true
		}
	}
	return target, false
}

// String describes the state of the copies, or the progress of their resync.
func (m Mirror) String() string {
	if c, ok := m.Syncing(); ok {
		text := fmt.Sprintf("%s on %s is %d%% synchronized, with %s to go", c.Name(), c.Node, 100-c.OutOfSync*100/max(c.Size, 1), wording.Size(c.OutOfSync))
		if c.Replication == "PausedSyncT" {
			text += " (paused; see drbdadm status)"
		}
		return text
	}
	var states []string
	for _, c := range m {
		states = append(states, c.String())
	}
	return strings.Join(states, ", and ")
}
