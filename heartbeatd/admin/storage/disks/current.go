package disks

import (
	"fmt"
	"slices"
)

// Current returns why the copy on a node may lack data that another node has, or nil. If stopped is set, no node may be Primary.
func (m Mirror) Current(node string, stopped bool) error {
	i := slices.IndexFunc(m, func(c Copy) bool { return c.Node == node })
	if i < 0 {
		return fmt.Errorf("%s has no copy of the data; choose another node with --keep", node)
	}
	own := m[i]
	if !own.upToDate() {
		return fmt.Errorf("the copy of %s on %s is not up to date (%v); repair the mirror, or choose another node with --keep", own.Resource, node, own)
	}
	replicates := slices.Contains([]string{"Established", "SyncSource", "PausedSyncS", "VerifyS", "VerifyT"}, own.Replication)
	for _, c := range m {
		switch {
		case stopped && c.primary():
			return fmt.Errorf("%s is still Primary on %s; stop what uses it there", c.Resource, c.Node)
		case c.Node != node && !replicates && c.State != "Outdated" && c.State != "Inconsistent":
			return fmt.Errorf("%s is not connected, and %s may have data that %s lacks (%v); repair the mirror first", c.Resource, c.Node, node, c)
		}
	}
	return nil
}

// Ahead reports whether the peer of a node has written data that the node lacks. The mirror may be down.
func (m Mirror) Ahead(node string) bool {
	own, peer, err := m.Split(node)
	return err == nil && slices.Contains([]lineage{newer, diverged}, peer.lineage(own))
}
