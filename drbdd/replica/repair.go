package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/rangelock"
	"example.org/classicha.git/drbdd/replica/internal/sumcache"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// repair replaces the bad blocks of a range by the peer's copy, one block after the other:
//
//	read --> fails --> P_DATA_REQUEST ---------> write --> read back
//	a proof ---------> mediaMatching --> save ---^
//
// chunksum.Repair decides before the request, and again before the write.
// It holds no lock while it waits for the peer. Instead it drops the peer's copy if any write has reached the block
// since the read, because that copy may be older.
type repair struct {
	m         *media
	next, end uint64 // blocks
	done      func() // may be nil

	proof *proof // It is set for a single block if a checksum shows what that should contain.

	// Until waitUntil, the repair waits for a write that its request might overtake. Afterwards it skips such a block.
	waitUntil time.Time

	written bool   // a write has reached the block next
	tries   int    // for that block
	request uint64 // the ID of the fetch that is under way, or 0
}

// repairCounts are kept in the super block.
type repairCounts struct {
	Rewritten, Corrected uint64
	Last                 int64 // nanoseconds since 1970
}

const (
	maxQueuedRepairs = 1024 // a range that is dropped is found again by the next read or scrub
	repairTries      = 3
	repairPoll       = 100 * time.Millisecond
)

// mirrored reports whether both disks have all data, and get every write.
func mirrored(s state.State) bool { return s.InSync() || s.Verifying() && s.BothUpToDate() }

// followMedia resumes repairs and the scrub when both disks have all data, and interrupts them when that ends.
func (v *volume) followMedia(os, ns state.State) {
	b := v.dsk
	if b == nil {
		return
	}
	m := &b.media
	interrupted := mirrored(os) || os.Conn != ns.Conn || os.Disk != ns.Disk
	if !mirrored(ns) && interrupted && len(m.repairs) > 0 && m.repairs[0].request != 0 {
		m.repairs[0].request = 0
		v.r.sched.Soon(m.repairs[0].undelivered)
	}
	kernelEnded := ns.Peer == wire.Secondary && len(m.kernelWrote.Words) > 0
	if kernelEnded {
		m.kernelWrote = chunksum.Set{}
	}
	switch {
	case mirrored(os) && !mirrored(ns):
		b.scrub.suspend()
	case !mirrored(os) && mirrored(ns):
		b.sums.InSync()
		b.scrub.resume()
	}
	if mirrored(ns) && (!mirrored(os) || kernelEnded) && len(m.bad.Runs()) > 0 {
		v.r.sched.After(time.Second, b.scrub.scope.do(m.retryAll)) // by then the peer is UpToDate in its own view too
	}
}

func (m *media) retryAll() {
	for _, d := range m.bad.Runs() {
		m.repairSoon(d.First, d.N)
	}
}

// repairSoon queues a repair for which nothing waits.
func (m *media) repairSoon(first, n uint64) {
	covers := func(x *repair) bool {
		return x != m.repairs[0] && x.proof == nil && x.next <= first && first+n <= x.end
	}
	if len(m.repairs) < maxQueuedRepairs && !slices.ContainsFunc(m.repairs, covers) {
		m.queue(&repair{next: first, end: first + n})
	}
}

// repairThen calls done when each bad block of a range has been repaired, or cannot be repaired now.
func (m *media) repairThen(sector uint64, size uint32, done func()) {
	first, n := metadata.Covering(sector, size)
	m.queue(&repair{next: first, end: first + n, done: done})
}

// repairForRead is repairThen for a read that fails without the repair, so that waiting is the smaller harm.
func (m *media) repairForRead(sector uint64, size uint32, done func()) {
	first, n := metadata.Covering(sector, size)
	x := &repair{next: first, end: first + n, done: done}
	if r := m.b.v.r; r.net != nil {
		x.waitUntil = r.sched.Now().Add(2 * r.net.Timeout)
	}
	m.queue(x)
}

