package simworld

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// This file checks the time in which the target of a resync is good, and its source has not heard of it. What goes wrong
// there shows in the data only after a crash and a promotion.

// followSource is called when the state of n has changed.
func (v *volume) followSource(n *node, old, now seen) {
	if isTarget(old.conn) && old.disk == wire.Inconsistent && now.disk == wire.UpToDate {
		v.synced[n.i] = true
		v.checkSource(n.peer())
	}
	if old.conn == wire.SyncSource {
		v.checkSource(n)
	}
	if old.conn != now.conn {
		v.synced[1-n.i] = false
	}
}

// sourceRecorded is called when metadata of n has become stable.
func (v *volume) sourceRecorded(n *node) {
	if n.seen[v.nr].conn == wire.SyncSource {
		v.checkSource(n)
	}
}

// checkSource: should n take its good target for outdated, or its disk say so, it would go on without fencing that.
func (v *volume) checkSource(n *node) {
	const alone = metadata.Consistent | metadata.WasUpToDate | metadata.PeerOutdated
	w, x, target := v.w, n.vol(v.nr), n.peer().vol(v.nr)
	switch {
	case !v.synced[1-n.i] || target == nil || target.Disk != wire.UpToDate || w.p.disk.Fencing == replica.DontCare || w.maySplit():
	case n.vols[v.nr].meta.flags&alone == alone:
		w.fail("D5", "%s vol %d: has on record that %s is outdated, which has ended its resync", n, v.nr, n.peer())
	case x != nil && x.Disk == wire.UpToDate && x.Conn < wire.Connected && x.Pdsk <= wire.Outdated:
		w.fail("D5", "%s vol %d: takes %s for %s, which has ended its resync", n, v.nr, n.peer(), x.Pdsk)
	}
}
