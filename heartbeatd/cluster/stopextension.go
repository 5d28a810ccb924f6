package cluster

import "time"

// stopExtension gives a reload reloadMargin more stop time, because no heartbeat is confirmed between the two incarnations.
// The node may use that time only if its peers wait for it. So the old incarnation ends only after they have confirmed a
// status that announces it, and the new one announces it until they have confirmed one of its own.
type stopExtension struct {
	requestedAt time.Time // All later statuses of this incarnation announce the extension.
	from        time.Time // After a reload, the stop time counts from here. It is never later than the start.
}

// awaitsExtension reports whether a reload must wait. So a node that is cut off does not reload, which would disarm its watchdog.
func (s *shutdown) awaitsExtension() bool {
	q := s.n.quorum.evidence()
	return s.mustStop() && (!q.Witness || !q.MayContinue()) && !s.extensionConfirmed()
}

func (s *shutdown) requestExtension() {
	if n := s.n; s.extension.requestedAt.IsZero() {
		s.extension.requestedAt = n.now
	} else if !n.quorum.majority() {
		n.complain("reload waits for quorum", "reload waits", Warn, "the reload waits until this node has quorum again")
	}
}

func (s *shutdown) extensionConfirmed() bool {
	at, requested := s.n.quorum.confirmed(), s.extension.requestedAt
	return !requested.IsZero() && at.After(requested) && s.n.quorum.fresh(at)
}

// announcedExtension returns what this node adds to the stop time in its statuses.
func (s *shutdown) announcedExtension() time.Duration {
	if s.reload && !s.extension.requestedAt.IsZero() || s.extension.from.After(s.confirmedByPeer()) {
		return reloadMargin
	}
	return 0
}
