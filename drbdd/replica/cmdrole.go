package replica

import (
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

func newVolume(r *Resource, nr, minor int) *volume {
	v := &volume{r: r, nr: nr, minor: minor, st: state.Unconfigured, app: appIO{remoteReads: map[uint64]*appReq{}}}
	v.held.v, v.sizing.v, v.record.v = v, v, v
	return v
}

// promote makes the node Primary (section 10.7).
func (v *volume) promote(force bool, done func(wire.Result)) {
	if v.st.Role == wire.Primary {
		done(wire.Success)
		return
	}
	p := &promotion{v: v, force: force, done: done, demotions: v.demotions}
	v.r.ping(func(bool) {
		try := func() { p.try(state.SetRole(wire.Primary)) }
		if v.st.Peer == wire.Primary && v.r.twoPrimaries() {
			try() // its writes need not ever end
			return
		}
		v.whenArrived(try)
	})
}

// promotion is a promotion under way.
type promotion struct {
	v      *volume
	force  bool
	forced bool // the data was declared to be good
	tries  int
	began  uint64 // generations that had begun before the last try
	waited bool
	alone  bool // the peer does not seem to have this volume
	done   func(wire.Result)

	demotions uint64 // wanted before
}

// withdrawn tells that somebody wanted the node to be Secondary meanwhile.
func (p *promotion) withdrawn() bool { return p.demotions != p.v.demotions }

// hasOnlyCopy needs resource-and-stonith, because a Primary otherwise begins a generation before its peer is fenced.
func (v *volume) hasOnlyCopy() bool {
	return v.r.evict.limit > 0 && v.r.fencePolicy() == ResourceAndStonith && v.data.OnlyCopy(v.situation())
}

// maxTries bounds the tries of a promotion.
const maxTries = 4

func (p *promotion) try(c state.Change) {
	v, r := p.v, p.v.r
	if p.withdrawn() {
		p.done(wire.InTransientState)
		return
	}
	if p.awaitsHandshake(c) {
		return
	}
	if v.st.Disk == wire.UpToDate || v.st.PeerServes() {
		p.forced = false // the peer came while it was being fenced: a generation of this node alone would look like a split brain
	}
	if !p.forced && v.st.Disk != wire.Consistent { // the peer may have outdated it while it was being fenced itself
		c.Mask &^= wire.DiskMask
		c.Val &^= wire.DiskMask
	}
	if v.data.LacksAwaited(v.situation(), c.Mask&wire.DiskMask != 0) {
		v.logf(Error, "Applications are waiting for %s, which is not available", v.data.Awaited())
		p.done(wire.NoUpToDateDisk)
		return
	}
	if v.st.Conn >= wire.Connected { // a peer that is there says itself what its disk is worth
		c.Mask &^= wire.PdskMask
		c.Val &^= wire.PdskMask
	}
	p.tries++
	p.began = v.data.Generations()
	v.request(c, func(rc wire.Result) {
		has := func(m wire.State) bool { return c.Mask&m != 0 }
		again := func(c state.Change) {
			if p.tries >= maxTries {
				p.done(rc)
				return
			}
			p.try(c)
		}
		switch {
		case rc.Ok() && p.withdrawn():
			done := p.done
			p.done = func(wire.Result) { v.demote(func(wire.Result) { done(wire.InTransientState) }) }
			p.promoted()
		case rc.Ok():
			p.promoted()
		case rc == wire.NoUpToDateDisk && p.force && v.st.Disk >= wire.Inconsistent && v.st.Disk < wire.UpToDate:
			p.forced = true
			v.logf(Warn, "Forced to consider local data as UpToDate!")
			again(state.Join(c, state.SetDisk(wire.UpToDate)))
		case rc == wire.NoUpToDateDisk && v.hasOnlyCopy() && !has(wire.DiskMask):
			v.logf(Warn, "the peer has no disk, and this node has continued without that disk before, so its data is promoted")
			again(state.Join(c, state.SetDisk(wire.UpToDate)))
		case rc == wire.NoUpToDateDisk && v.st.Disk == wire.Consistent && !has(wire.DiskMask):
			v.fenceOrMeet(func() { again(c) }, func(ok bool) {
				if !ok {
					p.done(rc)
					return
				}
				again(state.Join(c, state.SetDisk(wire.UpToDate)))
			})
		case rc == wire.PrimaryNop && !has(wire.PdskMask):
			v.fenceOrMeet(func() { again(c) }, func(ok bool) {
				if !ok && p.force && v.st.Conn < wire.Connected {
					r.logf(Warn, "Forced into split brain situation!")
					again(state.Join(c, state.SetPDisk(wire.Outdated)))
					return
				}
				again(c)
			})
		case rc == wire.TwoPrimaries && !p.waited && r.net != nil:
			p.waited = true
			r.retry(r.net.PingTimeout+100*time.Millisecond, func() bool {
				if v.st.Peer == wire.Primary {
					return false
				}
				again(c) // The peer has become Secondary, or is lost.
				return true
			}, func() { again(c) })
		case rc == wire.InTransientState:
			r.retry(patience, func() bool {
				if v.would(c) == wire.InTransientState {
					return false
				}
				p.tries--
				if has(wire.PdskMask) { // The peer has been there since, or the handler could not run: it must be fenced now.
					p.tries--
					c.Mask &^= wire.PdskMask
					c.Val &^= wire.PdskMask
				}
				p.try(c)
				return true
			}, func() { p.done(rc) })
		default:
			p.done(rc)
		}
	})
}

// awaitsHandshake has a promotion wait while the peer has told of another volume, and not yet of this one: it has compared
// the identifiers as they were, and may take its disk for good.
func (p *promotion) awaitsHandshake(c state.Change) bool {
	v, r := p.v, p.v.r
	if p.alone || v.st.Conn != wire.WFReportParams || r.peer.stateSent || !r.peer.up {
		return false
	}
	r.retry(r.net.Timeout, func() bool {
		if v.st.Conn == wire.WFReportParams {
			return false
		}
		p.try(c)
		return true
	}, func() {
		p.alone = true
		p.try(c)
	})
	return true
}

// promoted records the new role. Writes come only when it is on disk.
func (p *promotion) promoted() {
	v, r, b := p.v, p.v.r, p.v.dsk
	for _, o := range r.vols {
		o.discarded()
	}
	v.data.Promoted(!b.gone())
	v.cancelReconnect()
	if b.gone() {
		if v.peer.uuids != nil {
			v.data.Expose(v.peer.uuids.Current)
		}
		v.sendState()
		p.done(wire.Success)
		return
	}
	// Until a resync has begun its target gets no writes, and between disks of one generation nothing tells who has them.
	unmirrored := v.st.Conn == wire.WFBitMapS && b.meta.UUIDs().Bitmap == 0
	diverges := p.forced || unmirrored
	switch alone := v.st.Conn < wire.Connected || v.st.PDisk <= wire.Failed; {
	case p.forced && p.began != v.data.Generations() && v.st.Conn < wire.Connected:
		// The peer was declared outdated with it. A second generation would drop the one that both have in common.
	case diverges || (alone && v.data.Shared(v.situation())):
		v.newCurrent()
	case v.st.Conn < wire.Connected:
		v.replaceCurrent()
	}
	b.meta.SetPrimary(true)
	v.data.Expose(b.meta.UUIDs().Current)
	if v.st.Disk < wire.UpToDate && v.peer.uuids != nil {
		v.data.Expose(v.peer.uuids.Current) // a sync target, or a node that attaches, shows its peer's data, and has to find that again
	}
	if diverges || p.alone || v.st.PDisk <= wire.Failed { // a peer without a disk may work with this generation next
		v.sendUUIDs(0)
	}
	v.sendState()
	if !p.forced && !r.peer.dialect.Nine { // which would have to be left, and fenced
		v.syncMarked()
	}
	b.meta.SyncSuper(func() { p.done(wire.Success) })
}

// demote makes the node Secondary. What it wrote is on both disks for good, and
// what differs is on record, before it forgets that it was Primary. A promotion under way
// is withdrawn: who wanted it may not even be there any more.
func (v *volume) demote(done func(wire.Result)) { v.demoteFor(false, done) }

// demoteFor is demote; with waits applications wait for a successor.
func (v *volume) demoteFor(waits bool, done func(wire.Result)) {
	r := v.r
	v.demotions++
	if v.st.Role == wire.Secondary {
		if v.count.Application > 0 { // of a predecessor's applications
			done(wire.DeviceInUse)
			return
		}
		v.data.Await(0) // nobody has the device open any more
		v.dsk.notResumed()
		done(wire.Success)
		return
	}
	c := state.SetRole(wire.Secondary)
	if rc := v.refusal(c); !rc.Ok() {
		done(rc)
		return
	}
	if v.count.Application > 0 {
		done(wire.DeviceInUse)
		return
	}
	withdrawals := v.withdrawals
	finish := func() {
		if v.withdrawals != withdrawals {
			done(wire.InTransientState)
			return
		}
		if v.count.Application > 0 {
			done(wire.DeviceInUse)
			return
		}
		seen := v.seen() // as a Primary
		rc := v.apply(c, false)
		if !rc.Ok() {
			done(rc)
			return
		}
		v.cancelReconnect()
		if waits {
			v.data.Await(seen)
		}
		if gaveUp := v.data.Demoted(); gaveUp && v.st.Conn >= wire.Connected && v.peer.disk == wire.UpToDate {
			v.apply(state.SetPDisk(wire.UpToDate), true)
		}
		b := v.dsk
		if b.gone() {
			v.sendState()
			done(wire.Success)
			return
		}
		b.meta.SetPrimary(false)
		v.sendState()
		b.meta.SyncSuper(func() { done(wire.Success) })
	}
	r.tl.next()
	r.tl.whenPromised(func(bool) {
		b := v.dsk
		if b.gone() {
			finish()
			return
		}
		b.meta.SyncBitmap(finish)
	})
}

// outdate marks the own data as old. Data that the peer lacks, as far as this node knows,
// is not old: it was written without the peer, and who wants it outdated met nobody since
// it has its disk. The original lets itself be outdated, and the older data is promoted.
func (v *volume) outdate(id uint64) {
	if why := v.data.NewerThanPeer(v.situation()); why != "" {
		v.logf(Warn, "Not outdating the only up-to-date data: %s", why)
		v.r.reply(id, wire.NoUpToDateDisk)
		return
	}
	if v.st.Verifying() {
		v.r.reply(id, wire.ConnectedOutdates) // these states keep the disk UpToDate, and the request would pass for done
		return
	}
	if v.target != nil && v.target.finishes {
		// Who hears that the disk is inconsistent goes on alone, and the resync needs nobody any more to make it good.
		v.r.lose(wire.NetworkFailure, "the disk was outdated at the end of a resync; reconnecting")
		v.dsk.meta.SyncSuper(func() { v.outdate(id) })
		return
	}
	if v.dsk.gone() {
		v.data.OutdatedWhileDetached()
		v.record.outdateDetached()
	}
	v.request(state.SetDisk(wire.Outdated), func(rc wire.Result) {
		if rc == wire.InTransientState && v.st.Disk == wire.Negotiating {
			v.r.retry(patience, func() bool {
				if v.st.Disk == wire.Negotiating {
					return false
				}
				v.outdate(id)
				return true
			}, func() { v.r.reply(id, rc) })
			return
		}
		if rc.Ok() && v.st.Conn == wire.WFReportParams {
			// The peer has given this connection up. What it said on it before would make the disk good again.
			v.r.lose(wire.NetworkFailure, "the disk was outdated during the handshake; reconnecting")
		}
		if rc.Ok() || rc == wire.LowerThanOutdated {
			v.record.confirmOutdate(id, rc)
			return
		}
		v.r.reply(id, rc)
	})
}

// invalidate gives the own data up: all of it is synced from the peer, now or
// when it is there. Who counted on a peer that is lost while the command waits is refused.
func (v *volume) invalidate(id uint64) {
	r := v.r
	b := v.dsk
	if b.gone() {
		r.failed(id, errNoDisk)
		return
	}
	if v.refusesFullSync(id, false) {
		return
	}
	connected := v.st.Conn >= wire.Connected
	v.request(state.SetConn(wire.StartingSyncT), func(rc wire.Result) {
		if rc != wire.NeedConnection || connected {
			r.reply(id, rc)
			return
		}
		b.invalidated(id, v.apply(state.SetDisk(wire.Inconsistent), false))
	})
}

// invalidateRemote gives the peer's data up. Without the peer that ends its fencing, so it must be what was asked for.
func (v *volume) invalidateRemote(id uint64) {
	r, b := v.r, v.dsk
	if b.gone() {
		r.failed(id, errNoDisk)
		return
	}
	if v.refusesFullSync(id, true) {
		return
	}
	connected := v.st.Conn >= wire.Connected
	v.request(state.SetConn(wire.StartingSyncS), func(rc wire.Result) {
		if rc != wire.NeedConnection || connected || v.st.Role != wire.Primary {
			r.reply(id, rc)
			return
		}
		b.invalidated(id, v.apply(state.SetPDisk(wire.Inconsistent), false))
	})
}

// invalidated answers the command that gave a disk up without the peer, once all blocks are marked.
func (b *backing) invalidated(id uint64, rc wire.Result) {
	if !rc.Ok() || b.gone() {
		b.v.r.reply(id, rc)
		return
	}
	b.forgetAll()
	if b.v.st.Disk == wire.Inconsistent {
		record := b.meta.Confirmations()
		record.Invalidate(b.meta.UUIDs().Current)
		b.meta.SetConfirmations(record)
	}
	b.setAll(func() { b.v.r.reply(id, rc) })
}

// pauseSync sets or clears the user's pause.
func (v *volume) pauseSync(id uint64, on bool) {
	rc := v.apply(state.SetUserISP(on), false)
	switch {
	case rc != wire.NothingToDo:
		v.r.reply(id, rc)
	case on:
		v.r.failed(id, errPauseSet)
	case v.st.AftrISP:
		v.r.failed(id, errPauseAfter)
	case v.st.PeerISP:
		v.r.failed(id, errPausePeer)
	default:
		v.r.failed(id, errPauseClear)
	}
}

func (v *volume) pauseAfter(id uint64, on bool) {
	v.apply(state.SetAftrISP(on), true)
	v.r.reply(id, wire.Success)
}

// verifyCmd starts an online verify.
func (v *volume) verifyCmd(id uint64, d Verify) {
	r := v.r
	if v.dsk.gone() {
		r.failed(id, errNoDisk)
		return
	}
	v.request(state.SetConn(wire.VerifyS), func(rc wire.Result) {
		if rc.Ok() && v.st.Conn == wire.VerifyS && v.ov == nil {
			v.startVerify(verifyPos{d.Start, d.Stop})
		}
		r.reply(id, rc)
	})
}

// newCurrentCmd begins a new generation by hand. With clear on freshly created
// disks both are declared to be equal.
func (v *volume) newCurrentCmd(id uint64, clear bool) {
	r, b := v.r, v.dsk
	if b.gone() {
		r.failed(id, errNoDisk)
		return
	}
	skip := false
	if v.st.Conn == wire.Connected && r.peer.dialect.Version >= 90 && b.meta.UUIDs().Current&^1 == 4 && clear {
		v.logf(Info, "Preparing to skip initial sync")
		skip = true
	} else if v.st.Conn != wire.StandAlone {
		r.failed(id, errNotStandAlone)
		return
	}
	own := b.meta.UUIDs()
	own.SetBitmap(0)
	b.meta.SetUUIDs(own)
	v.newCurrent()
	if !clear {
		b.meta.SyncSuper(func() { r.reply(id, wire.Success) })
		return
	}
	b.meta.ClearAll()
	b.meta.SetConfirmations(metadata.Confirmations{}) // without its bits, the disk would seem to have no writes of its own
	b.forgetAll()
	b.meta.SyncBitmap(nil)
	if skip {
		v.sendUUIDs(wire.UUIDSkipInitialSync)
		own = b.meta.UUIDs()
		own.SetBitmap(0)
		own.History0 = 0
		b.meta.SetUUIDs(own)
		if v.peer.uuids != nil { // the peer takes them over, and does not say so
			v.setPeerUUIDs(b.meta.UUIDs())
		}
		v.logUUIDs("cleared bitmap UUID")
		v.apply(state.Join(state.SetDisk(wire.UpToDate), state.SetPDisk(wire.UpToDate)), true)
	}
	b.meta.SyncSuper(func() { r.reply(id, wire.Success) })
}
