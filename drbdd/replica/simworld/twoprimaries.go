package simworld

import (
	"io"
	"math"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// A world with allow-two-primaries: applications on both nodes write to the same few blocks, and know nothing of each
// other. They share one history until one of them is promised something that the other's good disk lacks.

// RunTwoPrimaries is RunStats in such a world.
func RunTwoPrimaries(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	return newWorld(seed, f, verbose, (*world).allowTwoPrimaries).result()
}

func (w *world) allowTwoPrimaries() {
	p := &w.p
	p.net.TwoPrimaries, p.net.Protocol, p.net.OnCongestion = true, 'C', replica.Block
	p.version = [2]uint32{max(100, p.version[0]), max(100, p.version[1])}
	p.extents, p.chaos = min(p.extents, 4), min(p.chaos, 30*time.Second)
	p.equal, p.skipSync = true, true
	if w.Chance(0.4) {
		p.disk.Fencing = replica.ResourceAndStonith
	}
}

// promoteSecond starts an application beside the one that runs, as a manager would: where the nodes are connected.
func (w *world) promoteSecond() {
	n := w.primary().peer()
	if !w.p.net.TwoPrimaries || w.calm || n.peer().app == nil || n.app != nil || n.core == nil || n.busy > 0 || n.asleep() {
		return
	}
	for nr := range n.vols {
		if x := n.vol(nr); x == nil || x.Peer != wire.Primary {
			return
		}
	}
	n.promote(false, nil)
}

// joins tells that n was promoted beside a Primary that it is connected with. If that has just died, its writes may still wait here.
func (v *volume) joins(n *node) bool {
	x := n.vol(v.nr)
	return v.w.p.net.TwoPrimaries && (n.peer().app != nil || x.Peer == wire.Primary) && x.Conn >= wire.Connected
}

// demotionUnanswered reports whether n is already a Secondary in sync, although its application still waits for the end of
// the demotion. A promotion of its peer is then a switchover, and no split brain.
func (v *volume) demotionUnanswered(n *node) bool {
	return n.app.serving && v.inSync() && n.vol(v.nr).Role != wire.Primary
}

// oneLeaves ends one of two applications that get along, when the faults are over.
func (w *world) oneLeaves(n *node) bool {
	x := n.vol(0)
	if !w.p.net.TwoPrimaries || n.app == nil || n.peer().app == nil || x.Conn < wire.Connected || x.Peer != wire.Primary {
		return false
	}
	if n.app.serving {
		n.stopApp()
	} else {
		n.resign()
	}
	return true
}

// rivals are the applications that may see what a writes, itself too.
func (a *app) rivals() []*app {
	if o := a.n.peer().app; o != nil && a.n.w.p.net.TwoPrimaries {
		return []*app{a, o}
	}
	return []*app{a}
}

// provoke has the other application go for the same place as r, at about the same time.
func (a *app) provoke(r *request) {
	w := a.n.w
	if len(a.rivals()) < 2 || r.w == nil || !w.Chance(0.4) {
		return
	}
	o := a.n.peer().app
	q := &request{op: replica.Write, vol: r.vol, sector: r.sector, sectors: r.sectors, fua: w.Chance(w.p.fua)}
	if w.Chance(0.6) {
		q.sector += uint64(w.Intn(int(r.sectors)))
		q.sectors = uint32(1 + w.Intn(int(r.sectors)))
	}
	if w.Chance(0.2) {
		q.op, q.fua = replica.Read, false
	}
	w.After(w.Between(0, w.p.netMax+w.p.diskMax), func() {
		x := o.n.vol(q.vol)
		if x != nil && q.end() <= x.Size/perBlock*perBlock && o.alive && o.serving && o.pausing == nil && o.left < 0 && !o.n.asleep() && len(w.bad) == 0 {
			w.lastID++
			q.id = w.lastID
			o.begin(q)
		}
	})
}

// parts is called before n is promised r. If the disk of the other application lacks that, it has a history of its own
// from now on, with which that one may go on. What was under way may be in either.
func (v *volume) parts(n *node, r *request) {
	w, p := v.w, n.peer()
	l, x := &v.lin[p.i], n.vol(v.nr)
	if !w.p.net.TwoPrimaries || x == nil {
		return
	}
	if own := &v.lin[n.i]; own.br != nil && own.br.parent == v.served(n) && own.br.last == 0 && !v.wrote(n.i, r) {
		*own = lineage{br: v.served(n)} // it has gone on with the peer's disk instead
	} else if own.br != nil && own.br != v.served(n) {
		v.mayHave(own.br, r) // rr-conflict violently: it may come back to its own
	}
	if p.app == nil || x.Disk != wire.UpToDate || !l.current || l.br != v.served(n) || r.there || v.wrote(p.i, r) {
		return
	}
	old := l.br
	w.conns++
	l.br = &branch{id: w.conns, why: secondPrimary, forced: old.forced, parent: old, born: w.next(), reg: slices.Clone(old.reg)}
	for slot := range l.br.reg {
		for k, cs := range l.br.reg[slot] {
			l.br.reg[slot][k] = slices.Clone(cs)
		}
	}
	v.mayHave(l.br, r)
	for _, o := range n.app.open {
		v.mayHave(l.br, o)
	}
	for _, o := range p.app.open {
		if v.mayHave(old, o); o.br == old {
			o.br = v.served(p)
		}
	}
	w.at(primariesPart)
	w.note("vol %d: history %d begins on %s: the other Primary goes on alone", v.nr, l.br.id, p)
}

// overwrittenAfterParting reports whether the Primary n cannot know the content of a sector in the history br. That is so if
// n is a sync target, and its source has lost the connection, continued alone and written to that sector since.
func (v *volume) overwrittenAfterParting(n *node, br *branch, sector uint64) bool {
	w, source := v.w, n.peer()
	unfenced := w.p.net.TwoPrimaries && w.p.disk.Fencing != replica.ResourceAndStonith
	unnoticed := n.connected() && !source.connected()
	if !unfenced || !unnoticed || n.vol(v.nr).Disk == wire.UpToDate {
		return false
	}
	overwritten := false
	v.sectorsOf(sector, 1, func(_ uint64, slot, i int) {
		overwritten = slices.ContainsFunc(br.at(slot)[i], func(c cand) bool { return c.since > v.lostPeer[source.i] })
	})
	return w.except(sourceWentOnAlone, overwritten && br == v.lin[source.i].br)
}

// leftBehind: the Primary n has ended a resync whose source has lost that disk at parted, and has gone on alone. Without STONITH
// nothing stops either. The disk of n has a history of its own, which lacks only what the source was promised since.
func (v *volume) leftBehind(n *node, parted uint64) {
	w, p := v.w, n.peer()
	if !w.except(sourceWentOnAlone, w.p.net.TwoPrimaries && n.app != nil && w.p.disk.Fencing != replica.ResourceAndStonith) {
		return
	}
	br, d := v.lin[p.i].br, n.vols[v.nr].disk
	later := func(c cand) bool { return c.since > parted }
	for slot, b := range v.g.used {
		cs := br.at(slot)
		for k, x := range d.at(slot).cur {
			s := b*perBlock + uint64(k)
			if within(b, v.sectors) && !has(cs[k], x) && !v.underWay(br, s, x) && !slices.ContainsFunc(cs[k], later) {
				return // it lacks more, and is held to the history of the source
			}
		}
	}
	v.lin[n.i].br = br
	v.fork(n.i, secondPrimary, br.forced)
	for _, o := range n.app.open {
		v.mayHave(v.lin[n.i].br, o)
	}
	w.at(primariesPart)
}

// waitsInVain: n has gone on alone by the refusals of a failed disk, and only then reads of a resize that the other Primary asked
// for before. It waits for new storage until it reads of the failure, too. That replaces nothing; if a resync begins all the same,
// it counts as begun from old, which is set to a connected node.
func (v *volume) waitsInVain(n *node, old *seen, now seen) bool {
	if v.inVain[n.i] && old.conn == wire.WFSyncUUID {
		if v.inVain[n.i] = now.conn == wire.WFSyncUUID; !v.inVain[n.i] {
			old.conn = wire.Connected
		}
		return v.inVain[n.i]
	}
	x := n.peer().vol(v.nr)
	v.inVain[n.i] = v.w.p.net.TwoPrimaries && old.conn == wire.Connected && now.conn == wire.WFSyncUUID &&
		x != nil && x.Disk <= wire.Failed && v.lin[0].br != v.lin[1].br
	return v.w.except(resizeAfterParting, v.inVain[n.i])
}

// descends tells that b began from another history, or from one that did.
func (b *branch) descends(from *branch) bool {
	return b != nil && (b == from || b.parent.descends(from))
}

// mayHave: a write of the other node may be in a history.
func (v *volume) mayHave(br *branch, r *request) {
	if r.w == nil || r.vol != v.nr {
		return
	}
	v.sectorsOf(r.sector, r.sectors, func(s uint64, slot, k int) {
		cs := br.at(slot)
		cs[k] = known(cs[k], r.w.val(s), v.w.order)
	})
}

// checkBoth is D2 after each write of two Primaries.
func (v *volume) checkBoth(n *node, r *request) {
	w := v.w
	if len(n.app.rivals()) < 2 || !v.paired || !v.inSync() {
		return
	}
	w.at(twoPrimaries)
	if r.w != nil && !w.except(addedStorage, w.sizes.grow && n.vol(v.nr).OOS > 0) {
		v.compare(0)
	}
}

// crosses tells that x is of another application than o, and may come behind it.
func (x *write) crosses(o *write) bool {
	return !x.garbage && x.by != o.by && (!x.acked || x.ended > o.issued)
}

// answers notes what n says to a write of another Primary.
func (n *node) answers(s replica.Send) {
	ack, ok := s.Body.(wire.BlockAck)
	if !ok || !n.w.p.net.TwoPrimaries || n.peer().app == nil || ack.BlockID == wire.IDSyncer {
		return
	}
	switch s.Cmd {
	case wire.CmdRetryWrite:
		n.w.at(retried)
		return
	case wire.CmdSuperseded:
		n.w.at(superseded)
	case wire.CmdWriteAck, wire.CmdRSWriteAck:
	default:
		return
	}
	var first *request // those without data have no number that is known here: of the same place they go in their order
	for _, r := range n.peer().app.open {
		switch {
		case r.w == nil || r.vol != s.Vol || r.sector != ack.Sector || r.sectors*512 != ack.Size:
		case r.block == ack.BlockID:
			r.there = true
			return
		case r.buf == 0 && (first == nil || r.id < first.id):
			first = r
		}
	}
	if first != nil {
		first.there = true
	}
}

// mayLoseOpenWrites: a resync to n begins. The disk of a killed Primary may lack writes that n had, and that are not answered yet.
func (v *volume) mayLoseOpenWrites(n *node) {
	if a := n.peer().app; a != nil && !a.serving {
		for _, r := range a.open {
			r.there = r.there && r.vol != v.nr
		}
	}
}

// numbers notes under which number a write goes to the other Primary. One that is made again overtakes none, but is overtaken.
func (n *node) numbers(s replica.Send) {
	d, ok := s.Body.(wire.Data)
	if !ok || s.Cmd != wire.CmdData || !n.w.p.net.TwoPrimaries || n.app == nil {
		return
	}
	if b := n.bufs.live[s.Buf]; b != nil && n.app.open[b.req] != nil {
		n.app.open[b.req].block = d.BlockID
	}
}

// unknownSince is when a write that nobody will answer counts as made. With two Primaries the survivor may make it
// behind writes of its own that began later.
func (w *world) unknownSince(x *write) uint64 {
	if w.p.net.TwoPrimaries {
		return math.MaxUint64
	}
	return x.ended
}
