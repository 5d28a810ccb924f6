package blockdev

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/internal/shm"
)

// NewSharedPool is NewPool with the memory in a file, so that another process can read the buffers after this one has
// died. Get and TryGet never use the heap. The pool has twice the size instead, and uses more than half of it only
// while it is stretched.
func NewSharedPool(size int) (*Pool, error) {
	size = wholeBlocks(size)
	mem, file, err := shm.Map("drbdd-buffers", 2*size)
	if err != nil {
		return nil, fmt.Errorf("allocate %d bytes for buffers: %w", size, err)
	}
	_ = unix.Madvise(mem, unix.MADV_HUGEPAGE) // Most systems give shared memory small pages anyway.
	p, err := newPool(mem)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	p.file, p.extent.spare = file, size/MaxBuffer
	return p, nil
}

// File returns the memory of a shared pool, or nil for another pool. The pool closes the file.
func (p *Pool) File() *os.File { return p.file }

// Offset returns where a buffer from Get or TryGet is in the file of a shared pool. The data of a write stays there
// until the request's buffer is released, even if Strand has replaced that buffer.
func (b *Buffer) Offset() int64 { return int64(b.page) * PageSize }

// takeCold serves a stretched shared pool from a block that has no memory yet. The caller has the lock.
func (p *Pool) takeCold(n int) *Buffer {
	x := &p.extent
	if len(x.cold) == 0 {
		return nil
	}
	page := x.cold[len(x.cold)-1]
	x.cold = x.cold[:len(x.cold)-1]
	_ = populate(p.block(page)) // Otherwise the first use gets the pages, as on the heap.
	x.ready++
	p.push(page, maxOrder)
	p.shrinkLater()
	return p.take(n)
}
