package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/size"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// detach takes the disk away.
func (v *volume) detach(id uint64, force bool) {
	v.detachThen(force, func(rc wire.Result) { v.r.reply(id, rc) })
}

// detachThen calls done when the disk is closed.
func (v *volume) detachThen(force bool, reply func(wire.Result)) {
	b := v.dsk
	v.eviction.fault = ""
	if b == nil {
		reply(wire.NothingToDo)
		return
	}
	b.unwanted = true
	done := func(rc wire.Result) {
		b.unwanted = rc.Ok()
		reply(rc)
	}
	ended := func() { done(wire.Success) }
	if force || b.failed {
		v.whenClosed = append(v.whenClosed, ended)
		v.forceDetach(b)
		return
	}
	c := state.SetDisk(wire.Failed)
	if rc := v.refusal(c); !rc.Ok() {
		done(rc)
		return
	}
	disk := b.scope()
	ask := func() {
		if b.ioError && !v.st.PeerServes() { // retire has lost the peer meanwhile, so this is the last good disk
			v.data.Detaching(false)
			v.r.restoreFlags()
			done(wire.NoUpToDateDisk)
			return
		}
		v.request(c, func(rc wire.Result) {
			switch {
			case !rc.Ok():
				if v.dsk == b {
					v.data.Detaching(false)
				}
				v.r.restoreFlags()
				done(rc)
			case v.dsk != b: // it is closed already
				ended()
			default:
				v.whenClosed = append(v.whenClosed, ended)
				if !b.failed {
					v.discardDisk(b)
				}
			}
		})
	}
	// The out-of-sync bits are persisted first. So is that the disk is outdated, if the peer will continue without it.
	persisted := disk.doOr(func() {
		if !v.st.PeerServes() || !b.meta.Flags().Has(metadata.WasUpToDate) {
			ask()
			return
		}
		v.data.Detaching(true)
		b.deriveFlags()
		b.meta.SyncSuper(disk.doOr(ask, ended))
	}, ended)
	v.r.afterLastRound([]*volume{v}, disk.doOr(func() { b.meta.SyncBitmap(persisted) }, ended))
}

// diskOptions replaces the options of the disk; size and al-extents are not
// changed this way.
func (v *volume) diskOptions(id uint64, o DiskOptions) {
	r, b := v.r, v.dsk
	if b.gone() {
		r.failed(id, errNoDisk)
		return
	}
	if r.stonithWithA(o.Fencing) {
		r.failed(id, errStonithProtA)
		return
	}
	o.Size, o.ALExtents = b.opts.Size, b.opts.ALExtents
	o.ALUpdates = b.opts.ALUpdates
	if o.MDFlushes && !b.opts.MDFlushes {
		// The FUA of later transactions would leave the earlier ones in the cache.
		b.opts.MDFlushes = true
		b.meta.SyncSuper(nil)
	}
	b.opts = o
	v.eviction.trust()
	v.target.newRate()
	if r.peer.up {
		v.sendSyncParam()
	}
	r.reply(id, wire.Success)
}

// resize takes over a new size of the disk, and agrees with the peer on it.
func (z *sizing) resize(id uint64, d Resize) {
	v, r, b := z.v, z.v.r, z.v.dsk
	switch {
	case b.gone():
		r.failed(id, errNoDisk)
		return
	case v.st.Conn == wire.WFReportParams:
		z.resizeWhenMet(id, d)
		return
	case v.st.Conn > wire.Connected:
		r.failed(id, errResyncRunning)
		return
	case v.st.Conn == wire.Connected && v.st.Role == wire.Secondary && v.st.Peer == wire.Secondary:
		r.failed(id, errNeedPrimary)
		return
	case d.AssumeClean && r.peer.up && r.peer.dialect.Version < 93:
		r.failed(id, errNeedAPV93)
		return
	}
	l := size.Limits{Own: d.Usable, Peer: v.peer.size, Last: b.meta.AgreedSize(), User: d.Size}
	if d.AssumePeer && v.st.Conn < wire.Connected {
		l = l.Forced()
	}
	sectors, complaint := size.Agreed(l)
	if complaint != "" {
		v.logf(Error, "%s", complaint)
	}
	if sectors < z.sectors && d.Size == 0 {
		r.failed(id, errImplicitShrink)
		return
	}
	if sectors >= z.sectors && z.mayNotGrow() {
		r.failed(id, errResyncRunning) // it has to come first
		return
	}
	b.size, b.usable = d.Backing, d.Usable
	b.meta.DropPlannedMove()
	b.meta.PlanMove(d.Layout)
	b.opts.Size = d.Size
	sessions := r.sessions
	apply := b.scope().doOr(func() {
		metPeer := r.sessions != sessions && v.peer.size != 0
		if metPeer || (sectors < z.sectors && d.Size == 0) {
			sectors = z.sectors // agreed on with a peer that came while the metadata moved
		}
		grown := sectors > z.sectors
		z.set(sectors, !d.AssumeClean)
		if v.st.Conn == wire.Connected {
			z.pending = resizing{asked: v.st.PDisk >= wire.Negotiating, grown: grown, clean: d.AssumeClean}
			flags := uint16(0)
			if d.AssumePeer {
				flags |= wire.DDSForced
			}
			if d.AssumeClean {
				flags |= wire.DDSNoResync
			}
			z.told = z.offer()
			csize := uint64(0) // it answers with its own
			if v.st.PDisk < wire.Negotiating {
				csize = z.sectors // a node that lost its disk would take all that this one has for the size
			}
			z.sendAs(flags, csize)
		}
		b.meta.SyncSuper(func() { r.reply(id, wire.Success) })
	}, func() { r.failed(id, errMetaIO) })
	if b.meta.Layout() == d.Layout {
		apply()
		return
	}
	if sectors < z.sectors {
		z.take(sectors, false) // the metadata may move to where data was
	}
	b.meta.Move(d.Layout, d.Backing, apply)
}

// resizeWhenMet lets a resize wait for the end of the handshake: the peer reckons with the size that it was told at its beginning.
func (z *sizing) resizeWhenMet(id uint64, d Resize) {
	v, r, b := z.v, z.v.r, z.v.dsk
	r.retry(patience, func() bool {
		switch {
		case v.dsk != b:
			r.failed(id, errNoDisk)
		case v.st.Conn == wire.WFReportParams:
			return false
		default:
			z.resize(id, d)
		}
		return true
	}, func() { r.reply(id, wire.InTransientState) })
}