func (v *volume) repairCmd(id uint64, d RepairCmd) {
	if !v.usable() {
		v.r.failed(id, errNoDisk)
		return
	}
	v.dsk.media.repairThen(d.Sector, d.Size, func() { v.r.reply(id, wire.Success) })
}

func (m *media) queue(x *repair) {
	x.m = m
	if m.repairs = append(m.repairs, x); len(m.repairs) == 1 {
		m.b.v.r.sched.Soon(x.start)
	}
}

// repairing reports whether a repair of one of n blocks is queued.
func (m *media) repairing(first, n uint64) bool {
	return slices.ContainsFunc(m.repairs, func(x *repair) bool { return x.next < first+n && first < x.end })
}

// noteWrite tells the repairs that a write is starting.
func (m *media) noteWrite(d *Disk) {
	if v := m.b.v; v.st.Peer == wire.Primary && !v.r.peer.dialect.Ordered && !d.Resync {
		m.kernelWrote.AddRange(sumcache.ChunkRange(d.Sector, uint64(d.Size/512)))
	}
	first, n := metadata.Covering(d.Sector, d.Size)
	for _, x := range m.repairs {
		x.written = x.written || first <= x.next && x.next < first+n
	}
}

// start begins with the block next, or ends the repair.
func (x *repair) start() {
	m, b, v := x.m, x.m.b, x.m.b.v
	sector, size := v.blockRange(x.next, 1)
	switch {
	case b.gone() || x.next >= x.end || size == 0:
		x.finish()
	case x.proof != nil:
		x.fetch()
	default:
		v.readOrdered(b, Disk{Op: Read, Sector: sector, Size: size}, nil, func(d DiskDone, leave func()) {
			v.r.free(d.Buf)
			if x.written = false; d.OK {
				m.markGood(x.next, 1)
				leave()
				x.advance()
				return
			}
			m.classify(sector, size, func(local bool) {
				x.unreadable(local)
				leave()
			})
		})
	}
}

// finish calls done. The next repair waits for the reads that done starts, because the kernel merges adjacent reads:
// a good block would fail again together with its bad neighbour, which is usually the next one in the queue.
func (x *repair) finish() {
	m := x.m
	x.next, x.end = 0, 0
	m.turnHolders, m.finishing = 1, true
	if x.done != nil {
		x.done()
	}
	m.finishing = false
	m.releaseTurn()
}

// holdTurn returns a user that keeps the next repair waiting until its Disk action has ended.
func (m *media) holdTurn(user diskUser) diskUser {
	m.turnHolders++
	return diskFunc(func(done DiskDone) {
		user.diskEnded(m.b, done)
		m.releaseTurn()
	})
}

// releaseTurn removes the finished repair from the queue when nothing holds its turn any more.
func (m *media) releaseTurn() {
	if m.turnHolders--; m.turnHolders > 0 {
		return
	}
	if m.repairs = m.repairs[1:]; len(m.repairs) > 0 {
		m.b.v.r.sched.Soon(m.repairs[0].start)
	}
}

func (x *repair) advance() {
	x.next, x.tries = x.next+1, 0
	x.m.b.v.r.sched.Soon(x.start)
}

// unreadable continues with a block that could not be read. local is the result of classify.
func (x *repair) unreadable(local bool) {
	m, b, v := x.m, x.m.b, x.m.b.v
	sector, size := v.blockRange(x.next, 1)
	if !local {
		x.failDisk("READ")
		return
	}
	if !m.isBad(x.next, 1) {
		v.logf(Error, "local READ IO error sector %d+%d on %s", sector, size/512, b.name)
		m.markBad(x.next)
		if b.opts.OnIOError == CallLocalIOError {
			v.r.helper("local-io-error", v.nr, nil)
		}
	}
	x.fetch()
}

// failDisk applies on-io-error. The out-of-sync bit lets the resync of a disk that stays attached rewrite the block.
func (x *repair) failDisk(what string) {
	b := x.m.b
	sector, size := b.v.blockRange(x.next, 1)
	if b.v.diskFailed(b, what, sector, size); !b.gone() {
		b.oos(sector, size)
	}
	x.advance()
}

