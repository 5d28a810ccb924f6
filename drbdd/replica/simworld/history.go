package simworld

import (
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// diskHistory is what the status of a node has shown about one disk since both nodes were last in sync. It outlives the
// daemon. The exceptions use it, so that a wrong flag or UUID alone cannot excuse the loss of data.
type diskHistory struct {
	wasInconsistent bool
	lostAsPrimary   bool // The node was Primary while this disk was not UpToDate.
	wasAhead        bool // The disk was UpToDate while that of the connected peer was not.
	wasPrimary      bool
}

func (h *diskHistory) record(now seen) {
	primary, good := now.role == wire.Primary, now.disk == wire.UpToDate
	h.wasInconsistent = h.wasInconsistent || now.disk == wire.Inconsistent
	h.lostAsPrimary = h.lostAsPrimary || (primary && !good)
	h.wasPrimary = h.wasPrimary || primary
	if good && now.conn >= wire.Connected && now.pdsk != wire.UpToDate {
		h.wasAhead = true
	}
}

// askedToLeave reports whether a detach or disconnect that the simulator has given to n is still unanswered.
func (n *node) askedToLeave() bool {
	for _, c := range n.cmds {
		switch c.do.(type) {
		case replica.DetachCmd, replica.Disconnect:
			return true
		}
	}
	return false
}
