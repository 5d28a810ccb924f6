package writer

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxLogBacklog is the number of bytes that may wait for one log file. Further lines are refused.
const maxLogBacklog = 1 << 20

// lockName is the lock file in each directory that has state files.
const lockName = ".lock"

// errOrphaned refuses a change that an earlier daemon requested: its successor may have written newer content.
var errOrphaned = errors.New("the daemon that requested the write has ended")

// queues carries out requests, in one goroutine for each file that has any.
type queues struct {
	shared   bool        // the writers of earlier daemons may still work on the same files
	orphaned atomic.Bool // the daemon has ended
	stderr   *os.File    // what the path Stderr stands for
	busy     sync.WaitGroup

	mu      sync.Mutex
	waiting map[string]*queue // by path; an entry exists while its goroutine runs
	logs    map[string]*logFile
}

type queue struct {
	jobs     []job
	logBytes int
}

type job struct {
	Request
	done func(error)
}

// submit queues a request. done is called once, possibly before submit returns.
func (qs *queues) submit(r Request, done func(error)) {
	qs.mu.Lock()
	q := qs.waiting[r.File.Path]
	if q == nil {
		if qs.waiting == nil {
			qs.waiting, qs.logs = map[string]*queue{}, map[string]*logFile{}
		}
		q = &queue{}
		qs.waiting[r.File.Path] = q
		qs.busy.Go(func() { qs.work(r.File.Path, q) })
	}
	refused, err := q.add(job{r, done})
	qs.mu.Unlock()
	if err != nil {
		refused.done(describe(refused.Request, err))
	}
}

// add appends a job. With an error it also returns a job that will not be carried out: j, or an older one that j replaces.
func (q *queue) add(j job) (refused job, err error) {
	if j.Op == opAppend {
		if q.logBytes > maxLogBacklog {
			return j, ErrHangs
		}
		q.logBytes += len(j.Data)
	} else if i := slices.IndexFunc(q.jobs, func(old job) bool { return old.Op == j.Op || old.changes() && j.changes() }); i >= 0 {
		refused, err = q.jobs[i], ErrReplaced
		q.jobs = slices.Delete(q.jobs, i, i+1)
	}
	q.jobs = append(q.jobs, j)
	return refused, err
}

// changes reports whether the request decides what a state file contains.
func (r Request) changes() bool { return r.Op == OpWrite || r.Op == OpRemove }

func (qs *queues) work(path string, q *queue) {
	for {
		qs.mu.Lock()
		if len(q.jobs) == 0 {
			delete(qs.waiting, path)
			qs.mu.Unlock()
			return
		}
		j := q.jobs[0]
		q.jobs = q.jobs[1:]
		if j.Op == opAppend {
			q.logBytes -= len(j.Data)
		}
		qs.mu.Unlock()
		j.done(describe(j.Request, qs.perform(j.Request)))
	}
}

// describe names the file that was requested instead of a spare file.
func describe(r Request, err error) error {
	if err == nil || r.Op == opAppend {
		return err
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		err = errno
	}
	return &fs.PathError{Op: string(r.Op), Path: r.File.Path, Err: err}
}

func (qs *queues) perform(r Request) error {
	switch r.Op {
	case opAppend, opCloseLog:
		return qs.log(r)
	case opSyncLog:
		return syncLog(r.File.Path)
	case OpReadAt:
		return readAt(r)
	case opTrial:
		return trialWrite(r.File.Path)
	case opQuickTry:
		return quickTrial(r.File.Path)
	}
	if qs.shared {
		defer lock(r.File.Path)()
	}
	switch {
	case qs.orphaned.Load():
		return errOrphaned
	case r.Op == OpWrite && r.KeepFree:
		if err := checkFree(r); err != nil {
			return err
		}
		return r.File.Write(r.Data)
	case r.Op == OpWrite:
		return r.File.Write(r.Data)
	case r.Op == OpWriteAt:
		return writeAt(r)
	case r.Op == OpRemove:
		return r.File.Remove()
	case r.Op == OpReserve:
		return r.File.Reserve()
	}
	return fmt.Errorf("unknown operation %q", r.Op)
}

// lock keeps other writer processes away from a state file. The writer of an earlier daemon may hang in the middle of a
// write, and would finish it after ours. Each file has one byte of a lock file that only its owner can open. If the lock
// file cannot be created, the write goes ahead without it.
func lock(path string) (unlock func()) {
	f, err := os.OpenFile(filepath.Join(filepath.Dir(path), lockName), os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return func() {}
	}
	l := unix.Flock_t{Type: unix.F_WRLCK, Start: int64(crc32.ChecksumIEEE([]byte(filepath.Base(path)))), Len: 1}
	for errors.Is(unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLKW, &l), unix.EINTR) {
		continue
	}
	return func() { _ = f.Close() }
}

func (qs *queues) log(r Request) error {
	path := r.File.Path
	if path == Stderr {
		_, err := qs.stderr.Write(r.Data)
		return err
	}
	qs.mu.Lock()
	f := qs.logs[path]
	if f == nil {
		f = &logFile{path: path, mode: r.File.Mode, own: r.Owner}
		qs.logs[path] = f
	}
	if r.Op == opCloseLog || r.RotateAt > 0 {
		delete(qs.logs, path)
		defer f.Close()
	}
	qs.mu.Unlock()
	if r.Op == opCloseLog {
		return nil
	}
	if r.RotateAt > 0 {
		for _, part := range []string{path, path + ".1"} {
			if st, err := os.Stat(part); err == nil && r.Owner != nil && st.Mode().Perm() != r.File.Mode && os.Chown(part, r.Owner.UID, r.Owner.GID) == nil {
				_ = os.Chmod(part, r.File.Mode)
			}
		}
		if st, err := os.Stat(path); err == nil && st.Size() >= r.RotateAt {
			if err := os.Rename(path, path+".1"); err != nil {
				return err
			}
		}
	}
	_, err := f.Write(r.Data)
	return err
}
