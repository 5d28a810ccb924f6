package simworld

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// lineage is what the world knows of a node's data, whatever the node believes.
type lineage struct {
	br      *branch // the history it is of, nil: of none yet
	current bool    // it has all of it; else it is older
	// loss is what a power cut took back, by slot*perBlock+sector: it may be read if
	// this node goes on with its data.
	loss map[int][]uint64
	// spent tells that a command gave the data up: it may be overwritten by any.
	spent bool
	// overwritten is when it was last seen as the target of a resync that was not seen to end.
	overwritten uint64
	// fell is when a takeover elsewhere made it older: it is not, as long as nothing was
	// acknowledged there.
	fell uint64
	// cut is when a power cut took back a write that its Primary has. That write may never have been acknowledged.
	cut uint64
}

// mayRead adds to loss.
func (l *lineage) mayRead(at int, val uint64) {
	if l.loss == nil {
		l.loss = map[int][]uint64{}
	}
	l.loss[at] = append(l.loss[at], val)
}

// holdsAll tells whether a disk has what its history says in every sector, though it
// was thought to have missed something (protocols A and B: see forget).
func (v *volume) holdsAll(i int, br *branch) bool {
	d := v.w.nodes[i].vols[v.nr].disk
	var lost map[int][]uint64 // never flushed
	if l := v.lin[i]; l.br == br && !l.current {
		lost = l.loss
	}
	for slot, b := range v.g.used {
		if !within(b, v.sectors) {
			continue
		}
		cs := br.at(slot)
		for k, x := range d.at(slot).cur {
			if !has(cs[k], x) && !v.underWay(br, b*perBlock+uint64(k), x) && !slices.Contains(lost[slot*perBlock+k], x) {
				return false
			}
		}
	}
	return true
}

// served is the history that a Primary's application sees: that of its own disk if
// that is good, else its peer's. A node that has neither goes on with what it had
// last: reads of a disk that has just failed may still end, and what waits may be
// given to it when it is attached again.
func (v *volume) served(n *node) *branch {
	own, other := v.lin[n.i].br, v.lin[1-n.i].br
	x := n.vol(v.nr)
	remote := x != nil && x.Disk != wire.UpToDate &&
		(x.Disk <= wire.Failed && v.remote[n.i] || x.Conn >= wire.Connected && x.Pdsk == wire.UpToDate)
	switch {
	case remote && other == nil && v.forced[1-n.i]:
		v.fork(1-n.i, "forced to be good in one of several volumes", true)
		return v.lin[1-n.i].br
	case remote && other != nil, own == nil && other != nil:
		return other
	case own == nil:
		v.fork(n.i, "nobody knows", false)
		return v.lin[n.i].br
	}
	return own
}

// secondPrimary is why a history begins that has all of another.
const secondPrimary = "a second Primary"

// UnusedTakeover is why a history begins on a former Primary whose peer has taken over and acknowledged nothing. It has
// every flushed write.
const UnusedTakeover = "the peer has acknowledged nothing since its takeover"

// fork begins a history with what a disk holds.
func (v *volume) fork(i int, why string, forced bool) {
	w := v.w
	w.conns++
	b := &branch{id: w.conns, why: why, forced: forced, parent: v.lin[i].br, born: w.next()}
	v.lin[i] = lineage{br: b, current: true}
	v.rebase(i)
	w.note("vol %d: history %d begins on %s: %s", v.nr, b.id, w.nodes[i], why)
	if w.outside != nil {
		w.outside.forked(i, b)
	}
}

// rebase takes what a disk holds now for the truth of its history.
func (v *volume) rebase(i int) {
	b := v.lin[i].br
	d := v.w.nodes[i].vols[v.nr].disk
	for slot := range v.g.used {
		cs := b.at(slot)
		for k := range cs {
			cs[k] = append(cs[k][:0], cand{val: d.at(slot).cur[k]})
		}
		if d.at(slot).flying > 0 {
			d.surviving(slot, func(x block) {
				for k := range cs {
					if !has(cs[k], x[k]) {
						cs[k] = append(cs[k], cand{val: x[k], since: v.w.order})
					}
				}
			})
		}
	}
	v.lin[i].loss = nil
}

