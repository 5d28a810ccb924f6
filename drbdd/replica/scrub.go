package replica

import (
	"cmp"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/wire"
)

// scrub schedules the comparison of both disks, and shares its progress with the peer. Either node can start or cancel
// a scrub. The leader, which is the node that resolves write conflicts on this connection, sends the requests.
type scrub struct {
	v        *volume
	b        *backing
	progress scrubProgress
	repaired uint64 // blocks of this disk that are not in progress yet

	scope   scope     // lasts while the disks are mirrored
	idleAt  time.Time // since when they are mirrored without a scrub
	savedAt time.Time
	timer   *sched.Timer

	batch       *scrubBatch // of the leader, including the pause after it
	quietSince  time.Time   // the end of the last pause for an application
	revisitFrom uint64      // the first chunk that the leader's second pass has not compared
	comparisons []*comparison
	fallback    scrubVerify
}

// scrubProgress is kept in both super blocks. When the nodes meet, the one that is further along wins.
type scrubProgress struct {
	Number          uint64 // of the latest scrub; 0 before the first
	Ended           bool
	Next            uint64 // the first chunk that has not been compared
	Since, Finished int64  // nanoseconds since 1970: see ScrubView
	Current, Last   ScrubResult
	Limit           uint64 // It is 0 unless the operator has raised chunksum.DefaultLimit for this scrub.
}

const (
	scrubTick      = time.Second
	scrubSaveEvery = 10 * time.Second
	// scrubSettle keeps a new scrub away from a boot or a resync, after which the services need the disk.
	scrubSettle = 10 * time.Minute
)

func (p scrubProgress) running() bool { return p.Number > 0 && !p.Ended }

// stage grows with each start and each end of a scrub.
func (p scrubProgress) stage() uint64 {
	if p.Ended {
		return p.Number*2 + 1
	}
	return p.Number * 2
}

func (s *scrub) leads() bool { return s.v.r.peer.resolve }

func (s *scrub) chunks() uint64 { return (s.v.sizing.sectors + chunkSectors - 1) / chunkSectors }

// limit is the number of chunks that may differ for an automatic repair.
func (s *scrub) limit() uint64 {
	if s.progress.running() {
		return max(s.progress.Limit, chunksum.DefaultLimit)
	}
	return chunksum.DefaultLimit
}

// overLimit returns the number of chunks that differ if that is above the limit, and otherwise 0.
func (s *scrub) overLimit() uint64 {
	if n := s.b.differingChunks(); n > s.limit() {
		return n
	}
	return 0
}

// resume is called when the disks have become mirrored.
func (s *scrub) resume() {
	s.scope, s.idleAt, s.fallback = s.b.jobScope(), s.v.r.sched.Now(), scrubVerify{}
	if s.progress.Number > 0 {
		s.announce()
	}
	s.tickAfter(2 * scrubTick)
}

// suspend is called when they are no longer mirrored.
func (s *scrub) suspend() {
	if s.scope.ended != nil {
		s.scope.end()
	}
	s.timer.Stop()
	if s.interrupt(); s.progress.running() {
		s.v.r.sched.Soon(s.save)
	}
}

// interrupt ends the comparisons that are under way. The next tick repeats them.
func (s *scrub) interrupt() {
	s.batch = nil
	for len(s.comparisons) > 0 {
		s.comparisons[0].cancel()
	}
}

func (s *scrub) announce() { s.v.sendMedia(mediaHead{Kind: mediaProgress}, s.progress) }

func (s *scrub) save() {
	s.savedAt = s.v.r.sched.Now()
	s.b.sums.Store()
	s.b.meta.SyncSuperSoon()
}

func (s *scrub) tickAfter(d time.Duration) {
	s.timer.Stop()
	if r := s.v.r; mirrored(s.v.st) && (r.scrubEvery > 0 || s.progress.running()) {
		s.timer = r.sched.After(d, s.scope.do(s.tick))
	}
}

func (s *scrub) tick() {
	r := s.v.r
	s.tickAfter(scrubTick)
	if !s.progress.running() {
		if s.due() && r.sched.Now().Sub(s.idleAt) >= min(r.scrubEvery, scrubSettle) {
			s.start()
		}
		return
	}
	switch {
	case !s.v.peer.extended:
		s.continueVerify()
	case s.leads():
		if s.announce(); s.batch == nil {
			s.nextBatch()
		}
	}
	if s.blocked() == "" && r.sched.Now().Sub(s.savedAt) >= scrubSaveEvery {
		s.save()
	}
}

// due reports whether the schedule wants a new scrub. A start far in the future comes from a wrong clock.
func (s *scrub) due() bool {
	r := s.v.r
	return r.scrubEvery > 0 && (s.progress.Number == 0 || r.sched.Now().Sub(timeOf(s.progress.Since)).Abs() >= r.scrubEvery)
}

