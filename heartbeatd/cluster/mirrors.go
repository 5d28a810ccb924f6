package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
)

// MirrorView is a volume of a DRBD resource, as this node sees it.
type MirrorView mirror.MirrorView

// Connected reports whether the mirror has a connection to its peer.
func (m MirrorView) Connected() bool { return mirror.MirrorView(m).Connected() }

// Resource returns the name of the mirror without its volume.
func (m MirrorView) Resource() string { return mirror.MirrorView(m).Resource() }

// AwaitsFencing reports whether I/O is suspended until the peer has been fenced.
func (m MirrorView) AwaitsFencing() bool { return mirror.MirrorView(m).AwaitsFencing() }

// Mirrors reports the state of the mirrors when it has changed.
type Mirrors struct {
	List        []MirrorView
	Unassigned  []MirrorView  // No group names these, but a script of any group may promote them.
	PingTimeout time.Duration // the longest ping-timeout of drbdd's resources; zero if it is not known
}

func (Mirrors) event() {}

// Scrub is the state of the running scrub of a mirror and the result of the last one.
type Scrub = mirror.Scrub

// BadBlocks counts the damaged 4 KiB blocks of this node's disk.
type BadBlocks = mirror.BadBlocks

// Suspension is the reason why applications wait for a mirror. It is empty while they do not.
type Suspension = mirror.Suspension

// Reasons for a suspension.
const (
	SuspendedFencing  = mirror.SuspendedFencing  // until the peer is fenced
	SuspendedNoData   = mirror.SuspendedNoData   // neither node has a usable disk
	SuspendedByUser   = mirror.SuspendedByUser   // drbdadm suspend-io
	SuspendedByKernel = mirror.SuspendedByKernel // /proc/drbd does not give the reason
	SuspendedStalled  = mirror.SuspendedStalled  // requests wait and none completes
	SuspendedNoDaemon = mirror.SuspendedNoDaemon // drbdd has ended or hangs; this matters only where the device is in use
	SuspendedResuming = mirror.SuspendedResuming // a new drbdd has not yet resumed the device of its predecessor
)

// Kinds of problems of a mirror. Their subject is the mirror's name.
const (
	KindMirrorSuspended    = mirror.KindMirrorSuspended
	KindMirrorNoData       = mirror.KindMirrorNoData
	KindMirrorSplitBrain   = mirror.KindMirrorSplitBrain
	KindMirrorDiskFailed   = mirror.KindMirrorDiskFailed
	KindMirrorDisconnected = mirror.KindMirrorDisconnected
	KindMirrorResync       = mirror.KindMirrorResync
	KindSnapshotStore      = mirror.KindSnapshotStore
	KindMirrorDifferences  = mirror.KindMirrorDifferences
	KindMirrorUnknown      = mirror.KindMirrorUnknown
	KindSlowCopy           = mirror.KindSlowCopy
	KindUnreadableBlocks   = mirror.KindUnreadableBlocks
	KindScrubChanged       = mirror.KindScrubChanged
	KindScrubOverdue       = mirror.KindScrubOverdue
)