// holders works out who has a write that is acknowledged.
func (v *volume) holders(n *node, r *request) {
	x := n.vol(v.nr)
	if x == nil {
		return
	}
	var h [2]bool
	h[n.i] = x.Disk == wire.UpToDate
	h[1-n.i] = x.Conn >= wire.Connected && (x.Pdsk == wire.UpToDate ||
		x.Pdsk >= wire.Inconsistent && x.Conn >= wire.WFBitMapT && x.Conn < wire.Ahead) // both get the write
	y := n.peer().vol(v.nr)
	if failed := n.peer().vols[v.nr].disk.lastErr > r.at || y != nil && y.Disk <= wire.Negotiating; failed && r.w != nil && !v.has(1-n.i, r) {
		h[1-n.i] = false // it could not write, and what it thinks of its disk is not known here yet
	}
	if !h[1-n.i] && r.w != nil && v.has(1-n.i, r) {
		h[1-n.i] = true // it got it before the connection broke
	}
	if !h[n.i] && r.w != nil && v.wrote(n.i, r) {
		h[n.i] = true // it was written here before the disk was taken away
	}
	h[1-n.i] = h[1-n.i] || r.there
	if !h[0] && !h[1] {
		h[1-n.i] = true // half of a disk has it: two faults at a time
	}
	for i := range h {
		if l := &v.lin[i]; !h[i] && l.current && l.br == r.br {
			l.current, l.loss = false, nil
			v.w.note("vol %d: %s falls behind", v.nr, v.w.nodes[i])
		}
	}
	if !h[1-n.i] && !v.w.except(forcedPromotion, r.br.forced) {
		v.checkFenced(n)
	}
}

// has tells whether a disk has a write. With protocol B it is enough that the node has it in memory:
// the core may give up the connection in the step that completes it.
func (v *volume) has(i int, r *request) bool {
	if v.w.p.net.Protocol == 'B' && r.op == replica.Write && v.w.nodes[i].core != nil {
		for _, b := range v.w.nodes[i].bufs.live {
			if b.req == 0 && b.size == int(r.sectors)*512 && b.data.at(0) == r.w.val(r.sector) {
				return true
			}
		}
	}
	return r.received && v.w.nodes[i].core != nil || v.wrote(i, r)
}

// noteReceived records that n confirms a request without data under protocol B. No buffer shows that n has it.
func (n *node) noteReceived(s replica.Send) {
	ack, ok := s.Body.(wire.BlockAck)
	if !ok || s.Cmd != wire.CmdRecvAck || n.peer().app == nil {
		return
	}
	for _, r := range n.peer().app.open {
		if r.w != nil && r.buf == 0 && r.vol == s.Vol && r.sector == ack.Sector && r.sectors*512 == ack.Size {
			r.received = true
		}
	}
}

// wrote tells whether a disk has a write in all its sectors.
func (v *volume) wrote(i int, r *request) bool {
	d := v.w.nodes[i].vols[v.nr].disk
	all := true
	v.sectorsOf(r.sector, r.sectors, func(s uint64, slot, k int) {
		all = all && d.at(slot).cur[k] == r.w.val(s)
	})
	return all
}

