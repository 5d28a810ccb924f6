package daemon

import (
	"slices"
	"sync"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
)

// abandon carries out an AbandonDisk action: the requests of applications no longer depend on the I/O under way, and the
// memory of that I/O is not used for anything else until it ends. It is called in the loop.
func (st *store) abandon(r *resource) {
	if st == nil {
		return
	}
	st.snaps.Abandon()
	for q := st.calls; q != nil; q = q.next {
		switch {
		case q.Buf != nil: // it has a copy of its own
			r.bufs.unuse(q.x)
			q.x = nil
		case q.x != nil && q.x.req != nil:
			r.bufs.strand(q.buf, q.x)
		}
	}
	if st.closed == nil {
		recv, read, forget := r.recvPool.Stretch(), r.readPool.Stretch(), r.s.hung.add(st)
		st.closed = func() {
			recv()
			read()
			forget()
			r.s.save()
		}
	}
}

// strand moves the request with the number b to a copy of its memory. The actions under way keep x and the old memory.
func (p *payloads) strand(b replica.Buf, x *payload) {
	req := x.req
	x.req, x.freed, x.giveBack = nil, true, req.Strand()
	moved := p.record()
	moved.data, moved.req = req.Data, req
	p.m[b] = moved
}

// bounce makes the call use a buffer of its own, because the memory of its request cannot be stranded.
func (q *diskCall) bounce(pool *blockdev.Pool) {
	q.Buf = pool.Overdraw(len(q.Data))
	if q.Op == blockdev.Write {
		copy(q.Buf.B, q.Data)
	}
	q.Data = q.Buf.B
}

// unbounce ends the use of that buffer. What was read is copied to the request, unless the call was abandoned.
func (q *diskCall) unbounce() {
	if q.Buf == nil {
		return
	}
	if q.Op == blockdev.Read && q.x != nil {
		copy(q.x.data, q.Data)
	}
	q.Buf.Release()
}

func (st *store) add(q *diskCall) {
	q.store, q.next = st, st.calls
	if q.next != nil {
		q.next.prev = q
	}
	st.calls = q
}

func (st *store) remove(q *diskCall) {
	if q.next != nil {
		q.next.prev = q.prev
	}
	if q.prev != nil {
		q.prev.next = q.next
	} else {
		st.calls = q.next
	}
}

// hungDevices lists the disks that stay open, and so cannot be attached, because abandoned I/O has not ended.
type hungDevices struct {
	mu     sync.Mutex
	stores []*store
}

func (h *hungDevices) add(st *store) (forget func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stores = append(h.stores, st)
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.stores = slices.DeleteFunc(h.stores, func(o *store) bool { return o == st })
	}
}

func (h *hungDevices) paths() (paths []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, st := range h.stores {
		paths = append(paths, st.data.Path())
	}
	return paths
}

// explain returns a line for the refusal of an attach if one of the paths is such a disk.
func (h *hungDevices) explain(paths ...string) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, st := range h.stores {
		if slices.Contains(paths, st.data.Path()) || slices.Contains(paths, st.meta.Path()) {
			return []string{st.data.Path() + " still has not completed I/O from before it was detached. Repair or replace the device, then run drbdadm attach again."}
		}
	}
	return nil
}
