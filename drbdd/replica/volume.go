package replica

import (
	"fmt"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/internal/metastore"
	"example.org/classicha.git/drbdd/replica/internal/rangelock"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// volume is one device of the resource. What changes together is a part with a type of its own; the rule is
// told there.
type volume struct {
	r             *Resource
	nr, minor     int
	st            state.State // without the flags that all volumes share: see state()
	quiet         bool        // changes are logged by the caller
	sizing        sizing
	count         Counters
	metaStats     metastore.Stats
	discardMyData bool // after a split brain: see discarded

	discardsRefused string // why the last discard was refused, so that each cause is logged once a day
	refusalLogged   time.Time

	dsk        *backing
	whenClosed []func() // commands that wait for the disk to be gone
	peer       peerInfo

	data      currency.Facts // which disk has which data
	held      heldAcks
	record    failureRecord
	eviction  diskEviction
	published uint64 // seen() after the last Step

	app         appIO
	peerIO      peerIO
	conflicts   conflicts
	withdrawals uint64          // of demotions: see KeepPrimary
	demotions   uint64          // that somebody wanted: each withdraws a promotion that is under way
	diskOrder   rangelock.Queue // what touches the own disk
	// peerOrder orders writes of the application and requests of a resync to this node,
	// when it is Primary and the target: what the source reads for it must not be
	// older than what is written here.
	peerOrder rangelock.Queue

	due      resyncDue
	bitmaps  bitmaps
	rs       *resync // not nil during a resync; then one of the next two is set
	source   *syncSource
	target   *syncTarget
	clearing clearing
	ov       *verify
}

// peerInfo is what the peer told of its volume on this connection.
type peerInfo struct {
	sizes wire.Sizes      // its last P_SIZES
	rates *wire.SyncParam // of its handshake, until its P_STATE arrives

	uuids      *wire.UUIDs // nil: not told
	size       uint64      // d_size, sectors
	grown      uint64      // sectors that the device gets: see growWithPeer
	maxBio     uint32
	disk       wire.DiskState // as in its last P_STATE
	said       state.State    // its last P_STATE that was news: see crossesNewStorage
	dirtyTold  uint64         // dirty bits that our P_UUIDS told
	owesAttach bool           // it was told of a disk that was attached here, and did not answer yet
	seq        uint32         // of packets to it (section 9.1)
	numbers    sequence       // of packets from it

	extended     bool // it is a drbdd, and has sent P_UUIDS: it understands undecided blocks and wire.CmdMedia
	decided      bool // it has announced wire.UUIDDecided, and that resync has not started yet
	writeThrough bool // it has announced wire.UUIDWriteThrough

	confirmations *metadata.Confirmations // nil until it has sent them, and if it is no drbdd that confirms
	reattached    bool                    // its disk was attached after its last confirmation
	disputed      bool                    // a disk was reverted, and the target has not begun the resync yet

	fetches []fetch
}

// hasBits reports whether the peer has announced out-of-sync blocks.
func (p *peerInfo) hasBits() bool { return p.uuids != nil && p.uuids.DirtyBits > 0 }

// state is the state with the flags that belong to the resource.
func (v *volume) state() state.State {
	s := v.st
	s.Susp, s.SuspNod, s.SuspFen = v.r.susp, v.r.suspNod, v.r.suspFen
	return s
}

// logf logs for the device.
func (v *volume) logf(l Level, format string, args ...any) {
	v.r.do(Log{Level: l, Vol: v.nr, Text: fmt.Sprintf(format, args...)})
}

func (v *volume) send(cmd wire.Command, body wire.Body) {
	v.r.send(wire.DataSocket, v.nr, cmd, body)
}

func (v *volume) sendState() {
	v.due.saidOutdated = v.due.saidOutdated || v.due.newStorage
	v.send(wire.CmdState, wire.StateInfo{State: v.state().Word()})
}

// sendUUIDs tells the generation identifiers; flags are added to those that
// follow from the disk.
func (v *volume) sendUUIDs(flags uint64) {
	b := v.dsk
	if b == nil || !v.r.peer.up {
		return
	}
	v.peer.dirtyTold = b.meta.Bitmap().Count()
	own := b.meta.UUIDs()
	u := wire.UUIDs{
		Current: own.Current, Bitmap: own.Bitmap, History0: own.History0, History1: own.History1,
		DirtyBits: v.peer.dirtyTold, Flags: v.ownUUIDFlags(flags) | b.writeThroughFlag(),
	}
	if v.discardMyData {
		u.Flags |= wire.UUIDDiscardMyData
	}
	if v.data.Crashed() {
		u.Flags |= wire.UUIDCrashedPrimary
	}
	if v.st.Disk == wire.Negotiating && b.attachDisk == wire.Inconsistent {
		u.Flags |= wire.UUIDInconsistent
	}
	b.confirmer.announce()
	v.send(wire.CmdUUIDs, u)
}

func (v *volume) sendSyncParam() {
	o := DefaultDiskOptions()
	if v.dsk != nil {
		o = v.dsk.opts
	}
	cmd, p := wire.SyncParam{
		Rate: o.ResyncRate, VerifyAlg: v.r.net.VerifyAlg, CsumsAlg: v.r.net.CsumsAlg,
		PlanAhead: o.PlanAhead, DelayTarget: o.DelayTarget, FillTarget: o.FillTarget, MaxRate: o.MaxRate,
	}.For(v.r.peer.dialect)
	v.send(cmd, p)
}

// apply changes the state as decided here, without asking the peer. hard is for
// facts.
func (v *volume) apply(c state.Change, hard bool) wire.Result {
	os := v.state()
	ns, rc, lines := state.Decide(os, c, v.r.env(v), hard)
	if rc.Ok() || !hard {
		v.warn(lines)
	}
	if !rc.Ok() || ns == os {
		return rc
	}
	v.set(os, ns)
	return rc
}

// would is what a change would end with.
func (v *volume) would(c state.Change) wire.Result {
	_, rc, _ := state.Decide(v.state(), c, v.r.env(v), false)
	return rc
}

// refusal is would, and logs what speaks against the change.
func (v *volume) refusal(c state.Change) wire.Result {
	_, rc, lines := state.Decide(v.state(), c, v.r.env(v), false)
	if !rc.Ok() {
		v.warn(lines)
	}
	return rc
}

func (v *volume) warn(lines []string) {
	for _, l := range lines {
		v.logf(Warn, "%s", l)
	}
}

// set takes a new state over and does what follows from it.
func (v *volume) set(os, ns state.State) {
	r := v.r
	v.st = ns
	wasSusp := r.suspended()
	r.susp, r.suspNod, r.suspFen = ns.Susp, ns.SuspNod, ns.SuspFen
	if d := state.Diff(os, ns); d != "" && !v.quiet {
		v.logf(Info, "%s", d)
	}
	v.followed(os, ns)
	if wasSusp && !r.suspended() {
		for _, o := range r.vols {
			o.thaw()
		}
	}
	r.changed()
}

// lostPeer forgets what belonged to the connection.
func (v *volume) lostPeer() {
	v.held.peerIsOutdated()
	v.held.peerHasNewUUID()
	v.due.starts, v.due.uuid, v.due.cause = nil, 0, ""
	v.peer = peerInfo{}
	v.count.Pending -= len(v.clearing.sent)
	v.bitmaps, v.clearing.sent = bitmaps{}, nil
	v.endResync()
	v.endVerify()
	v.due.catchUp.Stop()
	v.due.consider = false
	v.sizing.pending = resizing{}
	v.count.Unacked = 0
	v.peerIO.goOn = nil
}
