package views

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/filetext/typed"
)

// Limits of a view's scratch space, in bytes.
const (
	minScratch     = 1 << 20
	maxScratch     = 256 << 30
	defaultScratch = 4 << 30
)

const (
	minChunk = 16 << 10
	// maxChunks bounds the index in memory: a larger scratch space gets larger chunks.
	maxChunks = 1 << 18
)

// ParseScratch reads the size of a scratch space, such as 500M or 8G.
func ParseScratch(text string) (int64, error) {
	if size, ok := typed.Size(text); ok && size >= minScratch && size <= maxScratch {
		return size, nil
	}
	return 0, fmt.Errorf("--scratch: %q is not a size from 1M to %dG", text, maxScratch>>30)
}

// errScratchFull becomes EIO and not ENOSPC, after which file systems would retry the write.
var errScratchFull = errors.New("the scratch space is full; open the view again with a larger --scratch")

// scratch holds the chunks that were written to the volumes of one view. Its file has no name, so the kernel frees
// the space however the daemon ends.
type scratch struct {
	file         *os.File
	chunk, limit int64
	next         atomic.Int64 // offset of the next free chunk; beyond limit once the space is full
}

// newScratch creates scratch space of at most limit bytes in dir. A limit of 0 selects the default.
func newScratch(dir string, limit int64) (*scratch, error) {
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return nil, err
	}
	free := int64(fs.Bavail * uint64(fs.Bsize))
	if limit == 0 {
		limit = max(minScratch, min(defaultScratch, free/2))
	}
	if limit > free {
		return nil, fmt.Errorf("%d MiB are needed, but only %d MiB are free", limit>>20, free>>20)
	}
	f, err := os.CreateTemp(dir, ".view-scratch-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	// Dirty pages would delay the flushes of the store on the same file system, and with them replication.
	// A file system without direct I/O refuses the flag and still works.
	_, _ = unix.FcntlInt(f.Fd(), unix.F_SETFL, unix.O_DIRECT)
	s := &scratch{file: f, chunk: minChunk}
	for limit/s.chunk > maxChunks {
		s.chunk *= 2
	}
	s.limit = limit / s.chunk * s.chunk
	return s, nil
}

// allocate returns the offset of an unused chunk.
func (s *scratch) allocate() (int64, error) {
	end := s.next.Add(s.chunk)
	if end > s.limit {
		return 0, errScratchFull
	}
	return end - s.chunk, nil
}

func (s *scratch) used() int64 { return min(s.next.Load(), s.limit) }
