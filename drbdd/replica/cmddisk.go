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
func (v *volume) detachThen(force bool, done func(wire.Result)) {
	b := v.dsk
	if b == nil {
		done(wire.NothingToDo)
		return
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
	// What differs is on record before the disk is let go.
	b.syncBitmap(func() {
		if v.dsk != b || b.failed {
			done(wire.Success)
			return
		}
		ask := func() {
			v.request(c, func(rc wire.Result) {
				if !rc.Ok() {
					if v.dsk == b {
						v.data.Detaching(false)
					}
					v.r.restoreFlags()
					done(rc)
					return
				}
				if v.dsk != b {
					done(wire.Success)
					return
				}
				v.whenClosed = append(v.whenClosed, ended)
				if !b.failed {
					v.discardDisk(b)
				}
			})
		}
		if v.st.PeerServes() && b.super.Flags.Has(metadata.WasUpToDate) {
			v.data.Detaching(true)
			b.deriveFlags()
			b.syncSuper(func() {
				if v.dsk != b || b.failed {
					done(wire.Success)
					return
				}
				ask()
			})
			return
		}
		ask()
	})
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
	b.opts = o
	v.newRate()
	if r.peer.up {
		v.sendSyncParam()
	}
	r.reply(id, wire.Success)
}

// resize takes over a new size of the disk, and agrees with the peer on it.
func (v *volume) resize(id uint64, d Resize) {
	r, b := v.r, v.dsk
	switch {
	case b.gone():
		r.failed(id, errNoDisk)
		return
	case v.st.Conn == wire.WFReportParams:
		v.resizeWhenMet(id, d)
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
	l := size.Limits{Own: d.Usable, Peer: v.peer.size, Last: b.super.LaSizeSect, User: d.Size}
	if d.AssumePeer && v.st.Conn < wire.Connected {
		l = l.Forced()
	}
	sectors, complaint := size.Agreed(l)
	if complaint != "" {
		v.logf(Error, "%s", complaint)
	}
	if sectors < v.size && d.Size == 0 {
		r.failed(id, errImplicitShrink)
		return
	}
	if sectors >= v.size && v.mayNotGrow() {
		r.failed(id, errResyncRunning) // it has to come first
		return
	}
	b.size, b.usable, b.grown = d.Backing, d.Usable, nil
	if b.layout != d.Layout {
		b.grown = &d.Layout
	}
	b.opts.Size = d.Size
	sessions := r.sessions
	apply := func() {
		if b.gone() {
			r.failed(id, errMetaIO)
			return
		}
		if r.sessions != sessions && v.peer.size != 0 || sectors < v.size && d.Size == 0 {
			sectors = v.size // agreed on with a peer that came while the metadata moved
		}
		grown := sectors > v.size
		v.setSize(sectors, !d.AssumeClean)
		if v.st.Conn == wire.Connected {
			v.sizing.resize = resizing{grown: grown, clean: d.AssumeClean}
			flags := uint16(0)
			if d.AssumePeer {
				flags |= wire.DDSForced
			}
			if d.AssumeClean {
				flags |= wire.DDSNoResync
			}
			v.sizing.told = v.offer()
			csize := uint64(0) // it answers with its own
			if v.st.PDisk < wire.Negotiating {
				csize = v.size // a node that lost its disk would take all that this one has for the size
			}
			v.sendSizesAs(flags, csize)
		}
		b.syncSuper(func() { r.reply(id, wire.Success) })
	}
	if b.layout == d.Layout {
		apply()
		return
	}
	if sectors < v.size {
		v.takeSize(sectors, false) // the metadata may move to where data was
	}
	v.moveMeta(b, d.Layout, d.Backing, apply)
}

// resizeWhenMet lets a resize wait for the end of the handshake: the peer reckons with the size that it was told at its beginning.
func (v *volume) resizeWhenMet(id uint64, d Resize) {
	r, b := v.r, v.dsk
	r.retry(patience, func() bool {
		switch {
		case v.dsk != b:
			r.failed(id, errNoDisk)
		case v.st.Conn == wire.WFReportParams:
			return false
		default:
			v.resize(id, d)
		}
		return true
	}, func() { r.reply(id, wire.InTransientState) })
}
