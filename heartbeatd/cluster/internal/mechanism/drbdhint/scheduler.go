// Package drbdhint decides when DRBD gets a hint about a silent node, so that DRBD's timeouts run beside those of the
// cluster and not after them. No decision about a group depends on a hint.
package drbdhint

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

const (
	defaultPingTimeout = 500 * time.Millisecond // This is the default of drbd.conf.
	margin             = 200 * time.Millisecond // The hint must reach drbdd, and the new state must come back.
	watchEvery         = 100 * time.Millisecond
)

// Facts is what a Scheduler reads of the cluster.
type Facts interface {
	Now() time.Time
	DeclaredDead(node int) bool
	// SilentSince returns the time of the node's last status, and whether deadtime counts from it.
	SilentSince(node int) (at time.Time, deadtimeApplies bool)
	// AwaitsPowerOff reports whether a dead node may go down at any moment, because it is being fenced or has to stop
	// for lack of quorum. If only its heartbeats had stopped, DRBD would notice that after ping-int.
	AwaitsPowerOff(node int) bool
	// MirrorConnected reports whether any DRBD volume is connected.
	MirrorConnected() bool
	// RightWithout returns what no_quorum allows without the node, and whether that node is dead or has left.
	RightWithout(node int) (right quorum.Right, gone bool)
}

// Outlet passes the hints to DRBD.
type Outlet interface {
	Suspect(node int, dead bool)
	MayContinue(node int)
}

// sent records the last hints about a peer.
type sent struct {
	silence time.Time    // The last silence that was reported began at this time.
	watched time.Time    // This is the time of the last hint after the peer's death.
	right   quorum.Right // It is Unasked while the peer is there.
}

// Scheduler sends each hint when it is due.
type Scheduler struct {
	layout *model.Layout
	facts  Facts
	out    Outlet

	keepalive, pingTimeout time.Duration
	sent                   []sent
}

// New returns a Scheduler that has sent nothing.
func New(l *model.Layout, keepalive time.Duration, f Facts, out Outlet) *Scheduler {
	return &Scheduler{layout: l, facts: f, out: out, keepalive: keepalive, sent: make([]sent, len(l.Nodes))}
}

// SetPingTimeout records DRBD's ping-timeout.
func (s *Scheduler) SetPingTimeout(d time.Duration) { s.pingTimeout = d }

// Next returns when Suspect is due for a node; zero means never. deadline is when the node will be declared dead.
//
// A silent node is suspected once, just early enough for ping-timeout to end before the deadline. An earlier ping would
// turn an outage that the cluster survives into a disconnect.
func (s *Scheduler) Next(node int, deadline time.Time) time.Time {
	if s.facts.AwaitsPowerOff(node) && s.facts.MirrorConnected() {
		return model.Later(s.sent[node].watched.Add(watchEvery), s.facts.Now())
	}
	since, applies := s.facts.SilentSince(node)
	if deadline.IsZero() || !applies || s.sent[node].silence.Equal(since) {
		return time.Time{}
	}
	overdue := since.Add(s.keepalive + s.keepalive/4)
	return model.Later(deadline.Add(-max(s.pingTimeout, defaultPingTimeout)-margin), overdue)
}

// Suspect makes DRBD check its connection to the node.
func (s *Scheduler) Suspect(node int) {
	dead := s.facts.DeclaredDead(node)
	if dead {
		s.sent[node].watched = s.facts.Now()
	} else {
		s.sent[node].silence, _ = s.facts.SilentSince(node)
	}
	s.out.Suspect(node, dead)
}

// ReportRights sends MayContinue when the quorum decision about a lost node has changed in favour of this node.
func (s *Scheduler) ReportRights() {
	for _, node := range s.layout.Others {
		right, gone := s.facts.RightWithout(node)
		if gone && right != s.sent[node].right && right != quorum.Nothing {
			s.out.MayContinue(node)
		}
		s.sent[node].right = right
	}
}
