package daemon

import (
	"slices"
	"sync"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
)

// The kernel cannot cancel I/O on a disk that hangs. It may read or write the memory of that I/O at any later time, so
// reusing the memory would corrupt another request. The applications must still get their answers from the peer's disk.
//
// A call is one read or write of the backing disk, and its payload is the memory that it uses. To abandon a call is to
// stop waiting for it. Its request then needs other memory, in one of two ways:
//
//   - Stranding happens when the disk is abandoned: the request moves to a copy, and the call keeps the old memory.
//   - Bouncing happens beforehand, if the request cannot move: the call uses a buffer of its own from the start.

// abandon carries out an AbandonDisk action: the requests of applications no longer depend on the I/O under way, and the
// memory of that I/O is not used for anything else until it ends. It is called in the loop.
func (st *store) abandon(r *resource) {
	if st == nil {
		return
	}
	st.snaps.Abandon()
	for call := st.calls; call != nil; call = call.next {
		switch {
		case call.Buf != nil: // It is bounced.
			r.bufs.unuse(call.payload)
			call.payload = nil
		case call.payload != nil && call.payload.req != nil:
			r.bufs.strand(call.buf, call.payload)
		}
	}
	if st.closed == nil { // The hung calls may hold all of the pools' memory, so the pools grow until the disk is closed.
		shrinkRecv, shrinkRead, forget := r.recvPool.Stretch(), r.readPool.Stretch(), r.s.hung.add(st)
		st.closed = func() {
			shrinkRecv()
			shrinkRead()
			forget()
			r.s.save()
		}
	}
}

// strand moves the request with that number to a copy of its memory. The actions under way keep the old payload.
func (p *payloads) strand(number replica.Buf, old *payload) {
	req := old.req
	old.req, old.freed, old.giveBack = nil, true, req.Strand()
	moved := p.record()
	moved.data, moved.req = req.Data, req
	p.m[number] = moved
}

// bounce makes the call use a buffer of its own, because the memory of its request cannot be stranded.
func (call *diskCall) bounce(pool *blockdev.Pool) {
	call.Buf = pool.Overdraw(len(call.Data))
	if call.Op == blockdev.Write {
		copy(call.Buf.B, call.Data)
	}
	call.Data = call.Buf.B
}

// unbounce ends the use of that buffer. What was read is copied to the request, unless the call was abandoned.
func (call *diskCall) unbounce() {
	if call.Buf == nil {
		return
	}
	if call.Op == blockdev.Read && call.payload != nil {
		copy(call.payload.data, call.Data)
	}
	call.Buf.Release()
}

func (st *store) add(call *diskCall) {
	call.store, call.next = st, st.calls
	if call.next != nil {
		call.next.prev = call
	}
	st.calls = call
}

func (st *store) remove(call *diskCall) {
	if call.next != nil {
		call.next.prev = call.prev
	}
	if call.prev != nil {
		call.prev.next = call.next
	} else {
		st.calls = call.next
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
		h.stores = slices.DeleteFunc(h.stores, func(other *store) bool { return other == st })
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
