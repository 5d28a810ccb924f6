package simworld

import (
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/wire"
)

// corner is a situation that is worth a look: Corners counts the runs that were there.
type corner int

const (
	bothGone corner = iota
	bothGoneCut
	disklessPrimary
	disklessPrimaryAlone
	disklessPrimaryDies
	attachToDiskless
	attachToDisklessPrimary
	attachAlone
	attachConnected
	sourceFails
	targetFails
	lateFlush
	noBuffers
	manyPackets
	twoPrimaries
	superseded
	retried
	primariesPart
	corners
)

var cornerNames = [corners]string{
	"both disks gone", "both disks gone while the link is cut", "Primary without a disk", "Primary without a disk and a peer",
	"Primary without a disk loses its power", "attach to a node without a disk", "attach to a Primary without a disk",
	"attach without a peer", "attach with a peer", "source of a resync loses its disk", "target of a resync loses its disk",
	"last flush of a resync takes more than 10 s", "no buffers for what the peer sends", "packets wait in the core",
	"two Primaries write", "a write is superseded", "a write is made again", "one of two Primaries goes on alone",
}

// Corners counts runs by the corners that they came to.
type Corners [corners]int

// String has a line for each corner.
func (c Corners) String() string {
	var b strings.Builder
	for i, n := range c {
		fmt.Fprintf(&b, "\n%7d %s", n, cornerNames[i])
	}
	return b.String()
}

func (w *world) at(c corner) { w.stats.Corners[c] = 1 }

// corner notes which corner a volume is in after a change of its state.
func (n *node) corner(nr int, old, now seen) {
	w := n.w
	gone := now.disk <= wire.Failed && old.disk > wire.Failed
	if now.disk <= wire.Failed {
		if p := n.peer().vol(nr); p != nil && p.Disk <= wire.Failed && n.ready && n.peer().ready {
			w.at(bothGone)
			if w.cut {
				w.at(bothGoneCut)
			}
		}
		if now.role == wire.Primary {
			w.at(disklessPrimary)
			if now.conn < wire.Connected {
				w.at(disklessPrimaryAlone)
			}
		}
	}
	if gone && (old.conn == wire.SyncSource || old.conn == wire.PausedSyncS) {
		w.at(sourceFails)
	}
	if gone && (old.conn == wire.SyncTarget || old.conn == wire.PausedSyncT) {
		w.at(targetFails)
	}
	if old.disk <= wire.Negotiating && now.disk > wire.Negotiating && n.ready {
		switch p := n.peer().vol(nr); {
		case now.conn < wire.Connected:
			w.at(attachAlone)
		case p != nil && p.Disk <= wire.Failed:
			w.at(attachToDiskless)
			if p.Role == wire.Primary {
				w.at(attachToDisklessPrimary)
			}
		default:
			w.at(attachConnected)
		}
	}
}

// lateFlush notes a flush that takes longer than the source of a resync used to wait.
func (n *node) lateFlush(nr int, takes time.Duration) {
	if takes < 10*time.Second {
		return
	}
	if x := n.vol(nr); x != nil && x.Conn == wire.SyncTarget && x.OOS == 0 {
		n.w.at(lateFlush)
	}
}

// dies notes in which state a node loses its power.
func (n *node) dies() {
	for nr := range n.vols {
		if x := n.vol(nr); x != nil && x.Role == wire.Primary && x.Disk <= wire.Failed {
			n.w.at(disklessPrimaryDies)
		}
	}
}
