package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/internal/lag"
	"example.org/classicha.git/drbdd/wire"
)

// This file carries out Config.EvictAfter. Only the Primary evicts, because only it sees the speed of both copies. Two
// nodes that decided separately could each give up their disk. Package lag has the rules.

const (
	// fencingLimit is how long I/O may stay suspended after an eviction. A slow peer is then better than none.
	fencingLimit = 5 * time.Second
	probeSize    = 4096
)

// eviction measures both copies of a resource.
type eviction struct {
	r     *Resource
	limit time.Duration // 0 disables eviction

	local, peer lag.Copy
	slowest     *volume   // its disk had the oldest slow request
	blocked     time.Time // since when applications wait for the peer without a request of their own; or zero
	warning     string    // as logged last

	diskProbes int // under way
	peerProbe  peerProbe

	backoff   lag.Backoff // of the peer
	evictedAt time.Time   // zero unless the peer was evicted and has not connected since
	dialAt    time.Time   // the end of its pause
	standbyAt time.Time   // when this node was last the Secondary of a Primary with UpToDate disks

	refusedUntil time.Time // the end of the pause after refuseHandshake
}

// peerProbe is a read from the peer's disk that is under way, unless id is 0.
type peerProbe struct {
	id    uint64
	began time.Time
}

// diskEviction is the part of a volume that outlasts its disk.
type diskEviction struct {
	backoff lag.Backoff
	fault   string // why the disk was given up, until it is UpToDate again or the operator detaches it

	lastCopy  bool // it had the only current data when it failed, and the peer has not been UpToDate or Primary since
	unflushed bool // its cache may have held writes when it was closed
}

// decides reports whether this node may evict a copy. ko-count then does not apply, because it would also drop a peer
// that has the last good copy.
func (e *eviction) decides() bool {
	return e.limit > 0 && e.r.role() == wire.Primary && !e.r.bothPrimary()
}

// localLimit is the longer limit for the Primary's own disk. Its cache is flushed less often than the peer's, so a
// healthy flush can take longer, and a Primary without a disk depends on the link.
func (e *eviction) localLimit() time.Duration { return 3 * e.limit }

// sample runs every lag.Interval.
func (e *eviction) sample() {
	r := e.r
	r.sched.After(lag.Interval, e.sample)
	local, peer := e.localWait(), e.peerWait()
	if v := e.slowest; local >= lag.Slow && v.st.Disk < wire.UpToDate {
		peer = 0 // The peer's packets may be queued behind this disk, which is not a good copy anyway.
	}
	limit := e.limit
	if e.decides() {
		limit = e.localLimit()
	}
	e.local.Sample(local, peer, limit)
	e.peer.Sample(peer, local, e.limit)
	e.noteHealth()
	if r.peer.up && e.decides() {
		e.judgePeer()
		e.judgeDisk()
	} else if r.role() != wire.Primary && e.local.Delay() > 0 {
		e.probeDisks() // An evicted Secondary has no other I/O that would show a recovery.
	}
	r.settled()
}

// localWait returns the age of the oldest request to a local disk.
func (e *eviction) localWait() (longest time.Duration) {
	r := e.r
	for _, v := range r.vols {
		b := v.dsk
		if b.gone() || b.pending == 0 {
			continue
		}
		var wait time.Duration
		if b.metaIO.writing != 0 {
			wait = r.sched.Now().Sub(b.metaIO.since)
		}
		for _, id := range sortedKeys(r.disks) {
			if io := r.disks[id]; io.b == b {
				wait = max(wait, r.sched.Now().Sub(io.since))
			}
		}
		if wait > longest && wait >= lag.Slow {
			e.slowest = v
		}
		longest = max(longest, wait)
	}
	return longest
}

