package replica

import (
	"cmp"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/sumcache"
)

// sourceCheck keeps a resync from overwriting a good copy with a damaged one. After a crash of the Primary, a resync
// copies many chunks that were never written, and the node that did not crash still has their checksums. The source
// tests each such chunk before it sends it. If the test fails, the target decides what happens: see ruling.
//
//	target                          source
//	         --- stored, request -->  hash the chunk
//	         <-- confirmed, data ---  if it matches
//	hash     <-- dispute -----------  otherwise
//	rule     --- ruling ----------->  send, cancel the request, or repair and test again
type sourceCheck struct {
	done    chunksum.Set
	stored  map[uint64]chunksum.Sum // the target's checksums of the chunks that are requested next
	running map[uint64]*chunkCheck
}

// chunkCheck is the test of one chunk.
type chunkCheck struct {
	*syncSource
	chunk   uint64
	waiting []func(send bool)
	tries   int
	id      uint64 // of the dispute that waits for a ruling, or 0
	report  chunkReport
}

// gotStored notes a checksum of the target. s may be nil.
func (s *syncSource) gotStored(head mediaHead, sum chunksum.Sum) {
	chunk := head.Sector / chunkSectors
	if s == nil || !inside(s.v, head.Sector, head.Size) || s.check.done.Has(chunk) {
		return
	}
	if s.check.stored == nil {
		s.check.stored = map[uint64]chunksum.Sum{}
	}
	s.check.stored[chunk] = sum
}

// afterCheck tests the chunks of a range, and then calls send, or cancel if the target is to request the range again.
func (s *syncSource) afterCheck(sector uint64, size uint32, send, cancel func()) {
	first, end := sumcache.ChunkRange(sector, uint64(size/512))
	var next func(chunk uint64, then func())
	next = func(chunk uint64, then func()) {
		for chunk < end && !s.needsCheck(chunk) {
			chunk++
		}
		if chunk == end {
			then()
			return
		}
		s.checkOf(chunk).await(func(passed bool) {
			if passed {
				next(chunk+1, then)
			} else {
				next(chunk+1, cancel) // The target counts the disputes, so the other chunks are tested too.
			}
		})
	}
	next(first, send)
}

func (s *syncSource) needsCheck(chunk uint64) bool {
	c := &s.check
	if !s.scope.active() || !s.v.peer.extended || c.done.Has(chunk) {
		return false
	}
	if c.running[chunk] != nil {
		return true
	}
	if s.disk.sums.History(chunk) == chunksum.Written {
		delete(c.stored, chunk)
	}
	return s.disk.sums.Has(chunk) || c.stored[chunk] != chunksum.Sum{}
}

// checkOf returns the test of a chunk, and starts it if necessary.
func (s *syncSource) checkOf(chunk uint64) *chunkCheck {
	c := &s.check
	if c.running == nil {
		c.running = map[uint64]*chunkCheck{}
	}
	if c.running[chunk] == nil {
		c.running[chunk] = &chunkCheck{syncSource: s, chunk: chunk}
		s.v.r.sched.Soon(s.scope.do(c.running[chunk].start))
	}
	return c.running[chunk]
}

// endChecks releases the requests that wait when the resync ends. s may be nil.
func (s *syncSource) endChecks() {
	if s == nil {
		return
	}
	for _, chunk := range sortedKeys(s.check.running) {
		s.check.running[chunk].end(ruleCopy)
	}
}

func (x *chunkCheck) await(f func(send bool)) { x.waiting = append(x.waiting, f) }

// end answers the requests that wait. Unless the chunk is postponed, it is not tested again in this resync.
func (x *chunkCheck) end(r ruling) {
	c := &x.check
	if r != rulePostpone {
		c.done.Add(x.chunk)
		delete(c.stored, x.chunk)
	}
	delete(c.running, x.chunk)
	for _, f := range x.waiting {
		x.v.r.sched.Soon(func() { f(r == ruleCopy) })
	}
	x.waiting = nil
}

func (x *chunkCheck) start() {
	b := x.disk
	x.tries++
	b.sums.LookUp(x.chunk, x.scope.active, func(own chunksum.Sum) {
		b.hashChunk(x.chunk, x.scope.active, x.readFailed, func(data *chunksum.Copy, _ bool) {
			x.report = chunkReport{Copy: *data, LastTry: x.tries > repairTries}
			x.report.History = b.sums.History(x.chunk)
			if x.report.History == chunksum.Unchanged {
				x.report.Copy.Stored = own
			}
			x.compare()
		})
	})
}

// readFailed finds out which blocks are bad, so that the others can be hashed.
func (x *chunkCheck) readFailed(sector uint64, size uint32, leave func()) {
	leave()
	if x.tries > repairTries || !x.provable() {
		x.end(ruleCopy) // The read for the resync meets the same error.
		return
	}
	x.disk.media.repairThen(sector, size, x.scope.do(x.start))
}

// provable reports whether a checksum of either node may say what the chunk should contain on this disk.
func (x *chunkCheck) provable() bool {
	h := x.disk.sums.History(x.chunk)
	return h != chunksum.Unknown && h != chunksum.Written
}

func (x *chunkCheck) compare() {
	v, data, stored := x.v, &x.report.Copy, x.check.stored[x.chunk]
	var sum chunksum.Sum
	if data.Unreadable == 0 {
		sum = data.Sum(0, chunksum.Blocks)
	}
	wanted := cmp.Or(data.Stored, stored)
	if sum == stored && stored != (chunksum.Sum{}) {
		v.sendMedia(v.chunkHead(mediaConfirmed, 0, x.chunk), nil)
	}
	if sum == wanted || wanted == (chunksum.Sum{}) || !x.provable() {
		x.end(ruleCopy)
		return
	}
	x.id = v.r.id()
	v.sendMedia(v.chunkHead(mediaDispute, x.id, x.chunk), &x.report)
}

// gotRuling carries out the source's part of a ruling. s may be nil.
func (s *syncSource) gotRuling(head mediaHead, there *chunkReport) {
	if s == nil || !s.scope.active() {
		return
	}
	x := s.check.running[head.Sector/chunkSectors]
	if x == nil || x.id == 0 || x.id != head.ID {
		return
	}
	x.id = 0
	verdict := chunksum.Judge(&x.report.Copy, &there.Copy)
	switch there.Ruling {
	case ruleRepair:
		x.repair(verdict.BadHere, there)
	case ruleKeep:
		if x.provable() { // Otherwise a write has made the ruling obsolete, and the target learns that from the write.
			s.disk.keepBoth(x.chunk, verdict.BadHere&^x.report.Copy.Unreadable)
		}
		x.end(ruleKeep)
	case rulePostpone:
		x.end(rulePostpone)
	default:
		if !verdict.Proven && x.report.History == chunksum.Unchanged && there.History != chunksum.GivenUp {
			s.v.logf(Alert, "resync: neither disk has a copy of sector %d+%d that matches its checksum", head.Sector, head.Size/512)
		}
		x.end(ruleCopy)
	}
}

// repair corrects a mask of blocks from the target, and then tests the chunk again.
func (x *chunkCheck) repair(blocks uint64, there *chunkReport) {
	if blocks == 0 {
		x.start()
		return
	}
	first, _, _ := firstRun(blocks)
	counted := func() uint64 { return 0 } // The target has applied the limit.
	x.disk.media.correct(x.chunk*chunksum.Blocks+first, x.scope, &x.report, there, counted, x.scope.do(func() { x.repair(blocks&(blocks-1), there) }))
}