// overtakesOwnWrite reports whether a kernel may read the block before a write that this node has sent to it.
func (x *repair) overtakesOwnWrite() bool {
	v, r := x.m.b.v, x.m.b.v.r
	return !r.peer.dialect.Ordered && slices.ContainsFunc(r.tl.reqs, func(q *appReq) bool {
		return q.v == v && q.net.InFlight() && rangelock.Write(q.Sector, q.Size).Conflicts(rangelock.Read(v.blockRange(x.next, 1)))
	})
}

// refusal says why the block must not be replaced now, or returns "".
func (x *repair) refusal() string {
	b, chunk := x.m.b, x.next/chunksum.Blocks
	plan := chunksum.Repair{Unreadable: true, Own: b.sums.History(chunk), Differing: b.differingChunks(), Limit: b.scrub.limit()}
	switch p := x.proof; {
	case p != nil && p.scope.active():
		plan = p.plan(b, chunk)
	case p != nil, b.gone(), !mirrored(b.v.st), !b.v.connected(), x.next >= b.meta.Bitmap().Bits(), b.meta.Bitmap().Test(x.next):
	case b.v.st.Peer == wire.Primary && x.m.kernelWrote.Has(chunk):
		// A kernel does not order a read with its own writes, and never reports when they have reached its disk.
		plan.Source = chunksum.Racing
	default:
		plan.Source = chunksum.Current
	}
	return plan.Refusal()
}

func (x *repair) fetch() {
	v := x.m.b.v
	sector, size := v.blockRange(x.next, 1)
	switch why := x.refusal(); {
	case why != "":
		x.giveUp(why)
		return
	case x.overtakesOwnWrite() && v.r.sched.Now().Before(x.waitUntil):
		v.r.sched.After(repairPoll, x.fetch)
		return
	case x.overtakesOwnWrite():
		x.undelivered()
		return
	}
	var id uint64
	id = v.awaitData(sector, size, func(data Buf) {
		if x.request != id { // the repair has stopped waiting
			v.r.free(data)
		} else if x.request = 0; data == 0 {
			x.undelivered()
		} else {
			x.saveAndRewrite(Disk{Op: Write, Sector: sector, Size: size, Buf: data, FUA: true, Repair: true})
		}
	})
	x.request = id
	if x.proof != nil {
		v.sendMedia(mediaHead{Kind: mediaMatching, ID: id, Sector: sector, Size: size}, x.proof.hash)
	} else {
		v.send(wire.CmdDataRequest, wire.BlockReq{Sector: sector, BlockID: id, Size: size})
	}
}

// fetch is a request for the peer's copy of a range that has not been answered on this connection.
type fetch struct {
	id, sector uint64
	size       uint32
	got        func(data Buf) // data is 0 after an error
}

// awaitData returns the ID for a new fetch.
func (v *volume) awaitData(sector uint64, size uint32, got func(data Buf)) uint64 {
	id := v.r.id()
	v.peer.fetches = append(v.peer.fetches, fetch{id, sector, size, got})
	return id
}

// endsFetch reports whether an answer to a read belongs to a fetch, and handles it if so.
func (v *volume) endsFetch(id, sector uint64, size uint32, data Buf) bool {
	i := slices.IndexFunc(v.peer.fetches, func(f fetch) bool { return f.id == id && f.sector == sector && f.size == size })
	if i < 0 {
		return false
	}
	got := v.peer.fetches[i].got
	v.peer.fetches = slices.Delete(v.peer.fetches, i, i+1)
	got(data)
	return true
}

func (x *repair) undelivered() { x.giveUp(chunksum.Repair{Unreadable: true}.Refusal()) }

func (x *repair) giveUp(why string) {
	if b := x.m.b; !b.gone() && x.m.isBad(x.next, 1) {
		b.v.logf(Error, "the bad block at sector %d cannot be repaired now, because %s", x.next*8, why)
	}
	x.advance()
}