// checkFenced: with fencing resource-and-stonith nothing is acknowledged alone while
// the peer could take over.
func (v *volume) checkFenced(n *node) {
	w := v.w
	if w.p.disk.Fencing != replica.ResourceAndStonith || w.p.net.Protocol == 'A' {
		return
	}
	// Consistent is not enough to be promoted: the peer would have to fence us first.
	p := n.peer()
	x := p.vol(v.nr)
	if x == nil || x.Disk != wire.UpToDate {
		return
	}
	meta := p.vols[v.nr].meta
	sb, err := metadata.ParseSuperblock(meta.pages[meta.layout.Super])
	switch {
	case w.maySplit():
	case w.except(barredByCluster, w.outside != nil && w.outside.s.ClusterBars && x.Role != wire.Primary && w.outside.s.Barred(p.i)):
	case w.isPaused(p):
	case w.except(forcedPromotion, x.Role == wire.Primary && p.forcing > 0):
	case w.except(provisionalSource, x.Role != wire.Primary && x.Conn == wire.WFBitMapS && n.vol(v.nr).Conn < wire.Connected):
	case w.except(partlyForced, v.forced[p.i] && v.lin[p.i].br == nil):
	case w.except(outdatedOnDisk, p.askedToLeave() && err == nil && !sb.Flags.Has(metadata.WasUpToDate)):
	default:
		w.fail("D1", "%s vol %d: a write was acknowledged without %s, which is %s and was not fenced", n, v.nr, p, x.Disk)
	}
}

// isPaused applies the exception pausedPeer to p, whose applications get no answer until the cluster resumes them.
func (w *world) isPaused(p *node) bool {
	return w.except(pausedPeer, w.outside != nil && w.outside.s.ClusterBars && w.outside.s.Paused(p.i))
}

// lostData is called for each block that a power cut took back to an older content.
func (w *world) lostData(v *volume, n *node, slot int, before, after block) {
	if w.outside != nil {
		w.outside.lost(n, v.g.used[slot])
	}
	l := &v.lin[n.i]
	if !l.current && n.app == nil { // a Primary that waits for its resync writes to its own disk, too, and may be the source next time
		return
	}
	p := n.peer()
	second := w.p.net.TwoPrimaries && v.nr < len(n.seen) && n.seen[v.nr].role == wire.Primary // its application has not begun yet
	if n.app == nil && p.app != nil && !second {
		good := v.lin[p.i].current && p.vols[v.nr].meta.flags.Has(metadata.WasUpToDate) // for the successor of its daemon
		if x := p.vol(v.nr); p.core == nil && good || x != nil && x.Disk == wire.UpToDate {
			l.current, l.loss, l.cut = false, nil, w.order
			w.note("vol %d: %s lost data that its Primary has", v.nr, n)
			return
		}
	}
	for i := range before {
		if before[i] != after[i] {
			l.mayRead(slot*perBlock+i, after[i])
		}
	}
}

// merge: the losses of a node count for its history from now on.
func (v *volume) merge(i int) {
	l := &v.lin[i]
	if l.current && l.br != nil {
		for at, vals := range l.loss {
			cs := l.br.at(at / perBlock)
			for _, x := range vals {
				if !has(cs[at%perBlock], x) {
					cs[at%perBlock] = append(cs[at%perBlock], cand{val: x})
				}
				v.mayReadAgain(l.br, v.g.used[at/perBlock]*perBlock+uint64(at%perBlock), x)
			}
		}
	}
	l.loss = nil
}

// mayReadAgain: reads that wait since before a loss may see what it left.
func (v *volume) mayReadAgain(br *branch, sector, val uint64) {
	for _, n := range v.w.nodes {
		if n.app == nil {
			continue
		}
		for _, r := range n.app.open {
			if r.op == replica.Read && r.vol == v.nr && r.br == br && r.overlaps(sector, 1) {
				r.also = append(r.also, cell{uint32(sector - r.sector), val})
			}
		}
	}
}

// forget: with protocols A and B the memory of a daemon may be all there is of an
// acknowledged write.
func (w *world) forget(n *node) {
	for _, v := range w.vols {
		x := n.peer().vol(v.nr)
		if x != nil && x.Disk != wire.UpToDate || x == nil && !v.lin[1-n.i].current {
			continue // it is all there is
		}
		if l := &v.lin[n.i]; w.p.net.Protocol != 'C' && l.current && n.peer().app != nil {
			l.current, l.loss = false, nil
		}
	}
}

