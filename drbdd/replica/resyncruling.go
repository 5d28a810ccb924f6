package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/sumcache"
)

// ruling is the target's answer to a chunk that does not match its checksum on the source. The values are part of the
// wire protocol.
type ruling uint8

const (
	ruleCopy     ruling = iota // The source sends its data. If the target's copy was the matching one, it has been saved.
	rulePostpone               // The target requests the chunk again when it knows how many chunks are disputed.
	ruleRepair                 // The source repairs its disk from the target.
	ruleKeep                   // Both nodes keep their copy of the differing blocks, and the operator decides.
)

// targetCheck is the target's side of sourceCheck.
type targetCheck struct {
	confirmed chunksum.Set // The resync does not change what these chunks should contain, so they keep their checksums.
	disputed  chunksum.Set
	counted   bool      // Every chunk has been requested once, so disputed is complete.
	nextSave  time.Time // After a failure, no block is saved before this time.
}

const saveRetry = 10 * time.Second

// disputes reports whether a request touches a disputed chunk.
func (c *targetCheck) disputes(x *rsBlock) bool {
	for chunk, end := sumcache.ChunkRange(x.sector, uint64(x.size/512)); chunk < end; chunk++ {
		if c.disputed.Has(chunk) {
			return true
		}
	}
	return false
}

// offerSums sends the checksums that a request touches, from a chunk on, and then the request.
func (t *syncTarget) offerSums(x *rsBlock, chunk uint64) {
	v := t.v
	if _, end := sumcache.ChunkRange(x.sector, uint64(x.size/512)); chunk == end || !v.peer.extended {
		t.requestBlock(x)
		return
	}
	t.disk.sums.LookUp(chunk, t.scope.active, func(sum chunksum.Sum) {
		if sum != (chunksum.Sum{}) && !t.check.confirmed.Has(chunk) {
			v.sendMedia(v.chunkHead(mediaStored, 0, chunk), sum)
		}
		t.offerSums(x, chunk+1)
	})
}

// gotConfirmed notes that the source's chunk matches this node's checksum. t may be nil.
func (t *syncTarget) gotConfirmed(head mediaHead) {
	if t != nil && inside(t.v, head.Sector, head.Size) {
		t.check.confirmed.Add(head.Sector / chunkSectors)
	}
}

// withdraws postpones a request that was planned before ruleKeep, and would overwrite a block that is kept.
func (t *syncTarget) withdraws(x *rsBlock) bool {
	if !t.check.disputes(x) || !t.disk.undecided.blocks.Protects(metadata.Covering(x.sector, x.size)) || x.size <= metadata.BlockSize {
		return false
	}
	t.v.r.sched.Soon(t.scope.do(func() { t.postpone(x) }))
	return true
}

// postpone leaves a request to the next pass over the bitmap.
func (t *syncTarget) postpone(x *rsBlock) {
	if !slices.Contains(t.blocks, x) {
		return
	}
	t.remove(x)
	t.pace.Arrived(x.pages(), x.asked, t.v.r.sched.Now())
	t.v.peerOrder.Leave(x.span)
	t.askOn()
	t.checkEnd()
}

// gotDispute compares this node's chunk with that of the source, and answers with a ruling.
func (v *volume) gotDispute(head mediaHead, source *chunkReport) {
	t, chunk := v.target, head.Sector/chunkSectors
	if t == nil || !t.scope.active() || !inside(v, head.Sector, head.Size) {
		return // The source learns that the resync has ended.
	}
	b := t.disk
	b.sums.LookUp(chunk, t.scope.active, func(own chunksum.Sum) {
		rule := func(data *chunksum.Copy, _ bool) {
			report := &chunkReport{Copy: *data}
			report.History = b.sums.History(chunk)
			if report.History == chunksum.Unchanged || source.History != chunksum.Unchanged && b.sums.UsesExpired(chunk) {
				report.Copy.Stored = own
			}
			t.rule(chunk, source, report, func(r ruling) {
				report.Ruling = r
				v.sendMedia(v.chunkHead(mediaRuling, head.ID, chunk), report)
			})
		}
		b.hashChunk(chunk, t.scope.active, func(_ uint64, _ uint32, leave func()) {
			leave()
			if t.scope.active() {
				rule(&chunksum.Copy{Unreadable: ^uint64(0)}, false) // The resync rewrites the bad blocks.
			}
		}, rule)
	})
}

