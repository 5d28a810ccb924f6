package daemon

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/metadata/replaced"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/wording"
)

// scrubEvery returns the schedule of a new resource. It reads drbdd.cf again, so that adding a mirror needs no restart.
func (s *Server) scrubEvery(name string) time.Duration {
	scrubs := s.set.scrubs
	if s.set.source != nil {
		if set, err := s.set.source.load(io.Discard); err == nil {
			scrubs = set.scrubs
			s.publishSettings("scrub "+name, set.lines)
		} else {
			s.logf(replica.Warn, "drbd "+name, "%v; the scrub schedule stays as it was when drbdd started", err)
		}
	}
	unused := slices.DeleteFunc(scrubs.Resources(), func(other string) bool { return s.resource(other) != nil })
	if scrubs.Every(name) == 0 && len(unused) > 0 {
		s.logf(replica.Warn, "drbd "+name, "drbdd.cf has no scrub line for this resource, but has one for a resource that is not up: %s", strings.Join(unused, ", "))
	}
	return scrubs.Every(name)
}

// scrub starts or cancels the scrub of each volume, and returns the first failure.
func (s *Server) scrub(ctx context.Context, q control.Request) (first control.Answer) {
	r := s.resource(q.Resource)
	if r == nil {
		return errorAnswer(fmt.Errorf("the resource is not up; run drbdadm up %s first", q.Resource))
	}
	limit, err := strconv.ParseUint(cmp.Or(q.Options["limit"], "0"), 10, 64)
	if err != nil {
		return errorAnswer(fmt.Errorf("--limit: %q is not a number of chunks", q.Options["limit"]))
	}
	for _, v := range r.volumes() {
		if a := result(r.command(ctx, replica.ScrubCmd{Vol: v.nr, Stop: q.Options["stop"] == "yes", Limit: limit})); succeeded(first) {
			first = a
		}
	}
	return first
}

// scrubStatus has an element for each volume of the view. It is called in the loop.
func (r *resource) scrubStatus(w replica.View) []control.Scrub {
	list, now := make([]control.Scrub, len(w.Volumes)), time.Now()
	for i, v := range w.Volumes {
		list[i].Overdue = scrubOverdue(v.Scrub, now)
		if !v.Scrub.Finished.IsZero() {
			list[i].Age = max(now.Sub(v.Scrub.Finished), 0)
		}
		if st := r.volumeStore(v.Vol); st != nil && st.sums != nil {
			list[i].ChecksumProblem, _ = st.sums.problem.Load().(string)
			list[i].Covered = min(st.sums.Known.Count()*chunksum.ChunkSize, v.Scrub.Total)
		}
		if dir := r.s.set.StateDir; dir != "" {
			list[i].Replaced = replaced.Prefix(dir, v.Minor)
		}
	}
	return list
}

// saveBlocks starts a SaveBlocks action.
func (r *resource) saveBlocks(a replica.SaveBlocks) {
	v, x := r.volume(a.Vol), r.bufs.m[a.Buf]
	if v == nil || x == nil || r.s.set.StateDir == "" {
		r.later(replica.MetaDone{ID: a.ID})
		return
	}
	content := bytes.Clone(x.data[:a.Size])
	go func() {
		err := replaced.Save(replaced.Prefix(r.s.set.StateDir, v.minor), time.Now(), a.Sector, content, a.Replacement)
		if err != nil {
			r.s.logf(replica.Error, v, "sector %d+%d is not replaced, because its content cannot be saved in %s: %v",
				a.Sector, a.Size/512, r.s.set.StateDir, wording.Pathless(err))
		}
		r.loop.post(replica.MetaDone{ID: a.ID, OK: err == nil})
	}()
}

// scrubOverdue allows a delay of a quarter of the interval. A scrub that makes progress gets a whole interval.
func scrubOverdue(s replica.ScrubView, now time.Time) bool {
	switch {
	case s.Every == 0 || s.Since.IsZero():
		return false
	case s.Running && s.Blocked == "":
		return now.Sub(s.Since) > max(s.Every, 24*time.Hour)
	}
	return now.Sub(cmp.Or(s.Finished, s.Since)) > s.Every+max(s.Every/4, time.Minute)
}
