package simworld

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// seen is what a volume looked like last.
type seen struct {
	conn       wire.ConnState
	disk, pdsk wire.DiskState
	role       wire.Role
}

// isTarget tells whether data of the peer is to replace ours.
func isTarget(c wire.ConnState) bool {
	switch c {
	case wire.WFBitMapT, wire.WFSyncUUID, wire.SyncTarget, wire.PausedSyncT, wire.StartingSyncT, wire.Behind:
		return true
	}
	return false
}

// observe looks at a node after something changed.
func (n *node) observe() {
	w := n.w
	if n.core == nil || len(w.bad) > 0 {
		return
	}
	view := n.look()
	for i := range view.Volumes {
		x := &view.Volumes[i]
		if x.Vol >= len(n.seen) {
			w.fail("contract", "%s: a volume %d is shown that was never made", n, x.Vol)
			return
		}
		v, old := w.vols[x.Vol], n.seen[x.Vol]
		now := seen{x.Conn, x.Disk, x.Pdsk, x.Role}
		n.seen[x.Vol] = now
		v.history[n.i].record(now)
		if x.Role == wire.Primary && x.Peer == wire.Primary && !w.p.net.TwoPrimaries {
			w.fail("D5", "%s vol %d: Primary/Primary", n, v.nr)
		}
		if x.Role == wire.Primary && x.Conn >= wire.Connected && !w.p.net.TwoPrimaries {
			p := n.peer()
			if y := p.vol(v.nr); y != nil && y.Role == wire.Primary && y.Conn >= wire.Connected && n.end != nil && p.end != nil && p.end.c == n.end.c {
				w.fail("D5", "vol %d: both nodes are Primary and %s/%s with each other", v.nr, x.Conn, y.Conn)
			}
		}
		if x.Role == wire.Primary && x.Conn < wire.Connected {
			v.alone[n.i] = true
		}
		v.wentOn[n.i] = v.wentOn[n.i] || v.alone[n.i] || v.history[n.i].wasAhead && x.Disk == wire.UpToDate && x.UUIDs.Bitmap != 0
		if now == old {
			continue
		}
		w.note("%s vol %d: %s %s %s/%s (was %s %s %s/%s) oos=%d", n, v.nr, now.role, now.conn, now.disk, now.pdsk, old.role, old.conn, old.disk, old.pdsk, x.OOS)
		switch {
		case now.disk == wire.UpToDate:
			v.remote[n.i] = false
		case now.conn >= wire.Connected && now.pdsk == wire.UpToDate:
			v.remote[n.i] = true
		}
		if now.disk != wire.UpToDate {
			n.vols[v.nr].lastBad = w.Now()
		}
		if now.role == wire.Primary && old.role != wire.Primary {
			n.vols[v.nr].led = now.disk == wire.UpToDate || now.conn >= wire.Connected && now.pdsk == wire.UpToDate
		}
		if old.conn >= wire.Connected && now.conn < wire.Connected {
			v.lostPeer[n.i] = w.order
		}
		n.vols[v.nr].disk.checkKept(old, now)
		v.noteForced(n, old, now)
		v.followSync(n, old, now)
		v.followSource(n, old, now)
		if now.conn == wire.VerifyS && old.conn != wire.VerifyS {
			w.stats.Verifies++
		}
		if now.role == wire.Primary && now.disk != wire.UpToDate && now.conn >= wire.Connected && now.pdsk == wire.UpToDate {
			v.merge(1 - n.i) // it serves the peer's data
			if f := &v.followers[1-n.i]; f.since != 0 && (old.role != wire.Primary || old.conn < wire.Connected) {
				f.since = w.next() // what was written elsewhere before is given up
			}
		}
		v.flatters(n, now)
		v.pairing()
		n.corner(v.nr, old, now)
		n.strikes(v.nr, old, now)
	}
}

// noteForced records that primary --force has made an Inconsistent disk UpToDate, which already has a history of its own.
func (v *volume) noteForced(n *node, old, now seen) {
	br := v.lin[n.i].br
	if n.forcing > 0 && old.disk == wire.Inconsistent && now.disk == wire.UpToDate && old.conn < wire.Connected && br != nil && br != v.lin[1-n.i].br {
		br.forced = true
	}
}