// saveAndRewrite replaces a readable block only when its content has been saved.
func (x *repair) saveAndRewrite(d Disk) {
	if x.proof == nil || x.proof.unreadable {
		x.rewrite(d)
		return
	}
	x.m.b.saveBlocks(d.Sector, d.Size, x.proof.hash, func(saved bool) {
		if saved {
			x.rewrite(d)
			return
		}
		x.m.b.v.r.free(d.Buf)
		x.advance()
	})
}

// rewrite writes the peer's copy, unless it may have become old.
func (x *repair) rewrite(d Disk) {
	b, v := x.m.b, x.m.b.v
	s, valid := rangelock.Write(d.Sector, d.Size), b.scrub.scope
	if x.proof != nil {
		valid = x.proof.scope
	}
	release := func() {
		v.r.free(d.Buf)
		v.diskOrder.Leave(s)
	}
	v.diskOrder.Enter(s, func() {
		if x.written || !valid.active() || x.refusal() != "" || !inside(v, d.Sector, d.Size) {
			release()
			if x.tries++; x.proof == nil && x.tries < repairTries {
				v.r.sched.Soon(x.start)
			} else {
				x.advance()
			}
			return
		}
		b.writeAndReadBack(d, func(hashes []byte) {
			x.rewritten(hashes != nil)
			release()
		})
	})
}

// writeAndReadBack passes the hashes of what the disk has after a write to done, or nil after an error.
func (b *backing) writeAndReadBack(d Disk, done func(hashes []byte)) {
	b.submit(d, func(written DiskDone) {
		if !written.OK || b.gone() {
			done(nil)
			return
		}
		b.submit(Disk{Op: Read, Sector: d.Sector, Size: d.Size, Digest: chunksum.Algorithm}, func(read DiskDone) {
			if b.v.r.free(read.Buf); !read.OK || b.gone() {
				read.Digest = nil
			}
			done(read.Digest)
		})
	})
}

// rewritten counts a repair. A disk that cannot replace a bad sector has no spare ones left, and is given up.
func (x *repair) rewritten(ok bool) {
	m, b := x.m, x.m.b
	switch {
	case ok:
		m.countRepair(x.next*8, x.proof)
	case m.isLastGood():
		m.markBad(x.next)
	case !b.gone() && (b.opts.OnIOError == Detach || b.opts.OnIOError == CallLocalIOError):
		m.markBad(x.next)
		b.retire(x.next * 8)
	default:
		x.failDisk("WRITE")
		return
	}
	x.advance()
}

// countRepair logs and counts a repair. p may be nil.
func (m *media) countRepair(sector uint64, p *proof) {
	b, v := m.b, m.b.v
	switch {
	case p == nil || p.unreadable:
		m.counts.Rewritten++
		v.logf(Warn, "repaired the block at sector %d on %s from the peer: it was unreadable", sector, b.name)
	case p.own == chunksum.Interrupted: // An ordinary crash causes this, so it does not count against the disk.
		v.logf(Warn, "replaced the block at sector %d on %s by the peer's copy: it was damaged, or had a write that was never acknowledged", sector, b.name)
		return
	default:
		m.counts.Corrected++
		v.logf(Alert, "repaired the block at sector %d on %s from the peer: it did not match its checksum", sector, b.name)
	}
	m.counts.Last = v.r.sched.Now().UnixNano()
	b.scrub.repaired++
	v.r.changes++
	b.meta.SyncSuperSoon()
}

// retire detaches a disk that cannot replace a bad sector. It needs the peer's consent, because a scrub can find the
// same fault there at the same moment, and one disk must remain.
func (b *backing) retire(sector uint64) {
	if b.ioError || b.unwanted {
		return
	}
	b.v.logf(Error, "the block at sector %d on %s is still bad after it was rewritten. Detaching...", sector, b.name)
	b.ioError = true
	b.v.detachThen(false, func(rc wire.Result) { b.ioError = rc.Ok() })
	b.unwanted = false // it is readmitted like any disk that has failed
}
