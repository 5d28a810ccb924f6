package daemon

import (
	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
)

// begin is what the core is told of a request of a front end. One number names the request and its memory.
func (r *resource) begin(vol int, req *blockdev.Request) replica.Request {
	n := r.bufs.addRequest(req)
	e := replica.Request{Vol: vol, ID: uint64(n), Sector: uint64(req.Off) / 512, Size: uint32(req.Len), FUA: req.Flags&blockdev.FUA != 0}
	if req.Op.HasData() {
		e.Buf = n
	}
	switch req.Op {
	case blockdev.Read:
		e.Op = replica.Read
	case blockdev.Write:
		e.Op = replica.Write
	case blockdev.Flush:
		e.Op = replica.Flush
	case blockdev.Discard:
		e.Op = replica.Discard
	case blockdev.WriteZeroes:
		e.Op, e.Unmap = replica.Zero, req.Flags&blockdev.Unmap != 0
		e.Hole = req.Flags&blockdev.Hole != 0
	}
	return e
}

// act carries out an action of the core. It is called in the loop.
func (r *resource) act(a replica.Action) {
	switch a := a.(type) {
	case replica.Complete:
		r.followCore() // the next daemon must know which data applications have seen, before they see it
		r.complete(a)
	case replica.Disk:
		r.volumeStore(a.Vol).submit(r, a)
	case replica.Meta:
		r.volumeStore(a.Vol).writeMeta(r, a)
	case replica.Remember:
		r.volumeStore(a.Vol).remember(r, a)
	case replica.RecordFailure:
		r.recordFailure(a)
	case replica.RecordConfirmation:
		if v := r.volume(a.Vol); v != nil {
			v.counter.record(v.counterPath(), a.Confirmation)
		}
	case replica.LoadSums:
		r.transferSums(a, nil)
	case replica.StoreSums:
		r.transferSums(replica.LoadSums{Vol: a.Vol, ID: a.ID, Page: a.Page}, a.Sums)
	case replica.SaveBlocks:
		r.saveBlocks(a)
	case replica.Readmit:
		r.readmit(a)
	case replica.Send:
		r.send(a)
	case replica.Free:
		r.bufs.free(a.Buf)
	case replica.Log:
		r.s.logf(a.Level, r.logName(a.Vol), "%s", a.Text)
	case replica.Reply:
		if f := r.replies[a.ID]; f != nil {
			delete(r.replies, a.ID)
			f(a)
		}
	case replica.Dial:
		r.dial(a.Options)
	case replica.HangUp:
		r.hangUp()
	case replica.Integrity:
		// The session follows the P_PROTOCOL packets by itself.
	case replica.Pause:
		r.pause(a.On)
	case replica.RunHandler:
		go r.runHandler(a)
	case replica.Resized:
	case replica.AbandonDisk:
		r.volumeStore(a.Vol).abandon(r)
	case replica.CloseDisk:
		if v := r.volume(a.Vol); v != nil && v.disk != nil {
			st := v.disk
			v.disk = nil
			st.snaps.Detach()
			st.sums.save()
			v.counter.flush()
			r.mu.Lock()
			v.lower, v.meta, v.index, v.options = "", "", "", nil
			r.mu.Unlock()
			r.s.save() // the next daemon must not attach a disk that has failed
			v.closeDisk(st)
		}
	case replica.Emergency:
		r.s.emergency.Act(a.Reason)
	}
}

// logName is what stands in front of a line of the log.
func (r *resource) logName(vol int) string {
	if v := r.volume(vol); v != nil && vol >= 0 {
		return "block " + v.name()
	}
	return "drbd " + r.name
}

// complete answers a request of a front end, once nothing uses its memory any
// more.
func (r *resource) complete(a replica.Complete) {
	n := replica.Buf(a.ID)
	x := r.bufs.m[n]
	if x == nil {
		return
	}
	if a.From != 0 {
		if from := r.bufs.m[a.From]; from != nil && a.Err == replica.OK {
			copy(x.data, from.data)
		}
		r.bufs.free(a.From)
	}
	if req := x.req; a.Err == replica.ENOTSUP && req.Op == blockdev.WriteZeroes && req.Flags&blockdev.Fast == 0 {
		x.req = nil // it ends with its last piece
		r.writeZeroes(a.Vol, req)
	}
	r.bufs.end(n, x, errno(a.Err))
}

func (r *resource) volumeStore(vol int) *store {
	if v := r.volume(vol); v != nil {
		return v.disk
	}
	return nil
}

// flush sends what a batch of events has queued. Of the two ways of a write the longer one begins first. That is the
// one to the peer, but with protocol A the one to the own disk: the ring begins its operations before it calls what
// was posted (a tenth more writes a second, one after the other).
func (r *resource) flush() {
	switch {
	case r.sess == nil || !r.dirty:
	case r.diskFirst && r.ring != nil:
		r.ring.Post(r.sess.Flush)
	default:
		r.sess.Flush()
	}
	r.dirty, r.diskFirst = false, false
}

// pause holds the data socket of the session, or lets it go on.
func (r *resource) pause(on bool) {
	switch {
	case r.sess == nil:
	case on:
		r.sess.Hold()
	default:
		r.sess.Release()
	}
}

var _ blockdev.Backend = (*volume)(nil)