func (s *scrub) start() {
	p := s.progress
	s.adopt(scrubProgress{Number: p.Number + 1, Since: s.v.r.sched.Now().UnixNano(), Finished: p.Finished, Last: p.Last})
	s.announce()
}

// end finishes the running scrub, or cancels it if it is not complete.
func (s *scrub) end(complete bool) {
	p := s.progress
	if complete && s.v.peer.extended {
		p.Current.Undecided, _ = s.b.countUndecided() // The second pass has corrected some of the differences.
	}
	if complete {
		p.Finished, p.Last = s.v.r.sched.Now().UnixNano(), p.Current
	}
	p.Ended, p.Current = true, ScrubResult{}
	s.adopt(p)
	s.announce()
}

func (v *volume) scrubCmd(id uint64, d ScrubCmd) {
	if !v.usable() {
		v.r.failed(id, errNoDisk)
		return
	}
	s := &v.dsk.scrub
	switch {
	case d.Stop && s.progress.running():
		s.end(false)
	case !d.Stop && !s.progress.running():
		s.start()
	}
	if s.progress.running() && d.Limit > s.progress.Limit {
		s.progress.Limit = d.Limit
		s.save()
		s.announce()
	}
	v.r.reply(id, wire.Success)
}

func (s *scrub) gotProgress(p scrubProgress) {
	if p.stage() == s.progress.stage() {
		p.Limit = max(p.Limit, s.progress.Limit)
		s.progress.Limit = p.Limit
	}
	own := s.progress
	if cmp.Or(cmp.Compare(p.stage(), own.stage()), cmp.Compare(p.Next, own.Next), cmp.Compare(p.Since, own.Since)) > 0 {
		s.adopt(p)
	}
}

// adopt takes over newer progress, and acts on the start or the end of a scrub.
func (s *scrub) adopt(p scrubProgress) {
	v, old := s.v, s.progress
	if s.progress = p; p.stage() == old.stage() {
		return
	}
	s.interrupt()
	s.stopVerify()
	s.idleAt, s.repaired, s.revisitFrom = v.r.sched.Now(), 0, 0
	s.save()
	s.tickAfter(time.Millisecond)
	v.r.changes++
	switch {
	case p.running():
		v.logf(Info, "scrub started")
		s.b.media.retryAll()
	case !old.running():
	case p.Finished == old.Finished:
		v.logf(Info, "scrub cancelled")
	default:
		s.reportResult()
	}
}

func (s *scrub) reportResult() {
	v, result, level := s.v, s.progress.Last, Info
	if result != (ScrubResult{}) {
		level = Alert
	}
	v.logf(level, "scrub finished: blocks repaired: %d, differing: %d, unreadable on both nodes: %d; chunks changed on both nodes: %d",
		result.Repaired, result.Undecided, result.Unreadable, result.Changed)
	if n := s.b.differingChunks(); n > max(s.progress.Limit, chunksum.DefaultLimit) && v.peer.extended {
		v.logf(Alert, "scrub: the disks differ in %d chunks, which is too many for bit rot, so none was corrected. Was a node reverted, "+
			"or a backing disk written directly? If not, run: drbdadm scrub %s --limit=%[1]d", n, v.r.name)
	}
	if result.Undecided > 0 && v.peer.extended { // a verify has done this itself
		v.logUndecided()
		v.r.helper("out-of-sync", v.nr, nil)
	}
}

// blocked says why the scrub cannot continue. It is empty if it can.
func (s *scrub) blocked() string {
	switch v := s.v; {
	case !v.connected():
		return "the peer is not connected"
	case !mirrored(v.st):
		return "the disks are not in sync"
	case v.st.Verifying() && (v.ov == nil || v.ov != s.fallback.verify):
		return "a verify is running"
	case !v.peer.extended && v.r.net.VerifyAlg == "":
		return "the peer runs DRBD, so the scrub needs verify-alg in the net section on both nodes"
	}
	return s.fallback.refusal
}

func (s *scrub) view() ScrubView {
	p, every := s.progress, s.v.r.scrubEvery
	if every == 0 && p.Number == 0 {
		return ScrubView{}
	}
	w := ScrubView{
		Every: every, Running: p.running(), Total: s.v.sizing.sectors * 512,
		Since: timeOf(p.Since), Finished: timeOf(p.Finished), Current: p.Current, Last: p.Last, OverLimit: s.overLimit(),
	}
	if w.Done = min(p.Next*chunksum.ChunkSize, w.Total); w.Running || s.due() {
		w.Blocked = s.blocked()
	}
	return w
}
