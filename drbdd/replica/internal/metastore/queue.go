package metastore

import "slices"

// queue has the jobs that write metadata. Only the first one runs.
type queue struct {
	jobs []*job
	busy bool // The first job waits for I/O.
}

// job is a sequence of stages. A stage is one call of the Device, and the next begins when that has ended.
type job struct {
	kind   jobKind
	bitmap *bitmapWriter // If it is set, other jobs may run between the pieces of the bitmap.
	begun  bool
	stage  func() bool // It starts the next stage, or returns false if there is none.
	done   []func()
}

type jobKind uint8

const (
	otherJob jobKind = iota
	superblockJob
	transactionJob
)

func (j *job) whenDone(f func()) *job {
	if f != nil {
		j.done = append(j.done, f)
	}
	return j
}

func (j *job) finish() {
	for _, f := range j.done {
		f()
	}
}

// Idle reports whether no write of metadata is under way or queued.
func (s *Store) Idle() bool { return len(s.queue.jobs) == 0 }

func (s *Store) enqueue(j *job) {
	s.queue.jobs = append(s.queue.jobs, j)
	s.run()
}

// run works on the queue until a job waits for I/O. The done functions run at once, and may queue further jobs.
func (s *Store) run() {
	q := &s.queue
	for !q.busy && len(q.jobs) > 0 {
		if s.device.Failed() {
			s.CancelJobs()
			return
		}
		s.yieldBetweenPieces()
		j := q.jobs[0]
		q.busy, j.begun = true, true
		if j.stage() {
			continue // The end of its I/O calls resume.
		}
		q.busy = false
		q.jobs = q.jobs[1:]
		j.finish()
	}
}

// resume continues the first job after a stage.
func (s *Store) resume() {
	s.queue.busy = false
	s.run()
}

// write starts a stage that writes metadata.
func (s *Store) write(writes ...Write) { s.device.WriteMeta(writes, ByFlush, s.resume) }

// yieldBetweenPieces reorders the queue when a job is between two pieces of the bitmap, because the whole bitmap of a
// large disk takes seconds to write. Nothing depends on the job of SetAll, so it goes to the end of the queue. Any other
// job lets one transaction pass, for which applications wait. That needs PRIMARY_IND on disk, without which a restart
// would ignore the activity log.
func (s *Store) yieldBetweenPieces() {
	jobs := s.queue.jobs
	first := jobs[0]
	if first.bitmap == nil || !first.bitmap.betweenPieces {
		return
	}
	first.bitmap.betweenPieces = false
	if first.bitmap == s.filling {
		s.queue.jobs = append(jobs[1:], first)
		return
	}
	if i := slices.IndexFunc(jobs, func(j *job) bool { return j.kind == transactionJob }); i > 0 && s.written.primaryStable {
		passing := jobs[i]
		copy(jobs[1:i+1], jobs[:i])
		jobs[0] = passing
	}
}

// CancelJobs empties the queue of a disk that has failed. The done functions run after the current event, because the
// caller is in the middle of a state change.
func (s *Store) CancelJobs() {
	jobs := s.queue.jobs
	s.queue.jobs = nil
	s.sched.Soon(func() {
		for _, j := range jobs {
			j.finish()
		}
	})
}
