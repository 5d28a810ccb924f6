package replica

import (
	"fmt"
	"slices"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/wire"
)

// checker asserts the invariants of a resource, and panics if one is broken. It exists only in tests and simulations:
// see package invariants. Each invariant has a row in docs/specs/invariants.md.
//
// The checker learns what is on disk from the Meta actions and their results, and not from the core's own bookkeeping.
type checker struct {
	r       *Resource
	disks   map[*volume]*checkedDisk
	writing map[uint64]func(ok bool) // by the ID of a Meta action: records the super block in it as persisted
}

// checkedDisk is the last super block that is known to be on an attached disk.
type checkedDisk struct {
	backing *backing
	super   metadata.Superblock
	// unwritable is set if the last write of the super block has failed.
	unwritable bool
}

// promotionFlags are the flags that let a node be promoted after a restart without its peer.
const promotionFlags = metadata.WasUpToDate | metadata.PeerOutdated

func newChecker(r *Resource) *checker {
	return &checker{r: r, disks: map[*volume]*checkedDisk{}, writing: map[uint64]func(ok bool){}}
}

// require panics unless ok is true.
func (c *checker) require(v *volume, ok bool, invariant, problem string) {
	if ok {
		return
	}
	text := fmt.Sprintf("replica: invariant %s: volume %d: %s; state %s, hold %s", invariant, v.nr, problem, v.state(), v.data.FirstHold())
	if d := c.disk(v); d != nil {
		text += fmt.Sprintf(", flags %s in memory and %s on disk", d.backing.meta.Flags(), d.super.Flags)
	}
	panic(text)
}

// disk returns what is known of the disk of v, or nil if it has none.
func (c *checker) disk(v *volume) *checkedDisk {
	if d := c.disks[v]; d != nil && d.backing == v.dsk {
		return d
	}
	return nil
}

// beforeStep notes a super block that has become stable, because the same Step may rely on it.
func (c *checker) beforeStep(ev Event) {
	if done, ok := ev.(MetaDone); ok {
		if ended := c.writing[done.ID]; ended != nil {
			ended(done.OK)
		}
		delete(c.writing, done.ID)
	}
}

// afterStep notes what the Step has attached and written, and checks each volume.
func (c *checker) afterStep(ev Event) {
	if cmd, ok := ev.(Command); ok {
		if attach, ok := cmd.Do.(Attach); ok {
			c.noteAttach(attach)
		}
	}
	for _, a := range c.r.out {
		if m, ok := a.(Meta); ok {
			c.noteWrites(m)
		}
	}
	for _, v := range c.r.vols {
		c.checkStates(v)
		c.checkHolds(v)
		c.checkFlags(v)
		c.checkResync(v)
	}
}

func (c *checker) noteAttach(a Attach) {
	if v := c.r.volume(a.Vol); v != nil && v.dsk != nil && c.disk(v) == nil {
		c.disks[v] = &checkedDisk{backing: v.dsk, super: a.Super}
	}
}

func (c *checker) noteWrites(m Meta) {
	d := c.disk(c.r.volume(m.Vol))
	if d == nil {
		return
	}
	for _, w := range m.Writes {
		if w.Off != d.backing.meta.Layout().Super {
			continue
		}
		if super, err := metadata.ParseSuperblock(w.Data); err == nil {
			c.writing[m.ID] = func(ok bool) {
				if d.unwritable = !ok; ok {
					d.super = super
				}
			}
		}
	}
}

// acknowledging checks a write or a flush of an application that is about to complete with success.
func (c *checker) acknowledging(q *appReq) {
	v, d := q.v, c.disk(q.v)
	here, there := v.st.Disk == wire.UpToDate, v.st.PeerServes()
	if q.Op != Flush {
		c.require(v, q.local != currency.Pending && q.net != currency.Pending, "C1", "a write is acknowledged while a disk is still writing it")
		c.require(v, q.proto != 'C' || q.net != currency.Received, "C1", "a write with protocol C is acknowledged before the peer has written it")
		here, there = q.local == currency.Written, q.net.Arrived()
	} else {
		c.require(v, v.app.cachedOnPeer == c.cachedOnPeer(v), "C9", "the counter of writes in the peer's cache is wrong")
	}
	c.require(v, here || there, "C1", "a request is acknowledged that no disk has completed")
	if here && there {
		return
	}
	c.require(v, v.data.FirstHold() == currency.None, "C2", "a request that only one disk has is acknowledged during a hold")
	switch {
	case d == nil || d.backing.metaBad || d.unwritable:
	case here && v.st.Disk == wire.UpToDate:
		c.require(v, currency.Same(d.super.UUIDs.Current, d.backing.meta.UUIDs().Current), "C3", "a request is acknowledged without the peer before the current UUID is on disk")
	case v.st.Disk == wire.Diskless && q.local == currency.Unused: // This is the exception rejectedDisk.
	case there && q.disk == d.backing: // a disk that was attached later has yet to be compared
		c.require(v, !d.super.Flags.Has(metadata.WasUpToDate), "C3", "a write is acknowledged without the local disk, whose super block says that it is up to date")
	}
}