// diskless: a Primary without a good disk dies. With protocol A only the failed disk may have the last of what it
// acknowledged: the link broke before that arrived, or the peer lost its own disk.
func (w *world) diskless(n *node) {
	if w.p.net.Protocol != 'A' || n.app == nil {
		return
	}
	for _, v := range w.vols {
		v.orphan = v.orphan || v.remote[n.i]
		x, y := n.vol(v.nr), n.peer().vol(v.nr)
		l := &v.lin[1-n.i]
		if x != nil && y != nil && max(x.Disk, y.Disk) <= wire.Inconsistent && l.br != nil && l.loss == nil {
			l.current = l.current && v.holdsAll(1-n.i, l.br)
		}
	}
}

// givesUp: a Primary without good data was demoted. With protocols A and B its failed disk may have had the last writes.
func (n *node) givesUp() {
	for _, v := range n.w.vols {
		x := n.vol(v.nr)
		v.orphan = v.orphan || x != nil && x.Disk != wire.UpToDate && x.Pdsk != wire.UpToDate
	}
}

// promoted is called when a node became Primary: what it will serve from now on
// has to be the newest there is (D1, D4, D5).
func (n *node) promoted(force bool) {
	w := n.w
	if n.app != nil && n.app.serving {
		return // it was Primary already
	}
	for _, v := range w.vols {
		v.promoted(n, force)
		if len(w.bad) > 0 {
			return
		}
		v.orphan = false
	}
	if n.app != nil {
		n.app.adopt()
		return
	}
	w.stats.Takeovers++
	w.tenure, w.tenureNode = w.next(), n
	n.startApp()
}

// promotedInPart: another volume could not follow, and no application begins. What the last Primary had not sent with
// protocols A and B is given up all the same.
func (n *node) promotedInPart() {
	w := n.w
	for _, v := range w.vols {
		x := n.vol(v.nr)
		v.orphan = v.orphan || x != nil && x.Role == wire.Primary && n.app == nil && n.peer().app == nil && w.tenureNode != n && w.p.net.Protocol != 'C'
	}
}

