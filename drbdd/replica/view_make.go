package replica

import (
	"cmp"
	"maps"
	"slices"

	"example.org/classicha.git/drbdd/wire"
)

// View describes the resource as it is.
func (r *Resource) View() View {
	w := View{Name: r.name, Conn: r.cs, Role: r.role(), Susp: r.susp, SuspNod: r.suspNod, SuspFen: r.suspFen}
	for _, v := range r.vols {
		w.Volumes = append(w.Volumes, v.view())
		if v.st.Peer == wire.Primary || w.Peer == wire.RoleUnknown {
			w.Peer = v.st.Peer
		}
	}
	if r.net != nil {
		w.Net = &NetView{Options: *r.net, Dialect: r.peer.dialect}
	}
	return w
}

func (v *volume) view() VolumeView {
	s := v.st
	w := VolumeView{
		Vol: v.nr, Minor: v.minor, Role: s.Role, Peer: s.Peer, Conn: s.Conn, Disk: s.Disk, Pdsk: s.PDisk,
		AftrISP: s.AftrISP, PeerISP: s.PeerISP, UserISP: s.UserISP, Size: v.sizing.shown, MaxIO: v.maxIO(), PeerBlock: v.sizing.peerBlock, Exposed: v.seen(), Waits: v.data.Waiting(),
		Counters: v.count, WriteOrdering: 'f',
	}
	w.Counters.ALWrites, w.Counters.BMWrites = v.metaStats.LogWrites, v.metaStats.BitmapWrites
	w.Counters.Epochs = 1 + len(v.r.tl.open)
	if b := v.dsk; b != nil {
		w.HasDisk = true
		w.Options, w.UUIDs, w.Flags, w.Super = b.opts, b.meta.UUIDs(), b.meta.Flags(), b.meta.Super()
		waiting, withoutBit := b.countUndecided()
		w.OOS, w.Undecided = b.meta.Bitmap().Count()+withoutBit, waiting
		w.Degraded, w.PeerWasOutdated = b.degraded, b.attachPdsk == wire.Outdated
		w.Media, w.Scrub = b.media.view(), b.scrub.view()
		w.Reverted, w.WrittenDirectly = b.confirmer.splitBy, b.confirmer.splitBy != "" && b.confirmer.direct
		w.ALSuspended = !b.opts.ALUpdates
		w.CanDiscard = v.noDiscards() == ""
		if !b.opts.Flushes {
			w.WriteOrdering = 'd'
			if !b.opts.Drain {
				w.WriteOrdering = 'n'
			}
		}
	} else {
		w.ReadmitObstacle = v.readmitObstacle()
		w.CanDiscard = v.r.peer.up && v.noDiscards() == ""
	}
	w.DiscardPiece = v.r.discardCosts.discardPiece()
	w.Progress = v.progress()
	w.Delays = v.r.evict.delays(v)
	return w
}

func (v *volume) progress() *Progress {
	now := v.r.sched.Now()
	if rs := v.rs; rs != nil && v.dsk != nil && v.st.Conn >= wire.SyncSource {
		p := &Progress{Total: rs.total, Left: v.dsk.meta.Bitmap().Count(), Failed: rs.failed, Started: rs.began, Paused: rs.paused, Marks: slices.Clone(rs.marks), Now: now}
		if !rs.pausedAt.IsZero() {
			p.Paused += now.Sub(rs.pausedAt)
		}
		if t := v.target; t != nil {
			p.Want = t.pace.Rate()
		}
		return p
	}
	if o := v.ov; o != nil {
		p := &Progress{Verify: true, Left: o.left, Started: o.began, Marks: slices.Clone(o.marks), Now: now}
		p.Total = max(o.stop, o.start) - o.start
		if !o.source && v.dsk != nil {
			p.Total = v.dsk.meta.Bitmap().Bits() - o.start
		}
		if o.source {
			p.Want = o.pace.Rate()
		}
		return p
	}
	return nil
}

// sortedKeys are the keys of a map in order: nothing here may depend on the
// order of a map.
func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