// peerWait returns for how long an application or a probe has been waiting for the peer.
func (e *eviction) peerWait() (longest time.Duration) {
	r := e.r
	since := func(t time.Time) {
		if !t.IsZero() {
			longest = max(longest, r.sched.Now().Sub(t))
		}
	}
	blocked := r.suspFen // A handshake that hangs keeps the fence-peer handler from running.
	for _, v := range r.vols {
		blocked = blocked || v.data.Holds(currency.PeerNotOutdated)
		if ids := sortedKeys(v.app.remoteReads); len(ids) > 0 {
			since(v.app.remoteReads[ids[0]].since)
		}
	}
	if !blocked || !r.peer.up {
		e.blocked = time.Time{}
	} else if e.blocked.IsZero() {
		e.blocked = r.sched.Now()
	}
	since(e.blocked)
	since(e.peerProbe.began)
	needsBarrier := len(r.tl.flushes) > 0 || r.extentsWanted()
	for _, q := range r.tl.reqs {
		if needsBarrier || q.counted || q.awaitsPeerFlush() {
			since(q.since)
			break
		}
	}
	return longest
}

func (r *Resource) allVolumes(ok func(*volume) bool) bool {
	return !slices.ContainsFunc(r.vols, func(v *volume) bool { return !ok(v) })
}

func (v *volume) upToDate() bool { return v.usable() && v.st.Disk == wire.UpToDate }

// noteHealth lets the back-off expire, and logs a new warning.
func (e *eviction) noteHealth() {
	r, warning := e.r, ""
	for _, v := range r.vols {
		if v.upToDate() && e.local.Delay() == 0 {
			v.eviction.fault = ""
			v.eviction.backoff.Healthy()
		}
		if warning == "" {
			warning = e.slowPart(v)
		}
	}
	if warning != e.warning && warning != "" {
		r.logf(Warn, "%s", warning)
	}
	e.warning = warning
	if !r.peer.up {
		return
	}
	e.forgetPause()
	if !r.allVolumes(func(v *volume) bool { return v.st.PeerServes() }) {
		return
	}
	if e.peer.Delay() == 0 {
		e.backoff.Healthy()
	}
	if r.allVolumes(func(v *volume) bool { return v.st.Peer == wire.Primary }) {
		e.standbyAt = r.sched.Now()
	}
}

// forgetPause lets the next attempt to connect begin at once.
func (e *eviction) forgetPause() {
	e.evictedAt, e.dialAt, e.standbyAt = time.Time{}, time.Time{}, time.Time{}
}

// trustPeer forgets the peer's evictions, because the operator has configured the connection again.
func (e *eviction) trustPeer() {
	e.backoff = lag.Backoff{}
	e.forgetPause()
}

// trust forgets the disk's evictions, because the operator has configured the disk again.
func (d *diskEviction) trust() { d.backoff = lag.Backoff{} }

// judgePeer disconnects a slow peer, if every local disk has all data and works.
func (e *eviction) judgePeer() {
	r := e.r
	if e.peer.Delay() == 0 || !r.allVolumes((*volume).upToDate) {
		return
	}
	if !e.peer.Waiting() || e.peer.Delay() < e.backoff.Limit(e.limit) || !e.local.Outruns(&e.peer, r.sched.Now()) {
		e.probeDisks()
		return
	}
	pause := e.backoff.Evicted()
	e.peer, e.evictedAt, e.dialAt = lag.Copy{}, r.sched.Now(), r.sched.Now().Add(pause)
	r.lose(wire.Timeout, "evicting the peer: "+slowPeer+"; connecting again in "+pause.String())
}

// judgeDisk detaches a slow local disk, if the peer's disk has all data and works.
func (e *eviction) judgeDisk() {
	v := e.slowest
	if e.local.Delay() == 0 || v.dsk.gone() || !v.st.PeerServes() {
		return
	}
	due := e.local.Waiting() && e.local.Delay() >= v.eviction.backoff.Limit(e.localLimit())
	if v.upToDate() {
		e.probePeer(v)
		due = due && v.dsk.meta.Bitmap().Count() == 0 && e.peer.Outruns(&e.local, e.r.sched.Now())
	}
	if due {
		e.evictDisk(v)
	}
}

