package replica

import "example.org/classicha.git/drbdd/wire"

// flush makes what was completed stable here, and closes the epoch, so that the
// peer does the same. Without a good disk here the word of the peer that has the data is
// waited for.
func (v *volume) flush(q *appReq) {
	r := v.r
	if v.st.Unsettled() {
		v.freeze(q) // until it is known what the disk is worth: it may lack what its cache had
		return
	}
	r.tl.next()
	if v.usable() && v.st.Disk == wire.UpToDate {
		v.flushHere(q)
		return
	}
	if v.st.PDisk != wire.UpToDate {
		v.noData(q)
		return
	}
	if len(r.tl.reqs) == 0 {
		v.flushedThere(q)
		return
	}
	r.tl.whenPromised(func(ok bool) {
		if ok && v.st.Disk != wire.UpToDate && v.st.Disk != wire.Negotiating && v.st.PDisk == wire.UpToDate {
			v.flushedThere(q)
		} else {
			v.start(q) // a disk that came meanwhile counts as well, or only that
		}
	})
}

// flushHere is a flush with a good disk. If two Primaries lose their power, the data of either may be what both go on
// with: so the peer's promise is waited for, too.
func (v *volume) flushHere(q *appReq) {
	two := v.r.twoPrimaries()
	left, err, promised := 1, OK, true
	over := func() {
		switch left--; {
		case left > 0:
		case v.st.Disk != wire.UpToDate || !promised:
			v.start(q)
		case !two || !v.gate.keeps(q):
			v.answer(q, err, 0)
		}
	}
	if two {
		left++
		v.r.tl.whenPromised(func(ok bool) {
			promised = ok
			over()
		})
	}
	v.dsk.flush(func(ok bool) {
		if !ok {
			err = EIO
		}
		over()
	})
}

// flushedThere answers a flush by the word of the peer, when it is on record that only the peer has the data.
func (v *volume) flushedThere(q *appReq) {
	if !v.gate.keeps(q) {
		v.answer(q, OK, 0)
	}
}
