package arbiter

import (
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Lead is what a node tells its peer about the peer's copy of a mirror.
type Lead uint8

// These are the values of Lead.
const (
	LeadUnknown Lead = iota // The mirror has not been connected since this daemon started.
	Level                   // The peer has every write that this node has acknowledged.
	Ahead                   // This node may acknowledge writes that the peer lacks.
	Withdrawn               // Both nodes were Ahead and have recorded that, and this one is Secondary. It is sent as LeadUnknown.
)

// Record is what a node has learned from its peer about its own copy. The values are stored in hb_copies.
type Record string

// These are the values of Record.
const (
	Unrecorded Record = ""
	Current    Record = "current"
	Stale      Record = "stale"
	Reverted   Record = "reverted" // The node went back in time. Only a connection of DRBD or a forced promotion ends this.

	// The node has continued without its peer. With track_copies, only WroteAlone is used, and it includes Current.
	WroteAlone  Record = "ahead"
	HadClients  Record = "reached"
	ServedAlone Record = "served"
)

// Bars reports whether the record forbids a promotion without the peer.
func (r Record) Bars() bool { return r == Stale || r == Reverted }

// Report is the part of a heartbeat that is about one mirror.
type Report struct {
	Lead   Lead
	Barred bool // The sender will not be promoted alone, even after a reboot, until the receiver reports Level or withdraws its claim.
	Tracks bool // The sender has track_copies, so it reports a Lead once the mirror is connected. Only the receiver sets this.
}

// Disk sums up the local state of a DRBD resource.
type Disk uint8

// These are the values of Disk.
const (
	DiskUnknown  Disk = iota // DRBD does not answer, or is between two states.
	PeerUpToDate             // The mirror is connected, and the peer has all data.
	PeerBehind               // The local disk is UpToDate, and DRBD knows that the peer's is not.
	PeerUnknown              // The local disk was UpToDate when the connection was lost.
	NeverMet                 // The local disk is Consistent: DRBD has not met its peer since it attached the disk.
	Unusable                 // The mirror is disconnected, and the local disk is Outdated or worse.
)

// NoCopy reports whether a disk in this DRBD state holds no usable data, not even old data. Nothing may advise forcing it.
func NoCopy(state string) bool {
	return state == "Inconsistent" || state == "Diskless" || state == "Failed"
}

// Copy is one node's state of the protocol of track_copies, for one mirror.
type Copy struct {
	Disk     Disk
	Primary  bool
	Diskless bool // DRBD cannot compare the copies, because a local disk is missing. This must be set before Observe.

	Lead    Lead
	AheadAt time.Time // Lead became Ahead at this time.
	Record  Record

	Peer    Report
	HeardAt time.Time // The peer's last report arrived at this time.
	EchoOf  time.Time // The peer had then received the report that this node sent at this time.

	GrantedAt time.Time // The peer's lease began no later than this.
	LeasedAt  time.Time // This node's lease began at this time.
	FencedAt  time.Time // The peer was first known to be off at this time, and has not answered since.
}

// Observe takes the state of DRBD.
func (c *Copy) Observe(now time.Time, disk Disk, primary bool) {
	if primary && !c.Primary && disk == PeerBehind && c.Record == Stale {
		c.Record = Unrecorded // The operator has forced the promotion, so this copy gets writes of its own.
	}
	c.Disk, c.Primary = disk, primary
	c.becomeLevel()
	c.reviewClaim(now)
}

func (c *Copy) becomeLevel() {
	if c.Disk == PeerUpToDate && !c.MissesNewerDisk() {
		c.Lead, c.AheadAt, c.GrantedAt = Level, time.Time{}, later(c.GrantedAt, c.HeardAt)
	}
}

// MissesNewerDisk reports whether the missing local disk may have writes that the peer lacks. Without that disk, DRBD accepts
// any peer that calls itself UpToDate, unless this node is Primary. A peer that has just started has not reported its bar yet.
func (c *Copy) MissesNewerDisk() bool {
	unreported := c.HeardAt.IsZero() || c.Disk == PeerUpToDate && c.Peer.Tracks && c.Peer.Lead == LeadUnknown
	return c.Diskless && !c.Primary && c.Lead != Level && (c.Lead == Ahead || c.Peer.Barred || unreported)
}

// ResumeClaim is called before Observe for a Secondary without a disk, if the last incarnation had the right to continue
// alone. The node must assume that it has. The record from before the boot decides, because the peer claims the lead as
// soon as it sees that the disk is missing.
func (c *Copy) ResumeClaim(now time.Time, stored Record) {
	if c.Lead == LeadUnknown && !stored.Bars() && c.Record != Reverted {
		c.Claim(now)
	}
}

// reviewClaim lets a barred Secondary withdraw its claim once the peer has recorded it. Of two copies that both seem to be
// ahead, only the one that is in use then loses its bar.
func (c *Copy) reviewClaim(now time.Time) {
	switch {
	case c.Record.Bars() && !c.Primary && (c.Lead == Withdrawn || c.Acknowledged()):
		c.Lead = Withdrawn
	case c.Disk == PeerBehind, c.Lead == Withdrawn:
		c.Claim(now)
	}
}

// Claim announces that this node may write alone. It must precede every answer that lets DRBD do so.
func (c *Copy) Claim(now time.Time) {
	if c.Lead != Ahead {
		c.Lead, c.AheadAt = Ahead, now
	}
}

// Receive takes the peer's newest report. echoOf is zero if the peer has not heard this incarnation; the report may then
// be older than the record on disk.
func (c *Copy) Receive(now time.Time, r Report, echoOf time.Time) {
	c.Peer, c.HeardAt, c.EchoOf = r, now, echoOf
	if c.Lead == Level || c.GrantedAt.IsZero() { // An earlier incarnation may have granted a lease too.
		c.GrantedAt = now
	}
	if echoOf.After(c.FencedAt) {
		c.FencedAt = time.Time{}
	}
	switch {
	case c.Record == Reverted: // The peer reports what it knew of the copy before the revert.
	case c.Record == Stale && c.Primary && c.Disk == PeerBehind && c.Acknowledged() && r.Lead == LeadUnknown:
		c.Record = Unrecorded
	case r.Lead == Ahead:
		c.Record = Stale
	case r.Lead == Level && !echoOf.IsZero():
		c.Record, c.LeasedAt = Current, echoOf
	}
	if c.Diskless && !c.Primary {
		c.becomeLevel()
	}
	c.reviewClaim(now)
}

// Fenced notes that the peer is off.
func (c *Copy) Fenced(now time.Time) {
	if c.FencedAt.IsZero() {
		c.FencedAt = now
	}
}

// Delayed corrects the times of the events after since, when the daemon finds that it has been suspended. It dates the
// events that have queued up meanwhile to the start of the suspension, which would let the two leases overlap.
func (c *Copy) Delayed(since, now time.Time) {
	for _, at := range []*time.Time{&c.HeardAt, &c.GrantedAt, &c.FencedAt} {
		if at.After(since) {
			*at = now
		}
	}
}

// Acknowledged reports whether the peer has barred itself in answer to the present claim.
func (c *Copy) Acknowledged() bool {
	return c.Lead == Ahead && c.Peer.Barred && c.EchoOf.After(c.AheadAt)
}

// Settled reports whether the peer's record can be relied on. Until then, this node must keep the witness's vote.
func (c *Copy) Settled() bool { return c.Lead == Level || c.Lead == Withdrawn || c.Acknowledged() }

// Cedes reports whether this node leaves the mirror's group to a live peer, because it could not promote the mirror.
func (c *Copy) Cedes() bool {
	return c.Record == Reverted || c.Record == Stale && !c.Primary && (c.Disk != PeerUpToDate || c.MissesNewerDisk())
}

// IsContested reports whether this stale copy may have writes of its own, and the peer's copy is barred too.
func (c *Copy) IsContested() bool {
	return c.Record == Stale && !c.Primary && c.Disk == PeerBehind && c.Peer.Barred
}

// Uninformed reports whether neither DRBD nor a status of the peer has shown what happened while this node was down.
func (c *Copy) Uninformed() bool { return c.Disk == NeverMet && c.HeardAt.IsZero() }

// Ceded is the obstacle of a stale copy for which Cedes is true.
const Ceded Reason = "the local copy of RESOURCE is out of date, and the mirror does not reach that of PEER"

// Tracking is the evidence of track_copies about one mirror.
type Tracking struct {
	Copy
	Now       time.Time
	Lease     time.Duration // This node must fence within this time. It is zero if the peer never continues without that.
	PeerLease time.Duration // The peer has promised the same. It is zero if the peer has not.
	Electable bool          // This node has won the witness's vote in a contest, or can still request it.
	PeerLate  bool          // This node may be unable to receive, or its cable may flap, so it must not make the peer give up its copy.
	Yields    bool          // The peer can reach the clients and take over, and this node cannot reach them.
	Succeeds  bool          // This node has got the group from a live peer, which may have no disk that could be outdated.
	Released  bool          // Replication has just been lost, and this Secondary neither runs nor starts the group.
	NoCopy    bool          // NoCopy is true of a local volume. This changes only the wording of an obstacle.
}

// PeerLeaseEnd returns when the peer has lost its right to be promoted, even if its clock is slow. Zero means never.
func (t *Tracking) PeerLeaseEnd() time.Time {
	if t.PeerLease == 0 || t.GrantedAt.IsZero() {
		return time.Time{}
	}
	return t.GrantedAt.Add(quorum.WithMargin(t.PeerLease))
}

// WaiveLeases applies the promise of a node that gives way: it will not continue alone at the end of its peer's lease.
// The promise binds this node until the peer has answered a status that was sent after gaveWay.
func (t *Tracking) WaiveLeases(gaveWay time.Time, peerGivesWay bool) {
	if peerGivesWay && t.Peer.Lead == Level {
		t.Lease = 0
	}
	if !gaveWay.IsZero() && !t.EchoOf.After(gaveWay) {
		t.PeerLease = 0
	}
}

// Claims reports whether this node has lost replication, and wants to continue as the Primary or to succeed it.
func (t *Tracking) Claims() bool {
	return (t.Primary || t.Succeeds && t.Peer.Lead == Level) && t.Disk == PeerUnknown && t.Record != Stale && !t.Yields
}

const (
	forceRemedy      = `start PEER, or make sure that it is powered off and accept the loss of its last writes with "drbdadm primary --force RESOURCE"`
	leaseRemedy      = `start PEER, or make sure that it is powered off and accept the loss of such writes with "hb takeover --off PEER"`
	attachRemedy     = `attach it, or accept the loss of its last writes with "drbdadm primary --force RESOURCE"`
	attachHereRemedy = attachRemedy + " on PEER"
	chooseRemedy     = `connect the mirror, or run "drbdadm primary --force RESOURCE" on the node whose data is to be kept`
	orForce          = "; " + forceRemedy

	leaseExpired Reason = "PEER was not fenced in time, and may have written to RESOURCE alone; " + leaseRemedy
)

// Uncompared is the obstacle of a Consistent or stale copy beside a peer without a disk, unless only that peer is barred.
const Uncompared Reason = "the missing disk of PEER may have newer data of RESOURCE; " + attachRemedy

// NewerDiskMissing is the obstacle of a node for which MissesNewerDisk is true.
const NewerDiskMissing Reason = "the missing local disk may have newer data of RESOURCE than that of PEER; " + attachHereRemedy

// Contested is the obstacle of a copy that was written alone, as the peer's was.
const Contested Reason = "both this node and PEER may have written to RESOURCE alone; " + chooseRemedy

// NoUsableCopy is the obstacle of a node for whose disk NoCopy is true.
const NoUsableCopy Reason = "the local disk holds no usable copy of RESOURCE; start PEER, or restore a backup if its data is lost"

// Parts separates an obstacle from its remedy, if that is one of those which can lose data.
func (r Reason) Parts() (fact, remedy Reason) {
	for _, risky := range []string{forceRemedy, leaseRemedy, attachRemedy, attachHereRemedy, chooseRemedy} {
		if before, found := strings.CutSuffix(string(r), "; "+risky); found {
			return Reason(before), Reason(risky)
		}
	}
	return r, ""
}

// NeedsForce reports whether there is an obstacle that only "drbdadm primary --force" overrides.
func (t *Tracking) NeedsForce() bool {
	why := t.obstacle()
	return why != "" && why != leaseExpired && t.Disk != PeerUpToDate
}

// Obstacle returns why this copy must not be promoted while the peer is gone, or "" if it may.
func (t *Tracking) Obstacle() Reason {
	why := t.obstacle()
	if t.NoCopy && why != "" {
		return NoUsableCopy
	}
	return why
}

func (t *Tracking) obstacle() Reason {
	switch {
	case t.Record == Reverted:
		return "this node went back in time, and its copy of RESOURCE has not been compared with that of PEER since" + orForce
	case t.Primary, t.Disk == PeerBehind && t.Record != Stale:
	case t.Record == Stale, t.Disk == Unusable:
		return Superseded
	case t.Disk == NeverMet && (t.Record != Current || !t.Electable):
		return "PEER may have written to RESOURCE while this node was down" + orForce
	case t.Lease > 0 && !t.Leased():
		return leaseExpired
	}
	return ""
}
