package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/rangelock"
	"example.org/classicha.git/drbdd/replica/internal/sched"
)

// comparison compares one chunk. Each node keeps its applications from writing to the chunk until it has both reports,
// and the messages travel in order with the writes. Both nodes therefore read the same writes, and judge alike.
//
//	leader                      peer
//	lock     --- compare --->   lock, read
//	read     <-- report -----
//	judge    --- report ---->   judge
//
// Either node can cancel at any point. After that, and after a repair, the leader requests the chunk again.
type comparison struct {
	s       *scrub
	head    mediaHead
	repairs int // rounds so far, on the leader

	lock        *rangelock.Lock
	watchdog    *sched.Timer
	appSectors  uint64 // of the volume at the start
	here, there *chunkReport
	empty       bool // This node has read only zeroes.
}

// maxWriteDelay is how long a comparison may delay a write. The write then reaches a disk that hangs by itself, so
// that the timeouts for such a disk apply.
const maxWriteDelay = 500 * time.Millisecond

func (c *comparison) chunk() uint64 { return c.head.Sector / chunkSectors }

func (c *comparison) active() bool { return slices.Contains(c.s.comparisons, c) }

func (c *comparison) send(kind mediaKind, body any) {
	head := c.head
	head.Kind = kind
	c.s.v.sendMedia(head, body)
}

// find returns the comparison with an ID, or nil.
func (s *scrub) find(id uint64) *comparison {
	for _, c := range s.comparisons {
		if c.head.ID == id {
			return c
		}
	}
	return nil
}

// begin locks the chunk and calls locked. It returns false if the chunk cannot be compared now.
func (c *comparison) begin(locked func()) bool {
	s, v, first := c.s, c.s.v, c.chunk()*chunksum.Blocks
	sector, size := v.blockRange(first, chunksum.Blocks)
	if sector != c.head.Sector || size != c.head.Size || size == 0 || len(s.comparisons) >= wideBatchChunks {
		return false
	}
	if !mirrored(v.st) || !s.progress.running() || s.b.media.repairing(first, chunksum.Blocks) || !s.b.sums.Ready(c.chunk()) {
		return false
	}
	c.lock, c.appSectors = rangelock.Read(sector, size), v.app.sectors
	s.comparisons = append(s.comparisons, c)
	c.watch()
	v.peerOrder.Enter(c.lock, func() {
		if c.active() {
			locked()
		}
	})
	return true
}

func (c *comparison) watch() {
	v := c.s.v
	c.watchdog = v.r.sched.After(maxWriteDelay, func() {
		if v.peerOrder.Blocks(c.lock) {
			c.cancel()
		} else {
			c.watch()
		}
	})
}

// request starts a comparison on the leader.
func (s *scrub) request(chunk uint64, repairs int) {
	c := &comparison{s: s, head: s.v.chunkHead(mediaCompare, s.v.r.id(), chunk), repairs: repairs}
	if !c.begin(func() { c.send(mediaCompare, nil) }) {
		s.retry(chunk, repairs)
	}
}

func (s *scrub) gotCompare(head mediaHead) {
	if c := (&comparison{s: s, head: head}); s.leads() || !c.begin(c.read) {
		c.send(mediaCancel, nil)
	}
}

func (s *scrub) gotReport(id uint64, report *chunkReport) {
	if s.leads() && s.progress.running() {
		s.progress.Current.Repaired += report.Repaired
	}
	switch c := s.find(id); {
	case c == nil || c.there != nil || !c.lock.Granted():
	case s.leads():
		c.there = report
		c.read()
	case c.here != nil:
		c.there = report
		c.judge()
	}
}

func (c *comparison) read() {
	c.s.b.hashChunk(c.chunk(), c.active, c.unreadable, func(data *chunksum.Copy, empty bool) {
		c.empty = empty
		c.report(&chunkReport{Copy: *data})
	})
}

// unreadable leaves a failed read to the repair, even with an explicit on-io-error. A scrub reads both disks at once,
// so that policy could detach both.
func (c *comparison) unreadable(sector uint64, size uint32, leave func()) {
	b := c.s.b
	b.media.repairThen(sector, size, nil)
	b.media.classify(sector, size, func(local bool) {
		if !local {
			b.unreadable(sector, size)
		}
		if leave(); c.active() {
			c.cancel()
		}
	})
}