func (v *volume) promoted(n *node, force bool) {
	w := v.w
	x := n.vol(v.nr)
	if x == nil {
		return
	}
	v.serves(x.Size)
	src := -1
	switch {
	case x.Disk == wire.UpToDate:
		src = n.i
	case x.Conn >= wire.Connected && x.Pdsk == wire.UpToDate:
		src = 1 - n.i
	default:
		if !v.mayLackGoodData(n, force) {
			w.fail("D5", "%s vol %d: promoted (force %v) with %s/%s data", n, v.nr, force, x.Disk, x.Pdsk)
		}
		if force && x.Disk <= wire.Failed {
			// Its disk was declared to be good, and failed before the command ended.
			v.fork(n.i, "promoted with a disk that fails", true)
			w.allowSplitBrain(forcedPromotion, v.lin[1-n.i].br != nil)
			return
		}
		if n.app != nil || x.Disk > wire.Failed || v.remote[n.i] {
			// By force it may be outdated in the same moment (fence-peer: the peer is active).
			v.merge(n.i) // it may come back with what a power cut left
			return
		}
		// Its good disk failed before the command ended. Attached again it is what the
		// application goes on with, maybe beside another Primary: two histories.
		src = n.i
	}
	l := &v.lin[src]
	if l.br != nil && !l.current && ((w.p.net.Protocol != 'C' || l.br.last < l.fell || l.br.last <= l.cut && w.outside != nil) && (n.peer().app == nil || w.isPaused(n.peer())) || v.remote[1-src] || l.br.last == 0) {
		l.current = v.holdsAll(src, l.br) // see forget, a resync that never began, a Primary that promised nothing: its disk may have all the same
	}
	switch {
	case l.br == nil && !force && w.except(declaredGood, w.skipped != nil || v.declared) &&
		(v.lin[1-src].br == nil || v.lin[1-src].br.forced || w.maySplit() || w.p.disk.Fencing != replica.ResourceAndStonith):
		// The administrator declared both disks to be good, and they did not meet since.
		w.allowSplitBrain(declaredGood, v.lin[1-src].br != nil)
		v.fork(src, "declared to be good", false)
	case l.br == nil:
		if !force && !w.except(partlyForced, v.forced[src]) {
			w.fail("D5", "%s vol %d: promoted without force though nobody's data was ever good", n, v.nr)
			return
		}
		// The very first has to be forced. Beside a peer that is there it excuses nothing
		// later; without one, or its disk, it may be meant against a peer that is good.
		beside := v.lin[1-src].br != nil
		v.fork(src, "the first Primary", beside || x.Conn < wire.Connected || x.Pdsk <= wire.Failed)
		// Forced on both nodes: each may be told that the other is fenced, and both
		// are right. This is the administrator's split brain.
		w.allowSplitBrain(forcedPromotion, beside)
	case !l.current && v.mayPromoteOlder(n, src, force):
		v.fork(src, "promoted with older data", force)
		w.allowSplitBrain(splitBrainAllowed, true)
	case !l.current:
		w.fail("D5", "%s vol %d: promoted without force with data that is not the newest (fencing should have outdated it)", n, v.nr)
		return
	case n.app != nil:
		v.checkContent(src, "its daemon was killed and has a successor", n.app)
	case v.joins(n):
		v.checkContent(src, "promoted as the second Primary", nil)
		v.merge(src)
		return
	case n.peer().app != nil && !v.demotionUnanswered(n.peer()):
		v.checkContent(src, "promoted beside another Primary", nil)
		v.fork(src, secondPrimary, false)
		w.allowSplitBrain(managerPromotesBoth, true)
		return
	case src == n.i && x.Disk <= wire.Failed:
		// Nothing can be read, so open writes stay undecided. The peer's disk becomes older only with an acknowledged write.
		v.checkContent(src, "promoted", nil)
		v.merge(src)
		return
	default:
		v.checkContent(src, "promoted", nil)
		v.rebase(src)
		if own := &v.lin[n.i]; src != n.i && own.br == l.br && own.current && !v.holdsAll(n.i, l.br) {
			own.current, own.loss, own.fell = false, nil, w.next() // the disk that it lost has a part of a write that failed
		}
	}
	if x.Conn < wire.Connected || x.Pdsk != wire.UpToDate && !v.synced[1-n.i] {
		if o := &v.lin[1-n.i]; o.br == v.lin[src].br && (!w.p.net.TwoPrimaries || n.peer().app == nil) { // else see parts
			if o.current {
				o.fell = w.next()
			}
			o.current, o.loss = false, nil
		}
	}
}

// mayLackGoodData reports whether an exception lets the promotion of n succeed although neither disk is UpToDate.
func (v *volume) mayLackGoodData(n *node, force bool) bool {
	w, nv := v.w, n.vols[v.nr]
	return w.except(diskLostInPromotion, nv.troubled() || nv.led) ||
		w.except(successorWithoutData, n.app != nil) ||
		w.except(forcedPromotion, force && n.vol(v.nr).Disk == wire.Outdated)
}

// mayPromoteOlder reports whether an exception lets n be promoted with the disk of node src, which lacks the newest data.
func (v *volume) mayPromoteOlder(n *node, src int, force bool) bool {
	w, p := v.w, n.peer()
	passedOn := w.p.disk.OnIOError == replica.PassOn && p.vols[v.nr].disk.everFailed
	return w.except(forcedPromotion, force) ||
		w.except(noStonith, w.p.disk.Fencing != replica.ResourceAndStonith) ||
		w.maySplit() ||
		w.except(olderDiskOfPeer, src != n.i) ||
		w.except(stretchedLease, w.outside != nil && w.outside.s.ClusterBars && w.outside.s.LeaseStretched(n.i)) ||
		w.except(newerDiskHasErrors, passedOn && v.lin[p.i].current && n.lastFenceCode == 3)
}