// rule decides about a disputed chunk, and does this node's part before it answers.
func (t *syncTarget) rule(chunk uint64, source, own *chunkReport, answer func(ruling)) {
	b, c := t.disk, &t.check
	verdict := chunksum.Judge(&source.Copy, &own.Copy)
	wrong := verdict.BadHere &^ source.Copy.Unreadable // on the source
	if !verdict.Proven || verdict.BadHere == 0 || own.History == chunksum.GivenUp {
		answer(ruleCopy)
		return
	}
	expired := own.History != chunksum.Unchanged && source.Copy.Stored == chunksum.Sum{}
	if wrong != 0 {
		c.disputed.Add(chunk)
	}
	refusal := chunksum.Repair{
		Unreadable: wrong == 0, Source: chunksum.Matching, Own: source.History, Peer: own.History,
		Differing: c.disputed.Count(), Limit: chunksum.DefaultLimit,
	}.Refusal()
	switch {
	case wrong != 0 && !c.counted:
		answer(rulePostpone)
	case refusal == "" && !source.LastTry && !expired:
		answer(ruleRepair)
	case wrong == 0:
		answer(ruleCopy)
	case expired || source.History == chunksum.Interrupted || source.History == chunksum.Unconfirmed:
		// The difference may be a write that was in flight. Applications can come to rely on it, so both disks need it.
		t.saveAndCopy(chunk, wrong, &source.Copy, answer)
	default:
		if b.sums.History(chunk) == own.History { // Otherwise a write has arrived, and the source ignores the ruling too.
			b.keepBoth(chunk, wrong)
		}
		answer(ruleKeep)
	}
}

// saveAndCopy lets the source replace a mask of blocks once they are saved. Until that succeeds, the resync does not
// end: two UpToDate disks must not differ in a write on which applications may rely.
func (t *syncTarget) saveAndCopy(chunk, blocks uint64, source *chunksum.Copy, answer func(ruling)) {
	r := t.v.r
	if r.sched.Now().Before(t.check.nextSave) {
		r.sched.After(time.Second, t.scope.do(func() { answer(rulePostpone) }))
		return
	}
	t.saveRuns(chunk, blocks, source, func() {
		t.disk.scrub.noteUnexplained()
		answer(ruleCopy)
	}, func() {
		t.v.logf(Alert, "resync: it cannot finish until the chunk at sector %d has been saved; make room in the state directory of drbdd", chunk*chunkSectors)
		t.check.nextSave = r.sched.Now().Add(saveRetry)
		answer(rulePostpone)
	})
}

// noteUnexplained counts a chunk as changed without a write, so that the status warns until the next scrub.
func (s *scrub) noteUnexplained() {
	s.progress.Last.Changed++
	if s.progress.running() {
		s.progress.Current.Changed++
	}
	s.v.r.changes++
	s.b.meta.SyncSuperSoon()
}

// saveRuns saves a mask of blocks that the source's copy is going to replace.
func (t *syncTarget) saveRuns(chunk, blocks uint64, source *chunksum.Copy, saved, failed func()) {
	if blocks == 0 {
		saved()
		return
	}
	first, n, rest := firstRun(blocks)
	sector, size := t.v.blockRange(chunk*chunksum.Blocks+first, n)
	t.disk.saveBlocks(sector, size, source.Sum(first, n), func(ok bool) {
		switch {
		case !t.scope.active():
		case !ok:
			failed()
		default:
			t.v.logf(Warn, "resync: sector %d+%d on the peer has a write from just before its crash, or is damaged; "+
				"the copy on this node is saved and then replaced (see drbdadm replaced-blocks %s)", sector, size/512, t.v.r.name)
			t.saveRuns(chunk, rest, source, saved, failed)
		}
	})
}

// keepBoth makes a mask of blocks undecided, so that the resync skips them.
func (b *backing) keepBoth(chunk, blocks uint64) {
	v := b.v
	v.logf(Alert, "resync: the source's copy of the chunk at sector %d does not match its checksum, and cannot be repaired automatically; "+
		"both nodes keep their copy of the blocks that differ", chunk*chunkSectors)
	v.logDifferences(chunk, blocks)
	for blocks != 0 {
		var first, n uint64
		first, n, blocks = firstRun(blocks)
		b.undecided.blocks.Add(metadata.Difference{First: chunk*chunksum.Blocks + first, N: n, Protected: true})
	}
	if t := v.target; t != nil {
		t.check.confirmed.Add(chunk)
	}
	b.meta.SyncSuperSoon()
}