// followSync notes which history a disk is of when a resync begins or ends.
func (v *volume) followSync(n *node, old, now seen) {
	if isTarget(now.conn) || now.role == wire.Primary {
		v.followers[n.i].since = 0
	}
	if v.waitsInVain(n, &old, now) {
		return
	}
	if isTarget(now.conn) && !isTarget(old.conn) {
		was := old.disk
		if was == wire.Negotiating {
			was = now.disk // as it is on record
		}
		// A Primary that works with the peer's disk attaches one that is of no use.
		useless := old.disk == wire.Negotiating && old.pdsk == wire.UpToDate && !n.vols[v.nr].meta.flags.Has(metadata.Consistent)
		damaged := v.history[n.i].wasInconsistent || n.vols[v.nr].disk.everFailed
		v.lin[n.i].spent = v.lin[n.i].spent || v.w.except(inconsistentTarget, v.lin[n.i].current && damaged && useless)
		v.becameTarget(n, now.conn, was)
	}
	if now.conn == wire.WFBitMapS && old.disk == wire.Outdated && n.app != nil {
		v.goesBack(n)
	}
	if isTarget(old.conn) && now.disk == wire.UpToDate {
		switch {
		case now.conn == wire.Connected && now.pdsk == wire.UpToDate:
			v.claimed(n, true)
		case now.conn < wire.Connected && old.disk == wire.Inconsistent:
			v.claimed(n, false) // it was over, and the link was given up in the same step
		case old.conn == wire.WFSyncUUID && now.pdsk <= wire.Failed:
			v.claimed(n, false) // the source of new storage lost its disk before it began
		}
	}
	if old.disk == wire.Negotiating && now.disk == wire.UpToDate && v.lin[n.i].br == nil {
		v.claimed(n, false) // its first sync was on record when it was lost
	}
	v.syncedUnseen(n, old, now)
	if now.conn == wire.SyncTarget && old.conn == wire.WFSyncUUID {
		v.mayLoseOpenWrites(n)
	}
}

// syncedUnseen: a disk that was lost as the target of a resync comes back consistent. The end was on record, and not shown yet.
func (v *volume) syncedUnseen(n *node, old, now seen) {
	t, s := &v.lin[n.i], v.lin[1-n.i]
	if now.conn == wire.SyncTarget || old.conn == wire.SyncTarget && now.disk <= wire.Failed {
		t.overwritten = v.w.order
	}
	back := old.disk <= wire.Negotiating && now.disk >= wire.Outdated
	switch {
	case !back || t.overwritten == 0 || !s.current || s.br == t.br:
	case v.holdsAll(n.i, s.br):
		*t = lineage{br: s.br, current: true}
	default:
		v.leftBehind(n, t.overwritten)
	}
}

// becameTarget: the data of n is to be replaced by its peer's. D4: the newest data
// is never replaced by older, unless somebody wanted that.
func (v *volume) becameTarget(n *node, c wire.ConnState, was wire.DiskState) {
	w := v.w
	w.stats.Resyncs++
	t, s := &v.lin[n.i], &v.lin[1-n.i]
	if s.br != nil && !s.current && (s.br == t.br || t.br != nil && s.br.descends(t.br)) {
		s.current = v.holdsAll(1-n.i, s.br)
	}
	same := s.current && s.br == t.br
	if t.current && !same {
		if !v.mayOverwriteNewest(n, was) {
			what := "older data of the same history"
			if s.br != t.br {
				what = "another history, and no policy says so"
			}
			w.fail("D4", "%s vol %d: becomes %s of %s, which has %s", n, v.nr, c, n.peer(), what)
			return
		}
		if !s.current {
			// It is what counts from now on. Without a history it was forced to be good in one of several volumes.
			why := "older data that somebody wanted"
			if s.br == t.br && v.nothingAcknowledgedSince(*t, *s) {
				why = UnusedTakeover
			}
			v.fork(1-n.i, why, s.br != nil && s.br.forced)
		}
	}
	if s.current {
		v.merge(1 - n.i)
	}
	if x, y := n.vol(v.nr), n.peer().vol(v.nr); w.p.net.Protocol != 'C' && w.tenureNode == n && n.app == nil && y != nil {
		// The last Primary gives up what it had not sent: its disk has errors, the operator discards its data, or the peer's has begun a generation.
		peerServed := v.history[1-n.i].wasPrimary || v.history[n.i].lostAsPrimary
		v.orphan = v.orphan || was == wire.Inconsistent || n.discard || peerServed && y.UUIDs.Bitmap != 0 && y.UUIDs.Bitmap&^1 == x.UUIDs.Current&^1
	}
	if t.current && same {
		t.fell = w.next() // until it is written to, it may as well be the source next time
	}
	t.current, t.loss = false, nil
	v.paired = false
}

