package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file receives the state of DRBD, and connects the node with packages copies, drbdhint and statecount.

// Mirrors reports the state of the mirrors when it has changed.
type Mirrors struct {
	List        []model.MirrorView
	Unassigned  []model.MirrorView // No group names these, but a script of any group may promote them.
	PingTimeout time.Duration      // the longest ping-timeout of drbdd's resources; zero if it is not known
}

func (Mirrors) event() {}

// StoreCopies writes hb_copies. CopiesStored ends it, and only one runs at a time.
type StoreCopies struct{ Records model.CopyRecords }

// CopiesStored reports whether the records are on disk.
type CopiesStored struct{ OK bool }

func (StoreCopies) action() {}
func (CopiesStored) event() {}

// MirrorEvidence returns what dopd needs, besides the View, to answer the fence-peer handler of a DRBD resource. The
// last Mirrors event must show a state from after the start of that handler.
func (n *Node) MirrorEvidence(resource string) arbiter.Local { return n.storage.Evidence(resource) }

// copyTimers runs after everything else in a Step, so that every answer that lets DRBD write alone has its claim.
func (n *Node) copyTimers() {
	if n.storage.Uses != nil {
		n.storage.UseTimers()
		n.recovery.StopSuperseded()
	}
	if n.storage.Copies != nil {
		n.storage.Copies.Forget(n.clock.Now, n.storage.Unassigned)
		for _, m := range n.storage.Tracked() {
			n.storage.ClaimCopy(m)
		}
		n.recovery.Evacuate()
		n.failover.IsolateMirrors()
	}
	n.recovery.ReleaseStale()
	if records, due := n.storage.NextWrite(n.clock.Now); due {
		n.do(StoreCopies{Records: records})
	}
}

// MayContinue reports that no_quorum now lets this node continue without a node that is dead or has left.
type MayContinue struct{ Node string }

func (MayContinue) action() {}

// mirrorsChanged applies a new state of the mirrors. A fence that waited only for DRBD to lose its peer begins at once.
func (n *Node) mirrorsChanged(ev Mirrors) {
	n.storage.SetMirrors(slices.Clone(ev.List), slices.Clone(ev.Unassigned))
	n.selfstop.Pause.NoteMirrors(n.clock.Now, facts{n}.MirrorConnected())
	n.hints.SetPingTimeout(ev.PingTimeout)
	n.services.MirrorsChanged(n.storage.Mirrors)
	n.failover.RetrySpared()
}

// RecallStandby tells drbdd that a failover waits for the connection of a DRBD resource.
type RecallStandby struct{ Resource string }

func (RecallStandby) action() {}

// StoreCounter writes hb_counter. CounterStored ends it, and only one runs at a time.
type StoreCounter struct{ Value uint64 }

// CounterStored reports whether the counter is on disk.
type CounterStored struct{ OK bool }

func (StoreCounter) action() {}
func (CounterStored) event() {}

// WatchClients names the groups at whose virtual IPs the daemon looks for clients. It replaces the previous list.
type WatchClients struct{ Groups []int }

// ClientArrived reports the first client of a group since WatchClients.
type ClientArrived struct{ Group int }

// OutdateCopy marks the local disks of a disconnected DRBD resource as Outdated. Nothing waits for it.
type OutdateCopy struct{ Resource string }

// ConnectCopy lets a StandAlone DRBD resource look for its peer again. Nothing waits for it.
type ConnectCopy struct{ Resource string }

// DisconnectCopy makes a DRBD resource StandAlone. Nothing waits for it.
type DisconnectCopy struct{ Resource string }

func (ConnectCopy) action()    {}
func (DisconnectCopy) action() {}
func (WatchClients) action()   {}
func (ClientArrived) event()   {}
func (OutdateCopy) action()    {}

func (o outlet) WatchClients(groups []int)  { o.n.do(WatchClients{Groups: groups}) }
func (o outlet) Outdate(resource string)    { o.n.do(OutdateCopy{Resource: resource}) }
func (o outlet) Disconnect(resource string) { o.n.do(DisconnectCopy{Resource: resource}) }
func (o outlet) Connect(resource string)    { o.n.do(ConnectCopy{Resource: resource}) }
