package replica

import (
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// resyncCause says why a resync runs, in the words of the log. It is one of the constants below, or the
// result of a handshake. No decision depends on it.
//
// The code that decides on a resync names the cause. If bitmaps are exchanged first, or this node waits
// for the source to begin, the cause is kept in resyncDue.cause until then.
type resyncCause string

const (
	causeInvalidate   resyncCause = "the operator gave up the target's data with invalidate or invalidate-remote"
	causeDecided      resyncCause = "the operator chose a direction for the out-of-sync blocks with --reset-bitmap=no"
	causeResize       resyncCause = "the device has grown, and the added storage differs"
	causeCatchUp      resyncCause = "replication was paused by on-congestion pull-ahead, and the target catches up"
	causeLeftoverBits resyncCause = "both disks have the same generation, but some blocks are out of sync"
	causePeerStarted  resyncCause = "the peer started a resync of out-of-sync blocks while the nodes were connected"

	// causeUnknown is left for a peer that sets this node's state in a way that neither drbdd nor DRBD does.
	causeUnknown resyncCause = "unknown; see the log of the peer"
)

// handshakeCause returns the cause of the resync that a handshake has decided on. ps is the state of the peer.
func (v *volume) handshakeCause(d gi.Decision, ps state.State) resyncCause {
	if v.inSyncBefore(d) {
		switch {
		case v.peer.decided:
			return causeDecided
		case ps.Conn == wire.WFBitMapS && d.Conn == wire.WFBitMapT:
			return causePeerStarted
		}
	}
	return resyncCause(d.Cause)
}

// inSyncBefore reports whether a handshake starts a partial resync between nodes that were connected and in sync.
// The generation identifiers then look as if one node had continued alone, although it has only started this resync.
func (v *volume) inSyncBefore(d gi.Decision) bool {
	partial := d.OK && !d.FullSync && d.Conn != wire.Connected
	return v.st.InSync() && partial
}

// targetCause returns the cause of the resync that the peer begins now.
func (v *volume) targetCause() resyncCause {
	if v.st.Conn == wire.Behind {
		return causeCatchUp
	}
	return v.due.cause
}