func (c *comparison) report(report *chunkReport) {
	s, v := c.s, c.s.v
	report.Copy.Stored = s.b.sums.Get(c.chunk())
	report.Repaired, s.repaired = s.repaired, 0
	report.Busy = v.app.sectors != c.appSectors || v.count.Application > 0
	report.OutOfSync = s.b.meta.Bitmap().CountRange(c.head.Sector/8, chunksum.Blocks) > 0
	report.LastTry = c.repairs >= repairTries
	report.History, report.Counted = s.b.sums.History(c.chunk()), s.batch != nil && s.batch.counted
	c.here = report
	if c.send(mediaReport, report); s.leads() {
		s.progress.Current.Repaired += report.Repaired
		c.judge()
	}
}

// judge acts on the two reports.
func (c *comparison) judge() {
	s, here, there := c.s, c.here, c.there
	var verdict chunksum.Verdict
	if !here.OutOfSync && !there.OutOfSync {
		verdict = chunksum.Judge(&here.Copy, &there.Copy)
	}
	c.keepUnproven(&verdict, &verdict.BadHere, here, there)
	c.keepUnproven(&verdict, &verdict.BadThere, there, here)
	if here.LastTry || there.LastTry {
		verdict.BadHere, verdict.BadThere = 0, 0
	}
	found := c.apply(verdict)
	c.release()
	switch {
	case !s.leads():
	case verdict.BadHere|verdict.BadThere != 0:
		s.retry(c.chunk(), c.repairs+1)
	default:
		s.chunkDone(found, here.Busy || there.Busy, c.empty)
	}
}

// counted reports whether the comparison belongs to the second pass.
func (c *comparison) counted() bool { return c.here.Counted || c.there.Counted }

// keepUnproven makes the readable blocks among the bad ones of a node undecided, unless that node may correct them now.
func (c *comparison) keepUnproven(verdict *chunksum.Verdict, bad *uint64, own, peer *chunkReport) {
	wrong := *bad &^ own.Copy.Unreadable
	why := chunksum.Repair{Source: chunksum.Matching, Own: own.History, Peer: peer.History}.Refusal()
	if own.LastTry || peer.LastTry {
		why = "the repair has failed"
	}
	if wrong == 0 || why == "" && c.counted() {
		return
	}
	*bad &^= wrong
	verdict.Undecided |= wrong
	if c.counted() {
		c.s.v.logf(Error, "scrub: sector %d+%d is not corrected, because %s", c.head.Sector, c.head.Size/512, why)
	}
}

// apply carries out this node's part of a verdict.
func (c *comparison) apply(verdict chunksum.Verdict) (found ScrubResult) {
	v, b := c.s.v, c.s.b
	for i := range uint64(chunksum.Blocks) {
		block := c.head.Sector/8 + i
		switch sector, size := v.blockRange(block, 1); {
		case size == 0:
		case verdict.Equal>>i&1 != 0:
			if b.isUndecided(sector, size) {
				b.forget(block, 1)
			}
		case verdict.Undecided>>i&1 != 0:
			found.Undecided++
			b.differs(sector, size)
		case verdict.Unreadable>>i&1 != 0:
			found.Unreadable++
		case verdict.BadHere>>i&1 == 0:
		case c.here.Copy.Unreadable>>i&1 != 0:
			b.media.repairSoon(block, 1)
		default:
			b.media.correct(block, c.s.scope, c.here, c.there, b.differingChunks, nil)
		}
	}
	if !c.counted() {
		v.logDifferences(c.chunk(), verdict.Undecided)
	}
	if verdict.Changed {
		found.Changed++
		v.logf(Alert, "scrub: sector %d+%d is equal on both disks, but has changed without a write; check the files there", c.head.Sector, c.head.Size/512)
	}
	if verdict.Agreed != (chunksum.Sum{}) {
		b.sums.Put(c.chunk(), verdict.Agreed)
	}
	return found
}

func (c *comparison) cancel() {
	c.send(mediaCancel, nil)
	c.end()
}

// end ends a comparison without a result. c may be nil.
func (c *comparison) end() {
	if c != nil {
		c.release()
		c.s.retry(c.chunk(), c.repairs)
	}
}

func (c *comparison) release() {
	s := c.s
	c.watchdog.Stop()
	s.comparisons = slices.DeleteFunc(s.comparisons, func(other *comparison) bool { return other == c })
	s.v.r.sched.Soon(func() { s.v.peerOrder.Leave(c.lock) })
}
