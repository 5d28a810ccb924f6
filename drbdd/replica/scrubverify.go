package replica

import (
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// scrubVerify is the online verify that serves as the scrub beside DRBD.
type scrubVerify struct {
	verify  *verify
	retryAt time.Time
	refusal string
}

// continueVerify records the progress of the verify, or starts one where the scrub was interrupted.
func (s *scrub) continueVerify() {
	v, r, f := s.v, s.v.r, &s.fallback
	if o := v.ov; o != nil && o == f.verify {
		block := o.next
		if open := sortedKeys(o.locks); len(open) > 0 {
			block = open[0] / 8
		}
		s.countVerify(block / chunksum.Blocks)
		return
	}
	if !v.st.InSync() || r.net.VerifyAlg == "" || r.sched.Now().Before(f.retryAt) {
		return
	}
	f.retryAt = r.sched.Now().Add(time.Minute)
	v.request(state.SetConn(wire.VerifyS), func(rc wire.Result) {
		if !rc.Ok() {
			f.refusal = "the verify could not start: " + rc.Text()
		} else if v.st.Conn == wire.VerifyS && v.ov == nil {
			v.startVerify(verifyPos{start: min(s.progress.Next, s.chunks()-1) * chunkSectors})
			if f.verify, f.refusal = v.ov, ""; !s.progress.running() {
				s.stopVerify()
			}
		}
	})
}

func (s *scrub) countVerify(next uint64) {
	result := ScrubResult{Repaired: s.progress.Current.Repaired + s.repaired}
	result.Undecided, _ = s.b.countUndecided()
	for _, d := range s.b.media.bad.Runs() {
		result.Unreadable += d.N
	}
	s.progress.Next, s.progress.Current, s.repaired = next, result, 0
}

// verifyEnded finishes the scrub if o was its verify, and has compared all blocks.
func (s *scrub) verifyEnded(o *verify) {
	if o == s.fallback.verify && o.left == 0 {
		s.countVerify(s.chunks())
		s.end(true)
	}
}

// stopVerify lets the verify of a scrub that has ended request no more blocks.
func (s *scrub) stopVerify() {
	if o := s.fallback.verify; o != nil && s.v.r.verifyCanStopEarly() {
		o.left, o.stop = o.left-min(o.left, o.stop-o.next), o.next
	}
	s.fallback = scrubVerify{}
}
