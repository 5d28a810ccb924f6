package host

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/internal/pace"
)

// Pass is a run of a copy.
type Pass string

// These are the passes. scripts/data.sh has their names too.
const (
	EarlyPass Pass = "early" // The data is in use, so a file may change or vanish. This pass is optional.
	LastPass  Pass = "last"  // It replaces all that the early pass has not verified, or that has changed since.
)

// Copier copies the data of the local machine.
type Copier interface {
	// CopyData copies the data directories of a job onto its new file system, and compares the result with them. It leaves
	// that file system mounted on storage.Scratch, read-only after the last pass. A pass that copies everything calls show
	// each second, with the bytes that it has "copied" or "verified".
	CopyData(ctx context.Context, job *storage.Job, pass Pass, show func(what string, bytes int64)) error
}

func (l *local) CopyData(ctx context.Context, job *storage.Job, pass Pass, show func(string, int64)) error {
	if err := l.Mount(ctx, FileSystem{Device: job.Device(), Type: job.FS()}, storage.Scratch); err != nil {
		return err
	}
	pairs := make([]string, 0, 2*len(job.Dirs()))
	for _, dir := range job.Dirs() {
		pairs = append(pairs, dir, job.CopyOf(dir))
	}
	var verified atomic.Int64
	if pass == EarlyPass || l.settled == nil {
		running, stop := context.WithCancel(ctx)
		var shown sync.WaitGroup
		shown.Go(func() { showProgress(running, &verified, show) })
		defer shown.Wait()
		defer stop()
	}
	return l.settled.copyTrees(ctx, pass, pairs, &verified, func() error {
		return l.change(ctx, "data.copy", append([]string{string(pass), job.Device(), job.FS(), storage.Scratch}, pairs...)...)
	})
}

// showProgress takes the progress of cp from the free space of the new file system.
func showProgress(ctx context.Context, verified *atomic.Int64, show func(string, int64)) {
	var first, now unix.Statfs_t
	_ = unix.Statfs(storage.Scratch, &first)
	for pace.Sleep(ctx, time.Second) {
		if bytes := verified.Load(); bytes > 0 {
			show("verified", bytes)
		} else if unix.Statfs(storage.Scratch, &now) == nil && now.Fsid == first.Fsid { // It is unmounted for a moment.
			show("copied", int64(first.Bfree-now.Bfree)*blockSize) //nolint:gosec // No disk is that large.
		}
	}
}

// copyTrees surrounds the copy of one pass. pairs has each original, followed by its copy.
func (s *settled) copyTrees(ctx context.Context, pass Pass, pairs []string, verified *atomic.Int64, copyMissing func() error) error {
	if pass == EarlyPass {
		*s = settled{}
	}
	for i := 0; i < len(pairs) && *s != nil; i += 2 {
		if err := s.removeOthers(ctx, pairs[i], pairs[i+1]); err != nil {
			return err
		}
	}
	if err := copyMissing(); err != nil {
		return err
	}
	for i := 0; i < len(pairs); i += 2 {
		if pass == EarlyPass {
			s.add(ctx, newComparison(verified), pairs[i], pairs[i+1])
		} else if err := newComparison(verified).trees(ctx, pairs[i], pairs[i+1], *s); err != nil {
			return fmt.Errorf("the copy differs from the original: %w", err)
		}
	}
	return ctx.Err()
}
