package ublk

import (
	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
)

// Strand implements blockdev.Lender. The tag gets a new buffer for good; the kernel learns its address with the answer.
func (t *tag) Strand(r *blockdev.Request) (giveBack func()) {
	t.buf = blockdev.Aligned(len(t.buf))
	r.Data = t.buf[:copy(t.buf, r.Data)]
	t.q.strands.Add(1)
	return t.q.releaseMemory
}

// releaseMemory is called when the queue closes, and once for each stranded buffer. The last call unmaps the buffers.
func (q *queue) releaseMemory() {
	if q.strands.Add(-1) < 0 {
		_ = unix.Munmap(q.memory)
	}
}
