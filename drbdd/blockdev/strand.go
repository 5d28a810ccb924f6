package blockdev

import (
	"sync"
	"sync/atomic"
	"unsafe"
)

// A backend may have to complete a request while a hanging disk still uses its memory. The kernel can read or write that
// memory at any later time, so no other request may get it: the backend strands it, and the request continues with a copy.

// Lender is the owner of request memory that is not a Buffer.
type Lender interface {
	// Strand is Request.Strand for a request whose Data belongs to this Lender.
	Strand(r *Request) (giveBack func())
}

// CanStrand reports whether Strand may be called. If not, a backend that may have to abandon the request must do its I/O
// on memory of its own.
func (r *Request) CanStrand() bool { return r.Buf != nil || r.Lender != nil }

// Strand replaces Data by a copy. The old memory belongs to the caller, who must be the present owner of the request,
// until it calls giveBack.
func (r *Request) Strand() (giveBack func()) {
	old := r.Buf
	if old == nil {
		return r.Lender.Strand(r)
	}
	end := old.pool.Stretch()
	r.Buf = old.pool.Overdraw(len(r.Data))
	copy(r.Buf.B, r.Data)
	r.Data = r.Buf.B
	release := old.Release
	if old.pool.file != nil { // The front end has recorded old.Offset, so both it and the caller must be done.
		var oneDone atomic.Bool
		release = func() {
			if oneDone.Swap(true) {
				old.Release()
			}
		}
		r.Buf.released = release
	}
	return func() {
		release()
		end()
	}
}

// spill is what a pool has taken from the Go heap.
type spill struct {
	stretched int // calls of Stretch that have not ended
	pages     int
}

// onHeap is the page of a Buffer that is not in the pool's own memory.
const onHeap = -1

// Stretch lets the pool take as much memory again from the heap, until end is called. A hanging disk can hold all of the
// pool's own memory for an unlimited time.
func (p *Pool) Stretch() (end func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spill.stretched++
	p.serve()
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.spill.stretched--
	})
}

// Overdraw returns a buffer of n bytes at once: from the pool if it has one, else from the heap.
func (p *Pool) Overdraw(n int) *Buffer {
	if b := p.TryGet(n); b != nil {
		return b
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.heapBuffer(n)
}

// takeSpill returns a further buffer if the pool is stretched and has room for it, else nil. The caller has the lock.
func (p *Pool) takeSpill(n int) *Buffer {
	if p.spill.stretched > 0 && p.file != nil {
		return p.takeCold(n)
	}
	if p.spill.stretched == 0 || p.spill.pages+1<<orderOf(n) > len(p.state) {
		return nil
	}
	return p.heapBuffer(n)
}

func (p *Pool) heapBuffer(n int) *Buffer {
	order := orderOf(n)
	p.spill.pages += 1 << order
	return &Buffer{B: Aligned(PageSize << order)[:n], pool: p, page: onHeap, order: order, owned: true}
}

// Aligned returns n bytes of the heap that begin at a page boundary, as direct I/O needs it.
func Aligned(n int) []byte {
	b := make([]byte, n+PageSize)
	skip := int(-uintptr(unsafe.Pointer(&b[0])) & (PageSize - 1))
	return b[skip:][:n:n]
}