// checkContent compares what a disk holds with what it has to hold: D1 when a node
// takes over.
func (v *volume) checkContent(i int, why string, a *app) {
	w := v.w
	n := w.nodes[i]
	d := n.vols[v.nr].disk
	l := &v.lin[i]
	weak := false
	for slot, b := range v.g.used {
		if !within(b, v.sectors) {
			continue
		}
		cs := l.br.at(slot)
		cur := d.at(slot).cur
		for k := range cs {
			s := b*perBlock + uint64(k)
			good := has(cs[k], cur[k])
			for _, x := range l.loss[slot*perBlock+k] {
				good = good || w.except(unflushedWrite, x == cur[k])
			}
			if !good {
				good = v.underWay(l.br, s, cur[k]) || w.except(refusedGrowth, v.takenBack(b, cs[k]))
			}
			if !good && d.at(slot).flying > 0 {
				d.surviving(slot, func(x block) { good = good || has(cs[k], x[k]) })
			}
			if good {
				continue
			}
			if w.except(asyncTakeover, w.p.net.Protocol != 'C' && a == nil && (w.tenureNode != n || v.orphan)) {
				l.mayRead(slot*perBlock+k, cur[k]) // for a disk that fails in the promotion, and is attached again
				weak = true
				continue
			}
			vals := []uint64{}
			for _, c := range cs[k] {
				vals = append(vals, c.val)
			}
			w.fail("D1", "%s vol %d: %s, but sector %d (block %d) holds %s; it should be %s", n, v.nr, why, s, s/perBlock, w.name(cur[k], s), w.names(vals, s))
			return
		}
	}
	if weak {
		v.checkPrefix(i, why)
	}
}

// underWay tells whether a value may be there because of a write that is not
// answered.
func (v *volume) underWay(br *branch, s uint64, val uint64) bool {
	for _, n := range v.w.nodes {
		if n.app == nil {
			continue
		}
		for _, o := range n.app.open {
			if o.w != nil && o.vol == v.nr && (o.br == br || v.w.p.net.TwoPrimaries) && o.overlaps(s, 1) && o.w.val(s) == val {
				return true
			}
		}
	}
	return false
}

// checkPrefix is the weaker promise of protocols A and B: a takeover may miss the
// last writes, but none that was acknowledged before another one that is there
// was issued.
func (v *volume) checkPrefix(i int, why string) {
	w := v.w
	d := w.nodes[i].vols[v.nr].disk
	newest := v.newest(d)
	for _, m := range w.writes[1:] {
		if m.vol != v.nr || m.op != replica.Write || !m.acked || m.ended >= newest.issued || m.garbage || m.issued < w.tenure {
			continue
		}
		if w.except(asyncSecondaryCrash, v.followers[i].shaken && !v.kept(m, newest)) {
			continue
		}
		for s := m.sector; s < m.sector+uint64(m.sectors); s++ {
			slot := v.g.slot[s/perBlock]
			have := d.at(int(slot)).cur[s%perBlock]
			if w.except(zeroesHaveNoAge, have == 0) {
				continue
			}
			if h := w.writes[writeOf(have)]; h.issued < m.issued && h != m {
				if !has(v.lin[i].br.at(int(slot))[s%perBlock], have) {
					w.fail("D1", "%s vol %d: %s with protocol %c; sector %d (block %d) holds %s, so %s is missing, though the later %s is there",
						w.nodes[i], v.nr, why, w.p.net.Protocol, s, s/perBlock, h, m, newest)
					return
				}
			}
		}
	}
}
