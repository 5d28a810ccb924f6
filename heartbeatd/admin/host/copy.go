package host

import (
	"context"
	"fmt"

	"example.org/classicha.git/heartbeatd/admin/storage"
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
	// that file system mounted read-only on storage.Scratch.
	CopyData(ctx context.Context, job *storage.Job, pass Pass) error
}

func (l *local) CopyData(ctx context.Context, job *storage.Job, pass Pass) error {
	if err := l.change(ctx, "data.open_copy", job.Device(), storage.Scratch, job.FS()); err != nil {
		return err
	}
	pairs := make([]string, 0, 2*len(job.Dirs()))
	for _, dir := range job.Dirs() {
		pairs = append(pairs, dir, job.CopyOf(dir))
	}
	return l.settled.copyTrees(ctx, pass, pairs, func() error {
		return l.change(ctx, "data.copy", append([]string{string(pass), job.Device(), job.FS(), storage.Scratch}, pairs...)...)
	})
}

// copyTrees surrounds the copy of one pass. pairs has each original, followed by its copy.
func (s *settled) copyTrees(ctx context.Context, pass Pass, pairs []string, copyMissing func() error) error {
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
			s.add(ctx, pairs[i], pairs[i+1])
		} else if err := compareTrees(ctx, pairs[i], pairs[i+1], *s); err != nil {
			return fmt.Errorf("the copy differs from the original: %w", err)
		}
	}
	return ctx.Err()
}