// mayOverwriteNewest reports whether an exception lets a resync overwrite the newest data, which n has.
// was is the state of its disk before the handshake.
func (v *volume) mayOverwriteNewest(n *node, was wire.DiskState) bool {
	w, t, s := v.w, v.lin[n.i], v.lin[1-n.i]
	x, y := n.vol(v.nr), n.peer().vol(v.nr)
	async := w.p.net.Protocol != 'C'
	otherHistory := s.br != nil && s.br != t.br
	neverWritten := t.br.last == 0 && t.br.parent == nil
	idle := n.app == nil || n.app.serving && x.Role != wire.Primary // its demotion is about to be answered
	waitsForSource := n.app != nil && x.Role != wire.Primary && v.remote[n.i] && otherHistory && s.current
	sameUUID := y != nil && x.UUIDs.Current&^1 == y.UUIDs.Current&^1
	sourceHasData := s.br != nil || v.forced[1-n.i] || v.declared
	bothWentOn := s.br != t.br || v.wentOn[0] && v.wentOn[1]
	unnoticed := w.outside != nil || otherHistory && t.br.alone < s.br.born
	return w.except(dataGivenUp, t.spent || n.discard || n.peer().discardPeer) ||
		w.except(nothingAcknowledged, v.nothingAcknowledgedSince(t, s)) ||
		w.except(declaredGood, s.br == nil && v.declared && neverWritten) ||
		w.except(forcedPromotion, t.br.forced || otherHistory && s.br.forced) ||
		w.except(splitBrainPolicy, w.p.policies() && sourceHasData && bothWentOn) ||
		w.except(inconsistentTarget, was == wire.Inconsistent && (idle || neverWritten)) ||
		w.except(unusedTarget, was == wire.Inconsistent && waitsForSource) ||
		async && w.except(asyncUnnoticedSplit, w.unruly && unnoticed) ||
		async && w.except(asyncLostDisk, v.history[n.i].lostAsPrimary && was == wire.Outdated && n.app == nil && sameUUID)
}

// nothingAcknowledgedSince reports whether no write was acknowledged in the history of the target t since the source s left it.
func (v *volume) nothingAcknowledgedSince(t, s lineage) bool {
	for b := s.br; b != nil; b = b.parent {
		if b.parent == t.br && t.br.last < b.born {
			return true // The history of the source began from that of the target, after its last write.
		}
	}
	for b := t.br; b.last == 0 && b.parent != nil; b = b.parent {
		if b.parent == s.br || v.w.p.net.TwoPrimaries && s.br.descends(b.parent) {
			return true // The target began a history as Primary, and lost its disk before the first write.
		}
	}
	return s.br == t.br && s.fell > 0 && t.br.last < s.fell // A takeover left the source behind, and nothing was written since.
}

// goesBack: a Primary that was to be the target of a resync goes on with its own disk, as the source.
func (v *volume) goesBack(n *node) {
	l := &v.lin[n.i]
	if l.br == nil || l.current {
		return
	}
	if l.current = v.holdsAll(n.i, l.br); !l.current && v.w.except(splitBrainPolicy, v.w.p.policies() && v.w.p.net.RRConflict == replica.RRViolently) {
		v.fork(n.i, "the policy has chosen the other disk this time", false)
	} else if !l.current && v.w.except(dataGivenUp, v.w.stats.Renewals > 0 && v.lin[1-n.i].br == nil) {
		v.fork(n.i, "the operator has recreated the metadata of the newer disk", false)
	}
}