func (e *eviction) evictDisk(v *volume) {
	e.local = lag.Copy{}
	v.dsk.noteFault(isSlow)
	v.logf(Error, "evicting the disk %s, which %s", v.dsk.name, isSlow)
	v.forceDetach(v.dsk)
}

// RecallStandby reports that a failover waits for the connection of an evicted Secondary.
type RecallStandby struct{}

func (RecallStandby) verb() {}

// recall removes the reasons for delaysDial. A Secondary gives up a disk that is still slow, so that it can use the peer's.
// It does so only if that disk is no good copy anyway.
func (e *eviction) recall() {
	r, v := e.r, e.slowest
	e.dialAt = time.Time{}
	if r.role() != wire.Primary && !r.peer.up && e.warns(&e.local) && e.local.Waiting() && !v.dsk.gone() &&
		(v.st.Disk == wire.Outdated || v.st.Disk == wire.Inconsistent) {
		e.evictDisk(v)
	}
}

// probeDisks writes the super block of each local disk. If that is on another device, it also reads from the data.
func (e *eviction) probeDisks() {
	r, began := e.r, e.r.sched.Now()
	if e.diskProbes > 0 {
		return
	}
	ended := func() {
		if e.diskProbes--; e.diskProbes == 0 {
			e.local.Probed(began, r.sched.Now())
		}
	}
	for _, v := range r.vols {
		if !v.usable() {
			continue
		}
		e.diskProbes++
		v.dsk.meta.SyncSuper(ended)
		if v.dsk.meta.Layout().Index != metadata.Internal && inside(v, 0, probeSize) {
			e.diskProbes++
			v.dsk.submit(Disk{Op: Read, Size: probeSize}, func(d DiskDone) {
				r.free(d.Buf)
				ended()
			})
		}
	}
}

// probePeer reads a block from the peer's disk.
func (e *eviction) probePeer(v *volume) {
	if e.peerProbe.id == 0 && inside(v, 0, probeSize) {
		e.peerProbe = peerProbe{id: e.r.id(), began: e.r.sched.Now()}
		v.send(wire.CmdDataRequest, wire.BlockReq{BlockID: e.peerProbe.id, Size: probeSize})
	}
}

// endsProbe reports whether the peer's answer to a read belongs to probePeer, and handles it if so.
func (e *eviction) endsProbe(id uint64, ok bool) bool {
	if id == 0 || id != e.peerProbe.id {
		return false
	}
	if ok {
		e.peer.Probed(e.peerProbe.began, e.r.sched.Now())
	}
	e.peerProbe = peerProbe{}
	return true
}

// delaysDial reports whether it is too early to connect again. A Primary waits for the end of the pause, unless it needs
// the peer. A Secondary waits for its disk to recover, because a resync that fails would leave that disk Inconsistent.
func (e *eviction) delaysDial() bool {
	r := e.r
	if r.awaitsLastCopy() || r.sched.Now().Before(e.refusedUntil) {
		return true
	}
	if r.role() != wire.Primary {
		return e.warns(&e.local) && r.sched.Now().Sub(e.standbyAt) < lag.MaxPause
	}
	unfenced := r.suspFen && r.sched.Now().Sub(e.evictedAt) >= fencingLimit
	return r.sched.Now().Before(e.dialAt) && !unfenced && r.allVolumes((*volume).upToDate)
}

// noteFault records why the disk is about to be given up, so that it is readmitted later.
func (b *backing) noteFault(what string) {
	if v := b.v; !b.failed && !b.unwanted {
		v.eviction.fault = "the disk " + b.name + " " + what
	}
}

// readmitLater is called when the disk is closed.
func (v *volume) readmitLater(b *backing) {
	if d := &v.eviction; v.r.evict.limit > 0 && d.fault != "" {
		d.unflushed = b.meta.HasCachedWrites()
		pause := d.backoff.Evicted()
		if v.awaitsLastCopy() {
			pause = lastCopyPause
		}
		v.r.do(Readmit{Vol: v.nr, After: pause, Reason: d.fault})
	}
}
