package copies

import "time"

// extension is the time that this node adds to failover_lease because its fence device is slow.
type extension struct {
	by    time.Duration
	since time.Time
}

// ExtendLease announces a lease of at least the given length from now on. Without failover_lease it does nothing.
func (t *Tracker) ExtendLease(now time.Time, least time.Duration) {
	if by := max(least-t.lease, 0); t.lease > 0 && by != t.extension.by {
		t.extension = extension{by: by, since: now}
	}
}

// LeasesOf is Leases for one mirror. The extension counts only once the peer has answered a status that announced it,
// because the peer would otherwise continue alone at the end of the shorter lease.
func (t *Tracker) LeasesOf(m *Mirror) (own, peers time.Duration) {
	own, peers = t.Leases()
	if own > 0 && m.LeasedAt.After(t.extension.since) {
		own += t.extension.by
	}
	return own, peers
}

// SetFallbackLease sets the lease of a cluster with a witness, which is 0 while that witness is in use.
func (t *Tracker) SetFallbackLease(lease time.Duration) {
	if lease != t.lease {
		t.lease, t.extension, t.fallback = lease, extension{}, true
	}
}
