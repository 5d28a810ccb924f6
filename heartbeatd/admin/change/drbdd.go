package change

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/config/drbddcf"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/cluster"
)

// This file brings drbdd.cf into effect. drbdd reads it when it starts, and keeps its devices across a restart.

// reconnectTime is how long the mirrors may take to be in sync again after a restart.
const reconnectTime = 10 * time.Minute

// pending returns the settings of a file that the node's drbdd does not use. It returns none if that is unknown.
func (n *node) pending(text string, up []string) []string {
	if n.Drbdd == nil {
		return nil
	}
	return drbddcf.Pending(*n.Drbdd, text, up)
}

// drbddInEffect counts a file that hb has written as in effect, even if its restart is still due.
func (n *node) drbddInEffect(recorded string, isRecorded bool) string {
	switch disk := n.disk[drbddCF]; {
	case isRecorded && recorded == disk, n.Drbdd != nil && len(n.pending(disk, n.Up)) == 0:
		return disk
	case isRecorded && len(n.pending(recorded, n.Up)) == 0:
		return recorded
	case n.Drbdd != nil:
		return *n.Drbdd
	default:
		return disk
	}
}

func (v *survey) editsDrbdd() bool {
	return slices.ContainsFunc(v.nodes, func(n *node) bool {
		_, edited := v.wanted(n, drbddCF)
		return edited
	})
}

// staying returns the mirrors that are up, and that the change neither adds nor removes.
func (c *Change) staying(n *node) []string {
	old, _ := c.settingsOf(c.old[n.name], n)
	next, _ := c.settingsOf(c.next[n.name], n)
	return slices.DeleteFunc(slices.Clone(n.Up), func(r string) bool { return old[r] == "" || next[r] == "" })
}

// dependsOnPeer reports whether a restart on either node could take the only good copy of a mirror away from its Primary.
func dependsOnPeer(v *cluster.View) bool {
	return slices.ContainsFunc(v.Disks, func(d cluster.DiskView) bool {
		return d.Disk != "UpToDate" || d.PeerDisk != "UpToDate" && !slices.Contains([]string{"WFConnection", "StandAlone"}, d.Connection)
	})
}

// planDrbdd decides where drbdd is restarted, and says where that is left to the operator.
func (c *Change) planDrbdd() {
	for _, n := range c.nodes {
		old, next := c.old[n.name][drbddCF], c.next[n.name][drbddCF]
		if old == next && (c.Options.Services != allServices || n.Drbdd == nil) {
			continue
		}
		keys := n.pending(next, c.staying(n))
		if n.Drbdd == nil && len(n.Up) > 0 {
			keys = drbddcf.Pending(old, next, c.staying(n))
		}
		unused := fmt.Sprintf("Note: drbdd on %s uses the new value of %s only after a restart", n.name, List(keys))
		switch {
		case len(keys) == 0:
		case slices.ContainsFunc(keys, drbddcf.MovesState):
			c.effects = append(c.effects, unused+". All its mirrors must be down for that, so reboot the node with \"hb rolling --reboot\".")
		case n.Drbdd == nil || !n.DrbddUnit || n.view == nil && len(n.Up) > 0:
			c.effects = append(c.effects, unused+`; "drbdd --restart-advice" there says how.`)
		case n.view != nil && dependsOnPeer(n.view):
			c.effects = append(c.effects, unused+`. Run "hb apply" again when all mirrors are in sync.`)
		default:
			c.Drbdd = append(c.Drbdd, n.name)
		}
	}
}

// restartDrbdd does nothing if drbdd has the settings. It ends when the mirrors are as complete as before.
func (c *Change) restartDrbdd(ctx context.Context, n *node, set files.Set) (err error) {
	on := c.s.On(n.name)
	n.InUse, err = on.InUse(ctx)
	if err != nil || n.Drbdd != nil && len(n.pending(set[drbddCF], c.staying(n))) == 0 {
		return err
	}
	if v, err := c.s.View(ctx, n.name); err == nil && c.Phase == pending && dependsOnPeer(&v) {
		return fmt.Errorf("drbdd on %s was not restarted, because a mirror is no longer in sync", n.name)
	}
	if err := on.ReloadDrbdd(ctx); err != nil || n.view == nil {
		return err
	}
	restarted := time.Now()
	return c.s.AwaitView(ctx, n.name, reconnectTime, func(v cluster.View) (string, error) {
		for _, was := range n.view.Disks {
			i := slices.IndexFunc(v.Disks, func(d cluster.DiskView) bool { return d.Resource == was.Resource })
			switch {
			case was.PeerDisk != "UpToDate" || i >= 0 && v.Disks[i].Disk == "UpToDate" && v.Disks[i].PeerDisk == "UpToDate":
			case i >= 0 && strings.Contains(v.Disks[i].Connection, "Sync") || time.Since(restarted) < time.Minute:
				return "the mirror " + was.Resource + " is not in sync yet", nil
			case c.Phase == pending: // In a rollback, the peer may still have the rejected settings.
				return "", fmt.Errorf("the mirror %s has not connected after the restart of drbdd on %s", was.Resource, n.name)
			}
		}
		if time.Since(restarted) < 2*quietTime { // heartbeat may not have noticed the restart yet.
			return "drbdd has just started", nil
		}
		return "", nil
	})
}