// flatters: the source of a resync calls it finished while its target is still at it. That one's
// last flush may take long, and if the link breaks before its end all is synced anew.
func (v *volume) flatters(n *node, now seen) {
	p := n.peer()
	x := p.vol(v.nr)
	if now.conn != wire.Connected || now.disk != wire.UpToDate || now.pdsk != wire.UpToDate || x == nil ||
		x.Conn != wire.SyncTarget || n.end == nil || p.end == nil || n.end.c != p.end.c || v.w.except(oldProtocolEndsEarly, n.end.c.dialect.Version <= 95) {
		return
	}
	v.w.fail("D2", "%s vol %d: calls its target UpToDate, which is %s and %s", n, v.nr, x.Conn, x.Disk)
}

// claimed: a sync target says that it has everything, perhaps before its source
// knows.
func (v *volume) claimed(n *node, connected bool) {
	t, s := &v.lin[n.i], v.lin[1-n.i]
	p := n.peer()
	if !s.current {
		return
	}
	if !connected || p.end == nil || n.end == nil || p.end.c != n.end.c {
		// The source died at this moment: it may have acknowledged more.
		if v.holdsAll(n.i, s.br) {
			*t = lineage{br: s.br, current: true}
		} else {
			v.leftBehind(n, v.lostPeer[p.i])
		}
		return
	}
	*t = lineage{br: s.br, current: true}
	if x := p.vol(v.nr); x != nil && !v.w.except(failedDisk, x.Disk != wire.UpToDate) {
		v.compare(0)
	}
}

// inSync tells whether both nodes say so of each other now.
func (v *volume) inSync() bool {
	w := v.w
	a, b := w.nodes[0].vol(v.nr), w.nodes[1].vol(v.nr)
	good := a != nil && b != nil && a.Conn == wire.Connected && b.Conn == wire.Connected &&
		a.Disk == wire.UpToDate && a.Pdsk == wire.UpToDate && b.Disk == wire.UpToDate && b.Pdsk == wire.UpToDate
	if good {
		x, y := w.nodes[0].end, w.nodes[1].end
		good = x != nil && y != nil && x.c == y.c && !x.c.broken
	}
	return good
}

// pairing notices that both nodes say that they are in sync, and checks it.
func (v *volume) pairing() {
	w := v.w
	if !v.inSync() {
		v.paired = false
		return
	}
	if v.paired {
		return
	}
	v.paired = true
	v.alone, v.wentOn = [2]bool{}, [2]bool{}
	v.history = [2]diskHistory{}
	l := &v.lin
	from := 0
	switch {
	case l[0].br == nil && l[1].br == nil:
		v.fork(0, "both nodes were declared to be in sync", false)
	case l[0].current && l[1].current && l[0].br == l[1].br:
		v.merge(0)
		v.merge(1)
	case l[0].current:
	case l[1].current:
		from = 1
	default:
		// Whoever had the newest data gave it up; what is left is what one of them has.
		if w.nodes[1].app != nil || l[0].br == nil {
			from = 1
		}
		v.fork(from, "the newest data was given up", false)
	}
	v.compare(3)
	v.follow()
	v.based = true
	br := l[from].br
	for i := range l {
		l[i] = lineage{br: br, current: true}
		n := w.nodes[i]
		n.sawSplit, n.discard, n.discardPeer = false, false, false
		if !w.calm || !slices.ContainsFunc(w.vols, func(o *volume) bool { return !o.inSync() }) { // else another volume may end each connection
			n.connects = 0
		}
		n.vols[v.nr].tries = 0
	}
	w.victim = -1
	if w.outside != nil {
		w.outside.s.Paired()
	}
	w.note("vol %d: in sync, history %d", v.nr, br.id)
}