// checkHolds checks that no request waits without a reason, and that each hold can end.
func (c *checker) checkHolds(v *volume) {
	holds := v.data.Holds
	waiting := len(v.held.requests)+len(v.held.peerWrites) > 0
	c.require(v, !waiting || v.data.FirstHold() != currency.None, "C4", "requests wait without a hold")
	c.require(v, !slices.ContainsFunc(v.held.requests, func(q *appReq) bool { return q.done }), "C4", "a request that waits for a hold has been answered")
	if holds(currency.NewUUIDNotOnDisk) || holds(currency.ErrorNotOnDisk) || holds(currency.FailureNotOnDisk) {
		c.require(v, v.dsk != nil && v.dsk.pending > 0, "C4", "a hold waits for the disk, which is idle")
	}
	if holds(currency.PeerHasOldUUID) || holds(currency.PeerNotOutdated) {
		c.require(v, c.r.peer.up, "C4", "a hold waits for the peer, which is not connected")
	}
	c.require(v, holds(currency.PeerHasOldUUID) == (v.held.peerUUID != nil), "C4", "the wait for the peer's new UUID and its timeout disagree")
}

// checkFlags compares the super block in memory with the model, and the one on disk with that in memory.
func (c *checker) checkFlags(v *volume) {
	d := c.disk(v)
	if d == nil || d.backing.failed {
		return
	}
	b := d.backing
	have, want := b.meta.Flags(), v.data.Flags(v.situation())
	// A promotion flag that the model allows again is set with the next change of the state. Until then the disk claims too little.
	c.require(v, have&^want&promotionFlags == 0, "C5", "the super block has a promotion flag that the model forbids")
	c.require(v, (have^want)&^promotionFlags == 0, "C5", "the flags of the super block do not follow from the state")
	if b.meta.Idle() {
		c.require(v, d.super.Flags == have, "C6", "the flags on disk are old, and no write of the super block is queued")
		c.require(v, d.super.UUIDs.Current == b.meta.UUIDs().Current, "C6", "the current UUID on disk is old, and no write of the super block is queued")
	}
}

// checkResync checks that a resync or a verify exists only in its states and its scope.
func (c *checker) checkResync(v *volume) {
	c.require(v, (v.rs != nil) == ((v.source != nil) != (v.target != nil)), "C7", "a resync has no side, or two")
	c.require(v, v.source == nil || v.st.SyncSource(), "C7", "a resync source outlives its state")
	c.require(v, v.target == nil || v.st.SyncTarget(), "C7", "a resync target outlives its state")
	c.require(v, v.rs == nil || v.rs.scope.active(), "C7", "a resync outlives its disk or connection")
	c.require(v, v.ov == nil || (v.st.Verifying() && v.ov.scope.active()), "C7", "a verify outlives its state, disk or connection")
	sourceFacts := v.data.TargetUnanswered() || v.data.TargetMayHaveEnded()
	c.require(v, v.source != nil || !sourceFacts, "C7", "the model has facts of a resync that has ended")
	if t, d := v.target, c.disk(v); t != nil && d != nil && len(t.blocks) > 0 {
		c.require(v, !d.super.Flags.Has(metadata.Consistent), "C8", "a resync overwrites a disk whose super block says that it is consistent")
	}
}

// checkStates checks that the states describe the disk and the connection that exist, and checks the counters.
func (c *checker) checkStates(v *volume) {
	c.require(v, v.st.Conn < wire.Connected || c.r.peer.up, "C9", "the volume is connected without a connection")
	c.require(v, (v.st.Disk >= wire.Negotiating) == !v.dsk.gone(), "C9", "the disk state does not match the disk")
	n := v.count
	c.require(v, min(n.Local, n.Unacked, n.Application) >= 0, "C9", "a counter is negative")
	c.require(v, n.Pending == c.awaitedFromPeer(v), "C9", "the counter of requests to the peer is wrong")
}

// cachedOnPeer counts the writes of a volume in the transfer log that need a barrier.
func (c *checker) cachedOnPeer(v *volume) (n int) {
	for _, q := range c.r.tl.reqs {
		if q.v == v && q.cached {
			n++
		}
	}
	return n
}

// awaitedFromPeer counts the requests of a volume that the peer has to answer.
func (c *checker) awaitedFromPeer(v *volume) int {
	n := len(v.app.remoteReads) + len(v.clearing.sent)
	if v.target != nil {
		n += len(v.target.blocks)
	}
	if v.ov != nil {
		n += int(v.ov.flying)
	}
	t := &c.r.tl
	for i, left := len(t.reqs)-1, t.unacked; left > 0; i-- {
		c.require(v, i >= 0, "C9", "the transfer log counts more unanswered writes than it has")
		if q := t.reqs[i]; q.counted {
			if left--; q.v == v {
				n++
			}
		}
	}
	return n
}
