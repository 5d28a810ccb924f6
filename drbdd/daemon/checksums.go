package daemon

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/metadata/sumfile"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/wording"
)

// checksums connects the core to the checksum file of an attached disk.
type checksums struct {
	replica.Checksums
	v       *volume
	problem atomic.Value // This string describes the last failure, until a page is stored again.

	// final is set once Known is being saved. The disk then gets no more writes, because the file would not record
	// them. It belongs to the loop.
	final bool

	// These belong to the tasks of Server.sumTasks.
	file   *sumfile.File
	logged []string
}

// taskQueues runs the tasks of each minor in order, so that an attach finds what the last detach has saved.
type taskQueues struct{ last sync.Map }

// add returns a channel that is closed when the task has ended.
func (q *taskQueues) add(minor int, task func()) <-chan struct{} {
	done := make(chan struct{})
	before, busy := q.last.Swap(minor, done)
	go func() {
		defer close(done)
		if busy {
			<-before.(chan struct{})
		}
		task()
	}()
	return done
}

func (q *taskQueues) wait() {
	for _, done := range q.last.Range {
		<-done.(chan struct{})
	}
}

func (v *volume) checksumPath() string {
	return filepath.Join(v.r.s.set.StateDir, fmt.Sprintf("drbd-minor-%d.sums", v.minor))
}

// openChecksums adds the saved checksums to an attach. It returns nil if there is no state directory.
func (v *volume) openChecksums(at *replica.Attach) *checksums {
	at.Checksums.Token = max(rand.Uint64(), 1)
	if v.r.s.set.StateDir == "" {
		return nil
	}
	c := &checksums{v: v}
	<-v.r.s.sumTasks.add(v.minor, func() {
		var err error
		c.file, at.Checksums.Known, err = sumfile.Open(v.checksumPath(), at.Super.ChecksumToken, at.Backing*512)
		c.report("read", err)
	})
	c.Checksums = at.Checksums
	return c
}

// report logs each kind of failure once, because a scrub may repeat it for every page.
func (c *checksums) report(verb string, err error) {
	switch s := c.v.r.s; {
	case err == nil, errors.Is(err, sumfile.ErrNoPage):
	case errors.Is(err, sumfile.ErrStale):
		s.logf(replica.Info, c.v, "the next scrub rebuilds the checksums in %s, because %v", c.v.checksumPath(), err)
	default:
		text := fmt.Sprintf("cannot %s %s: %v", verb, c.v.checksumPath(), wording.Pathless(err))
		c.problem.Store(text)
		if !slices.Contains(c.logged, text) {
			c.logged = append(c.logged, text)
			s.logf(replica.Warn, c.v, "%s; the data is not affected, but a scrub may be unable to decide which copy is right", text)
		}
	}
}

// transferSums stores a page, or loads it if sums is nil.
func (r *resource) transferSums(a replica.LoadSums, sums *chunksum.Page) {
	page := a.Page
	done, st := replica.SumsDone{Vol: a.Vol, ID: a.ID}, r.volumeStore(a.Vol)
	if st == nil || st.sums == nil || st.sums.final {
		r.later(done)
		return
	}
	c := st.sums
	r.s.sumTasks.add(c.v.minor, func() {
		var err error
		if a.Expired {
			done.Sums, err = c.file.LoadExpired(int(page))
		} else if sums == nil {
			done.Sums, err = c.file.Load(int(page))
			c.report("read", err)
		} else if err = c.file.Store(int(page), sums); err != nil {
			c.report("write", err)
		} else {
			c.problem.Store("")
		}
		done.OK = err == nil
		go r.loop.post(done) // post may run the loop for a long time.
	})
}

// save starts to save the known chunks, if there are any. It is called in the loop.
func (c *checksums) save() {
	if c == nil || c.final || !slices.ContainsFunc(c.Known.Words, func(word uint64) bool { return word != 0 }) {
		return
	}
	c.final = true
	known := &chunksum.Set{Words: slices.Clone(c.Known.Words)}
	c.v.r.s.sumTasks.add(c.v.minor, func() { c.report("write", c.file.Save(c.Token, known)) })
}

// saveChecksums is the last step before the daemon exits. Later writes stay unanswered, as if it had already exited.
func (s *Server) saveChecksums() {
	for _, r := range s.all() {
		r.loop.call(func(*replica.Resource) {
			for _, v := range r.volumes() {
				if v.disk != nil {
					v.disk.sums.save()
				}
			}
		})
	}
	s.sumTasks.wait()
}