// compare compares both disks: D2. Blocks that are written at this moment do not
// count; with protocols A and B a peer's memory may hold acknowledged writes: it waits
// until nothing was under way for a while.
func (v *volume) compare(tries int) {
	w := v.w
	if w.p.net.Protocol != 'C' && (!w.quiet() || w.Now()-w.lastWrite < 3*time.Second) {
		if tries > 0 {
			w.After(3*time.Second, func() {
				if v.paired && v.inSync() {
					v.compare(tries - 1)
				}
			})
		}
		return
	}
	a, b := w.nodes[0].vols[v.nr].disk, w.nodes[1].vols[v.nr].disk
	for slot, bl := range v.g.used {
		x, y := a.at(slot), b.at(slot)
		if x.cur == y.cur || x.flying > 0 || y.flying > 0 || !within(bl, v.usable()) {
			continue
		}
		busy := false
		for _, n := range w.nodes {
			if n.app == nil {
				continue
			}
			for _, r := range n.app.open {
				busy = busy || r.w != nil && r.vol == v.nr && r.overlaps(bl*perBlock, perBlock)
			}
		}
		if busy {
			continue
		}
		for k := range x.cur {
			if x.cur[k] != y.cur[k] {
				s := bl*perBlock + uint64(k)
				w.fail("D2", "vol %d: Connected and UpToDate on both sides, but sector %d (block %d) is %s on alpha and %s on bravo", v.nr, s, bl, w.name(x.cur[k], s), w.name(y.cur[k], s))
				return
			}
		}
	}
}

// quiet tells that nothing is under way. While a handler runs, packets may wait in
// the core.
func (w *world) quiet() bool {
	for _, n := range w.nodes {
		if len(n.helpers) > 0 {
			return false
		}
		if n.app != nil && len(n.app.open) > 0 {
			return false
		}
		for _, v := range n.vols {
			if len(v.disk.flying) > 0 || v.meta.fly != nil {
				return false
			}
		}
		if n.end != nil {
			for _, s := range sockets {
				if l := n.end.out[s]; len(l.queue)+len(l.net) > 0 {
					return false
				}
			}
		}
	}
	return true
}

// checkMarked is D3 for one block: if a power cut could leave it different on the
// two disks, it is marked on one of them, whatever of the metadata under way
// survives.
func (w *world) checkMarked(v *volume, slot int, why string) {
	if !v.based || len(w.bad) > 0 {
		return
	}
	a, b := w.nodes[0].vols[v.nr], w.nodes[1].vols[v.nr]
	x, y := a.disk.at(slot), b.disk.at(slot)
	if x.flying == 0 && y.flying == 0 && len(x.pend) == 0 && len(y.pend) == 0 && x.stable == y.stable {
		return
	}
	bit := v.g.used[slot]
	if !within(bit, min(a.meta.agreed, b.meta.agreed)) || a.meta.marked(bit) || b.meta.marked(bit) {
		return
	}
	one := x.stable
	same := true
	both := func(z block) { same = same && z == one }
	a.disk.surviving(slot, both)
	b.disk.surviving(slot, both)
	if same {
		return
	}
	w.fail("D3", "vol %d: block %d (extent %d) may differ after a power cut and is marked nowhere, when %s; alpha: %s; bravo: %s; flags %s, %s",
		v.nr, bit, bit/1024, why, a.disk.describe(slot), b.disk.describe(slot), a.meta.flags, b.meta.flags)
}

func (w *world) checkAllMarked(v *volume, why string) {
	if !v.based {
		return
	}
	for slot := range v.g.used {
		w.checkMarked(v, slot, why)
		if len(w.bad) > 0 {
			return
		}
	}
}

// describe tells what a power cut could leave in a block.
func (d *disk) describe(slot int) string {
	s := ""
	d.surviving(slot, func(b block) {
		if s != "" {
			s += " or "
		}
		s += "["
		for k, x := range b {
			if k > 0 && writeOf(x) == writeOf(b[k-1]) {
				continue
			}
			if k > 0 {
				s += ", "
			}
			s += d.n.w.name(x, d.g.used[slot]*perBlock+uint64(k))
		}
		s += "]"
	})
	return s
}
