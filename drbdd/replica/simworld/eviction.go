package simworld

import (
	"io"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
)

// RunEviction is RunStats, RunCrowded or RunTwoPrimaries with daemons that record disk failures in a state directory,
// which is sometimes slow or unwritable. Most of them also evict slow copies, after so short a time that it happens often.
func RunEviction(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	run := [...]func(uint64, Factory, io.Writer) (Stats, error){runHanging, RunCrowded, runHanging, runHanging, RunTwoPrimaries}[seed%5]
	return run(seed, func(cfg replica.Config, dice uint64) Core {
		cfg.RecordFailures, cfg.EvictAfter = true, time.Duration(seed%4)*500*time.Millisecond
		return evictingCore{f(cfg, dice)}
	}, verbose)
}

// evictingCore marks a core of RunEviction.
type evictingCore struct{ Core }

// hasStateDirectory reports whether the daemon records disk failures, as a real one always does.
func (n *node) hasStateDirectory() bool {
	_, records := n.core.(evictingCore)
	return records || n.w.outside != nil && n.w.outside.s.WriteState != nil
}

// runHanging is RunStats with disks that often hang.
func runHanging(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	return newWorld(seed, f, verbose, (*world).hangDisksOften).result()
}

func (w *world) hangDisksOften() {
	w.After(w.Between(2*time.Second, 15*time.Second), func() {
		if w.calm {
			return
		}
		n := w.nodes[w.Intn(2)]
		d := n.vols[w.Intn(len(n.vols))].disk
		d.hang = min(w.Now()+w.Between(time.Second, 8*time.Second), w.p.chaos) // Nothing here readmits a disk that is evicted later.
		w.note("%s: disk hangs until %s", n, d.hang)
		w.hangDisksOften()
	})
}

// failureFile is the record of a disk failure in the state directory.
type failureFile struct {
	uuids     []uint64
	counter   uint64
	confirmed metadata.Confirmation // from the other file in that directory
	free      time.Duration         // when the last action ends
}

// recordFailure carries out a RecordFailure action, unless the daemon ends first.
func (n *node) recordFailure(a replica.RecordFailure) {
	if p := n.w.outside; p != nil && p.s.WriteState != nil {
		p.recordFailure(n, a)
		return
	}
	w, f, boot := n.w, &n.vols[a.Vol].failure, n.boot
	f.free = max(f.free, w.Now()) + w.Between(time.Millisecond, 50*time.Millisecond)
	if !w.calm && w.Chance(0.15) {
		f.free += w.Between(0, 6*time.Second)
	}
	w.After(f.free-w.Now(), func() {
		if n.boot == boot {
			n.failureRecorded(a, w.calm || w.Chance(0.8))
		}
	})
}

func (n *node) failureRecorded(a replica.RecordFailure, ok bool) {
	f := &n.vols[a.Vol].failure
	if ok && a.AnyDisk {
		f.uuids, f.counter = slices.Concat(f.uuids, a.UUIDs), 0
	} else if ok {
		f.uuids, f.counter = a.UUIDs, a.Counter
	}
	n.event(replica.MetaDone{ID: a.ID, OK: ok})
}

func (f *failureFile) outdates(s *metadata.Superblock) bool {
	return replica.RecordFailure{UUIDs: f.uuids, Counter: f.counter}.Outdates(s)
}
